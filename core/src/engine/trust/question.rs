//! Leases the questions of a dispute, and handles the responses. A question asks a party or a judge
//! for the program's state after a given step. Each question is a lease, so it is renewed, reported
//! and expired like any other.

use super::ruling;
use crate::api::command::{Outcome, ReplicaReport};
use crate::api::refusal::Refusal;
use crate::api::reply::{LeaseGrant, Reported};
use crate::base::id::{HostId, ReplicaId, UnitId};
use crate::base::limits::{CHECKPOINT_BYTES_MAX, QUESTION_TRIES_MAX, QUESTIONS_FROM};
use crate::base::time::Timestamp;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::state::{check, grant, outcome};
use crate::engine::unit::advance::advance;
use crate::engine::unit::dispute_questions::{new_question, schedule_timeout, start_round};
use crate::engine::unit::{dispute, equivocation};
use crate::host::lease::{Lease, Replay};
use crate::internal::{ActiveDispute, StateMismatch};
use crate::trust::bisect::{Moment, Next};
use crate::unit::dispute::{Question, Stage};
use crate::unit::replica::{CheckpointRef, Replica};
use crate::unit::validate::Rule;

/// Leases the pending question that is assigned to this host, if there is one.
pub(crate) fn lease(
    rows: &mut Rows,
    id: UnitId,
    host: HostId,
    cx: &mut Context<'_>,
) -> Option<LeaseGrant> {
    let policy = rows.job(id.job).policy;
    let under_way = rows.dispute_mut(id).under_way.as_mut()?;
    let is_pending = |question: &&mut Question| {
        question.host == host && matches!(question.stage, Stage::Called { .. })
    };
    let question = under_way.questions.iter_mut().find(is_pending)?;
    question.stage = Stage::Leased;
    let replica = id.replica(question.number);
    let mut lease = Lease::new(replica, &policy, cx.now);
    lease.hard_deadline_at = lease.hard_deadline_at.min(under_way.until);
    lease.deadline_at = lease.deadline_at.min(lease.hard_deadline_at);
    let (until_step, keep_state) = match under_way.bisection.next() {
        Next::Ask { calls } => (calls, true),
        Next::Judge { calls, .. } => (calls, false),
    };
    let resume_from = agreed_state(under_way, host);
    cx.effects.expire_at(lease.deadline_at);
    rows.host_mut(host).hold(lease);
    let replay = Some(Replay { until_step, keep_state });
    Some(LeaseGrant { resume_from, replay, ..grant::new(lease, rows.unit(id)?.raised_limits()) })
}

/// The last state on which both parties agreed. A party gets its own upload if there is one.
fn agreed_state(under_way: &ActiveDispute, host: HostId) -> Option<CheckpointRef> {
    let [first, second] = &under_way.parties;
    let (preferred, other) = if second.host == host { (second, first) } else { (first, second) };
    preferred.state.or(other.state)
}

/// Handles the report for a question.
pub(crate) fn report(
    rows: &mut Rows,
    host: HostId,
    item: ReplicaReport,
    cx: &mut Context<'_>,
) -> Result<Reported, Refusal> {
    let ReplicaReport { replica: id, outcome, signed, .. } = item;
    let question = *find_question(rows, id)?;
    if question.host != host {
        return Err(Refusal::WrongHost { replica: id, host });
    }
    match question.stage {
        Stage::Leased => {}
        Stage::Answered { moment, .. } if reported_state(&outcome) == Some(moment) => {
            return Ok(Reported::Duplicate);
        }
        Stage::Answered { .. } => return Err(Refusal::ReportedDifferently(id)),
        Stage::Called { .. } | Stage::Unanswered => return Err(Refusal::LeaseExpired(id)),
    }
    outcome::check(id, &outcome, &rows.job(id.unit.job).policy)?;
    let state = check_state(rows, id, &outcome)?;
    rows.host_mut(host).release(id);
    match reported_state(&outcome) {
        Some(moment) => {
            if let Some(earlier) = party_replica(rows, id, host) {
                equivocation::record_evidence(rows, earlier, id, &outcome, signed);
            }
            set_stage(rows, id, Stage::Answered { moment, state });
        }
        None => retry_or_abandon(rows, id, &outcome, cx),
    }
    proceed(rows, id.unit, cx);
    Ok(Reported::Accepted)
}

fn find_question(rows: &Rows, id: ReplicaId) -> Result<&Question, Refusal> {
    let dispute = rows.dispute(id.unit).ok_or(Refusal::UnknownLease(id))?;
    let is_unknown = id.number - QUESTIONS_FROM >= dispute.asked;
    let refusal = if is_unknown { Refusal::UnknownLease(id) } else { Refusal::LeaseExpired(id) };
    dispute.questions().find(|question| question.number == id.number).ok_or(refusal)
}

/// The program state that this outcome reports, if any.
fn reported_state(outcome: &Outcome) -> Option<Moment> {
    match outcome {
        _ if outcome.machine_limit().is_some() => None,
        Outcome::Replayed { state_hash, .. } => Some(Moment::Running(*state_hash)),
        Outcome::Success { .. } | Outcome::AppError { .. } => outcome.class().map(Moment::Ended),
        Outcome::HostError { .. } | Outcome::Aborted | Outcome::Returned => None,
    }
}

/// Returns the uploaded state, if any, after checking it against the reported hash and the step.
fn check_state(
    rows: &Rows,
    id: ReplicaId,
    outcome: &Outcome,
) -> Result<Option<CheckpointRef>, Refusal> {
    let Outcome::Replayed { state_hash, state: Some(state) } = outcome else { return Ok(None) };
    check::within("replayed.state.bytes", state.bytes, 1, CHECKPOINT_BYTES_MAX)?;
    let under_way = rows.dispute(id.unit).and_then(|dispute| dispute.under_way.as_ref());
    let calls = under_way.map(|under_way| match under_way.bisection.next() {
        Next::Ask { calls } | Next::Judge { calls, .. } => calls,
    });
    if state.state_hash == *state_hash && Some(state.step) == calls {
        return Ok(Some(*state));
    }
    Err(StateMismatch(id))
}

/// The host's disputed replica, if the host is a party and not a judge.
fn party_replica(rows: &Rows, id: ReplicaId, host: HostId) -> Option<ReplicaId> {
    let under_way = rows.dispute(id.unit)?.under_way.as_ref()?;
    let party = under_way.parties.iter().find(|party| party.host == host)?;
    Some(id.unit.replica(party.replica))
}

fn set_stage(rows: &mut Rows, id: ReplicaId, stage: Stage) {
    let under_way = rows.dispute_mut(id.unit).under_way.as_mut();
    if let Some(question) = under_way.and_then(|under_way| under_way.question_mut(id.number)) {
        question.stage = stage;
    }
}

/// Handles a question that ended without a response. A party is asked again a few times, since it
/// may have been switched off or missed the question. A judge is replaced instead.
fn retry_or_abandon(rows: &mut Rows, id: ReplicaId, outcome: &Outcome, cx: &mut Context<'_>) {
    let Ok(old) = find_question(rows, id).copied() else { return };
    if matches!(outcome, Outcome::HostError { .. }) {
        let counters = &mut rows.host_mut(old.host).counters;
        counters.error = counters.error.saturating_add(1);
    }
    if party_replica(rows, id, old.host).is_none() || old.tries >= QUESTION_TRIES_MAX {
        return set_stage(rows, id, Stage::Unanswered);
    }
    let retry = Question { tries: old.tries + 1, ..new_question(rows, id.unit, old.host, cx) };
    let under_way = rows.dispute_mut(id.unit).under_way.as_mut();
    if let Some(question) = under_way.and_then(|under_way| under_way.question_mut(id.number)) {
        *question = retry;
    }
    schedule_timeout(rows, id.unit, cx);
}

/// Handles the expiry of a question's lease.
pub(crate) fn expire(rows: &mut Rows, id: ReplicaId, cx: &mut Context<'_>) {
    let Ok(question) = find_question(rows, id).copied() else { return };
    let host = rows.host_mut(question.host);
    // An earlier item of this batch may have ended the dispute, and with it the lease.
    if host.release(id).is_none() {
        return;
    }
    host.counters.expired = host.counters.expired.saturating_add(u32::from(host.is_active()));
    cx.effects.abort(question.host, id);
    set_stage(rows, id, Stage::Unanswered);
    proceed(rows, id.unit, cx);
}

/// Stops waiting for the unleased questions that `cancels` selects, given their deadline.
pub(crate) fn cancel_pending(
    rows: &mut Rows,
    id: UnitId,
    cancels: impl Fn(&Question, Timestamp) -> bool,
    cx: &mut Context<'_>,
) {
    for question in rows.dispute_mut(id).under_way.iter_mut().flat_map(|it| &mut it.questions) {
        match question.stage {
            Stage::Called { until } if cancels(question, until) => {
                question.stage = Stage::Unanswered
            }
            Stage::Called { .. } | Stage::Leased | Stage::Answered { .. } | Stage::Unanswered => {}
        }
    }
    proceed(rows, id, cx);
}

/// Advances the dispute if it has all the responses that it needs.
pub(crate) fn proceed(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let tainted = rows.tainted_chains(id);
    let is_untainted = |replica: &Replica| !tainted.contains(&replica.chain);
    if !dispute::is_active(rows, id, is_untainted) {
        return advance(rows, id.replica(0), cx);
    }
    let Rule::Trust(plan) = Rule::of(&rows.job(id.job).policy) else { return };
    let Some(under_way) = &mut rows.dispute_mut(id).under_way else { return };
    let responses = under_way.responses();
    match (under_way.bisection.next(), responses.as_slice()) {
        (Next::Ask { calls }, [first, second]) if !under_way.is_awaited() => {
            under_way.rounds = under_way.rounds.saturating_add(1);
            match under_way.bisection.record_responses([*first, *second]) {
                Some(findings) => ruling::apply(rows, id, findings, calls, cx),
                None => {
                    store_states(under_way, calls);
                    start_round(rows, id, cx);
                }
            }
        }
        (Next::Ask { .. }, _) => {}
        (Next::Judge { calls, .. }, _) => {
            match under_way.bisection.judged(responses.into_iter().flatten(), plan.lead) {
                Some(findings) => ruling::apply(rows, id, findings, calls, cx),
                None if !under_way.is_awaited() && under_way.draw_at.is_none() => {
                    under_way.draw_at = Some(cx.now);
                    schedule_timeout(rows, id, cx);
                }
                None => {}
            }
        }
    }
}

/// If both parties agreed on this step, stores their uploaded states as the next starting point.
fn store_states(under_way: &mut ActiveDispute, calls: u64) {
    if under_way.bisection.agreed_at != calls {
        return;
    }
    for (party, question) in under_way.parties.iter_mut().zip(&under_way.questions) {
        party.state = match question.stage {
            Stage::Answered { state, .. } => state,
            Stage::Called { .. } | Stage::Leased | Stage::Unanswered => None,
        };
    }
}
