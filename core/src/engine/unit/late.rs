//! Whether an expired replica may still be renewed or answered.

use crate::base::id::ReplicaId;
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::engine::unit::settle::release;
use crate::unit::WorkUnit;
use crate::unit::replica::{Replica, ReplicaState};

/// Whether an expired replica may get its lease back: its vote has not moved to another replica.
pub(in crate::engine) fn may_renew(unit: &WorkUnit, late: &Replica) -> bool {
    is_last(unit, late) && late.is_voice && unit.conflicts(late).next().is_none()
}

/// Whether an expired replica may still be reported. It may also if its host has taken the unit
/// again and not answered yet; then [`abort_retake`] ends that attempt.
pub(in crate::engine) fn may_report(unit: &WorkUnit, late: &Replica) -> bool {
    let is_retake = |other: &Replica| {
        late.is_voice && other.host == late.host && other.state == ReplicaState::Leased
    };
    is_last(unit, late)
        && (late.is_voice || late.is_overtaken)
        && unit.conflicts(late).all(is_retake)
}

fn is_last(unit: &WorkUnit, late: &Replica) -> bool {
    late.state == ReplicaState::Expired
        && late.number >= unit.first
        && unit.continuation(late.number).is_none()
}

/// Aborts the host's newer attempt at the unit, after its late answer was accepted.
pub(in crate::engine) fn abort_retake(rows: &mut Rows, answered: ReplicaId, cx: &mut Context<'_>) {
    let unit = rows.unit_mut(answered.unit);
    let host = unit.replica(answered.number).map(|replica| replica.host);
    let is_retake = |it: &&mut Replica| Some(it.host) == host && it.state == ReplicaState::Leased;
    let Some(retake) = unit.current_mut().iter_mut().find(is_retake) else { return };
    retake.state = ReplicaState::Aborted;
    let number = retake.number;
    release(rows, answered.unit, &[number], cx);
}
