//! Results of the optimising tier: wasmtime repeats them before any host is blamed.

use manyhands_core::api::command::{Command, Pardon};
use manyhands_core::api::reply::{Reply, Reported};
use manyhands_core::api::settings::Settings;
use manyhands_core::base::id::{HostId, ReplicaId, UnitId};
use manyhands_core::base::time::Span;
use manyhands_core::store::Store as _;
use manyhands_core::unit::UnitState;
use manyhands_core::unit::replica::{Output, Usage};

use crate::scenarios::grid::{
    Grid, confidence_policy, quorum_of, success_with, unmetered_settings,
};

const TIER: bool = true;
const WASMTIME: bool = false;

/// A grid that would suspend a host for its first wrong result.
fn strict_grid() -> Grid {
    Grid::with(Settings { invalid_max: 1, ..unmetered_settings() })
}

fn report(grid: &mut Grid, host: HostId, replica: ReplicaId, result: (&str, bool)) {
    let usage =
        Usage { work: 1_000_000_000, steps: 1_000, is_optimised: result.1, ..Usage::default() };
    assert_eq!(grid.report(host, replica, success_with(result.0, usage)), Reported::Accepted);
    grid.assimilate();
    grid.take_aborts();
}

/// Computes one replica, and returns whether its lease allowed the tier.
fn compute(grid: &mut Grid, host: HostId, text: &str, is_optimised: bool) -> bool {
    // A party that has had the unit waits for the others' head start.
    grid.wait(Span::seconds(3));
    let grant = grid.lease_one(host);
    report(grid, host, grant.replica, (text, is_optimised));
    grant.allows_tier
}

fn has_result(grid: &Grid, unit: UnitId, text: &str) -> bool {
    let digest = Output::inline("", text.into()).digest;
    let unit = grid.unit_row(unit);
    unit.state != UnitState::Open && unit.canonical().unwrap().outputs()[0].digest == digest
}

#[test]
fn operator_can_turn_the_tier_off() {
    for optimising_tier in [true, false] {
        let mut grid = Grid::with(Settings { optimising_tier, ..unmetered_settings() });
        let host = grid.host();
        grid.job(1, quorum_of(1));
        assert_eq!(grid.lease_one(host).allows_tier, optimising_tier);
    }
}

#[test]
fn two_hosts_finish_a_unit_that_the_tier_gets_wrong() {
    let mut grid = strict_grid();
    let (fast, plain, unit) = (grid.host(), grid.host(), grid.job(1, quorum_of(2)).unit(0));
    assert!(compute(&mut grid, fast, "miscompiled", TIER));
    compute(&mut grid, plain, "right", WASMTIME);
    assert!(!compute(&mut grid, fast, "right", WASMTIME));
    assert!(has_result(&grid, unit, "right"));
    let host = grid.host_row(fast);
    assert!(host.is_active() && host.trust().lost_tier && host.trust().strikes == 0);

    // All its earlier votes are rechecked.
    assert!(!compute(&mut grid, fast, "right", WASMTIME));
    assert!(has_result(&grid, unit, "right"));
    grid.job(1, quorum_of(2));
    assert!(!grid.lease_one(fast).allows_tier);
    let pardon = Pardon { host: fast, reason: "updated".to_owned() };
    assert_eq!(grid.send(Command::Pardon(pardon)), Reply::Pardoned);
    grid.job(1, quorum_of(2));
    assert!(grid.lease_one(fast).allows_tier);
}

#[test]
fn results_that_the_tier_agreed_on_are_rechecked_and_nobody_is_banned() {
    let mut grid = strict_grid();
    let ([a, b, c, d], job) = ([(); 4].map(|()| grid.host()), grid.job(1, quorum_of(2)));
    let late = grid.lease_one(c).replica;
    grid.wait(quorum_of(2).lease_ms);
    compute(&mut grid, a, "miscompiled", TIER);
    compute(&mut grid, b, "miscompiled", TIER);
    assert!(has_result(&grid, job.unit(0), "miscompiled"));

    report(&mut grid, c, late, ("right", WASMTIME));
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Open);
    assert!(!compute(&mut grid, d, "right", WASMTIME));
    assert!(!compute(&mut grid, c, "right", WASMTIME));
    assert!(has_result(&grid, job.unit(0), "right"));
    let state = |host| (grid.host_row(host).is_active(), grid.host_row(host).trust().lost_tier);
    assert_eq!([a, b, c].map(state), [(true, true), (true, true), (true, false)]);
}

#[test]
fn correct_result_of_the_tier_is_paid_after_a_disagreement() {
    let mut grid = strict_grid();
    let [fast, liar, third, fourth] = [(); 4].map(|()| grid.host());
    grid.job(1, quorum_of(2));
    compute(&mut grid, fast, "right", TIER);
    compute(&mut grid, liar, "lie", WASMTIME);
    compute(&mut grid, third, "right", WASMTIME);
    assert!(grid.host_row(liar).is_active());
    compute(&mut grid, fourth, "right", WASMTIME);
    assert!(grid.host_row(liar).is_suspended() && !grid.host_row(fast).trust().lost_tier);
    assert_eq!(grid.host_row(fast).credit, grid.host_row(third).credit);
}

#[test]
fn liar_can_blame_the_tier_only_once() {
    let mut grid = strict_grid();
    let [liar, second, third] = [(); 3].map(|()| grid.host());
    for is_suspended in [false, true] {
        grid.job(1, quorum_of(2));
        compute(&mut grid, liar, "lie", TIER);
        compute(&mut grid, second, "right", WASMTIME);
        compute(&mut grid, third, "right", WASMTIME);
        assert_eq!(grid.host_row(liar).is_suspended(), is_suspended);
    }
}

#[test]
fn auditors_outvote_the_tier_in_wasmtime_without_a_dispute() {
    let mut grid = Grid::new();
    let hosts: Vec<HostId> = (0..12).map(|_| grid.trusted_host(50)).collect();
    let unit = grid.job(1, confidence_policy()).unit(0);
    assert!(compute(&mut grid, hosts[0], "miscompiled", TIER));
    grid.wait(Span(1));
    while let Some(auditor) = grid.auditor(unit) {
        let grant = grid.lease_one(auditor);
        assert!(!grant.allows_tier && grant.replay.is_none());
        report(&mut grid, auditor, grant.replica, ("right", WASMTIME));
        grid.wait(Span(1));
    }
    assert!(has_result(&grid, unit, "right") && grid.store.dispute(unit).unwrap().is_none());
    let host = grid.host_row(hosts[0]);
    assert!(host.is_active() && host.trust().lost_tier && host.trust().compared == 0);
}
