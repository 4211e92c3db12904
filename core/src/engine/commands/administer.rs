//! Somebody who helps to run the grid decides something, and it is written down who and what, together with what follows.

use crate::api::audit_log::{AuditLogEntry, describe};
use crate::api::command::Administer;
use crate::api::reply::Reply;
use crate::engine::ground::context::{Context, Decision};
use crate::store::{LastIds, Write};

/// What is to be written down if the command changes anything.
pub(in crate::engine) fn act(order: &Administer, last: LastIds, cx: &Context<'_>) -> AuditLogEntry {
    let (what, scientist) = describe(&order.command);
    AuditLogEntry { number: last.act + 1, at: cx.now, by: order.by, what, scientist }
}

/// Adds the act to a decision that changes something: a row, or whether the grid is paused.
pub(in crate::engine) fn record(mut decision: Decision, act: AuditLogEntry) -> Decision {
    if !decision.writes.is_empty() || decision.reply == Reply::Noted {
        decision.writes.push(Write::KeepAct(act));
    }
    decision
}
