//! Resuming from another host's checkpoint. Replicas that are linked by checkpoints form a chain,
//! which has a single vote.

use manyhands_core::api::command::Outcome;
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Renewed, Reported};
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Span;
use manyhands_core::host::Counters;
use manyhands_core::job::policy::Policy;
use manyhands_core::unit::replica::Verdict;

use crate::scenarios::grid::{Grid, checkpoint, quorum_of, success};

/// A host disappears and another volunteer resumes its replica. The two share one vote.
#[test]
fn lost_replica_resumes_from_its_checkpoint() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let (alice, bob, carol) = (grid.host(), grid.host(), grid.host());
    let lost = grid.lease_one(alice).replica;
    assert!(matches!(grid.renew(alice, lost, Some(checkpoint(70))), Renewed::Until(_)));
    grid.wait(Span::minutes(11));
    assert_eq!(grid.take_aborts(), [(alice, vec![lost])]);

    let continued = grid.lease_one(bob);
    assert_eq!(continued.resume_from, Some(checkpoint(70)));
    let replica = &grid.unit_row(job.unit(0)).replicas[1];
    assert_eq!(replica.chain, 0);
    assert_eq!(replica.lineage, [grid.host_row(alice).volunteer]);

    // Alice reports late, but her chain's vote has passed to Bob.
    let refused = Reported::Refused(Refusal::LeaseExpired(lost));
    assert_eq!(grid.report(alice, lost, success("42")), refused);
    grid.succeed(bob, continued.replica, "42");
    assert_eq!(grid.assimilate(), [], "one chain is no quorum");

    let fresh = grid.lease_one(carol);
    assert_eq!(fresh.resume_from, None, "a second chain starts from scratch");
    grid.succeed(carol, fresh.replica, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

/// The honest host that resumes from the forged checkpoint is not penalised.
#[test]
fn forged_checkpoint_corrupts_only_its_own_chain() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let liar = grid.volunteer_host("mallory");
    let lost = grid.lease_one(liar).replica;
    grid.renew(liar, lost, Some(checkpoint(99)));
    grid.wait(Span::minutes(11));
    grid.take_aborts();

    let [honest, others @ ..] = [grid.host(), grid.host(), grid.host()];
    grid.compute(honest, "corrupt");
    for host in others {
        grid.compute(host, "42");
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    let unit = grid.unit_row(job.unit(0));
    assert_eq!(unit.replicas[1].verdict(), Some(Verdict::Invalid));
    assert_eq!(grid.host_row(honest).counters.invalid, 0);
    assert_eq!(grid.host_row(liar).counters.expired, 1);
}

/// Each host resumes from the furthest checkpoint of the previous one.
#[test]
fn chain_continues_across_many_hosts() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(1));
    for step in [10, 20, 30] {
        let host = grid.host();
        let lease = grid.lease_one(host);
        let before = (step > 10).then(|| checkpoint(step - 10));
        assert_eq!(lease.resume_from, before);
        grid.renew(host, lease.replica, Some(checkpoint(step)));
        // A delayed renewal with an older checkpoint is ignored.
        grid.renew(host, lease.replica, Some(checkpoint(5)));
        grid.wait(Span::hours(1));
        assert_eq!(grid.take_aborts().len(), 1);
    }
    let last = grid.host();
    let lease = grid.lease_one(last);
    assert_eq!(lease.resume_from, Some(checkpoint(30)));
    assert_eq!(grid.unit_row(job.unit(0)).replicas[3].lineage.len(), 3);
    grid.succeed(last, lease.replica, "42");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

/// Its checkpoints are no longer used, and replicas that resumed from them lose their vote.
#[test]
fn suspending_a_host_invalidates_its_chains() {
    let mut grid = Grid::new();
    let job = grid.job(2, quorum_of(2));
    let (liar, honest, partner) = (grid.host(), grid.host(), grid.host());
    for replica in grid.lease(liar, 2) {
        grid.renew(liar, replica, Some(checkpoint(99)));
        assert_eq!(grid.report(liar, replica, Outcome::Aborted), Reported::Accepted);
    }
    let continued = grid.lease_one(honest);
    assert_eq!(continued.resume_from, Some(checkpoint(99)));
    grid.succeed(honest, continued.replica, "corrupt");
    suspend(&mut grid, liar);

    let leases = grid.request(partner, 2).leases;
    assert!(leases.iter().all(|lease| lease.resume_from.is_none()), "{leases:?}");
    assert_eq!(leases[0].replica.unit, continued.replica.unit);
    grid.succeed(partner, leases[0].replica, "corrupt");
    assert_eq!(grid.assimilate(), [], "the liar's chain has no vote");

    let last = grid.host();
    grid.compute_up_to(last, 2, "corrupt");
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    let verdict = grid.unit_row(job.unit(0)).replicas[1].verdict();
    assert_eq!(verdict, Some(Verdict::Inconclusive));
    assert_eq!(grid.host_row(honest).counters, Counters::default());
}

/// Gets `liar` suspended by outvoting it on three units.
fn suspend(grid: &mut Grid, liar: HostId) {
    let job = grid.job(3, Policy { priority: 1, ..quorum_of(2) });
    for (host, text) in [(liar, "lie"), (grid.host(), "truth"), (grid.host(), "truth")] {
        for replica in grid.lease(host, 3) {
            assert_eq!(replica.unit.job, job);
            grid.succeed(host, replica, text);
        }
    }
    assert_eq!(grid.assimilate().len(), 3);
    assert!(!grid.host_row(liar).is_active());
}
