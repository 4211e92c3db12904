//! Read-only queries on a store.

use crate::account::invite::Invite;
use crate::api::audit_log::AuditLogEntry;
use crate::api::refusal::Refusal;
use crate::base::digest::Digest;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::key::Key;
use crate::base::limits::PAGE_MAX;
use crate::base::time::Timestamp;
use crate::credit::ledger::LedgerRow;
use crate::host::Host;
use crate::internal::{AuditLogAnswer, AuditLogQuery, DataExportAnswer, DataExportQuery, HostList};
use crate::job::Job;
use crate::store::{Store, StoreError};
use crate::trust::statement::Equivocation;
use crate::unit::WorkUnit;
use crate::unit::replica::Output;

mod assurance;
mod candidates;
mod dispute_text;
mod disputes;
mod expansion;
mod export;
mod inputs;
mod jobs;
mod preview;
mod receipt;
pub mod reuse;
mod scientist;
mod survey;
mod versions;
mod why;
mod workflow;

pub use assurance::Assurance;
pub use disputes::{BrokenEngine, Disputes};
pub use expansion::{Blobs, expansion, jobs_deferred};
pub use export::DataExport;
pub use inputs::{Gap, InputsPage, gaps, inputs};
pub use jobs::jobs_reusing;
use jobs::load_job;
pub use preview::{Preview, StagePreview};
pub use receipt::Receipt;
pub use scientist::{Scientist, quota_wait, storage_wait, units_in_progress};
pub use survey::{HostVerdicts, Reused, Survey};
pub use versions::Versions;
pub use why::Subject;
pub(crate) use workflow::header_of;
pub use workflow::{
    awaited_source, has_unstarted, last_stage, overview, own_stages, stage_edges, stages, summary,
    temporary_since, workflows_of,
};

#[doc(hidden)]
pub use self::{
    DataExport as Kept, HostVerdicts as Voice, quota_wait as bounded, storage_wait as overfull,
    units_in_progress as begun,
};

/// A read-only query. A page has at most [`PAGE_MAX`] rows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Query {
    /// One job.
    Job(JobId),
    /// A page of jobs, newest first.
    Jobs {
        /// Lists only this submitter's jobs.
        submitter: Option<Key>,
        /// Lists only jobs older than this one.
        before: Option<JobId>,
        /// The maximum number of rows.
        limit: usize,
    },
    /// One unit.
    Unit(UnitId),
    /// The outputs of a job's validated and done units, by index.
    Outputs {
        /// The job.
        job: JobId,
        /// The first unit index to read.
        from: u32,
        /// The maximum number of units to read.
        limit: usize,
    },
    /// A summary of how a job's results were verified.
    Receipt(JobId),
    /// One host.
    Host(HostId),
    /// An export of the data stored about the host with this key.
    Kept(Key),
    /// A page of hosts, oldest first.
    Hosts {
        /// Lists only hosts newer than this one.
        after: Option<HostId>,
        /// The maximum number of rows.
        limit: usize,
    },
    /// A page of scientists, ordered by key.
    Scientists {
        /// Lists only keys after this one.
        after: Option<Key>,
        /// The maximum number of rows.
        limit: usize,
    },
    /// A page of invites, ordered by the digest of their secret.
    Invites {
        /// Lists only digests after this one.
        after: Option<Digest>,
        /// The maximum number of rows.
        limit: usize,
    },
    /// A page of the audit log, newest first.
    Acts {
        /// Lists only entries with a lower number.
        before: Option<u64>,
        /// The maximum number of rows.
        limit: usize,
    },
    /// A page of the ledger, oldest first.
    Ledger {
        /// The number of rows to skip.
        skip: u64,
        /// The maximum number of rows.
        limit: usize,
    },
    /// The proof that a host contradicted itself.
    Evidence(HostId),
    /// An explanation of why a job, unit or host is not making progress.
    Why(Subject),
}

/// The response to a [`Query`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Answer {
    /// The subject does not exist, or the page limit is out of range.
    Refused(Refusal),
    /// Response to `Job`.
    Job(Box<Job>),
    /// Response to `Jobs`.
    Jobs(Vec<Job>),
    /// Response to `Unit`; `None` if the unit exists but was never leased.
    Unit(Option<Box<WorkUnit>>),
    /// Response to `Outputs`.
    Outputs(OutputsPage),
    /// Response to `Receipt`.
    Receipt(Box<Receipt>),
    /// Response to `Host`.
    Host(Box<Host>),
    /// Response to `Kept`: the host's data export.
    Kept(Box<DataExport>),
    /// Response to `Hosts`.
    Hosts(Vec<Host>),
    /// Response to `Scientists`.
    Scientists(Vec<Scientist>),
    /// Response to `Invites`.
    Invites(Vec<Invite>),
    /// Response to `Acts`: audit log entries.
    Acts(Vec<AuditLogEntry>),
    /// Response to `Ledger`.
    Ledger(Vec<LedgerRow>),
    /// Response to `Evidence`; `None` if the host never contradicted itself.
    Evidence(Option<Box<Equivocation>>),
    /// Response to `Why`.
    Why(String),
}

/// A page of a job's outputs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct OutputsPage {
    /// The units that have a canonical result, each with its outputs.
    pub units: Vec<(UnitId, Vec<Output>)>,
    /// The first index of the next page, or `None` on the last page.
    pub next: Option<u32>,
}

/// Runs a query.
///
/// # Errors
/// If the store fails.
pub fn ask(store: &dyn Store, query: &Query, now: Timestamp) -> Result<Answer, StoreError> {
    if let Some(refusal) = check_page_limit(query) {
        return Ok(Answer::Refused(refusal));
    }
    Ok(match query {
        Query::Job(id) => load_job(store, *id)?.map_or_else(Answer::Refused, Answer::Job),
        Query::Jobs { submitter, before, limit } => {
            Answer::Jobs(store.jobs(submitter.as_ref(), *before, *limit)?)
        }
        Query::Unit(id) => unit(store, *id)?,
        Query::Outputs { job, from, limit } => match load_job(store, *job)? {
            Ok(_) => Answer::Outputs(outputs(store, *job, *from, *limit)?),
            Err(refusal) => Answer::Refused(refusal),
        },
        Query::Receipt(id) => match load_job(store, *id)? {
            Ok(job) => Answer::Receipt(Box::new(receipt::build(store, *job)?)),
            Err(refusal) => Answer::Refused(refusal),
        },
        Query::Host(id) => {
            let host = store.host(*id)?.map(Box::new);
            host.map_or(Answer::Refused(Refusal::UnknownHost(*id)), Answer::Host)
        }
        DataExportQuery(key) => {
            let data = export::read(store, key)?.map(Box::new);
            data.map_or(Answer::Refused(Refusal::NeverEnrolled(*key)), DataExportAnswer)
        }
        Query::Hosts { after, limit } => Answer::Hosts(store.hosts(*after, *limit)?),
        Query::Scientists { after, limit } => {
            Answer::Scientists(scientist::page(store, after.as_ref(), *limit)?)
        }
        Query::Invites { after, limit } => Answer::Invites(store.invites(after.as_ref(), *limit)?),
        AuditLogQuery { before, limit } => AuditLogAnswer(store.audit_log(*before, *limit)?),
        Query::Ledger { skip, limit } => Answer::Ledger(store.ledger(*skip, *limit)?),
        Query::Evidence(id) => match store.host(*id)? {
            Some(_) => Answer::Evidence(store.evidence(*id)?.map(Box::new)),
            None => Answer::Refused(Refusal::UnknownHost(*id)),
        },
        Query::Why(subject) => explain(store, *subject, None, now)?,
    })
}

/// Runs [`Query::Why`]. Given the engine's roster, it ignores hosts that are unlikely to return.
#[doc(hidden)]
pub fn explain(
    store: &dyn Store,
    subject: Subject,
    roster: Option<&HostList>,
    now: Timestamp,
) -> Result<Answer, StoreError> {
    Ok(why::explain(store, subject, roster, now)?.map_or_else(Answer::Refused, Answer::Why))
}

fn unit(store: &dyn Store, id: UnitId) -> Result<Answer, StoreError> {
    let job = match load_job(store, id.job)? {
        Ok(job) => job,
        Err(refusal) => return Ok(Answer::Refused(refusal)),
    };
    if id.index >= job.units_total {
        let units_total = job.units_total;
        return Ok(Answer::Refused(Refusal::UnknownUnit { unit: id, units_total }));
    }
    Ok(Answer::Unit(store.unit(id)?.map(Box::new)))
}

fn outputs(
    store: &dyn Store,
    job: JobId,
    from: u32,
    limit: usize,
) -> Result<OutputsPage, StoreError> {
    let rows = store.units(job, from, limit)?;
    let last = rows.last().filter(|_| rows.len() == limit);
    let next = last.and_then(|unit| unit.id.index.checked_add(1));
    let canonical = |unit: &WorkUnit| Some((unit.id, unit.canonical()?.outputs().to_vec()));
    Ok(OutputsPage { units: rows.iter().filter_map(canonical).collect(), next })
}

fn check_page_limit(query: &Query) -> Option<Refusal> {
    let limit = match query {
        Query::Jobs { limit, .. }
        | Query::Outputs { limit, .. }
        | Query::Hosts { limit, .. }
        | Query::Scientists { limit, .. }
        | Query::Invites { limit, .. }
        | AuditLogQuery { limit, .. }
        | Query::Ledger { limit, .. } => *limit,
        Query::Job(_)
        | Query::Unit(_)
        | Query::Receipt(_)
        | Query::Host(_)
        | DataExportQuery(_)
        | Query::Evidence(_)
        | Query::Why(_) => return None,
    };
    let value = limit as u64;
    let max = PAGE_MAX as u64;
    let is_in_range = (1..=PAGE_MAX).contains(&limit);
    (!is_in_range).then_some(Refusal::OutOfBounds { field: "limit", value, min: 1, max })
}
