//! Hosts are asked how a run stands after some calls: parties of a dispute both at the same time, its
//! judges as they are drawn.

use crate::base::id::{HostId, UnitId};
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::trust::bisect::Next;
use crate::unit::dispute::{Question, Stage};

/// Asks whatever is to be asked next: both parties, or judges that are to be drawn.
pub(in crate::engine) fn ask(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let Some(under_way) = rows.dispute(id).and_then(|it| it.under_way.as_ref()) else { return };
    let is_for_parties = match under_way.bisection.next() {
        Next::Ask { .. } => true,
        Next::Judge { .. } => false,
    };
    let hosts = under_way.parties.map(|party| party.host);
    let questions = match is_for_parties {
        true => hosts.into_iter().map(|host| call(rows, id, host, cx)).collect(),
        false => Vec::new(),
    };
    if let Some(under_way) = &mut rows.dispute_mut(id).under_way {
        under_way.questions = questions;
        under_way.draw_at = (!is_for_parties).then_some(cx.now);
    }
    note_due(rows, id, cx);
}

/// A question to a host, who is called to come for it.
pub(in crate::engine) fn call(
    rows: &mut Rows,
    id: UnitId,
    host: HostId,
    cx: &mut Context<'_>,
) -> Question {
    cx.effects.turn(host);
    let until = cx.now.plus(rows.job(id.job).policy.lease_ms);
    let volunteer = rows.host(host).volunteer;
    let number = rows.dispute_mut(id).next_number();
    Question { number, host, volunteer, tries: 0, stage: Stage::Called { until } }
}

/// Takes the leases back that hosts have for questions nobody needs answered any more.
pub(in crate::engine) fn take_back(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let leases: Vec<_> = rows.dispute(id).iter().flat_map(|dispute| dispute.leases()).collect();
    for (lease, host) in leases {
        rows.host_mut(host).release(lease);
        cx.effects.abort(host, lease);
    }
}

/// Has the engine called when something is to be done that no host does.
pub(in crate::engine) fn note_due(rows: &Rows, id: UnitId, cx: &mut Context<'_>) {
    if let Some(at) = rows.dispute(id).and_then(crate::unit::dispute::Dispute::due_at) {
        cx.effects.due(at);
    }
}
