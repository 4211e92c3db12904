//! Decides whether an expired replica may still be renewed or reported.

use crate::base::id::ReplicaId;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::settle::abort_leases;
use crate::unit::WorkUnit;
use crate::unit::replica::{Replica, ReplicaState};

/// Whether an expired replica may get its lease back: its vote has not moved to another replica.
pub(crate) fn may_renew(unit: &WorkUnit, late: &Replica) -> bool {
    is_end_of_chain(unit, late) && late.has_vote() && unit.conflicts(late).next().is_none()
}

/// Whether an expired replica may still be reported. This is also allowed while its host is
/// computing the unit again; [`abort_newer_attempt`] then ends that attempt.
pub(crate) fn may_report(unit: &WorkUnit, late: &Replica) -> bool {
    let is_retake = |other: &Replica| {
        late.has_vote() && other.host == late.host && other.state == ReplicaState::Leased
    };
    is_end_of_chain(unit, late)
        && (late.has_vote() || late.is_overtaken)
        && unit.conflicts(late).all(is_retake)
}

fn is_end_of_chain(unit: &WorkUnit, late: &Replica) -> bool {
    late.state == ReplicaState::Expired
        && late.number >= unit.first
        && unit.continuation(late.number).is_none()
}

/// Aborts the host's newer attempt at the unit, after its late result was accepted.
pub(crate) fn abort_newer_attempt(rows: &mut Rows, reported: ReplicaId, cx: &mut Context<'_>) {
    let unit = rows.unit_mut(reported.unit);
    let host = unit.replica(reported.number).map(|replica| replica.host);
    let is_retake = |it: &&mut Replica| Some(it.host) == host && it.state == ReplicaState::Leased;
    let Some(retake) = unit.current_mut().iter_mut().find(is_retake) else { return };
    retake.state = ReplicaState::Aborted;
    let number = retake.number;
    abort_leases(rows, reported.unit, &[number], cx);
}
