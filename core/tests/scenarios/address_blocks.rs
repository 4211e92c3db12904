//! Hosts in one public address block count as a single volunteer for quorums and audits.

use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, Reply};
use manyhands_core::base::address_block::AddressBlock;
use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Span;
use manyhands_core::internal::{CheckKind, ForecastCommand, ForecastReply};
use manyhands_core::query::Subject;
use manyhands_core::unit::UnitState;

use crate::scenarios::audits::trusted_hosts;
use crate::scenarios::grid::{Grid, confidence_policy, draft, quorum_of, submission, success};

/// The address blocks of a rented server rack and of a home connection.
const RACK: AddressBlock = AddressBlock::V4([203, 0, 113]);
const HOME: AddressBlock = AddressBlock::V4([198, 51, 100]);

/// Ten volunteers in one block have one vote, however often they request work.
#[test]
fn one_block_cannot_form_a_quorum() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    let rack: Vec<HostId> = (0..10).map(|_| grid.host_in(RACK)).collect();
    grid.compute(rack[0], "lie");
    for host in &rack {
        assert_eq!(grid.request(*host, 1).idle, Some(Idle::NothingLeft));
    }
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Open);
    assert_eq!(
        grid.why(Subject::Unit(job.unit(0))),
        "unit 1/0 needs a replica from another volunteer; no eligible host: 1 owned by a \
         volunteer who already got this unit, 9 sharing a network with a host that got this unit \
         (see `own_networks`)"
    );
    let ForecastReply(forecast) = grid.send(ForecastCommand(job)) else { panic!() };
    assert!(forecast.to_string().contains("`own_networks`"), "{forecast}");
    assert!(forecast.waits.unwrap().needs_new_host(), "`submit` shows this reason");
    for text in ["truth", "truth"] {
        let honest = grid.host();
        grid.compute(honest, text);
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    assert_eq!(grid.host_row(rack[0]).counters.invalid, 1);
}

/// Hosts on the coordinator's own network have no public address block.
#[test]
fn hosts_on_the_operators_network_vote_separately() {
    let mut grid = Grid::new();
    let job = grid.job(1, quorum_of(2));
    for host in [grid.host(), grid.host()] {
        grid.compute(host, "42");
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
}

/// Moving gains no second vote: a replica keeps its block, and the host counts in the new one.
#[test]
fn replica_keeps_its_block_when_the_host_moves() {
    let mut grid = Grid::new();
    grid.job(2, quorum_of(2));
    let mover = grid.host_in(RACK);
    let neighbour = grid.host_in(RACK);
    let other = grid.host_in(HOME);
    let first = grid.lease_one(mover);
    grid.blocks.insert(mover, HOME);
    let second = grid.lease_one(mover);
    assert_ne!(first.replica.unit, second.replica.unit);
    assert_eq!(grid.host_row(mover).block, Some(HOME));
    assert_eq!(grid.lease_one(neighbour).replica.unit, second.replica.unit);
    assert_eq!(grid.lease_one(other).replica.unit, first.replica.unit);
}

/// The auditor is chosen at home, but then requests work from the audited host's block.
#[test]
fn auditor_that_moves_into_the_audited_block_is_replaced() {
    let mut grid = Grid::new();
    let hosts = trusted_hosts(&mut grid);
    let suspect = hosts[0];
    grid.blocks.insert(suspect, RACK);
    // The job is so small that every result is audited.
    let job = grid.job(1, confidence_policy());
    let unit = grid.compute(suspect, "42").unit;
    grid.wait(Span(0));
    let auditor = grid.auditor(unit).unwrap();
    assert_ne!(auditor, suspect);
    grid.blocks.insert(auditor, RACK);
    let leases = grid.request(auditor, 9).leases;
    assert!(leases.iter().all(|lease| lease.replica.unit != unit), "{leases:?}");
    grid.wait(grid.job_row(job).policy.lease_ms);
    let next = grid.auditor(unit).unwrap();
    assert!(next != auditor && next != suspect);
    let lease = grid.request(next, 1).leases.pop().unwrap();
    assert_eq!(lease.replica.unit, unit);
    assert_eq!(grid.unit_row(unit).check(), CheckKind::Sample);
}

/// Until enough hosts are trusted, all hosts vote, but each block has only one vote per unit.
#[test]
fn one_block_cannot_bootstrap_a_grid() {
    let mut grid = Grid::new();
    let rack: Vec<HostId> = (0..20).map(|_| grid.host_in(RACK)).collect();
    let refused = grid.send(submission(draft("in one rack", 5, confidence_policy())));
    let refusal = Refusal::TooFewVolunteers { needed: 2, present: 1, volunteers: 20 };
    assert_eq!(refused, Reply::Refused(refusal.clone()));
    assert_eq!(
        refusal.to_string(),
        "the requested confidence needs 2 different volunteers to compute each of the first \
         units, but the grid has 1 (20 volunteers share public address blocks, and each block \
         counts once unless it is listed in the coordinator's `own_networks`); invite more \
         volunteers, or lower the confidence"
    );
    grid.host();
    let job = grid.job(5, confidence_policy());
    for host in &rack {
        for lease in grid.request(*host, 9).leases {
            grid.report(*host, lease.replica, success("lie"));
        }
    }
    for index in 0..5 {
        let unit = grid.unit_row(job.unit(index));
        assert_eq!((unit.replicas.len(), &unit.state), (1, &UnitState::Open));
    }
}
