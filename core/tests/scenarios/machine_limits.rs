//! CPU time and call depth depend on the machine, so reaching their limits does not count as a
//! vote.

use manyhands_core::api::command::{Command, Enrol, Outcome, Retry};
use manyhands_core::api::reply::Reported;
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Span;
use manyhands_core::host::Counters;
use manyhands_core::job::machine_limit::MachineLimit;
use manyhands_core::job::raised_limits::RaisedLimits;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::unit::replica::{ReplicaState, Usage, Verdict};
use manyhands_core::unit::{FailReason, UnitState};

use crate::scenarios::attempts::{next_attempt, vote};
use crate::scenarios::grid::{Grid, SCIENTIST, app_error, capabilities, draft, quorum_of};

/// The host reports that it reached `limit`, and then requests more work.
fn reach_limit(grid: &mut Grid, host: HostId, limit: MachineLimit) {
    let replica = next_attempt(grid, host).replica;
    let usage = Usage { work: host.0, ..Usage::default() };
    let outcome = Outcome::AppError { error: limit.digest(), message: limit.to_string(), usage };
    assert_eq!(grid.report(host, replica, outcome.clone()), Reported::Accepted);
    assert_eq!(grid.report(host, replica, outcome), Reported::Duplicate);
    grid.wait(Span::seconds(3));
    assert_eq!(grid.lease(host, 1), []);
}

#[test]
fn hosts_that_reach_a_limit_neither_outvote_others_nor_are_blamed() {
    for limit in [MachineLimit::CpuTime, MachineLimit::CallDepth] {
        let mut grid = Grid::new();
        let job = grid.job(1, quorum_of(2));
        let [slow, fast] = std::array::from_fn(|_| [grid.host(), grid.host()]);
        slow.iter().for_each(|host| reach_limit(&mut grid, *host, limit));
        fast.iter().for_each(|host| vote(&mut grid, *host, "42"));
        assert_eq!(grid.assimilate(), [job.unit(0)]);
        assert_eq!(slow.map(|host| grid.host_row(host).counters), [Counters::default(); 2]);
    }
}

#[test]
fn unit_fails_when_every_host_reached_the_limit() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    for _ in 0..2 {
        assert_eq!(grid.job_row(job).counts.failed, 0);
        let host = grid.host();
        reach_limit(&mut grid, host, MachineLimit::CallDepth);
    }
    let message = "the program exceeded its limit of nested calls on 2 hosts".to_owned();
    let reason = FailReason::Limit { message };
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Failed { reason });
}

#[test]
fn one_host_that_reaches_a_limit_twice_does_not_fail_a_unit() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let [slow, _off, _also_off] = std::array::from_fn(|_| grid.host());
    let expired = grid.lease_one(slow).replica;
    grid.wait(Span::hours(24));
    grid.take_aborts();
    let retaken = next_attempt(&mut grid, slow).replica;
    let limit = MachineLimit::CpuTime;
    let error = limit.digest();
    let message = limit.to_string();
    let usage = Usage::default();
    let outcome = Outcome::AppError { error, message, usage };
    for replica in [expired, retaken] {
        assert_eq!(grid.report(slow, replica, outcome.clone()), Reported::Accepted);
    }
    grid.wait(Span::hours(1));
    assert_eq!(grid.lease(slow, 1), []);
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Open);
}

#[test]
fn unit_waits_a_month_for_a_host_that_is_switched_off() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let [fast, slow, _off] = std::array::from_fn(|_| grid.host());
    vote(&mut grid, fast, "42");
    reach_limit(&mut grid, slow, MachineLimit::CpuTime);
    for failed in [0, 1] {
        grid.wait(Span::hours(20 * 24));
        grid.request(slow, 1);
        assert_eq!(grid.job_row(job).counts.failed, failed);
    }
}

#[test]
fn limit_that_an_earlier_release_stored_as_a_vote_is_discarded() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let host = grid.host();
    reach_limit(&mut grid, host, MachineLimit::CpuTime);
    let mut stored = grid.unit_row(job.unit(0));
    stored.replicas[0].failure = None;
    stored.replicas[0].state = ReplicaState::AppError {
        error: MachineLimit::CpuTime.digest(),
        message: String::new(),
        usage: Usage::default(),
        verdict: Verdict::Inconclusive,
    };
    stored.discard_limit_votes();
    assert_eq!(stored, grid.unit_row(job.unit(0)));
}

#[test]
fn raised_limits_apply_to_retried_units_on_capable_hosts() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(1));
    let host = grid.host();
    let replica = grid.lease_one(host).replica;
    grid.report(host, replica, app_error("out of memory"));
    let raised = RaisedLimits { memory_bytes: Some(1 << 29), cpu_ms: Some(Span::hours(48)) };
    grid.send(Command::Retry(Retry { job, by: SCIENTIST, raised }));
    grid.restart();
    grid.wait(Span(1));
    let old = Capabilities { applies_raised_limits: false, ..capabilities() };
    let small = Capabilities { memory_bytes: 1 << 28, ..capabilities() };
    for capabilities in [old, small] {
        let enrol = Enrol { capabilities, ..grid.enrolment(None) };
        let other = grid.enrol(enrol);
        let lease = grid.lease_one(other);
        assert_eq!(
            (lease.replica.unit, lease.raised_limits()),
            (job.unit(1), RaisedLimits::default())
        );
        grid.report(other, lease.replica, Outcome::Returned);
    }
    let lease = grid.lease_one(host);
    assert_eq!((lease.replica.unit, lease.raised_limits()), (job.unit(0), raised));
}

#[test]
fn limits_cannot_be_lowered_or_raised_beyond_their_bounds() {
    let job = draft("job", 1, quorum_of(1));
    let refusal = |memory_bytes, cpu_ms| {
        RaisedLimits { memory_bytes, cpu_ms }.check(&job).unwrap_err().to_string()
    };
    let expected = "`--memory` is 5 GiB; it must be between 1 MiB (the job's limit) and 4 GiB";
    assert_eq!(refusal(Some(5 << 30), None), expected);
    let expected = "`--cpu` is 2 h; it must be between 1 day (the job's limit) and 365 days";
    assert_eq!(refusal(None, Some(Span::hours(2))), expected);
}
