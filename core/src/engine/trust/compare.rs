//! Compares a result that has no vote with the accepted one. Such a result arrived late, or came
//! from a host on probation.

use super::reopen::{has_result, note_cause, reopen_unit, withdraw_result};
use crate::base::id::ReplicaId;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::settle::reward_valid_replica;
use crate::engine::unit::{blame, optimised};
use crate::internal::CheckKind;
use crate::job::withdrawal::WithdrawalCause;
use crate::unit::replica::{Replica, Verdict};
use crate::unit::{UnitState, WorkUnit};

/// Gives the replica its verdict. If the unit has reopened, it gets one later, with the others.
pub(crate) fn compare(rows: &mut Rows, id: ReplicaId, cx: &mut Context<'_>) {
    let Some(unit) = rows.unit(id.unit) else { return };
    let Some(replica) = unit.replica(id.number).cloned() else { return };
    let result = replica.class();
    let has_confidence = rows.job(id.unit.job).policy.confidence.is_some();
    let is_verified =
        if has_confidence { unit.check() != CheckKind::None } else { is_confirmed(unit) };
    let (lacks_reference, check) = (optimised::lacks_reference(unit), unit.check());
    let accepted = unit.first_valid().and_then(Replica::class).filter(|_| has_result(unit));
    let is_cancelled = rows.job(id.unit.job).is_cancelled();
    // An open unit has no canonical replica yet, and any of its results may become canonical.
    if unit.state != UnitState::Open {
        let unit = rows.unit_mut(id.unit);
        unit.restore_outputs(&replica);
        unit.drop_inline_outputs();
    }
    if result.is_none() || accepted.is_none() || is_cancelled {
        return;
    }
    if result == accepted {
        set_verdict(rows, id, Verdict::Valid);
        reward_valid_replica(rows, id, cx.now);
    } else if is_verified && lacks_reference {
        withdraw_result(rows, id.unit, (WithdrawalCause::Disagreement, check), cx);
    } else if is_verified {
        set_verdict(rows, id, Verdict::Invalid);
        blame::blame(rows, id.unit, &replica, cx);
    } else if has_confidence {
        // A newcomer that disagrees with one unchecked host may be right, so ask a third host.
        note_cause(rows.job_mut(id.unit.job), WithdrawalCause::Disagreement);
        reopen_unit(rows, id.unit, CheckKind::RECHECK, cx);
    }
}

/// Whether more than one host reported the accepted result. With a quorum of one, a disagreement
/// does not show which host is wrong.
fn is_confirmed(unit: &WorkUnit) -> bool {
    let is_valid = |replica: &&Replica| replica.verdict() == Some(Verdict::Valid);
    unit.voters().filter(is_valid).count() > 1
}

fn set_verdict(rows: &mut Rows, id: ReplicaId, verdict: Verdict) {
    if let Some(replica) = rows.replica_mut(id) {
        replica.set_verdict(verdict);
    }
}
