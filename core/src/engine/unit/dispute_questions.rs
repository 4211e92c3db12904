//! Creates and aborts the questions of a dispute. A question asks a host for the program's state
//! after a given step. Both parties are asked at the same time, and judges as they are drawn.

use crate::base::id::{HostId, UnitId};
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::trust::bisect::Next;
use crate::unit::dispute::{Dispute, Question, Stage};

/// Starts the dispute's next round: questions both parties, or schedules a draw of judges.
pub(crate) fn start_round(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let Some(under_way) = rows.dispute(id).and_then(|it| it.under_way.as_ref()) else { return };
    let is_for_parties = matches!(under_way.bisection.next(), Next::Ask { .. });
    let hosts = under_way.parties.map(|party| party.host);
    let parties = hosts.into_iter().filter(|_| is_for_parties);
    let questions = parties.map(|host| new_question(rows, id, host, cx)).collect();
    if let Some(under_way) = &mut rows.dispute_mut(id).under_way {
        under_way.questions = questions;
        under_way.draw_at = (!is_for_parties).then_some(cx.now);
    }
    schedule_timeout(rows, id, cx);
}

/// Creates a question for a host, and prompts the host to lease it.
pub(crate) fn new_question(
    rows: &mut Rows,
    id: UnitId,
    host: HostId,
    cx: &mut Context<'_>,
) -> Question {
    cx.effects.prompt(host);
    let until = cx.now.plus(rows.job(id.job).policy.lease_ms);
    let volunteer = rows.host(host).volunteer;
    let number = rows.dispute_mut(id).next_number();
    Question { number, host, volunteer, tries: 0, stage: Stage::Called { until } }
}

/// Aborts the leases of all of the dispute's questions.
pub(crate) fn abort_questions(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let leases: Vec<_> = rows.dispute(id).iter().flat_map(|dispute| dispute.leases()).collect();
    for (lease, host) in leases {
        rows.host_mut(host).release(lease);
        cx.effects.abort(host, lease);
    }
}

/// Schedules an `Expire` for the dispute's next timeout or draw.
pub(crate) fn schedule_timeout(rows: &Rows, id: UnitId, cx: &mut Context<'_>) {
    if let Some(at) = rows.dispute(id).and_then(Dispute::due_at) {
        cx.effects.expire_at(at);
    }
}
