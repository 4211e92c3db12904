//! Opens and ends disputes. When two hosts report different results for a step program, both are
//! questioned about intermediate states before more full replicas are spent on the unit.
//! `trust/BISECTION.md` explains what this proves, and when it pays off.
//!
//! `dispute_questions.rs` creates the questions. In the `trust` layer, `question.rs` handles the
//! responses, `judge.rs` draws judges, and `ruling.rs` applies the findings.
//!
//! Throughout, `is_untainted` selects the replicas whose chains include no caught host.

use super::dispute_questions::{abort_questions, start_round};
use crate::base::id::{HostId, UnitId};
use crate::base::limits::{DISPUTES_MAX, LEASES_PER_HOST_MAX};
use crate::base::time::Timestamp;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::host::Host;
use crate::internal::{ActiveDispute, CheckKind};
use crate::job::{Job, JobState};
use crate::trust::bisect::{Bisection, Claim, Finding};
use crate::unit::dispute::{Ended, Party};
use crate::unit::replica::{Replica, ReplicaState};
use crate::unit::{UnitState, WorkUnit, transition};

/// The findings of a dispute that proved neither party wrong.
const NO_FINDINGS: [Finding; 2] = [Finding::NOT_REFUTED; 2];

/// Ends the current dispute if it has become pointless, and opens a new one if possible. Returns
/// whether a dispute is now active, in which case the unit gets no further replicas.
pub(crate) fn continue_or_open(
    rows: &mut Rows,
    id: UnitId,
    is_untainted: impl Fn(&Replica) -> bool + Copy,
    cx: &mut Context<'_>,
) -> bool {
    if is_active(rows, id, is_untainted) {
        return true;
    }
    cancel(rows, id, cx);
    let Some(under_way) = new_dispute(rows, id, is_untainted, cx.now) else { return false };
    rows.dispute_mut(id).under_way = Some(under_way);
    let unit = rows.unit_mut(id);
    unit.ready_at = None;
    unit.set_audit(None);
    start_round(rows, id, cx);
    true
}

/// Whether the unit has a dispute in progress that can still decide something.
pub(crate) fn is_active(
    rows: &Rows,
    id: UnitId,
    is_untainted: impl Fn(&Replica) -> bool + Copy,
) -> bool {
    let under_way = rows.dispute(id).and_then(|dispute| dispute.under_way.as_ref());
    let (Some(under_way), Some(unit)) = (under_way, rows.unit(id)) else { return false };
    let has_vote = |party: &Party| {
        unit.replica(party.replica)
            .is_some_and(|replica| replica.has_vote() && is_untainted(replica))
    };
    is_contested(unit, rows.job(id.job), is_untainted) && under_way.parties.iter().all(has_vote)
}

/// Whether the unit has no accepted result yet, and one result must win by a lead.
fn is_contested(unit: &WorkUnit, job: &Job, is_untainted: impl Fn(&Replica) -> bool) -> bool {
    let needs_lead = match unit.check() {
        CheckKind::RECHECK | CheckKind::Sample | CheckKind::Audit => true,
        // When every host votes, a dissenter costs only one more replica.
        CheckKind::None | CheckKind::Vote => false,
    };
    let is_running = match job.state {
        JobState::Open | JobState::Settling(_) | JobState::Retrying { .. } => true,
        JobState::Cancelling { .. } | JobState::Cancelled | JobState::Finished => false,
    };
    needs_lead
        && is_running
        && unit.state == UnitState::Open
        && transition::supported_result(unit, &job.policy, is_untainted).is_none()
}

/// Creates a dispute between the first two reachable hosts that disagree.
fn new_dispute(
    rows: &Rows,
    id: UnitId,
    is_untainted: impl Fn(&Replica) -> bool + Copy,
    now: Timestamp,
) -> Option<ActiveDispute> {
    let unit = rows.unit(id)?;
    let job = rows.job(id.job);
    if !job.may_have_disputes() || !is_contested(unit, job, is_untainted) || !may_open(rows, id) {
        return None;
    }
    let votes = unit.voters().filter(|replica| is_untainted(replica) && replica.class().is_some());
    // Questions are answered in wasmtime, so they cannot explain a result of the optimising tier.
    let votes = votes.filter(|replica| !replica.is_optimised());
    let mut reachable = votes.filter(|replica| is_reachable(rows.host(replica.host), job, now));
    let first = reachable.next()?;
    let second = reachable.find(|replica| replica.class() != first.class())?;
    let party = |vote: &Replica| Party { replica: vote.number, host: vote.host, state: None };
    Some(ActiveDispute {
        parties: [party(first), party(second)],
        bisection: Bisection::open([claim(first)?, claim(second)?])?,
        rounds: 0,
        until: now.plus(job.policy.deadline_ms),
        draw_at: None,
        draws: 0,
        questions: Vec::new(),
    })
}

/// After an inconclusive dispute, or [`DISPUTES_MAX`] of them, only full replicas decide the unit.
fn may_open(rows: &Rows, id: UnitId) -> bool {
    let ended = rows.dispute(id).map_or(&[][..], |dispute| &dispute.ended);
    ended.len() < DISPUTES_MAX && !ended.iter().any(Ended::found_nothing)
}

/// Whether a host is likely to respond. Absent hosts are not questioned, so that they do not lose
/// their trust for being switched off. Full replicas reveal whether they were wrong.
fn is_reachable(host: &Host, job: &Job, now: Timestamp) -> bool {
    host.is_active()
        && host.was_seen_recently(job.policy.lease_ms, now)
        && host.leases.len() < LEASES_PER_HOST_MAX
        && host.fits(job).is_ok()
}

/// What a replica claims about its run. A failing step never returns, so `steps` excludes it.
fn claim(replica: &Replica) -> Option<Claim> {
    let ended_by = match &replica.state {
        ReplicaState::Success { usage, .. } => usage.steps.max(1),
        ReplicaState::AppError { usage, .. } => usage.steps.saturating_add(1),
        ReplicaState::Leased
        | ReplicaState::HostError { .. }
        | ReplicaState::Aborted
        | ReplicaState::Expired
        | ReplicaState::Returned => return None,
    };
    let checkpoint = replica.checkpoint.as_ref().map(|it| (it.step, it.state_hash));
    Some(Claim { class: replica.class()?, ended_by, told: checkpoint })
}

/// Ends the active dispute, if any, without findings.
pub(crate) fn cancel(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    end(rows, id, NO_FINDINGS, &[], cx);
}

/// Ends the active dispute, if any, with these findings.
pub(crate) fn end(
    rows: &mut Rows,
    id: UnitId,
    findings: [Finding; 2],
    judges: &[HostId],
    cx: &mut Context<'_>,
) {
    if rows.dispute(id).is_none_or(|dispute| dispute.under_way.is_none()) {
        return;
    }
    abort_questions(rows, id, cx);
    let dispute = rows.dispute_mut(id);
    if let Some(ActiveDispute { parties, bisection, rounds, .. }) = dispute.under_way.take() {
        dispute.ended.push(Ended {
            hosts: parties.map(|party| party.host),
            findings,
            call: bisection.differ_at,
            rounds,
            judges: judges.to_vec(),
            ended_at: cx.now,
        });
    }
}
