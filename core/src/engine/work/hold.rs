//! Postpones the audits of a paused job, so that no host misses an audit that it cannot lease.
//!
//! Disputes are not postponed: their questions have deadlines, so hosts still get them.

use crate::base::id::{HostId, UnitId};
use crate::base::limits::DRAW_BATCH;
use crate::base::time::Span;
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::store::{Store, StoreError};

/// An audit is postponed by the time on hold divided by this, within the limits below. So a long
/// hold causes few writes, and a release needs no pass over the job's units.
const HOLD_DIVISOR: u64 = 10;
const DELAY_MIN: Span = Span::seconds(1);
const DELAY_MAX: Span = Span::minutes(5);

/// Loads the audits of paused jobs that are assigned to this host.
pub(crate) fn load_assigned(
    store: &dyn Store,
    rows: &mut Rows,
    host: HostId,
) -> Result<Vec<UnitId>, StoreError> {
    let mut paused = Vec::new();
    for unit in store.units_to_audit(host, DRAW_BATCH)? {
        rows.load_job(store, unit.id.job)?;
        if rows.job(unit.id.job).is_paused() {
            paused.push(unit.id);
            rows.add_unit(unit);
        }
    }
    Ok(paused)
}

/// Unassigns the unit's auditor and schedules another draw.
pub(crate) fn postpone(rows: &mut Rows, id: UnitId, cx: &mut Context<'_>) {
    let on_hold = rows.job(id.job).held_at.map_or(Span::ZERO, |at| cx.now.since(at));
    let draw_at = cx.now.plus(Span(on_hold.0 / HOLD_DIVISOR).clamp(DELAY_MIN, DELAY_MAX));
    if let Some(audit) = rows.unit_mut(id).audit_mut() {
        (audit.host, audit.draw_at) = (None, draw_at);
        cx.effects.expire_at(draw_at);
    }
}
