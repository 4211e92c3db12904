//! Hosts that disappear, fail, or report late.

use manyhands_core::api::command::{Command, Outcome, ReplicaReport, Report};
use manyhands_core::api::effect::Effect;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Renewed, Reply, Reported};
use manyhands_core::base::time::Span;
use manyhands_core::job::policy::Policy;
use manyhands_core::unit::replica::Verdict;
use manyhands_core::unit::{FailReason, UnitState};

use crate::scenarios::grid::{Grid, host_error, quorum_of, success};

/// After the lease expires and a short backoff, another host gets the unit.
#[test]
fn lease_that_is_not_renewed_expires() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let (alice, bob) = (grid.host(), grid.host());
    let lost = grid.lease_one(alice).replica;
    grid.take_effects();
    grid.wait(Span(599_999));
    assert_eq!(grid.take_effects(), []);
    grid.wait(Span(1));
    let replicas = vec![lost];
    assert_eq!(grid.take_effects(), [Effect::Abort { host: alice, replicas }]);
    assert_eq!(grid.host_row(alice).counters.expired, 1);
    assert_eq!(grid.request(bob, 1).idle, Some(Idle::NothingLeft), "the unit is in backoff");
    grid.wait(Span::seconds(1));
    assert_eq!(grid.take_effects(), [Effect::WorkReady { job, count: 1 }]);
    assert_eq!(grid.lease(bob, 1), [job.unit(0).replica(1)]);
}

#[test]
fn renewals_extend_a_lease_until_the_hard_deadline() {
    let mut grid = Grid::new();
    let deadline_ms = Span::minutes(25);
    grid.job(1, Policy { deadline_ms, ..quorum_of(1) });
    let host = grid.host();
    let lease = grid.lease_one(host);
    assert_eq!(lease.hard_deadline_at, grid.now.plus(deadline_ms));
    for minutes in [9, 18] {
        grid.wait(Span::minutes(9));
        let until = lease.deadline_at.plus(Span::minutes(minutes)).min(lease.hard_deadline_at);
        assert_eq!(grid.renew(host, lease.replica, None), Renewed::Until(until));
    }
    assert_eq!(grid.host_row(host).leases[0].progress_ppm, 500_000);
    grid.wait(Span::minutes(7));
    assert_eq!(grid.take_aborts(), [(host, vec![lease.replica])]);
    let lost = Renewed::Lost(Refusal::LeaseExpired(lease.replica));
    assert_eq!(grid.renew(host, lease.replica, None), lost);
}

/// A late result is used if the unit still needs one, and is valid if it matches the accepted one.
#[test]
fn late_report_counts_while_the_unit_is_open() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(1));
    let (late, quick) = (grid.host(), grid.host());
    let lost = grid.lease(late, 2);
    grid.wait(Span::hours(1));
    grid.take_aborts();
    let again = grid.lease_one(quick).replica;
    assert_eq!(again.unit, job.unit(0));
    grid.succeed(quick, again, "0");
    grid.succeed(late, lost[0], "0");
    assert_eq!(grid.unit_row(lost[0].unit).replicas[0].verdict(), Some(Verdict::Valid));
    grid.succeed(late, lost[1], "1");
    assert_eq!(grid.assimilate(), [job.unit(0), job.unit(1)]);
}

/// A host error does not fail the unit, unless it recurs until `replicas_max` is reached.
#[test]
fn host_errors_are_retried_up_to_the_replica_limit() {
    let mut grid = Grid::new();
    let job = grid.job(1, Policy { replicas_max: 3, ..quorum_of(1) });
    for message in ["disk full", "out of memory", "engine crashed"] {
        let host = grid.host();
        let replica = grid.lease_one(host).replica;
        assert_eq!(grid.report(host, replica, host_error(message)), Reported::Accepted);
        assert_eq!(grid.host_row(host).counters.error, 1);
        grid.wait(Span::minutes(5));
    }
    let message = "engine crashed".to_owned();
    let reason = FailReason::TooManyTries { replicas: 3, message };
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Failed { reason });
    assert!(grid.job_row(job).is_ended());
}

#[test]
fn aborted_replica_is_replaced_immediately() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let (leaving, next) = (grid.host(), grid.host());
    let replica = grid.lease_one(leaving).replica;
    assert_eq!(grid.report(leaving, replica, Outcome::Aborted), Reported::Accepted);
    assert_eq!(grid.lease(next, 1), [job.unit(0).replica(1)]);
}

/// A host repeats a report if the reply is lost. Duplicates within a batch count once too.
#[test]
fn reporting_twice_counts_once() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(2));
    let host = grid.host();
    let replicas = grid.lease(host, 2);
    grid.succeed(host, replicas[0], "42");
    assert_eq!(grid.report(host, replicas[0], success("42")), Reported::Duplicate);
    let conflict = Refusal::ReportedDifferently(replicas[0]);
    let changed = grid.report(host, replicas[0], success("43"));
    assert_eq!(changed, Reported::Refused(conflict));

    let report = ReplicaReport::unsigned(replicas[1], success("42"));
    let reports = vec![report.clone(), report];
    let reply = grid.send(Command::Report(Report { host, reports }));
    assert_eq!(reply, Reply::Reported(vec![Reported::Accepted, Reported::Duplicate]));
    assert_eq!(grid.job_row(job).tally.leased, 2);
    assert_eq!(grid.host_row(host).leases, []);
}

/// Units that a volunteer is barred from must not hide the remaining ones.
#[test]
fn ineligible_units_do_not_starve_a_volunteer() {
    let mut grid = Grid::new();
    grid.job(1_000, quorum_of(2));
    let (greedy, other) = (grid.host(), grid.host());
    let held = grid.lease(greedy, 900);
    assert_eq!(held.len(), 900);
    assert_eq!(grid.lease(other, 1).len(), 1);
    // The greedy host already holds the first 900 ready units; 100 unstarted ones follow.
    let fresh = grid.lease(greedy, 100);
    assert_eq!(fresh.len(), 100);
    for replica in &fresh {
        grid.succeed(greedy, *replica, "42");
    }
    assert_eq!(grid.lease(other, 1_000).len(), 999);
}

/// Two hosts are lost together, so the unit needs two replacements.
#[test]
fn each_needed_replica_is_announced() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    for _ in 0..2 {
        let lost = grid.host();
        grid.lease_one(lost);
    }
    grid.wait(Span::minutes(10));
    assert_eq!(grid.take_aborts().len(), 2);
    grid.take_effects();
    grid.wait(Span::seconds(2));
    let one = [Effect::WorkReady { job, count: 1 }];
    assert_eq!(grid.take_effects(), one, "the backoff has ended");
    let next = grid.host();
    grid.lease_one(next);
    assert_eq!(grid.take_effects(), one, "a second replica is needed");
    let last = grid.host();
    grid.lease_one(last);
    assert_eq!(grid.take_effects(), []);
}

/// A host that was offline beyond its lease continues, unless the unit was reassigned.
#[test]
fn late_renewal_restores_an_expired_lease() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(1));
    let (cut_off, quick) = (grid.host(), grid.host());
    let leases = grid.request(cut_off, 2).leases;
    grid.wait(Span::hours(1));
    grid.take_aborts();
    let taken = grid.lease_one(quick).replica;
    assert_eq!(taken, job.unit(0).replica(1));

    let [gone, restored] = [leases[0], leases[1]];
    let lost = Renewed::Lost(Refusal::LeaseExpired(gone.replica));
    assert_eq!(grid.renew(cut_off, gone.replica, None), lost);
    let until = Renewed::Until(grid.now.plus(Span::minutes(10)));
    assert_eq!(grid.renew(cut_off, restored.replica, None), until);
    assert_eq!(grid.host_row(cut_off).leases[0].hard_deadline_at, restored.hard_deadline_at);
    assert_eq!(grid.request(quick, 5).idle, Some(Idle::NothingLeft), "the unit is taken");

    // The restored lease expires like any other.
    grid.wait(Span::minutes(10));
    assert_eq!(grid.take_aborts().len(), 2);
    assert_eq!(grid.host_row(cut_off).leases, []);
    let until = Renewed::Until(grid.now.plus(Span::minutes(10)));
    assert_eq!(grid.renew(cut_off, restored.replica, None), until);
    grid.succeed(cut_off, restored.replica, "1");
    assert_eq!(grid.assimilate(), [job.unit(1)]);
}

#[test]
fn lease_is_not_restored_after_hard_deadline_or_cancellation() {
    let mut grid = Grid::new();
    let deadline_ms = Span::minutes(25);
    let job = grid.job(1, Policy { deadline_ms, ..quorum_of(1) });
    let host = grid.host();
    let replica = grid.lease_one(host).replica;
    let lost = Renewed::Lost(Refusal::LeaseExpired(replica));
    grid.wait(Span::minutes(24));
    let until = Renewed::Until(grid.now.plus(Span::minutes(1)));
    assert_eq!(grid.renew(host, replica, None), until);
    grid.wait(Span::minutes(1));
    assert_eq!(grid.renew(host, replica, None), lost);
    assert_eq!(grid.take_aborts().len(), 2);

    grid.wait(Span::seconds(5));
    let other = grid.host();
    let replica = grid.lease_one(other).replica;
    grid.wait(Span::minutes(11));
    grid.take_aborts();
    grid.cancel(job);
    let lost = Renewed::Lost(Refusal::LeaseExpired(replica));
    assert_eq!(grid.renew(other, replica, None), lost);
    grid.wait(Span(1));
}

/// A volunteer who is barred from every unit of many jobs still finds the one eligible unit.
#[test]
fn ineligible_jobs_do_not_starve_a_volunteer() {
    let mut grid = Grid::new();
    let (greedy, other) = (grid.host(), grid.host());
    let last = grid.job(1, quorum_of(2));
    grid.lease_one(other);
    for _ in 0..50 {
        grid.job(10, Policy { priority: 1, ..quorum_of(2) });
    }
    assert_eq!(grid.lease(greedy, 500).len(), 500);
    assert_eq!(grid.lease(greedy, 100), [last.unit(0).replica(1)]);
}

/// Waiting hosts are still notified when a unit's backoff ends.
#[test]
fn setting_the_clock_back_loses_no_notification() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    let start = grid.now;
    grid.wait(Span::hours(2));
    grid.send(Command::Expire);
    grid.now = start;
    grid.send(Command::Expire);
    let host = grid.host();
    let replica = grid.lease_one(host).replica;
    grid.report(host, replica, host_error("disk full"));
    grid.take_effects();
    grid.wait(Span::seconds(2));
    assert_eq!(grid.take_effects(), [Effect::WorkReady { job, count: 1 }]);
}

/// More hosts are lost than a single `Expire` command handles.
#[test]
fn many_lost_hosts_expire_in_batches() {
    let mut grid = Grid::new();
    grid.job(250, quorum_of(1));
    for _ in 0..250 {
        let host = grid.host();
        grid.lease_one(host);
    }
    grid.wait(Span::minutes(10));
    assert_eq!(grid.take_aborts().len(), 250);
}
