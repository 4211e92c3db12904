//! Decodes the rows that have no body.

use manyhands_core::api::audit_log::AuditLogEntry;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::job::result_index::IndexEntry;
use manyhands_core::store::StoreError;
use manyhands_core::trust::job_stats::HostJobStats;

use crate::codec::{digest, key, narrow, unit_id, unsigned};

/// `number, at, by, what, scientist`
type AuditLogColumns = (i64, i64, Vec<u8>, String, Option<Vec<u8>>);

pub(super) fn audit_log_entry(columns: AuditLogColumns) -> Result<AuditLogEntry, StoreError> {
    let (number, at, by, what, scientist) = columns;
    let number = unsigned("act", number)?;
    let at = Timestamp(unsigned("at", at)?);
    let scientist = scientist.map(|scientist| key(&scientist)).transpose()?;
    Ok(AuditLogEntry { number, at, by: key(&by)?, what, scientist })
}

pub(super) fn job_stats(columns: (i64, i64, i64, i64, i64)) -> Result<HostJobStats, StoreError> {
    let (job, host, accepted, sampled, audited) = columns;
    Ok(HostJobStats {
        job: JobId(unsigned("job id", job)?),
        host: HostId(unsigned("host id", host)?),
        believed: narrow("believed", accepted)?,
        sampled: narrow("sampled", sampled)?,
        audited: narrow("audited", audited)?,
    })
}

pub(super) fn index_entry(
    columns: (Vec<u8>, i64, Option<Vec<u8>>),
) -> Result<IndexEntry, StoreError> {
    let (key, unit, inputs) = columns;
    let inputs = inputs.as_deref().map(digest).transpose()?;
    Ok(IndexEntry { key: digest(&key)?, unit: unit_id(unit)?, inputs })
}
