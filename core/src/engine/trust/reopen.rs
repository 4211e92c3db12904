//! A host was suspended: the units that rest on its word are opened again, also those that are done.
//! So is a unit whose answer is to be tested after all.
//!
//! When a host is pardoned, the same units are gone through once more: what others confirm is paid again.
//!
//! A host keeps the place up to which its units were looked at, and `Expire` takes a bounded
//! number at a time.

use crate::base::counter;
use crate::base::id::{HostId, UnitId};
use crate::base::limits::REOPEN_BATCH;
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::engine::unit::advance::{advance, leave};
use crate::engine::unit::payment;
use crate::engine::unit::settle::{Answer, account};
use crate::host::Host;
use crate::job::JobState;
use crate::job::workflow::Scope;
use crate::store::{Store, StoreError};
use crate::trust::job_stats::Test;
use crate::unit::replica::{Replica, Verdict};
use crate::unit::transition;
use crate::unit::{FailReason, UnitState, WorkUnit};

/// Some units that a host vouched for that was suspended.
#[derive(Debug)]
pub(in crate::engine) struct Reopening {
    host: HostId,
    units: Vec<UnitId>,
    /// Where to go on.
    next: Option<UnitId>,
}

/// Reads the next units of a host, if it has any to be looked at.
pub(in crate::engine) fn load(
    store: &dyn Store,
    rows: &mut Rows,
    host: &Host,
) -> Result<Option<Reopening>, StoreError> {
    let Some(from) = host.reopening.as_ref().map(|reopening| reopening.from) else {
        return Ok(None);
    };
    let units = store.units_vouched(host.id, from, REOPEN_BATCH)?;
    units.iter().try_for_each(|unit| rows.find_unit_and_hosts(store, *unit))?;
    let last = units.last().filter(|_| units.len() == REOPEN_BATCH);
    let next = last.map(|unit| unit.after());
    Ok(Some(Reopening { host: host.id, units, next }))
}

/// Opens those again that no longer have their quorum.
pub(in crate::engine) fn reopen(rows: &mut Rows, reopening: &Reopening, cx: &mut Context<'_>) {
    for unit in &reopening.units {
        look_again(rows, *unit, cx);
    }
    let host = rows.host_mut(reopening.host);
    match (&mut host.reopening, reopening.next) {
        (Some(ongoing), Some(next)) => ongoing.from = next,
        (ongoing, _) => *ongoing = None,
    }
}

/// Opens the unit again if it has lost its quorum. It must be loaded with its hosts.
pub(in crate::engine) fn look_again(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let spoilt = rows.spoilt_chains(id);
    let Some(unit) = rows.unit(id) else { return };
    let job = rows.job(id.job);
    let is_taken_back = job.is_taken_back();
    if unit.reused_from.is_some() {
        if !is_taken_back && !spoilt.is_empty() {
            discard_reused(rows, id, cx);
        }
        return;
    }
    let counts = |replica: &Replica| !spoilt.contains(&replica.chain);
    let has_answer = has_answer(unit);
    if has_answer && transition::stands(unit, &job.policy, counts) {
        let stands = unit.first_valid().and_then(Replica::class);
        return payment::settle_with_caught(rows, id, stands, cx.now);
    }
    let test = test_left(unit, counts);
    payment::settle_with_caught(rows, id, None, cx.now);
    if is_taken_back || !has_answer {
        return;
    }
    let job = rows.job_mut(id.job);
    job.tally.reopened = job.tally.reopened.saturating_add(1);
    let unit = rows.unit_mut(id);
    unit.reopened = unit.reopened.saturating_add(1);
    open_again(rows, id, test, cx);
}

/// How a unit that has lost a voice is tested from now on. A test was of an answer: if nobody is left who gave one,
/// whoever does next is tested by a lot of their own.
pub(in crate::engine) fn test_left(unit: &WorkUnit, counts: impl Fn(&Replica) -> bool) -> Test {
    let has_answer = unit.voices().any(|replica| counts(replica) && replica.class().is_some());
    if has_answer { unit.test.inherited() } else { Test::None }
}

/// Takes back that a unit has an answer, and from now on tests it so.
pub(in crate::engine) fn open_again(rows: &mut Rows, id: UnitId, test: Test, cx: &mut Context<'_>) {
    let job = rows.job_mut(id.job);
    let has_confidence = job.policy.confidence.is_some();
    if job.state == JobState::Finished {
        job.state = JobState::Open;
        job.ended_at = None;
    }
    leave(rows, id);
    account(rows, id, Answer::Falls);
    let unit = rows.unit_mut(id);
    let taken_back = transition::reopen(unit);
    unit.test = test;
    if has_confidence {
        unit.reserve_votes_for_draw();
    }
    for (number, verdict) in &taken_back {
        take_back(rows, id, *number, *verdict);
    }
    cx.effects.changed(id.job);
    if rows.job(id.job).workflow.is_dependent {
        cx.update(id.job, Scope::RestoreInputs(id.index));
    }
    // As after an answer: nothing broke that would want a pause.
    let answered = taken_back.first().map_or(0, |(number, _)| *number);
    advance(rows, id.replica(answered), cx);
}

/// Whether the unit has ended because a quorum said so.
pub(in crate::engine) fn has_answer(unit: &WorkUnit) -> bool {
    match &unit.state {
        UnitState::Validated { .. } | UnitState::Done { .. } => true,
        UnitState::Failed { reason: FailReason::App { .. } } => true,
        UnitState::Failed { .. }
        | UnitState::Blocked
        | UnitState::Released
        | UnitState::Open
        | UnitState::Cancelled => false,
    }
}

/// What a verdict had counted is counted again with the next one. Credit is a matter of its own: see
/// [`payment`].
fn take_back(rows: &mut Rows, id: UnitId, number: u16, verdict: Verdict) {
    let Some(replica) = rows.unit(id).and_then(|unit| unit.replica(number)) else { return };
    let (host, began_it) = (replica.host, replica.lineage.is_empty());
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
            if began_it {
                let host = rows.host_mut(host);
                host.counters.invalid = counter::minus(host.counters.invalid, 1);
                host.standing.strikes = host.standing.strikes.saturating_sub(1);
            }
        }
    }
}

/// Computes a reused unit from scratch. Its copied votes cannot be compared with new ones: without
/// a seed, the unit has other random numbers in this job.
fn discard_reused(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    leave(rows, id);
    let job = rows.job_mut(id.job);
    job.reused -= 1;
    job.tally.reopened = job.tally.reopened.saturating_add(1);
    *rows.unit_mut(id) = WorkUnit { reopened: 1, ..WorkUnit::new(id) };
    cx.unit_changed(rows.job(id.job), id.index, true);
    open_again(rows, id, Test::None, cx);
}
