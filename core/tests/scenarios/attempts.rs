//! A party (a volunteer or an address block) may attempt a unit repeatedly, but has only one vote.

use manyhands_core::api::command::Outcome;
use manyhands_core::api::effect::Effect;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{LeaseGrant, Renewed, Reported};
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Span;
use manyhands_core::job::policy::Policy;
use manyhands_core::unit::UnitState;

use crate::scenarios::grid::{Grid, checkpoint, quorum_of, success};

/// The host's next lease, once other parties have had their head start.
pub(crate) fn next_attempt(grid: &mut Grid, host: HostId) -> LeaseGrant {
    grid.wait(Span::seconds(3));
    grid.lease_one(host)
}

pub(crate) fn vote(grid: &mut Grid, host: HostId, text: &str) {
    let replica = next_attempt(grid, host).replica;
    grid.succeed(host, replica, text);
}

/// The host takes the unit, saves a checkpoint and is shut down.
fn reboot_at(grid: &mut Grid, host: HostId, step: u64) -> LeaseGrant {
    let lease = next_attempt(grid, host);
    grid.renew(host, lease.replica, Some(checkpoint(step)));
    assert_eq!(grid.report(host, lease.replica, Outcome::Aborted), Reported::Accepted);
    lease
}

fn let_leases_expire(grid: &mut Grid) {
    grid.wait(Span::minutes(11));
    assert!(!grid.take_aborts().is_empty());
}

#[test]
fn other_parties_get_a_head_start() {
    let mut grid = Grid::new();
    grid.job(1, quorum_of(1));
    let host = grid.host();
    reboot_at(&mut grid, host, 1);
    assert_eq!(grid.lease(host, 1), []);
    grid.take_effects();
    grid.wait(Span::seconds(2));
    assert!(grid.take_effects().contains(&Effect::Refill { host }));
    assert_eq!(grid.lease(host, 1).len(), 1);
}

#[test]
fn hundred_reboots_keep_the_checkpoint_and_a_bounded_row() {
    let mut grid = Grid::new();
    let job = grid.job(1, Policy { replicas_max: 2, ..quorum_of(2) });
    let (alice, bob) = (grid.host(), grid.host());
    for step in 1..=100 {
        let resumed = reboot_at(&mut grid, alice, step).resume_from;
        assert_eq!(resumed, (step > 1).then(|| checkpoint(step - 1)));
    }
    assert_eq!(grid.unit_row(job.unit(0)).replicas.len(), 4);
    let other = grid.lease_one(bob);
    assert_eq!(other.resume_from, None, "two parties cannot afford to share a vote");
    grid.succeed(bob, other.replica, "42");
    vote(&mut grid, alice, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn host_is_accountable_for_its_own_checkpoint() {
    let mut grid = Grid::new();
    grid.job(1, quorum_of(2));
    let [liar, alice, bob] = std::array::from_fn(|_| grid.host());
    reboot_at(&mut grid, liar, 99);
    for (host, text) in [(liar, "lie"), (alice, "42"), (bob, "42")] {
        vote(&mut grid, host, text);
    }
    assert_eq!(grid.assimilate().len(), 1);
    assert_eq!(grid.host_row(liar).counters.invalid, 1);
}

#[test]
fn expired_lease_gives_no_second_vote() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (first, second) = (grid.volunteer_host("mallory"), grid.volunteer_host("mallory"));
    let expired = grid.lease_one(first).replica;
    let_leases_expire(&mut grid);
    let again = next_attempt(&mut grid, second).replica;
    let ended = Refusal::LeaseExpired(expired);
    assert_eq!(grid.renew(first, expired, None), Renewed::Lost(ended.clone()));
    assert_eq!(grid.report(first, expired, success("lie")), Reported::Refused(ended.clone()));
    grid.succeed(second, again, "lie");
    assert_eq!(grid.report(first, expired, success("lie")), Reported::Refused(ended));
    grid.wait(Span::hours(24));
    assert_eq!((grid.lease(first, 1), grid.lease(second, 1)), (vec![], vec![]));
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Open);
}

#[test]
fn late_result_aborts_the_hosts_next_attempt() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (alice, bob) = (grid.host(), grid.host());
    let expired = grid.lease_one(alice).replica;
    let_leases_expire(&mut grid);
    let again = next_attempt(&mut grid, alice).replica;
    grid.succeed(alice, expired, "42");
    assert_eq!(grid.take_aborts(), [(alice, vec![again])]);
    let refused = Reported::Refused(Refusal::LeaseExpired(again));
    assert_eq!(grid.report(alice, again, success("42")), refused);
    vote(&mut grid, bob, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn shared_vote_is_split_when_the_third_party_stays_away() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let [alice, bob, _away] = std::array::from_fn(|_| grid.host());
    reboot_at(&mut grid, alice, 70);
    vote(&mut grid, bob, "42");
    grid.wait(Span::minutes(1));
    assert_eq!(grid.lease(alice, 1), [], "the third party may still come");
    grid.wait(Span::minutes(10));
    vote(&mut grid, alice, "42");
    assert_eq!(grid.assimilate(), [], "both results depend on Alice's checkpoint");
    let fresh = next_attempt(&mut grid, bob);
    assert_eq!(fresh.resume_from, None);
    grid.succeed(bob, fresh.replica, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

#[test]
fn unit_that_always_misses_its_deadline_fails_with_that_reason() {
    let mut grid = Grid::new();
    let job =
        grid.job(1, Policy { replicas_max: 2, deadline_ms: Span::minutes(15), ..quorum_of(1) });
    let host = grid.host();
    for _ in 0..2 {
        let replica = next_attempt(&mut grid, host).replica;
        grid.wait(Span::minutes(9));
        grid.renew(host, replica, None);
        let_leases_expire(&mut grid);
    }
    let UnitState::Failed { reason } = grid.unit_row(job.unit(0)).state else { panic!("open") };
    assert!(reason.to_string().contains("`limits.deadline`"), "{reason}");
}
