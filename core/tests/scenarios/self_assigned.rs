//! Self-assigned units: trusted hosts chose units during a coordinator outage, and now claim them.

use manyhands_core::api::command::{Claim, Command, ReplicaReport};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Claimed, Reply, Reported};
use manyhands_core::base::id::{HostId, JobId, ReplicaId, UnitId};
use manyhands_core::base::time::Span;
use manyhands_core::internal::{
    CheckKind, CommitmentMismatch, HostNotTrusted, SelfAssignmentDisabled,
};
use manyhands_core::job::JobState;
use manyhands_core::job::policy::Policy;
use manyhands_core::query::Subject;
use manyhands_core::trust::Plan;
use manyhands_core::trust::statement::Class;
use manyhands_core::unit::UnitState;
use manyhands_core::worker::self_assign::{Commitment, Salt};

use crate::scenarios::grid::{CONFIDENCE, Grid, confidence_policy, success};

const SALT: Salt = [9; 32];

/// A grid with twelve trusted hosts and an unstarted job.
fn grid(units: i64) -> (Grid, Vec<HostId>, JobId) {
    let mut grid = Grid::new();
    let hosts = (0..12).map(|_| grid.trusted_host(50)).collect();
    let job = grid.job(units, confidence_policy());
    (grid, hosts, job)
}

fn class(text: &str) -> Class {
    success(text).class().unwrap()
}

/// Claims `units`, committing to the result `text` for each.
pub(crate) fn claim(grid: &mut Grid, host: HostId, job: JobId, units: &[u32], text: &str) -> Reply {
    let manifest = grid.job_row(job).manifest;
    let key = grid.host_row(host).key;
    let seal = |unit| Commitment::new(manifest, unit, key, class(text), &SALT).result_hash();
    let units = units.iter().map(|unit| (*unit, seal(*unit))).collect();
    grid.send(Command::Claim(Claim { host, block: None, job, units }))
}

/// Like [`claim`], but expects success. Returns the granted leases and the unavailable units.
fn claimed(
    grid: &mut Grid,
    host: HostId,
    job: JobId,
    units: &[u32],
    text: &str,
) -> (Vec<ReplicaId>, Vec<UnitId>) {
    match claim(grid, host, job, units, text) {
        Reply::Claimed(Claimed { leased, taken }) => {
            (leased.leases.iter().map(|lease| lease.replica).collect(), taken)
        }
        other => panic!("{other:?}"),
    }
}

fn report(grid: &mut Grid, host: HostId, replica: ReplicaId, text: &str, salt: Salt) -> Reported {
    let report = ReplicaReport::unsigned(replica, success(text));
    grid.send_report(host, ReplicaReport { salt: Some(Box::new(salt)), ..report })
}

/// Lets the engine choose the unit's auditor, and returns it.
fn choose_auditor(grid: &mut Grid, unit: UnitId) -> HostId {
    grid.wait(Span(1));
    grid.auditor(unit).unwrap()
}

#[test]
fn claimed_units_are_leased_and_always_checked_by_a_second_host() {
    let (mut grid, hosts, job) = grid(40);
    let (leases, taken) = claimed(&mut grid, hosts[0], job, &[7, 3, 7], "truth");
    assert_eq!(leases, [3, 7].map(|unit| job.unit(unit).replica(0)));
    assert_eq!(taken, []);
    for replica in leases {
        // No other host can lease the unit meanwhile.
        assert_eq!(grid.unit_row(replica.unit).ready_at, None);
        assert_eq!(report(&mut grid, hosts[0], replica, "truth", SALT), Reported::Accepted);
        let unit = grid.unit_row(replica.unit);
        assert_eq!((unit.state.clone(), unit.check()), (UnitState::Open, CheckKind::RECHECK));
        let second = choose_auditor(&mut grid, replica.unit);
        assert_ne!(second, hosts[0]);
        let second_lease = grid.lease_one(second).replica;
        assert_eq!(second_lease.unit, replica.unit);
        grid.report(second, second_lease, success("truth"));
        let unit = grid.unit_row(replica.unit);
        assert_eq!(unit.state, UnitState::Validated { canonical: 0 });
        let why = grid.why(Subject::Unit(unit.id));
        assert!(
            why.ends_with("; host 1 chose this unit itself during a coordinator outage"),
            "{why}"
        );
    }
    grid.assimilate();
    assert_eq!(grid.host_row(hosts[0]).counters.valid, 2);
}

/// A host repeats its claim if the reply is lost.
#[test]
fn repeated_claim_is_idempotent() {
    let (mut grid, hosts, job) = grid(40);
    let first = claim(&mut grid, hosts[0], job, &[3, 7], "truth");
    let counts = grid.job_row(job).counts;
    assert_eq!(claim(&mut grid, hosts[0], job, &[3, 7], "truth"), first);
    assert_eq!((grid.job_row(job).counts, grid.host_row(hosts[0]).leases.len()), (counts, 2));
    let other_answer = claimed(&mut grid, hosts[0], job, &[3], "lie");
    let other_host = claimed(&mut grid, hosts[1], job, &[3], "truth");
    let taken = (vec![], vec![job.unit(3)]);
    assert_eq!((other_answer, other_host), (taken.clone(), taken.clone()));

    report(&mut grid, hosts[0], job.unit(3).replica(0), "truth", SALT);
    assert_eq!(
        claimed(&mut grid, hosts[0], job, &[3], "truth"),
        taken,
        "there is nothing left to lease"
    );
}

#[test]
fn only_the_first_claim_on_a_unit_succeeds() {
    let (mut grid, hosts, job) = grid(40);
    let started = grid.lease_one(hosts[2]).replica.unit;
    claimed(&mut grid, hosts[0], job, &[3], "lie");
    let units = [3, started.index, 40];
    let (leases, taken) = claimed(&mut grid, hosts[1], job, &units, "lie");
    assert_eq!(leases, []);
    let mut expected = units.map(|unit| job.unit(unit));
    expected.sort_unstable();
    assert_eq!(taken, expected);
}

#[test]
fn scheduler_skips_claimed_units() {
    let (mut grid, hosts, job) = grid(60);
    let units: Vec<u32> = (0..60).step_by(3).collect();
    let (leases, _) = claimed(&mut grid, hosts[0], job, &units, "truth");
    assert_eq!((leases.len(), grid.job_row(job).counts.waiting), (20, 40));
    for replica in leases {
        report(&mut grid, hosts[0], replica, "truth", SALT);
    }
    for _ in 0..1_000 {
        if grid.job_row(job).state == JobState::Finished {
            break;
        }
        for host in &hosts {
            for replica in grid.lease(*host, 5) {
                grid.report(*host, replica, success("truth"));
            }
        }
        grid.assimilate();
        grid.wait(Span::minutes(1));
        grid.take_aborts();
    }
    let job = grid.job_row(job);
    assert_eq!((job.state, job.counts.done), (JobState::Finished, 60));
}

#[test]
fn result_that_differs_from_the_commitment_is_refused() {
    let (mut grid, hosts, job) = grid(40);
    let (leases, _) = claimed(&mut grid, hosts[0], job, &[3], "truth");
    let refused = Reported::Refused(CommitmentMismatch(leases[0]));
    assert_eq!(report(&mut grid, hosts[0], leases[0], "lie", SALT), refused);
    assert_eq!(report(&mut grid, hosts[0], leases[0], "truth", [8; 32]), refused);
    assert_eq!(grid.report(hosts[0], leases[0], success("truth")), refused);
    assert_eq!(report(&mut grid, hosts[0], leases[0], "truth", SALT), Reported::Accepted);
}

#[test]
fn claim_needs_a_trusted_host_a_confidence_and_a_bootstrapped_grid() {
    let (mut grid, hosts, job) = grid(40);
    let newcomer = grid.host();
    let refused = claim(&mut grid, newcomer, job, &[3], "truth");
    assert_eq!(refused, Reply::Refused(HostNotTrusted { host: newcomer, job }));
    let quorum = grid.job(40, Policy::default());
    let refused = claim(&mut grid, hosts[0], quorum, &[3], "truth");
    assert_eq!(refused, Reply::Refused(SelfAssignmentDisabled(quorum)));
    let absurd: Vec<u32> = (0..10_001).collect();
    assert!(matches!(
        claim(&mut grid, hosts[0], job, &absurd, "truth"),
        Reply::Refused(Refusal::BatchSize { .. })
    ));
    let mut young = Grid::new();
    let hosts: Vec<HostId> = (0..4).map(|_| young.trusted_host(50)).collect();
    let job = young.job(40, confidence_policy());
    assert!(hosts.len() < Plan::new(&CONFIDENCE).trusted_parties_min() as usize);
    let refused = claim(&mut young, hosts[0], job, &[3], "truth");
    assert_eq!(refused, Reply::Refused(HostNotTrusted { host: hosts[0], job }));
}

#[test]
fn lie_on_a_self_assigned_unit_is_caught() {
    let (mut grid, hosts, job) = grid(40);
    let (leases, _) = claimed(&mut grid, hosts[0], job, &[3], "lie");
    report(&mut grid, hosts[0], leases[0], "lie", SALT);
    for _ in 0..100 {
        if grid.unit_row(job.unit(3)).state != UnitState::Open {
            break;
        }
        grid.wait(Span::seconds(1));
        for host in &hosts[1..] {
            for replica in grid.lease(*host, 1) {
                grid.report(*host, replica, success("truth"));
            }
        }
    }
    let unit = grid.unit_row(job.unit(3));
    assert_eq!(unit.canonical().unwrap().class(), Some(class("truth")));
    assert!(!grid.host_row(hosts[0]).is_active());
    grid.assimilate();
    grid.take_aborts();
}

#[test]
fn claim_on_a_cancelled_job_grants_nothing() {
    let (mut grid, hosts, job) = grid(40);
    grid.cancel(job);
    let (leases, taken) = claimed(&mut grid, hosts[0], job, &[3, 4], "truth");
    assert_eq!((leases.len(), taken.len()), (0, 2));
}

#[test]
fn claimed_lease_survives_a_restart() {
    let (mut grid, hosts, job) = grid(40);
    let (leases, _) = claimed(&mut grid, hosts[0], job, &[3], "truth");
    grid.restart();
    assert_eq!(report(&mut grid, hosts[0], leases[0], "truth", SALT), Reported::Accepted);
    assert_eq!(report(&mut grid, hosts[0], leases[0], "truth", SALT), Reported::Duplicate);
}

/// Two hosts claim nearly all units. A third finds the rest within a few requests.
#[test]
fn remaining_units_are_found_among_many_claimed_ones() {
    let (mut grid, hosts, job) = grid(1_200);
    let (even, odd): (Vec<u32>, Vec<u32>) = (0..1_190).partition(|unit| unit % 2 == 0);
    claimed(&mut grid, hosts[0], job, &even, "truth");
    claimed(&mut grid, hosts[1], job, &odd, "truth");
    assert_eq!(grid.job_row(job).counts.waiting, 10);
    let mut requests = 0;
    while grid.job_row(job).counts.waiting > 0 {
        let leased = grid.lease(hosts[2], 10);
        assert!(leased.iter().all(|replica| replica.unit.index >= 1_190));
        requests += 1;
        assert!(requests < 4);
    }
}
