//! Quorums: which result is accepted, and which hosts may vote.

use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Reply, Reported};
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Span;
use manyhands_core::host::HostState;
use manyhands_core::internal::RecallEffect;
use manyhands_core::job::policy::Policy;
use manyhands_core::unit::replica::Verdict;
use manyhands_core::unit::{FailReason, UnitState};

use crate::scenarios::grid::{Grid, app_error, quorum_of, success};

#[test]
fn host_never_gets_two_replicas_of_a_unit() {
    let mut grid = Grid::new();
    let job = grid.job(3, quorum_of(2));
    let host = grid.host();
    let units: Vec<_> = (0..10).flat_map(|_| grid.lease(host, 1)).map(|r| r.unit).collect();
    assert_eq!(units, [job.unit(0), job.unit(1), job.unit(2)]);
    assert_eq!(grid.request(host, 1).idle, Some(Idle::NothingLeft));
}

/// A volunteer's hosts hold at most one replica of a unit at a time.
#[test]
fn hosts_of_one_volunteer_count_once() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let hosts = [
        grid.volunteer_host("mallory"),
        grid.volunteer_host("mallory"),
        grid.volunteer_host("mallory"),
    ];
    let replica = grid.lease_one(hosts[0]).replica;
    for host in hosts {
        assert_eq!(grid.request(host, 5).leases, []);
    }
    grid.wait(Span::hours(1));
    assert_eq!(grid.take_aborts(), [(hosts[0], vec![replica])]);
    assert_eq!(grid.lease(hosts[1], 5), [job.unit(0).replica(1)]);
    grid.wait(Span::minutes(1));
    for host in hosts {
        assert_eq!(grid.request(host, 5).idle, Some(Idle::NothingLeft));
    }
    let other = grid.host();
    assert_eq!(grid.lease(other, 5), [job.unit(0).replica(2)]);
}

#[test]
fn third_replica_breaks_a_tie() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (alice, mallory, bob) = (grid.host(), grid.host(), grid.host());
    vote_on_first_unit(&mut grid, alice, "42");
    vote_on_first_unit(&mut grid, mallory, "43");
    assert_eq!(grid.assimilate(), []);
    vote_on_first_unit(&mut grid, bob, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    let unit = grid.unit_row(job.unit(0));
    let verdicts: Vec<_> = unit.replicas.iter().filter_map(|r| r.verdict()).collect();
    assert_eq!(verdicts, [Verdict::Valid, Verdict::Invalid, Verdict::Valid]);
    assert_eq!(grid.host_row(mallory).counters.invalid, 1);
    assert_eq!(grid.host_row(bob).counters.valid, 1);
}

/// All results differ, so no host is penalised.
#[test]
fn unit_without_agreement_fails() {
    let mut grid = Grid::new();
    let job = grid.job(1, Policy { replicas_max: 3, ..quorum_of(2) });
    let hosts = [grid.host(), grid.host(), grid.host()];
    for (host, text) in hosts.into_iter().zip(["1", "2", "3"]) {
        vote_on_first_unit(&mut grid, host, text);
    }
    let reason = FailReason::NoAgreement { replicas: 3, answers: 3 };
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Failed { reason });
    assert!(grid.job_row(job).is_ended());
    assert!(hosts.iter().all(|host| grid.host_row(*host).counters.invalid == 0));
}

/// The unit's failure reason is the program's error message.
#[test]
fn quorum_of_equal_app_errors_fails_the_unit() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (alice, mallory, bob) = (grid.host(), grid.host(), grid.host());
    for (host, outcome) in [
        (alice, app_error("division by zero")),
        (mallory, success("0")),
        (bob, app_error("division by zero")),
    ] {
        let replica = grid.lease_one(host).replica;
        assert_eq!(grid.report(host, replica, outcome), Reported::Accepted);
    }
    let unit = grid.unit_row(job.unit(0));
    let reason = FailReason::App { message: "division by zero".to_owned() };
    assert_eq!(unit.state, UnitState::Failed { reason });
    assert_eq!(unit.replicas[1].verdict(), Some(Verdict::Invalid));
    assert_eq!(grid.host_row(alice).counters.valid, 1);
}

/// After three invalid results a host gets no work, loses its leases, and its open votes are void.
#[test]
fn liar_is_suspended() {
    let mut grid = Grid::new();
    let job = grid.job(5, quorum_of(2));
    let (mallory, alice, bob) = (grid.host(), grid.host(), grid.host());
    let lies = grid.lease(mallory, 5);
    for replica in &lies[..4] {
        grid.succeed(mallory, *replica, "lie");
    }
    for host in [alice, bob] {
        grid.compute_up_to(host, 3, "truth");
    }
    assert_eq!(grid.assimilate().len(), 3);
    let suspended_at = grid.now;
    let until = Some(grid.now.plus(Span::hours(24)));
    let unit = Some(job.unit(2));
    let state = HostState::Suspended { suspended_at, until, unit };
    assert_eq!(grid.host_row(mallory).state, state);
    assert_eq!(grid.take_aborts(), [(mallory, vec![lies[4]])]);
    let refusal = Refusal::HostSuspended { host: mallory, invalid: 3, rest: Some(Span::hours(24)) };
    let again = grid.report(mallory, lies[4], success("lie"));
    assert_eq!(again, Reported::Refused(refusal));
    grid.wait(Span(1));
    assert_eq!(grid.take_aborts(), [(mallory, vec![lies[4]])]);
    assert_eq!(grid.host_row(mallory).leases, []);
    assert_eq!(grid.host_row(mallory).counters.expired, 0);

    // A colluder repeats the fourth lie, which no longer forms a quorum.
    let partner = grid.host();
    grid.compute_up_to(partner, 2, "lie");
    assert_eq!(grid.assimilate(), []);
    for host in [alice, bob] {
        grid.compute_up_to(host, 2, "truth");
    }
    assert_eq!(grid.assimilate(), [job.unit(3), job.unit(4)]);
    let reply = grid.send(grid.request_command(mallory, 1));
    // Two hosts reported the same wrong result, so the suspension is now permanent.
    let rest = None;
    assert_eq!(reply, Reply::Refused(Refusal::HostSuspended { host: mallory, invalid: 3, rest }));
}

/// A host that has already started the replica may still finish it, and earns credit.
#[test]
fn unneeded_replica_is_recalled() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (slow, alice, bob) = (grid.host(), grid.host(), grid.host());
    let late = grid.lease_one(slow).replica;
    grid.wait(Span::minutes(11));
    assert_eq!(grid.take_aborts(), [(slow, vec![late])]);
    vote_on_first_unit(&mut grid, alice, "42");
    let third = grid.lease_one(bob).replica;
    grid.succeed(slow, late, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    let recall = RecallEffect { host: bob, replicas: vec![third] };
    assert!(grid.take_effects().contains(&recall));
    grid.succeed(bob, third, "42");
    assert_eq!(grid.host_row(bob).credit, grid.host_row(alice).credit);
}

/// Votes for unit 0 of the only job.
fn vote_on_first_unit(grid: &mut Grid, host: HostId, text: &str) {
    let replica = grid.lease_one(host).replica;
    assert_eq!(replica.unit, JobId(1).unit(0));
    grid.succeed(host, replica, text);
}

/// A request scans a limited number of units. If none is eligible, the reply says that more exist,
/// and repeated requests find them without a notification.
#[test]
fn repeated_requests_find_work_behind_ineligible_units() {
    let mut grid = Grid::new();
    grid.job(900, quorum_of(3));
    let [first, second] = [(); 2].map(|()| grid.host());
    assert_eq!(grid.lease(first, 870).len(), 870);
    assert_eq!(grid.lease(second, 900).len(), 900);
    // The first 870 units need a third volunteer; the first host is eligible only for the last 30.
    let mut found = 0;
    for _ in 0..300 {
        let leased = grid.request(first, 30);
        assert_eq!(leased.idle.is_some(), leased.leases.is_empty());
        assert!(
            leased.idle.is_none_or(|idle| idle == Idle::SEARCH_INCOMPLETE),
            "{:?}",
            leased.idle
        );
        found += leased.leases.len();
        if found == 30 {
            return;
        }
    }
    panic!("{found} of 30 units were found");
}
