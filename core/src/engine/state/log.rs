//! Builds the audit log entries of changes that volunteers make or cause.

use super::context::Context;
use crate::api::audit_log::AuditLogEntry;
use crate::base::key::Key;
use crate::internal::AppendAuditLog;
use crate::store::{LastIds, Write};

/// The write that appends an entry. A command can append only one.
pub(crate) fn entry(last: LastIds, by: Key, what: String, cx: &Context<'_>) -> Write {
    let number = last.audit_log_entry() + 1;
    AppendAuditLog(AuditLogEntry { number, at: cx.now, by, what, scientist: None })
}
