//! Reopens units that already had a result, even if they are done: because a host that they depend
//! on was suspended, or because the result was selected for a check.
//!
//! When a host is pardoned, its units are rechecked too, and confirmed results regain their credit.
//! So are those of an account that was merged.
//!
//! The host's row stores a cursor into its units, and each `Expire` processes one batch.

use std::collections::BTreeSet;

use crate::base::counter;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::REOPEN_BATCH;
use crate::engine::state::context::Context;
use crate::engine::state::log;
use crate::engine::state::rows::Rows;
use crate::engine::trust::linked::AccountRecheck;
use crate::engine::unit::advance::{advance, count_as_open, recompute, restore_again};
use crate::engine::unit::duplicates::{duplicate_votes, remove_duplicate_votes};
use crate::engine::unit::settle::{ResultChange, update_host_stats};
use crate::engine::unit::{blame, payment};
use crate::host::Host;
use crate::internal::CheckKind;
use crate::job::withdrawal::WithdrawalCause;
use crate::job::workflow::Scope;
use crate::job::{Job, JobState};
use crate::store::{LastIds, Store, StoreError, Write};
use crate::unit::replica::{Replica, Verdict};
use crate::unit::{FailReason, UnitState, WorkUnit, transition};

/// A batch of the units that depend on a suspended or pardoned host.
#[derive(Debug)]
pub(crate) struct Reopening {
    host: HostId,
    units: Vec<UnitId>,
    /// The start of the next batch, if there is one.
    next: Option<UnitId>,
    account: AccountRecheck,
    last_ids: LastIds,
}

/// Loads the host's next batch of units, if it has any to recheck.
pub(crate) fn load(
    store: &dyn Store,
    rows: &mut Rows,
    host: &Host,
    cx: &Context<'_>,
) -> Result<Option<Reopening>, StoreError> {
    let Some(from) = host.reopening.as_ref().map(|reopening| reopening.from) else {
        return Ok(None);
    };
    let units = store.units_voted_on(host.id, from, REOPEN_BATCH)?;
    units.iter().try_for_each(|unit| rows.load_unit_and_hosts(store, *unit))?;
    let last = units.last().filter(|_| units.len() == REOPEN_BATCH);
    let next = last.map(|unit| unit.after());
    let account = AccountRecheck::load(store, rows, host, cx)?;
    Ok(Some(Reopening { host: host.id, units, next, account, last_ids: store.last_ids()? }))
}

/// Rechecks the batch, and advances the host's cursor. Returns the entry for the audit log if that
/// has reopened a finished job.
pub(crate) fn reopen(
    rows: &mut Rows,
    reopening: &Reopening,
    cx: &mut Context<'_>,
) -> Option<Write> {
    reopening.account.share_ban(rows, reopening.host, cx);
    let mut finished: BTreeSet<JobId> = reopening.units.iter().map(|unit| unit.job).collect();
    finished.retain(|job| rows.job(*job).state == JobState::Finished);
    let mut is_merge = false;
    for unit in &reopening.units {
        let mut cause = WithdrawalCause::Suspension;
        if rows.unit(*unit).is_some_and(has_result) && !duplicate_votes(rows, *unit).is_empty() {
            if !reopening.account.can_replace_vote(rows, *unit, cx) {
                rows.job_mut(unit.job).withdrawals.insert(WithdrawalCause::UncheckedMerge);
            } else if rows.unit(*unit).is_some_and(|it| it.reused_from.is_some()) {
                is_merge = true;
                discard_reused(rows, *unit, WithdrawalCause::Merge, cx);
            } else {
                (is_merge, cause) = (true, WithdrawalCause::Merge);
                remove_duplicate_votes(rows, *unit);
            }
        }
        withdraw_final_verdicts(rows, *unit, cx);
        recheck(rows, *unit, cause, cx);
    }
    let host = rows.host_mut(reopening.host);
    match (&mut host.reopening, reopening.next) {
        (Some(ongoing), Some(next)) => ongoing.from = next,
        (ongoing, _) => *ongoing = None,
    }
    let key = host.key;
    finished.retain(|job| rows.job(*job).state != JobState::Finished);
    let what = describe(&finished, reopening.host, is_merge)?;
    Some(log::entry(reopening.last_ids, key, what, cx))
}

fn describe(reopened: &BTreeSet<JobId>, host: HostId, is_merge: bool) -> Option<String> {
    let jobs: Vec<String> = reopened.iter().map(|job| format!("job {job}")).collect();
    let reason = if is_merge { "its account was merged" } else { "it returned a wrong result" };
    (!jobs.is_empty())
        .then(|| format!("reopened {}, which host {host} had confirmed: {reason}", jobs.join(", ")))
}

/// Reopens the unit if it has lost its quorum. It must be loaded with its hosts.
pub(crate) fn recheck(rows: &mut Rows, id: UnitId, cause: WithdrawalCause, cx: &mut Context<'_>) {
    let tainted = rows.tainted_chains(id);
    let Some(unit) = rows.unit(id) else { return };
    let job = rows.job(id.job);
    let is_cancelled = job.is_cancelled();
    if unit.reused_from.is_some() {
        if !is_cancelled && !tainted.is_empty() {
            discard_reused(rows, id, cause, cx);
        }
        return;
    }
    let is_untainted = |replica: &Replica| !tainted.contains(&replica.chain);
    let has_result = has_result(unit);
    if has_result && transition::is_supported(unit, &job.policy, is_untainted) {
        let accepted = unit.first_valid().and_then(Replica::class);
        // The other bytes may have been a lie.
        let is_doubtful = unit.is_irreproducible() && !tainted.is_empty();
        payment::reconcile_caught_hosts(rows, id, accepted, cx.now);
        if is_doubtful {
            restore_again(rows, id, cx);
        }
        return;
    }
    let test = remaining_test(unit, is_untainted);
    payment::reconcile_caught_hosts(rows, id, None, cx.now);
    if is_cancelled || !has_result {
        return;
    }
    withdraw_result(rows, id, (cause, test), cx);
}

/// Reopens a unit whose result counted as verified.
pub(super) fn withdraw_result(
    rows: &mut Rows,
    id: UnitId,
    (cause, test): (WithdrawalCause, CheckKind),
    cx: &mut Context<'_>,
) {
    let job = rows.job_mut(id.job);
    job.tally.reopened = job.tally.reopened.saturating_add(1);
    note_cause(job, cause);
    let unit = rows.unit_mut(id);
    unit.reopened = unit.reopened.saturating_add(1);
    reopen_unit(rows, id, test, cx);
}

/// Records why a result is withdrawn. With a confidence, that is routine until the job's end.
pub(crate) fn note_cause(job: &mut Job, cause: WithdrawalCause) {
    if job.policy.confidence.is_none() || job.state == JobState::Finished {
        job.withdrawals.insert(cause);
    }
}

/// Withdraws invalid verdicts if the result that they rest on has lost its quorum, and reopening
/// cannot revise them: the unit has since started again, or its job was cancelled.
fn withdraw_final_verdicts(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let tainted = rows.tainted_chains(id);
    let job = rows.job(id.job);
    let Some(unit) = rows.unit(id).filter(|_| job.policy.confidence.is_none()) else { return };
    let judged = |verdict| {
        let past = unit.replicas.iter().filter(|it| job.is_cancelled() || it.number < unit.first);
        past.filter(move |it| it.verdict() == Some(verdict))
    };
    let votes_left = |class| {
        judged(Verdict::Valid)
            .filter(|it| it.class() == class && !tainted.contains(&it.chain))
            .count()
    };
    let has_lost_quorum = judged(Verdict::Valid).any(|it| {
        tainted.contains(&it.chain) && votes_left(it.class()) < usize::from(job.policy.quorum)
    });
    let refuted: Vec<u16> = judged(Verdict::Invalid).map(|it| it.number).collect();
    if !has_lost_quorum || refuted.is_empty() {
        return;
    }
    for number in refuted {
        if let Some(replica) = rows.unit_mut(id).replica_mut(number) {
            replica.set_verdict(Verdict::Inconclusive);
        }
        revert_verdict(rows, id, number, Verdict::Invalid);
    }
    blame::reinstate_unrefuted(rows, id, cx);
}

/// The test for a unit that has lost a vote. A test applies to a result, so if no result is left,
/// the next one gets a new random draw.
pub(crate) fn remaining_test(
    unit: &WorkUnit,
    is_untainted: impl Fn(&Replica) -> bool,
) -> CheckKind {
    let has_result = unit.voters().any(|it| is_untainted(it) && it.class().is_some());
    if has_result { unit.check().inherited() } else { CheckKind::None }
}

/// Withdraws a unit's accepted result, and sets the test that it must now pass.
pub(crate) fn reopen_unit(rows: &mut Rows, id: UnitId, test: CheckKind, cx: &mut Context<'_>) {
    let job = rows.job_mut(id.job);
    let has_confidence = job.policy.confidence.is_some();
    if job.state == JobState::Finished {
        job.state = JobState::Open;
        job.ended_at = None;
    }
    count_as_open(rows, id);
    update_host_stats(rows, id, ResultChange::Withdrawn);
    let unit = rows.unit_mut(id);
    let withdrawn = transition::reopen(unit);
    unit.edit_dataflow(|it| it.restoration = None);
    unit.set_check(test);
    if has_confidence {
        unit.reserve_votes_for_draw();
    }
    for (number, verdict) in &withdrawn {
        revert_verdict(rows, id, *number, *verdict);
    }
    cx.effects.job_changed(id.job);
    if rows.job(id.job).workflow.is_dependent {
        cx.update(id.job, Scope::RestoreInputs(id.index));
    }
    // Advance as after a normal report, since no failure calls for a backoff.
    let first = withdrawn.first().map_or(0, |(number, _)| *number);
    advance(rows, id.replica(first), cx);
}

/// Whether the unit has ended with an accepted result, which may be a failure of the program.
pub(crate) fn has_result(unit: &WorkUnit) -> bool {
    match &unit.state {
        UnitState::Validated { .. } | UnitState::Done { .. } => true,
        UnitState::Failed { reason: FailReason::App { .. } } => true,
        UnitState::Failed { .. }
        | UnitState::Blocked
        | UnitState::Released
        | UnitState::Open
        | UnitState::Cancelled
        | UnitState::Skipped { .. } => false,
    }
}

/// Reverts the counters of a withdrawn verdict. Credit is handled separately, in [`payment`].
fn revert_verdict(rows: &mut Rows, id: UnitId, number: u16, verdict: Verdict) {
    let Some(replica) = rows.replica(id.replica(number)) else { return };
    let host = replica.host;
    let began_chain = replica.lineage.is_empty();
    let tally = &mut rows.job_mut(id.job).tally;
    match verdict {
        Verdict::Inconclusive => {}
        Verdict::Valid => {
            tally.valid = counter::minus(tally.valid, 1);
            let counters = &mut rows.host_mut(host).counters;
            counters.valid = counter::minus(counters.valid, 1);
        }
        Verdict::Invalid => {
            tally.invalid = counter::minus(tally.invalid, 1);
            if began_chain {
                let host = rows.host_mut(host);
                host.counters.invalid = counter::minus(host.counters.invalid, 1);
                host.trust_mut().strikes = host.trust().strikes.saturating_sub(1);
            }
        }
    }
}

/// Recomputes a reused unit from scratch. Its copied votes cannot be compared with new ones:
/// without an explicit seed, the unit gets different random numbers in this job.
fn discard_reused(rows: &mut Rows, id: UnitId, cause: WithdrawalCause, cx: &mut Context<'_>) {
    let job = rows.job_mut(id.job);
    job.tally.reopened = job.tally.reopened.saturating_add(1);
    note_cause(job, cause);
    if job.policy.confidence.is_none() {
        return recompute(rows, id, cx);
    }
    job.reused -= 1;
    count_as_open(rows, id);
    rows.unit_mut(id).forget_reused();
    cx.unit_changed(rows.job(id.job), id.index, true);
    reopen_unit(rows, id, CheckKind::None, cx);
}
