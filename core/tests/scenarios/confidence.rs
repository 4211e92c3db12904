//! Jobs with a confidence: probation, audits, and the consequences of a wrong result.
//!
//! A host becomes trusted once enough of its results have matched those of other hosts.

use manyhands_core::api::command::{Command, Outcome, ReplicaReport, Report};
use manyhands_core::api::refusal::Refusal;
use manyhands_core::api::reply::{Idle, LeaseGrant, Reply, Reported};
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::base::time::Span;
use manyhands_core::host::HostState;
use manyhands_core::internal::{CheckKind, PromptEffect};
use manyhands_core::job::JobState;
use manyhands_core::store::Store;
use manyhands_core::trust::Plan;
use manyhands_core::unit::UnitState;
use manyhands_core::unit::replica::{ReplicaState, Verdict};

use crate::scenarios::grid::{CONFIDENCE, Grid, confidence_policy, draft, submission, success};

fn plan() -> Plan {
    Plan::new(&CONFIDENCE)
}

/// A group of hosts. Those in `liars` report a wrong result, and the others the correct one.
pub(crate) struct HostGroup {
    hosts: Vec<HostId>,
    liars: Vec<HostId>,
}

impl HostGroup {
    fn new(grid: &mut Grid, count: usize) -> Self {
        Self { hosts: (0..count).map(|_| grid.host()).collect(), liars: Vec::new() }
    }

    /// Creates enough hosts to bootstrap the grid, and runs a job until they are trusted.
    pub(crate) fn bootstrapped(grid: &mut Grid) -> Self {
        let group = Self::new(grid, plan().trusted_parties_min() as usize + 4);
        let job = grid.job(80, confidence_policy());
        group.work_until_done(grid, job, 4);
        let is_trusted = |host: &&HostId| grid.host_row(**host).is_trusted(plan().probation);
        assert!(
            group.hosts.iter().filter(is_trusted).count() >= plan().trusted_parties_min() as usize
        );
        group
    }

    fn answer(&self, grid: &mut Grid, host: HostId, replica: ReplicaId) -> Reported {
        grid.report(host, replica, success(self.text(host)))
    }

    fn compute(&self, grid: &mut Grid, host: HostId) {
        let replica = grid.lease_one(host).replica;
        self.answer(grid, host, replica);
    }

    fn text(&self, host: HostId) -> &'static str {
        if self.liars.contains(&host) { "lie" } else { "truth" }
    }

    /// Each host leases and reports up to `count` units. Returns the number of reports.
    fn work(&self, grid: &mut Grid, count: u16) -> usize {
        let mut reported = 0;
        for host in &self.hosts {
            let reply = grid.send(grid.request_command(*host, count));
            let Reply::Leased(leased) = reply else { continue };
            if leased.leases.is_empty() {
                continue;
            }
            reported += leased.leases.len();
            let report = |lease: &LeaseGrant| {
                ReplicaReport::unsigned(lease.replica, success(self.text(*host)))
            };
            let reports = leased.leases.iter().map(report).collect();
            grid.send(Command::Report(Report { host: *host, reports }));
        }
        grid.assimilate();
        grid.wait(Span::seconds(1));
        grid.take_aborts();
        reported
    }

    pub(crate) fn work_until_done(&self, grid: &mut Grid, job: JobId, count: u16) {
        for _ in 0..1_000 {
            if grid.job_row(job).state == JobState::Finished {
                return;
            }
            if self.work(grid, count) == 0 {
                // The engine is waiting for an absent host.
                grid.wait(Span::minutes(1));
                grid.take_aborts();
            }
        }
        panic!("{:?}", grid.job_row(job));
    }
}

/// Without trusted hosts, a result needs a lead of two votes.
#[test]
fn new_grid_decides_by_vote() {
    let mut grid = Grid::new();
    let group = HostGroup::new(&mut grid, 4);
    let job = grid.job(1, confidence_policy());
    for (count, host) in group.hosts.iter().take(2).enumerate() {
        let replica = grid.lease_one(*host).replica;
        assert_eq!(grid.unit_row(replica.unit).state, UnitState::Open, "after {count}");
        group.answer(&mut grid, *host, replica);
    }
    let unit = grid.unit_row(job.unit(0));
    assert_eq!((unit.check(), unit.replicas.len()), (CheckKind::Vote, 2));
    assert_eq!(unit.state, UnitState::Validated { canonical: 0 });
    assert_eq!(grid.host_row(group.hosts[0]).trust().compared, 1);
    grid.assimilate();
    assert_eq!(grid.lease(group.hosts[2], 1), []);
}

/// One replica suffices for most units. The job ends when all planned audits are done.
#[test]
fn results_of_trusted_hosts_are_accepted_and_audited() {
    let mut grid = Grid::new();
    let group = HostGroup::bootstrapped(&mut grid);
    let job = grid.job(120, confidence_policy());
    group.work_until_done(&mut grid, job, 4);
    let row = grid.job_row(job);
    assert_eq!((row.counts.done, row.tally.invalid, row.tally.reopened), (120, 0, 0));
    let stats = grid.store.job_stats(job, HostId(0), 99).unwrap();
    assert!(stats.iter().all(|it| plan().audits_owed(it) == 0), "{stats:?}");
    assert!(stats.iter().all(|it| it.audited > 0), "{stats:?}");
    let replicas = row.tally.leased;
    assert!((120 + 12 * 4..=120 + 12 * 4 * 2).contains(&replicas), "{replicas} replicas");
}

/// Final audits are chosen last, so that hosts cannot predict whether a lie would be detected.
#[test]
fn final_audits_start_only_after_all_units() {
    let mut grid = Grid::new();
    let group = HostGroup::bootstrapped(&mut grid);
    let job = grid.job(300, confidence_policy());
    let job_stats = |grid: &Grid| grid.store.job_stats(job, HostId(0), 99).unwrap();
    while grid.job_row(job).counts.waiting > 0 {
        group.work(&mut grid, 4);
        assert!(job_stats(&grid).iter().all(|it| it.audited == 0), "{:?}", job_stats(&grid));
    }
    let sampled: u32 = job_stats(&grid).iter().map(|it| it.sampled).sum();
    group.work_until_done(&mut grid, job, 4);
    let stats = job_stats(&grid);
    let audited: u32 = stats.iter().map(|it| it.audited).sum();
    assert_eq!(audited, plan().audits * u32::try_from(stats.len()).unwrap());
    assert!((audited / 8..audited).contains(&sampled), "{sampled} sampled, {audited} audited");
}

/// Hosts cannot predict which result is audited. Only the chosen auditor can lease the unit, and
/// another is chosen if it does not show up.
#[test]
fn auditors_are_chosen_randomly() {
    let mut grid = Grid::new();
    let group = HostGroup::bootstrapped(&mut grid);
    let job = grid.job(120, confidence_policy());
    let mut audited = None;
    while audited.is_none() {
        let host = group.hosts[0];
        let replica = grid.lease_one(host).replica;
        assert_eq!(grid.unit_row(replica.unit).check(), CheckKind::None);
        group.answer(&mut grid, host, replica);
        let unit = grid.unit_row(replica.unit);
        audited = (unit.state == UnitState::Open).then_some(unit);
        grid.assimilate();
    }
    let unit = audited.unwrap();
    assert_eq!(unit.check(), CheckKind::Sample);
    assert_eq!((unit.ready_at, unit.audit().map(|audit| audit.host)), (None, Some(None)));
    // Hosts that request work before the auditor is chosen get other units.
    for host in &group.hosts {
        assert!(grid.lease(*host, 5).iter().all(|replica| replica.unit != unit.id));
    }
    grid.wait(Span(1));
    let auditor = grid.auditor(unit.id).unwrap();
    assert!(grid.take_effects().contains(&PromptEffect { host: auditor }));
    assert_ne!(auditor, group.hosts[0]);
    for host in group.hosts.iter().filter(|host| **host != auditor) {
        assert!(grid.lease(*host, 5).iter().all(|replica| replica.unit != unit.id));
    }
    grid.wait(Span::minutes(11));
    let next = grid.auditor(unit.id);
    assert_ne!(next, Some(auditor), "a new auditor was chosen");
    let next = next.expect("other hosts are active");
    assert!(grid.lease(next, 1).contains(&unit.id.replica(1)), "the audit comes first");
    group.answer(&mut grid, next, unit.id.replica(1));
    assert_eq!(grid.unit_row(unit.id).state, UnitState::Validated { canonical: 0 });
    grid.assimilate();
    grid.cancel(job);
    grid.wait(Span::minutes(30));
    grid.take_aborts();
}

#[test]
fn late_result_of_an_accomplice_does_not_count_as_audit() {
    let mut grid = Grid::new();
    let hosts: [_; 8] = std::array::from_fn(|_| grid.trusted_host(plan().probation));
    let unit = grid.job(1, confidence_policy()).unit(0);
    let expired = grid.lease_one(hosts[0]).replica;
    grid.wait(Span::minutes(11));
    grid.take_aborts();
    grid.compute(hosts[1], "lie");
    grid.wait(Span(1));
    let auditor = grid.auditor(unit).expect("a job's only result is audited");
    assert!(hosts[2..].contains(&auditor));
    grid.succeed(hosts[0], expired, "lie");
    let row = grid.unit_row(unit);
    assert_eq!((row.state, grid.auditor(unit)), (UnitState::Open, Some(auditor)));
    assert!(row.replicas[1].outputs()[0].inline.is_some(), "an open unit keeps its outputs");
}

#[test]
fn auditor_that_aborts_is_chosen_again_only_after_all_others() {
    let mut grid = Grid::new();
    let hosts: [_; 8] = std::array::from_fn(|_| grid.trusted_host(plan().probation));
    let unit = grid.job(1, confidence_policy()).unit(0);
    grid.compute(hosts[0], "truth");
    let mut auditor = [(); 8].map(|()| {
        grid.wait(Span::seconds(10));
        let host = grid.auditor(unit).unwrap();
        let replica = grid.lease_one(host).replica;
        grid.report(host, replica, Outcome::Aborted);
        host
    });
    auditor[..7].sort();
    assert_eq!(auditor[..7], hosts[1..]);
    assert_ne!(auditor[7], hosts[0]);
}

/// A newcomer unknowingly recomputes finished units until ten of its results have matched.
#[test]
fn results_on_probation_are_compared_but_do_not_vote() {
    let mut grid = Grid::new();
    let mut group = HostGroup::bootstrapped(&mut grid);
    let newcomer = grid.host();
    let job = grid.job(150, confidence_policy());
    let leased = grid.request(newcomer, 5);
    assert_eq!((leased.leases.len(), leased.idle), (0, Some(Idle::OnProbation)));
    for _ in 0..3 {
        group.work(&mut grid, 4);
    }
    let compared: Vec<ReplicaId> = grid.lease(newcomer, 5);
    assert!(!compared.is_empty());
    for replica in &compared {
        let unit = grid.unit_row(replica.unit);
        assert!(unit.canonical().is_some() && unit.check() != CheckKind::RECHECK);
        assert_eq!(group.answer(&mut grid, newcomer, *replica), Reported::Accepted);
        let unit = grid.unit_row(replica.unit);
        let compared_replica = unit.replica(replica.number).unwrap();
        assert_eq!(
            (compared_replica.has_vote(), compared_replica.verdict()),
            (false, Some(Verdict::Valid))
        );
        assert!(compared_replica.is_paid);
    }
    assert_eq!(grid.host_row(newcomer).trust().compared as usize, compared.len());
    group.hosts.push(newcomer);
    group.work_until_done(&mut grid, job, 4);
    assert!(grid.host_row(newcomer).is_trusted(plan().probation));
    let row = grid.job_row(job);
    assert!(row.tally.compared * 10 <= row.tally.leased + 10 * 16, "{:?}", row.tally);
}

/// An audit catches a trusted liar. Its units are recomputed, and it returns to probation after a
/// suspension.
#[test]
fn failed_audit_resets_a_hosts_trust() {
    let mut grid = Grid::new();
    let mut group = HostGroup::bootstrapped(&mut grid);
    let liar = group.hosts[3];
    group.liars.push(liar);
    let job = grid.job(120, confidence_policy());
    group.work_until_done(&mut grid, job, 4);
    let row = grid.host_row(liar);
    assert_eq!((row.epoch(), row.trust().compared), (1, 0));
    assert!(!row.is_active());
    for index in 0..120 {
        let unit = grid.unit_row(job.unit(index));
        assert_eq!(unit.canonical().unwrap().outputs()[0].inline, Some(b"truth".to_vec()));
    }
    assert!(grid.job_row(job).tally.reopened > 0);
    let Reply::Refused(Refusal::HostSuspended { rest, .. }) =
        grid.send(grid.request_command(liar, 1))
    else {
        panic!("a suspended host got work")
    };
    assert!(rest.is_some_and(|rest| rest <= Span::hours(24)));
    grid.wait(Span::hours(24));
    assert_eq!(grid.host_row(liar).state, HostState::Active);
    grid.job(5, confidence_policy());
    assert_eq!(grid.request(liar, 1).idle, Some(Idle::OnProbation));
}

/// Identical wrong results cannot be independent faults.
#[test]
fn colluding_hosts_are_banned() {
    let mut grid = Grid::new();
    let mut group = HostGroup::new(&mut grid, 6);
    group.liars = vec![group.hosts[0], group.hosts[2]];
    let job = grid.job(1, confidence_policy());
    for host in group.hosts.clone() {
        group.compute(&mut grid, host);
    }
    assert_eq!(grid.assimilate(), [job.unit(0)]);
    for liar in &group.liars {
        let state = grid.host_row(*liar).state;
        assert!(matches!(state, HostState::Suspended { until: None, .. }), "{state:?}");
    }
    grid.wait(Span::hours(24 * 365));
    assert!(!grid.host_row(group.liars[0]).is_active());
}

/// A newcomer that contradicts an accepted lie triggers a recheck, and is not penalised.
#[test]
fn newcomer_exposes_an_accepted_lie() {
    let mut grid = Grid::new();
    let mut group = HostGroup::bootstrapped(&mut grid);
    let liar = group.hosts[0];
    group.liars.push(liar);
    let job = grid.job(120, confidence_policy());
    // The liar reports until one of its results is accepted without an audit.
    let mut lied_unit = None;
    while lied_unit.is_none() {
        let replica = grid.lease_one(liar).replica;
        group.answer(&mut grid, liar, replica);
        lied_unit = (grid.unit_row(replica.unit).state != UnitState::Open).then_some(replica.unit);
        grid.assimilate();
    }
    let lied_unit = lied_unit.unwrap();
    let newcomer = grid.host();
    let replica_of_lie = (0..200).find_map(|_| {
        let leased = grid.lease(newcomer, 5);
        leased.into_iter().find(|replica| replica.unit == lied_unit)
    });
    let Some(replica) = replica_of_lie else {
        grid.cancel(job);
        return assert_eq!(grid.job_row(job).tally.compared, 0, "no other unit was available");
    };
    group.answer(&mut grid, newcomer, replica);
    let unit = grid.unit_row(lied_unit);
    assert_eq!((unit.state.clone(), unit.check()), (UnitState::Open, CheckKind::RECHECK));
    assert!(grid.host_row(newcomer).is_active());
    group.hosts.push(newcomer);
    group.work_until_done(&mut grid, job, 4);
    let verdicts = grid.unit_row(lied_unit);
    assert_eq!(verdicts.replica(replica.number).unwrap().verdict(), Some(Verdict::Valid));
    assert_eq!(grid.host_row(liar).epoch(), 1);
    assert_eq!(grid.host_row(newcomer).epoch(), 0);
}

/// Colluders outvote an honest host, whose suspension is lifted once they are caught.
#[test]
fn host_outvoted_by_colluders_is_reinstated() {
    let mut grid = Grid::new();
    let colluders = HostGroup::new(&mut grid, 3);
    let colluders = HostGroup { liars: colluders.hosts.clone(), ..colluders };
    let honest = HostGroup::new(&mut grid, 9);
    let job = grid.job(1, confidence_policy());
    let alice = honest.hosts[0];
    honest.compute(&mut grid, alice);
    for liar in &colluders.hosts {
        colluders.compute(&mut grid, *liar);
    }
    assert_eq!(grid.unit_row(job.unit(0)).state, UnitState::Validated { canonical: 1 });
    assert!(!grid.host_row(alice).is_active());
    grid.assimilate();
    // The colluders are outvoted in another job.
    let other = grid.job(1, confidence_policy());
    honest.compute(&mut grid, honest.hosts[1]);
    for liar in &colluders.hosts[..2] {
        colluders.compute(&mut grid, *liar);
    }
    for _ in 0..3 {
        honest.work(&mut grid, 1);
    }
    assert_eq!(grid.job_row(other).state, JobState::Finished);
    let all_hosts =
        HostGroup { hosts: [honest.hosts.clone(), colluders.hosts.clone()].concat(), ..colluders };
    all_hosts.work_until_done(&mut grid, job, 1);
    let output = grid.unit_row(job.unit(0)).canonical().unwrap().outputs()[0].inline.clone();
    assert_eq!(output, Some(b"truth".to_vec()), "Alice was right");
    assert_eq!(grid.host_row(alice).state, HostState::Active);
}

#[test]
fn confidence_is_refused_with_too_few_volunteers() {
    let mut grid = Grid::new();
    HostGroup::new(&mut grid, 1);
    let refused = grid.send(submission(draft("too sure", 5, confidence_policy())));
    let refusal = Refusal::TooFewVolunteers { needed: 2, present: 1, volunteers: 1 };
    assert_eq!(refused, Reply::Refused(refusal));
    HostGroup::new(&mut grid, 1);
    grid.job(5, confidence_policy());
}

#[test]
fn pending_audits_survive_a_restart() {
    let mut grid = Grid::new();
    let group = HostGroup::bootstrapped(&mut grid);
    let job = grid.job(60, confidence_policy());
    for _ in 0..1_000 {
        if grid.job_row(job).state == JobState::Finished {
            break;
        }
        group.work(&mut grid, 3);
        grid.restart();
    }
    assert_eq!(grid.job_row(job).counts.done, 60);
    let leased = |state: &ReplicaState| *state == ReplicaState::Leased;
    let units = grid.store.units(job, 0, 999).unwrap();
    assert!(units.iter().all(|unit| !unit.replicas.iter().any(|r| leased(&r.state))));
}
