//! State transitions of a unit when its replicas change.

use crate::base::plural::hosts;
use crate::base::time::Timestamp;
use crate::internal::{CheckKind, NeedsAuditor};
use crate::job::machine_limit::MachineLimit;
use crate::job::policy::Policy;
use crate::trust::statement::Class;
use crate::unit::replica::{Failure, Replica, ReplicaState, Verdict};
use crate::unit::validate::{Agreement, Rule, agreement};
use crate::unit::{AuditAssignment, FailReason, UnitState, WorkUnit};

/// The outcome of advancing a unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Transition {
    /// The unit is waiting for leased replicas, or had already ended.
    Waits,
    /// The unit needs another replica, from any eligible host.
    Wants {
        /// The unit's `ready_at`.
        from: Timestamp,
    },
    /// The unit needs another replica, from a randomly drawn host.
    WantsByTurn {
        /// When to draw the host.
        draw_at: Timestamp,
    },
    /// A result with outputs was accepted.
    Validated(Settlement),
    /// The unit has failed, and gets no more replicas.
    Failed(Settlement),
}

/// The numbers of a finished unit's replicas, grouped by outcome.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Settlement {
    /// Replicas that match the accepted result.
    pub valid: Vec<u16>,
    /// Replicas that differ from it.
    pub invalid: Vec<u16>,
    /// Replicas that were still leased. They may finish, and earn credit if they match.
    pub late: Vec<u16>,
}

/// Advances an open unit after its replicas changed. If it newly needs a replica, it becomes ready
/// at `retry_at`. Only replicas that `counts` accepts have a vote.
pub fn advance(
    unit: &mut WorkUnit,
    policy: &Policy,
    retry_at: Timestamp,
    counts: impl Fn(&Replica) -> bool,
) -> Transition {
    if unit.state != UnitState::Open {
        return Transition::Waits;
    }
    let (missing, results) = match agreement(unit, Rule::of(policy), &counts) {
        Agreement::Reached(class) => return settle(unit, class, counts),
        Agreement::Missing { replicas, answers } => (replicas, answers),
    };
    if missing > 0 && unit.may_have_more(policy) {
        return reoffer(unit, needs_draw(unit, policy, results > 0), retry_at);
    }
    unit.ready_at = None;
    unit.set_audit(None);
    if missing == 0 || unit.leased().next().is_some() {
        return Transition::Waits;
    }
    give_up(unit, results);
    Transition::Failed(Settlement::default())
}

/// Fails an open unit that has no leases. `results` is its number of distinct results.
pub(crate) fn give_up(unit: &mut WorkUnit, results: usize) {
    unit.state = UnitState::Failed { reason: give_up_reason(unit, results) };
    unit.ready_at = None;
    unit.set_audit(None);
    unit.drop_inline_outputs();
}

/// Whether the host of the unit's next replica is drawn at random, as for the check of a result.
/// First replicas and open votes go to any eligible host.
pub(crate) fn needs_draw(unit: &WorkUnit, policy: &Policy, has_result: bool) -> bool {
    let is_check = has_result || unit.reopened > 0;
    policy.confidence.is_some() && is_check && unit.check() != CheckKind::Vote
}

fn reoffer(unit: &mut WorkUnit, needs_draw: bool, retry_at: Timestamp) -> Transition {
    if needs_draw {
        unit.ready_at = None;
        let audit = AuditAssignment { host: None, draw_at: retry_at, draws: 0 };
        return NeedsAuditor { draw_at: unit.audit_mut().get_or_insert(audit).draw_at };
    }
    unit.set_audit(None);
    Transition::Wants { from: *unit.ready_at.get_or_insert(retry_at) }
}

/// The result that the votes currently support, if any. Only replicas that `counts` accepts vote.
pub fn supported_result(
    unit: &WorkUnit,
    policy: &Policy,
    counts: impl Fn(&Replica) -> bool,
) -> Option<Class> {
    match agreement(unit, Rule::of(policy), counts) {
        Agreement::Reached(class) => Some(class),
        Agreement::Missing { .. } => None,
    }
}

/// Whether the accepted result still has enough votes. Only replicas that `counts` accepts vote.
pub fn is_supported(unit: &WorkUnit, policy: &Policy, counts: impl Fn(&Replica) -> bool) -> bool {
    let class = unit.first_valid().and_then(Replica::class);
    class.is_some() && supported_result(unit, policy, counts) == class
}

#[doc(hidden)]
pub use {is_supported as stands, supported_result as standing};

/// Reopens a unit that had a result. Returns the withdrawn verdicts by replica number.
pub fn reopen(unit: &mut WorkUnit) -> Vec<(u16, Verdict)> {
    unit.save_previous_result();
    unit.state = UnitState::Open;
    unit.ready_at = None;
    unit.set_audit(None);
    let mut withdrawn = Vec::new();
    for replica in unit.current_mut() {
        withdrawn.extend(replica.verdict().map(|verdict| (replica.number, verdict)));
        replica.set_verdict(Verdict::Inconclusive);
    }
    withdrawn
}

/// Cancels an open unit. Returns the numbers of the aborted replicas.
pub fn cancel(unit: &mut WorkUnit) -> Vec<u16> {
    let aborted = end(unit, UnitState::Cancelled, |replica| replica.state = ReplicaState::Aborted);
    unit.drop_inline_outputs();
    aborted
}

/// Skips an open unit. Returns the numbers of the aborted replicas.
pub(crate) fn skip(unit: &mut WorkUnit) -> Vec<u16> {
    let aborted = cancel(unit);
    unit.state = UnitState::Skipped { last: None };
    aborted
}

/// Restarts a unit that ended without outputs. Returns the numbers of the aborted replicas.
pub fn retry(unit: &mut WorkUnit, now: Timestamp) -> Vec<u16> {
    let mut aborted = Vec::new();
    for replica in unit.current_mut().iter_mut().filter(|it| it.state == ReplicaState::Leased) {
        replica.state = ReplicaState::Aborted;
        aborted.push(replica.number);
    }
    unit.first = unit.next_number();
    unit.state = UnitState::Open;
    unit.ready_at = Some(now);
    unit.set_audit(None);
    unit.set_check(CheckKind::None);
    aborted
}

/// As [`retry`], but the unit waits for its predecessors first.
pub fn block(unit: &mut WorkUnit) -> Vec<u16> {
    let aborted = retry(unit, Timestamp(0));
    (unit.state, unit.ready_at) = (UnitState::Blocked, None);
    unit.edit_dataflow(|it| it.inputs = None);
    aborted
}

fn settle(unit: &mut WorkUnit, class: Class, counts: impl Fn(&Replica) -> bool) -> Transition {
    let mut settlement = Settlement::default();
    // Results without a vote get a verdict too.
    for replica in unit.current_mut().iter_mut().filter(|replica| counts(replica)) {
        let Some(replica_class) = replica.class() else { continue };
        if replica_class == class {
            replica.set_verdict(Verdict::Valid);
            settlement.valid.push(replica.number);
        } else {
            replica.set_verdict(Verdict::Invalid);
            settlement.invalid.push(replica.number);
        }
    }
    let canonical = unit.first_valid().map_or(0, |replica| replica.number);
    unit.keep_inline_outputs(canonical);
    let message = unit.replica(canonical).and_then(Replica::app_error).map(str::to_owned);
    if let Some(message) = message {
        let failed = UnitState::Failed { reason: FailReason::App { message } };
        settlement.late = end(unit, failed, Replica::remove_vote);
        unit.drop_inline_outputs();
        return Transition::Failed(settlement);
    }
    settlement.late = end(unit, UnitState::Validated { canonical }, Replica::remove_vote);
    Transition::Validated(settlement)
}

/// Ends the unit, applies `on_leased` to its leased voting replicas, and returns their numbers.
fn end(unit: &mut WorkUnit, state: UnitState, mut on_leased: impl FnMut(&mut Replica)) -> Vec<u16> {
    unit.state = state;
    unit.ready_at = None;
    unit.set_audit(None);
    let voters = unit.current_mut().iter_mut().filter(|replica| replica.has_vote());
    let leased = voters.filter(|replica| replica.state == ReplicaState::Leased);
    leased
        .map(|replica| {
            on_leased(replica);
            replica.number
        })
        .collect()
}

fn give_up_reason(unit: &WorkUnit, results: usize) -> FailReason {
    let replicas = u16::try_from(unit.attempts().count()).unwrap_or(u16::MAX);
    if results > 1 {
        let answers = u16::try_from(results).unwrap_or(u16::MAX);
        return FailReason::NoAgreement { replicas, answers };
    }
    if let Some(limit) = unit.failed_by(Failure::Limit).find_map(Replica::host_error) {
        let hosts = hosts(unit.hosts_over_limit());
        let key = if limit == MachineLimit::CpuTime.to_string() { " (`limits.cpu`)" } else { "" };
        return FailReason::Limit { message: format!("{limit} on {hosts}{key}") };
    }
    let overdue = unit.failed_by(Failure::Deadline).next().map(|_| "`limits.deadline` passed");
    let message = overdue
        .or_else(|| unit.current().iter().rev().find_map(Replica::host_error))
        .unwrap_or("none");
    FailReason::TooManyTries { replicas, message: message.to_owned() }
}
