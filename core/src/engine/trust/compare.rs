//! An answer came that is compared with what stands, and never believed: a newcomer's, or one that came late.

use super::reopen::{has_answer, open_again};
use crate::base::id::ReplicaId;
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::engine::unit::blame;
use crate::engine::unit::settle::approve;
use crate::trust::job_stats::Test;
use crate::unit::replica::{Replica, Verdict};
use crate::unit::{UnitState, WorkUnit};

/// Compares the answer. If the unit was opened again meanwhile, the answer gets its verdict with all others.
pub(in crate::engine) fn compare(rows: &mut Rows, id: ReplicaId, cx: &mut Context<'_>) {
    let Some(unit) = rows.unit(id.unit) else { return };
    let Some(replica) = unit.replica(id.number).cloned() else { return };
    let own = replica.class();
    let has_confidence = rows.job(id.unit.job).policy.confidence.is_some();
    let is_sure = if has_confidence { unit.test != Test::None } else { is_confirmed(unit) };
    let stands = unit.first_valid().and_then(Replica::class).filter(|_| has_answer(unit));
    let is_taken_back = rows.job(id.unit.job).is_taken_back();
    // An open unit has no canonical replica yet, and any of its answers may become it.
    if unit.state != UnitState::Open {
        let unit = rows.unit_mut(id.unit);
        unit.restore_outputs(&replica);
        unit.drop_inline_outputs();
    }
    if own.is_none() || stands.is_none() || is_taken_back {
        return;
    }
    if own == stands {
        set_verdict(rows, id, Verdict::Valid);
        approve(rows, id.unit, &[id.number], cx.now);
    } else if is_sure {
        set_verdict(rows, id, Verdict::Invalid);
        blame::blame(rows, id.unit, &replica, cx);
    } else if has_confidence {
        // An honest newcomer uncovers a liar so, and is not caught on one word.
        open_again(rows, id.unit, Test::Second, cx);
    }
}

/// Whether more than one host said what stands: of two who differ, nobody knows who is right, and a job may have asked
/// for no more than one.
fn is_confirmed(unit: &WorkUnit) -> bool {
    let is_valid = |replica: &&Replica| replica.verdict() == Some(Verdict::Valid);
    unit.voices().filter(is_valid).count() > 1
}

fn set_verdict(rows: &mut Rows, id: ReplicaId, verdict: Verdict) {
    if let Some(replica) = rows.unit_mut(id.unit).replica_mut(id.number) {
        replica.set_verdict(verdict);
    }
}
