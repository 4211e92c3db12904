//! Holding and releasing a job, and changing its priority and deadline.

use manyhands_core::account::quota::Change;
use manyhands_core::api::command::{Adjust, Command};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Renewed, Reply};
use manyhands_core::base::id::JobId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{RecallEffect, SetQuota, SetQuotaCommand};
use manyhands_core::job::JobState;
use manyhands_core::job::policy::Policy;

use crate::scenarios::dispute_fixture::DisputeFixture;
use crate::scenarios::grid::{Grid, SCIENTIST, confidence_policy, quorum_of, success};
use crate::scenarios::reopening::compute_all;

fn unchanged(job: JobId) -> Adjust {
    Adjust { job, by: SCIENTIST, is_held: None, priority: None, deadline_ms: None }
}

fn adjust(grid: &mut Grid, adjust: Adjust) {
    assert_eq!(grid.send(Command::Adjust(adjust)), Reply::Adjusted);
}

fn set_held(grid: &mut Grid, job: JobId, is_held: bool) {
    adjust(grid, Adjust { is_held: Some(is_held), ..unchanged(job) });
}

#[test]
fn held_job_accepts_reports_but_grants_no_leases() {
    let mut grid = Grid::new();
    let job = grid.job(3, quorum_of(2));
    let host = grid.host();
    let other = grid.host();
    let running = grid.lease_one(host).replica;
    set_held(&mut grid, job, true);
    assert!(grid.take_effects().contains(&RecallEffect { host, replicas: vec![running] }));
    grid.restart();
    assert!(matches!(grid.renew(host, running, None), Renewed::Until(_)));
    grid.succeed(host, running, "truth");
    grid.wait(Span::hours(30 * 24));
    assert_eq!(grid.request(other, 9).idle, Some(Idle::JOBS_ON_HOLD));

    grid.take_effects();
    set_held(&mut grid, job, false);
    assert!(grid.take_effects().contains(&Effect::WorkReady { job, count: 6 }));
    compute_all(&mut grid, &[host, other], &success("truth"));
    grid.assimilate();
    let row = grid.job_row(job);
    assert_eq!((row.state, row.tally.leased), (JobState::Finished, 6));
}

#[test]
fn audit_waits_until_the_job_is_released() {
    for auditor_asks in [false, true] {
        let mut grid = Grid::new();
        let hosts = [(); 12].map(|()| grid.trusted_host(50));
        let job = grid.job(1, confidence_policy());
        compute_all(&mut grid, &hosts[..1], &success("truth"));
        grid.wait(Span(1));
        let audit = |grid: &Grid| grid.unit_row(job.unit(0)).audit().unwrap();
        let assignment = audit(&grid);
        set_held(&mut grid, job, true);
        if auditor_asks {
            assert_eq!(grid.lease(assignment.host.unwrap(), 1), []);
            assert_eq!(audit(&grid).host, None);
        }
        grid.wait(Span::hours(5));
        assert_eq!((audit(&grid).host, audit(&grid).draws), (None, assignment.draws));

        set_held(&mut grid, job, false);
        hosts.iter().for_each(|host| assert_eq!(grid.lease(*host, 1), []));
        grid.wait(Span::minutes(5));
        let auditor = audit(&grid).host.unwrap();
        compute_all(&mut grid, &[auditor], &success("truth"));
        grid.assimilate();
        grid.wait(Span(1));
        assert_eq!(grid.job_row(job).state, JobState::Finished);
    }
}

#[test]
fn dispute_is_settled_during_a_hold() {
    let mut fixture = DisputeFixture::start();
    set_held(&mut fixture.grid, fixture.job, true);
    fixture.bisect();
    for judge in fixture.judges() {
        fixture.replay_honestly(judge);
    }
    fixture.grid.wait(Span::hours(1));
    assert!(fixture.grid.host_row(fixture.liar).epoch() > 0);
    assert!(fixture.grid.host_row(fixture.honest).is_trusted(50));
}

#[test]
fn held_job_counts_against_the_unit_quota_only_while_it_runs() {
    let mut grid = Grid::new();
    let changes = vec![Change::UnitsMax(Some(1))];
    grid.send(SetQuotaCommand(SetQuota { scientist: SCIENTIST, changes }));
    let held = grid.job(2, quorum_of(2));
    let host = grid.host();
    let running = grid.lease_one(host).replica;
    set_held(&mut grid, held, true);
    let urgent = grid.job(2, quorum_of(2));
    assert_eq!(grid.lease(host, 1), []);
    grid.succeed(host, running, "truth");
    assert_eq!(grid.lease_one(host).replica.unit.job, urgent);
}

#[test]
fn new_priority_reorders_jobs() {
    let mut grid = Grid::new();
    let first = grid.job(9, Policy { priority: 5, ..quorum_of(1) });
    let second = grid.job(9, quorum_of(1));
    let host = grid.host();
    assert_eq!(grid.lease_one(host).replica.unit.job, first);
    adjust(&mut grid, Adjust { priority: Some(6), ..unchanged(second) });
    assert_eq!([(); 2].map(|()| grid.lease_one(host).replica.unit.job), [second; 2]);
}

#[test]
fn new_deadline_extends_running_leases_and_never_shortens_them() {
    let mut grid = Grid::new();
    let job = grid.job(2, Policy { deadline_ms: Span::hours(1), ..quorum_of(1) });
    let host = grid.host();
    let start = grid.now;
    grid.lease_one(host);
    grid.wait(Span::minutes(1));
    grid.restart();
    for deadline in [Span::hours(3), Span::minutes(5)] {
        adjust(&mut grid, Adjust { deadline_ms: Some(deadline), ..unchanged(job) });
        assert_eq!(grid.host_row(host).leases[0].hard_deadline_at, start.plus(Span::hours(3)));
    }
    assert_eq!(grid.lease_one(host).hard_deadline_at, grid.now.plus(Span::minutes(5)));
}

#[test]
fn invalid_adjustments_are_refused() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let hold = Adjust { is_held: Some(true), ..unchanged(job) };
    let foreign = grid.send(Command::Adjust(Adjust { by: Key([8; 32]), ..hold }));
    assert_eq!(foreign, Reply::Refused(Refusal::NotSubmitter(job)));
    let short = grid.send(Command::Adjust(Adjust { deadline_ms: Some(Span(1)), ..hold }));
    assert!(matches!(short, Reply::Refused(Refusal::OutOfBounds { .. })));
    adjust(&mut grid, hold);
    grid.cancel(job);
    assert_eq!(grid.job_row(job).held_at, None);
    assert_eq!(grid.send(Command::Adjust(hold)), Reply::Refused(Refusal::Ended(job)));
    adjust(&mut grid, Adjust { priority: Some(1), ..unchanged(job) });
}
