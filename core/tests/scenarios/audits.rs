//! Audit assignments: their priority over other work, and their timeouts.

use std::collections::BTreeMap;

use manyhands_core::api::settings::Settings;
use manyhands_core::base::id::{HostId, ReplicaId, UnitId};
use manyhands_core::base::time::Span;
use manyhands_core::job::policy::Policy;
use manyhands_core::trust::Plan;

use crate::scenarios::grid::{CONFIDENCE, Grid, confidence_policy, quorum_of, unmetered_settings};

/// Creates enough trusted hosts to bootstrap the grid, plus two.
pub(crate) fn trusted_hosts(grid: &mut Grid) -> Vec<HostId> {
    let plan = Plan::new(&CONFIDENCE);
    (0..plan.trusted_parties_min() + 2).map(|_| grid.trusted_host(plan.probation)).collect()
}

/// Computes a unit that needs an audit, and returns it with its auditor.
fn start_audit(grid: &mut Grid, hosts: &[HostId]) -> (UnitId, HostId) {
    // The job is so small that every result is audited.
    grid.job(1, confidence_policy());
    let unit = grid.compute(hosts[0], "42").unit;
    grid.wait(Span(0));
    (unit, grid.auditor(unit).unwrap())
}

/// Applies even if jobs of higher priority wait and the host requests a single lease.
#[test]
fn audit_takes_precedence_over_other_jobs() {
    let mut grid = Grid::new();
    let hosts = trusted_hosts(&mut grid);
    let (unit, auditor) = start_audit(&mut grid, &hosts);
    let urgent = grid.job(20, Policy { priority: 9, ..quorum_of(1) });
    for host in hosts.into_iter().filter(|host| *host != auditor) {
        assert_eq!(grid.lease_one(host).replica.unit.job, urgent, "only the auditor gets the unit");
    }
    assert_eq!(grid.lease_one(auditor).replica.unit, unit);
    assert_eq!(grid.lease_one(auditor).replica.unit.job, urgent, "an audit covers one unit");
}

/// Every host holds a unit of another job, and the auditor reports a wrong result for its own.
#[test]
fn suspended_auditor_is_replaced_immediately() {
    let mut grid = Grid::with(Settings { invalid_max: 1, ..unmetered_settings() });
    let hosts = trusted_hosts(&mut grid);
    grid.job(hosts.len() as i64 / 2, quorum_of(2));
    let held: BTreeMap<HostId, ReplicaId> =
        hosts.iter().map(|host| (*host, grid.lease_one(*host).replica)).collect();
    let (unit, auditor) = start_audit(&mut grid, &hosts);
    let lie = held[&auditor];
    let partner = |(host, replica): (&HostId, &ReplicaId)| {
        (replica.unit == lie.unit && *host != auditor).then_some((*host, *replica))
    };
    let (partner, truth) = held.iter().find_map(partner).unwrap();
    grid.succeed(auditor, lie, "lie");
    grid.succeed(partner, truth, "truth");
    let third = *hosts.iter().find(|host| ![auditor, partner].contains(host)).unwrap();
    let decisive = grid.lease_one(third).replica;
    assert_eq!(decisive.unit, lie.unit);
    grid.succeed(third, decisive, "truth");
    assert_eq!(grid.assimilate(), [lie.unit]);
    assert!(!grid.host_row(auditor).is_active());
    grid.wait(Span(0));
    let next = grid.auditor(unit).expect("other hosts are available");
    assert_ne!(next, auditor);
    assert_eq!(grid.lease_one(next).replica.unit, unit);
}

/// With only two hosts active, one computes twelve units and the other must audit them all.
fn queue_audits(grid: &mut Grid, hosts: &[HostId]) -> (HostId, Vec<UnitId>) {
    grid.wait(Span::hours(3));
    let (author, auditor) = (hosts[0], hosts[1]);
    grid.request(auditor, 1);
    grid.job(12, confidence_policy());
    let answered = grid.lease(author, 12);
    for replica in &answered {
        grid.succeed(author, *replica, "42");
    }
    grid.wait(Span(0));
    let units: Vec<UnitId> = answered.iter().map(|replica| replica.unit).collect();
    assert_eq!(pending_audits(grid, &units, auditor), 12);
    (auditor, units)
}

/// Counts the `units` whose auditor is `host`.
fn pending_audits(grid: &Grid, units: &[UnitId], host: HostId) -> usize {
    units.iter().filter(|unit| grid.auditor(**unit) == Some(host)).count()
}

/// The auditor has four slots and twelve audits. Missing the first four does not forfeit the rest.
#[test]
fn audit_deadlines_are_staggered_by_slots() {
    let mut grid = Grid::new();
    let hosts = trusted_hosts(&mut grid);
    let (auditor, units) = queue_audits(&mut grid, &hosts);
    let held = grid.lease_one(auditor).replica;
    grid.request(hosts[2], 1);
    for left in [11, 8, 8] {
        grid.wait(Span::minutes(6));
        grid.renew(auditor, held, None);
        assert_eq!(pending_audits(&grid, &units, auditor), left);
    }
}

/// An idle auditor that misses its first deadline loses all its audits together.
#[test]
fn absent_auditor_times_out_only_once() {
    let mut grid = Grid::new();
    let hosts = trusted_hosts(&mut grid);
    let (auditor, units) = queue_audits(&mut grid, &hosts);
    grid.request(hosts[2], 1);
    grid.wait(Span::minutes(9));
    assert_eq!(pending_audits(&grid, &units, auditor), 12);
    grid.wait(Span::minutes(2));
    assert_eq!(pending_audits(&grid, &units, hosts[2]), 12);
}
