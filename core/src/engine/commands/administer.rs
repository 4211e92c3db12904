//! Records an administrative command in the audit log, in the same transaction as its writes.

use crate::api::audit_log::{AuditLogEntry, describe};
use crate::api::command::Administer;
use crate::api::reply::Reply;
use crate::engine::state::context::{Context, Decision};
use crate::internal::AppendAuditLog;
use crate::store::LastIds;

/// Builds the entry to record if the command changes anything.
pub(crate) fn log_entry(action: &Administer, last: LastIds, cx: &Context<'_>) -> AuditLogEntry {
    let (description, scientist) = describe(&action.command);
    AuditLogEntry {
        number: last.audit_log_entry() + 1,
        at: cx.now,
        by: action.by,
        what: description,
        scientist,
    }
}

/// Adds the entry to a decision that changes a row, or pauses or resumes the grid.
pub(crate) fn record(mut decision: Decision, entry: AuditLogEntry) -> Decision {
    if !decision.writes.is_empty() || decision.reply == Reply::ACK {
        decision.writes.push(AppendAuditLog(entry));
    }
    decision
}
