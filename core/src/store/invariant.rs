//! Invariants of a whole store, checked independently of the code that maintains them.
//!
//! [`check`] examines one state. [`check_step`] compares two, to find changes to final values. Both
//! read the entire store, so they are only for tests and simulation.

mod dispute;
mod host;
mod job_stats;
mod ledger;
mod reuse;
mod snapshot;
mod stored;
mod unit;
mod violation;
mod workflow;

use std::collections::{BTreeMap, BTreeSet};

use self::snapshot::{Snapshot, read};
pub use self::violation::Violation;
use self::violation::{broken, ensure};
use crate::base::id::{HostId, ReplicaId};
use crate::job::policy::Policy;
use crate::job::{Counts, Job, JobState, Tally};
use crate::store::Store;
use crate::unit::dispute::Dispute;
use crate::unit::replica::{Replica, ReplicaState, Verdict};
use crate::unit::{UnitState, WorkUnit};

/// Checks the invariants that hold between any two commands.
///
/// # Errors
/// The first violated invariant.
pub fn check(store: &dyn Store) -> Result<(), Violation> {
    let snapshot = read(store)?;
    for unit in snapshot.units.iter().filter(|unit| unit.reused_from.is_none()) {
        let job = snapshot.jobs.get(&unit.id.job);
        let job = job.ok_or_else(|| broken(format_args!("unit {} has no job", unit.id)))?;
        let dispute = snapshot.disputes.get(&unit.id);
        unit::check(unit, job, &snapshot.hosts, dispute)?;
        dispute.map_or(Ok(()), |dispute| dispute::check(dispute, unit, job, &snapshot.hosts))?;
    }
    for job in snapshot.jobs.values() {
        check_counts(job, snapshot.units.iter().filter(|unit| unit.id.job == job.id))?;
        check_end(job)?;
        check_ahead(job, snapshot.units.iter().filter(|unit| unit.id.job == job.id))?;
    }
    for unit in &snapshot.units {
        unit::check_voters(unit, &snapshot.jobs[&unit.id.job], &snapshot.hosts)?;
    }
    snapshot.hosts.values().try_for_each(host::check)?;
    job_stats::check(store, &snapshot.units, &snapshot.jobs)?;
    stored::check(&snapshot.units, &snapshot.jobs)?;
    reuse::check(&snapshot)?;
    workflow::check(store, &snapshot)?;
    check_leases(&snapshot)?;
    ledger::check(store, &snapshot)
}

/// Checks that values that were final in `before` are unchanged in `after`.
///
/// # Errors
/// The first violated invariant.
pub fn check_step(before: &dyn Store, after: &dyn Store) -> Result<(), Violation> {
    let before = read(before)?;
    let after = read(after)?;
    let units: BTreeMap<_, _> = after.units.iter().map(|unit| (unit.id, unit)).collect();
    for old in &before.units {
        let new = units.get(&old.id);
        let new = new.ok_or_else(|| broken(format_args!("unit {} has vanished", old.id)))?;
        let is_discarded = old.reused_from.is_some() && old != *new;
        if !is_discarded {
            unit::check_step(old, new, &after.jobs[&old.id.job], &after.hosts)?;
        }
    }
    before.hosts.values().try_for_each(|old| host::check_step(old, &after.hosts))?;
    for (id, old) in &before.disputes {
        dispute::check_step(old, after.disputes.get(id))?;
    }
    // The invalid verdicts of a job that were withdrawn.
    let withdrawn = |job| {
        let is_invalid = |it: &Replica| it.verdict() == Some(Verdict::Invalid);
        let old = before.units.iter().filter(|unit| unit.id.job == job);
        let pairs = old.flat_map(|old| old.replicas.iter().zip(&units[&old.id].replicas));
        pairs.map(|(old, new)| u32::from(is_invalid(old) && !is_invalid(new))).sum()
    };
    for (id, old) in before.jobs.iter().filter(|(_, job)| job.is_ended()) {
        let new = after.jobs.get(id);
        let is_reopened = new.is_some_and(|new| new.tally.reopened > old.tally.reopened);
        let is_same = new.is_some_and(|new| is_unchanged(old, new, withdrawn(*id)));
        let has_failed = old.counts.failed > 0 || old.counts.cancelled > 0;
        let is_retried = has_failed
            && new.is_some_and(|new| new.ended_at.is_none_or(|at| Some(at) > old.ended_at));
        let is_deleted = new.is_some_and(|new| new.deleted_at.is_some());
        // Dependent units change with their predecessors; the `workflow` module checks them.
        let is_in_workflow = new.is_some_and(|new| {
            let has_temporary =
                old.workflow.temporary_until > 0 || new.workflow.temporary_until > 0;
            new.workflow.is_dependent || has_temporary || new.is_header()
        });
        ensure!(
            is_same || is_reopened || is_retried || is_deleted || is_in_workflow,
            "job {id} changed after its end"
        )?;
    }
    Ok(())
}

/// Whether an ended job is unchanged, except for replicas without a vote: those may still be
/// compared, returned or leased for a repair. `withdrawn` invalid verdicts no longer count.
fn is_unchanged(old: &Job, new: &Job, withdrawn: u32) -> bool {
    let Job { tally: Tally { leased, compared, valid, invalid, .. }, stored_bytes, expiry, .. } =
        *new;
    let is_monotonic = valid >= old.tally.valid
        && invalid + withdrawn >= old.tally.invalid
        && compared <= old.tally.compared;
    let tally = Tally { leased, compared, valid, invalid, ..old.tally };
    // These may be adjusted for a retry.
    let Policy { priority, deadline_ms, lease_ms, .. } = new.policy;
    let policy = Policy { priority, deadline_ms, lease_ms, ..old.policy };
    is_monotonic
        && stored_bytes >= old.stored_bytes
        && *new
            == Job {
                tally,
                stored_bytes,
                policy,
                expiry,
                reuse: new.reuse,
                withdrawals: new.withdrawals,
                optional_outputs: new.optional_outputs.clone(),
                workflow: new.workflow.clone(),
                ..old.clone()
            }
}

/// A job's counts match its units, and each unit is counted once.
fn check_counts<'a>(job: &Job, units: impl Iterator<Item = &'a WorkUnit>) -> Result<(), Violation> {
    let mut rows = 0_u32;
    let mut actual = Counts { waiting: job.counts.waiting, ..Counts::default() };
    for unit in units {
        rows += u32::from(!unit.is_waiting());
        match unit.state {
            UnitState::Blocked | UnitState::Released => {}
            UnitState::Open => actual.open += 1,
            UnitState::Validated { .. } => actual.validated += 1,
            UnitState::Done { .. } => actual.done += 1,
            UnitState::Failed { .. } => actual.failed += 1,
            UnitState::Cancelled => actual.cancelled += 1,
            UnitState::Skipped { .. } => actual.skipped += 1,
        }
    }
    let never_started = job.units_total - rows;
    match job.state {
        JobState::Open | JobState::Settling(_) | JobState::Finished => {
            ensure!(job.counts.waiting == never_started, "job {}: wrong waiting count", job.id)?;
        }
        JobState::Cancelling { .. } | JobState::Cancelled => actual.cancelled += never_started,
        // The job may or may not have been cancelled before the retry.
        JobState::Retrying { .. } => {
            actual.cancelled += never_started.saturating_sub(job.counts.waiting);
        }
    }
    ensure!(actual == job.counts, "job {} counts {:?} and has {actual:?}", job.id, job.counts)?;
    ensure!(actual.total() == job.units_total, "job {}: wrong unit total", job.id)
}

/// `started_ahead` equals the number of units that started ahead of the order.
fn check_ahead<'a>(job: &Job, units: impl Iterator<Item = &'a WorkUnit>) -> Result<(), Violation> {
    if job.started_ahead() == 0 {
        // `check_counts` already compares the number of started units with the rows.
        return Ok(());
    }
    let started = 0..job.order_at();
    let started: BTreeSet<u32> = started.map(|nth| job.order.index(nth, job.units_total)).collect();
    let ahead = units.filter(|unit| !started.contains(&unit.id.index)).count();
    let is_counted = usize::try_from(job.started_ahead()) == Ok(ahead);
    let is_settled = !job.is_cancelled() && job.sweep_next().is_none();
    ensure!(is_counted || !is_settled, "job {}: {ahead} units ahead", job.id)
}

/// A job has ended if and only if all its units have ended and no audits are outstanding.
fn check_end(job: &Job) -> Result<(), Violation> {
    if job.deleted_at.is_some() {
        return ensure!(job.is_cancelled(), "job {} is deleted but active", job.id);
    }
    let unstarted = if job.is_stopped() { job.counts.waiting } else { 0 };
    let has_ended = job.counts.ended() + unstarted == job.units_total;
    let is_continuing = matches!(job.state, JobState::Settling(_) | JobState::Retrying { .. })
        || (job.state == JobState::Open && job.workflow.updates > 0);
    let has_ended = has_ended && !is_continuing;
    ensure!(job.is_ended() == has_ended, "job {}: wrong end state", job.id)?;
    ensure!(job.ended_at.is_some() == has_ended, "job {}: wrong ended_at", job.id)
}

/// The hosts' leases are exactly the leased replicas and the leased questions of disputes.
fn check_leases(snapshot: &Snapshot) -> Result<(), Violation> {
    let mut leased: BTreeMap<ReplicaId, HostId> = BTreeMap::new();
    for unit in &snapshot.units {
        let replicas = unit.replicas.iter().filter(|r| r.state == ReplicaState::Leased);
        leased.extend(replicas.map(|r| (unit.replica_id(r.number), r.host)));
    }
    leased.extend(snapshot.disputes.values().flat_map(Dispute::leases));
    let mut held: BTreeMap<ReplicaId, HostId> = BTreeMap::new();
    for host in snapshot.hosts.values() {
        let is_sorted = host.leases.is_sorted_by(|a, b| a.replica < b.replica);
        ensure!(is_sorted, "host {}: leases are not sorted", host.id)?;
        held.extend(host.leases.iter().map(|lease| (lease.replica, host.id)));
    }
    ensure!(leased == held, "leased replicas {leased:?}, leases held {held:?}")
}
