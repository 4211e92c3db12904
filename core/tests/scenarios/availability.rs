//! Hosts with limited availability get only units that they are likely to finish in time.

use manyhands_core::api::reply::{Idle, Reply};
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Span;
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::job::manifest::{AppVersion, Draft};
use manyhands_core::job::policy::Policy;
use manyhands_core::job::requirement::Kind;
use manyhands_core::unit::replica::Usage;

use crate::scenarios::grid::{Grid, draft, submission, success_with};

/// Three consecutive hours a day.
const EVENINGS: AvailabilityForecast =
    AvailabilityForecast { available_ppm: 125_000, stretch: Some(Span::hours(3)) };

/// A job of ten units with a deadline of two days.
fn job(grid: &mut Grid, name: &str, kind: Kind) -> JobId {
    let policy = Policy { quorum: 1, deadline_ms: Span::hours(48), ..Policy::default() };
    let draft = draft(name, 10, policy);
    let app = AppVersion { kind, ..draft.app };
    match grid.send(submission(Draft { app, ..draft })) {
        Reply::Submitted { job, .. } => job,
        other => panic!("{other:?}"),
    }
}

/// Computes one unit with the given run time.
fn compute(grid: &mut Grid, host: HostId, run: Span) {
    let replica = grid.lease_one(host).replica;
    let usage = Usage { cpu_ms: run.0, work: 1, ..Usage::default() };
    grid.report(host, replica, success_with("42", usage));
    grid.assimilate();
}

#[test]
fn unit_that_would_miss_its_deadline_goes_to_other_hosts() {
    let mut grid = Grid::new();
    let (always, evenings) = (grid.host(), grid.host());
    job(&mut grid, "long", Kind::Step);
    assert_eq!(grid.request_with(evenings, 1, EVENINGS).leases.len(), 1, "no estimate yet");
    compute(&mut grid, always, Span::hours(7));
    let refused = grid.request_with(evenings, 1, EVENINGS);
    assert_eq!((refused.leases.len(), refused.idle), (0, Some(Idle::TooLong)));
    assert_eq!(grid.request(always, 1).leases.len(), 1);
}

#[test]
fn only_resumable_units_may_span_several_sessions() {
    for (kind, granted) in [(Kind::Step, 1), (Kind::Command, 0)] {
        let mut grid = Grid::new();
        let (always, evenings) = (grid.host(), grid.host());
        job(&mut grid, "four hours", kind);
        compute(&mut grid, always, Span::hours(4));
        let leased = grid.request_with(evenings, 1, EVENINGS);
        assert_eq!(leased.leases.len(), granted, "{kind}");
    }
}

#[test]
fn short_units_of_another_job_are_leased_instead() {
    let mut grid = Grid::new();
    let (always, evenings) = (grid.host(), grid.host());
    job(&mut grid, "long", Kind::Command);
    compute(&mut grid, always, Span::hours(20));
    let short = job(&mut grid, "short", Kind::Command);
    let leased = grid.request_with(evenings, 4, EVENINGS).leases;
    assert_eq!(leased.len(), 4);
    assert!(leased.iter().all(|lease| lease.replica.unit.job == short), "{leased:?}");
}

#[test]
fn restart_clears_run_time_estimates() {
    let mut grid = Grid::new();
    let (always, evenings) = (grid.host(), grid.host());
    job(&mut grid, "long", Kind::Command);
    compute(&mut grid, always, Span::hours(20));
    assert_eq!(grid.request_with(evenings, 1, EVENINGS).leases.len(), 0);
    grid.restart();
    assert_eq!(grid.request_with(evenings, 1, EVENINGS).leases.len(), 1);
}
