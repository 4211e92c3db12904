//! Invariants of a unit's disputes.

use std::collections::{BTreeMap, BTreeSet};

use super::violation::{Violation, broken, ensure};
use crate::base::id::HostId;
use crate::base::limits::{DISPUTES_MAX, JUDGES_MAX, QUESTION_TRIES_MAX, QUESTIONS_FROM};
use crate::host::Host;
use crate::internal::ActiveDispute;
use crate::job::Job;
use crate::job::requirement::Kind;
use crate::trust::bisect::Next;
use crate::unit::dispute::Dispute;
use crate::unit::replica::Replica;
use crate::unit::{UnitState, WorkUnit};

/// Bisection of any `u64` step count ends within this many rounds.
const ROUNDS_MAX: u16 = 64;

pub(super) fn check(
    dispute: &Dispute,
    unit: &WorkUnit,
    job: &Job,
    hosts: &BTreeMap<HostId, Host>,
) -> Result<(), Violation> {
    let id = unit.id;
    let is_allowed = job.requirement.kind == Kind::Step && job.policy.confidence.is_some();
    ensure!(is_allowed, "unit {id}: its job allows no disputes")?;
    let is_within_limits = dispute.ended.len() <= DISPUTES_MAX && dispute.asked < QUESTIONS_FROM;
    ensure!(is_within_limits, "unit {id}: too many disputes")?;
    let Some(active) = &dispute.under_way else { return Ok(()) };
    let is_open = unit.state == UnitState::Open;
    ensure!(is_open, "unit {id} has ended and is disputed")?;
    let needs_replica = unit.ready_at.is_some() || unit.audit().is_some();
    ensure!(!needs_replica, "unit {id} is disputed and needs a replica")?;
    ensure!(active.rounds <= ROUNDS_MAX, "unit {id}: too many rounds")?;
    let has_interval = active.bisection.agreed_at < active.bisection.differ_at;
    ensure!(has_interval, "unit {id}: empty bisection interval")?;
    check_parties(active, unit)?;
    check_questions(dispute, active, unit, hosts)
}

/// Each party is a voting replica whose result matches its claim.
fn check_parties(active: &ActiveDispute, unit: &WorkUnit) -> Result<(), Violation> {
    for (party, claim) in active.parties.iter().zip(&active.bisection.claims) {
        let replica = unit.replica(party.replica);
        let matches_host = replica.is_some_and(|it| it.host == party.host && it.has_vote());
        let is_claimed = replica.and_then(Replica::class) == Some(claim.class);
        ensure!(matches_host && is_claimed, "unit {}: invalid dispute party", unit.id)?;
    }
    Ok(())
}

/// The questions go to both parties, or to judges of distinct volunteers that never had the unit. A
/// response or a draw must be outstanding.
fn check_questions(
    dispute: &Dispute,
    active: &ActiveDispute,
    unit: &WorkUnit,
    hosts: &BTreeMap<HostId, Host>,
) -> Result<(), Violation> {
    let id = unit.id;
    let questioned: Vec<HostId> = active.questions.iter().map(|question| question.host).collect();
    match active.bisection.next() {
        Next::Ask { .. } => {
            let parties = active.parties.map(|party| party.host);
            ensure!(questioned == parties, "unit {id}: wrong hosts questioned")?;
            ensure!(active.is_awaited(), "unit {id}: the dispute is stuck")?;
        }
        Next::Judge { .. } => {
            ensure!(questioned.len() <= JUDGES_MAX, "unit {id}: too many judges")?;
            let volunteers: BTreeSet<_> = active.questions.iter().map(|q| q.volunteer).collect();
            let are_distinct = volunteers.len() == questioned.len();
            let are_independent =
                !unit.attempts().any(|replica| volunteers.contains(&replica.volunteer));
            ensure!(are_distinct && are_independent, "unit {id}: judges not independent")?;
            let can_progress = active.is_awaited() || active.draw_at.is_some();
            ensure!(can_progress, "unit {id}: the dispute is stuck")?;
        }
    }
    for question in &active.questions {
        let is_in_range = question.number >= QUESTIONS_FROM
            && question.number - QUESTIONS_FROM < dispute.asked
            && question.tries <= QUESTION_TRIES_MAX;
        let host = hosts.get(&question.host);
        let matches_host = host.is_some_and(|host| host.volunteer == question.volunteer);
        ensure!(is_in_range && matches_host, "unit {id}: {question:?}")?;
    }
    Ok(())
}

/// Past findings never change, and question numbers are never reused.
pub(super) fn check_step(old: &Dispute, new: Option<&Dispute>) -> Result<(), Violation> {
    let id = old.unit;
    let new = new.ok_or_else(|| broken(format_args!("disputes about unit {id} have vanished")))?;
    ensure!(new.ended.starts_with(&old.ended), "unit {id}: findings changed")?;
    ensure!(new.asked >= old.asked, "unit {id}: question number reused")
}
