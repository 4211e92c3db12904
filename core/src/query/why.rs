//! Builds the text of `manyhands why`: one sentence on why a job, unit or host is not progressing.

use super::candidates::Candidates;
use super::jobs::load_job;
use super::{Disputes, dispute_text, has_unstarted, inputs, quota_wait, workflow};
use crate::api::refusal::Refusal;
use crate::api::reply::Idle;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::{JOBS_OPEN_MAX, LEASES_PER_HOST_MAX};
use crate::base::plural::{counted, listed, units};
use crate::base::time::{Span, Timestamp};
use crate::host::errors::one_line;
use crate::host::{Decided, Host};
use crate::internal::HostList;
use crate::job::order::Order;
use crate::job::requirement::Misfit;
use crate::job::{Job, JobState};
use crate::schedule::forecast::Wait;
use crate::store::{Store, StoreError};
use crate::unit::eligibility::Eligibility;
use crate::unit::replica::{Replica, ReplicaState};
use crate::unit::{UnitState, WorkUnit};

/// Maximum ready units examined to find one for a host: per job, and over all jobs.
const SCAN_PER_JOB_MAX: usize = 256;
const SCAN_TOTAL_MAX: usize = 4_096;

/// The subject of a `why` query.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    /// Why a job has not ended.
    Job(JobId),
    /// Why a unit has no host.
    Unit(UnitId),
    /// Why a host has no work.
    Host(HostId),
}

/// An explanation, or a refusal if the subject does not exist.
type Explanation = Result<Result<String, Refusal>, StoreError>;

pub(super) fn explain(
    store: &dyn Store,
    subject: Subject,
    roster: Option<&HostList>,
    now: Timestamp,
) -> Explanation {
    match subject {
        Subject::Job(id) => match load_job(store, id)? {
            Ok(job) if !job.workflow.stages.is_empty() => explain_workflow(store, &job).map(Ok),
            Ok(job) => Ok(Ok(explain_job(&job) + &dispute_summary(store, id)?)),
            Err(refusal) => Ok(Err(refusal)),
        },
        Subject::Unit(id) => explain_unit(store, roster, id, now),
        Subject::Host(id) => match store.host(id)? {
            Some(host) => {
                let findings = dispute_text::describe_host(store, &host)?;
                Ok(Ok(explain_host(store, &host, now)? + &last_error(&host, now) + &findings))
            }
            None => Ok(Err(Refusal::UnknownHost(id))),
        },
    }
}

/// A clause about the error that a host has not recovered from, or an empty string.
fn last_error(host: &Host, now: Timestamp) -> String {
    let Some(errors) = &host.errors else { return String::new() };
    let retry = match errors.retry_at().since(now) {
        Span::ZERO => String::new(),
        delay => format!("; it will retry in {delay}"),
    };
    format!("{retry}; last error, {} ago: {}", now.since(errors.reported_at), errors.message)
}

/// A clause that summarises a job's disputes, or an empty string if there were none.
fn dispute_summary(store: &dyn Store, job: JobId) -> Result<String, StoreError> {
    let disputes = Disputes::load(store, job)?;
    Ok(if disputes.settled > 0 { format!("; {disputes}") } else { String::new() })
}

/// The workflow's state, and the stages that have not ended.
fn explain_workflow(store: &dyn Store, job: &Job) -> Result<String, StoreError> {
    let stages = workflow::stages(store, job)?;
    let summary = job.summary(&stages);
    let open = stages.iter().filter(|stage| !stage.is_ended() && summary.state == JobState::Open);
    let open: Vec<String> = open.map(|it| format!("{} (job {})", it.stage_name(), it.id)).collect();
    let text = explain_job(&summary);
    Ok(if open.is_empty() { text } else { format!("{text}; open stages: {}", open.join(", ")) })
}

fn explain_job(job: &Job) -> String {
    let id = job.id;
    let counts = job.visible_counts();
    let done = units(counts.done);
    let failed = counts.failed;
    match job.state {
        JobState::Open if job.workflow.deferral.is_some() => {
            format!("job {id} has no units yet: they depend on the results of earlier stages")
        }
        JobState::Finished if let Some(expansion) = job.current_expansion() => {
            format!(
                "job {id} depended on the results of earlier stages; job {expansion} has its units"
            )
        }
        JobState::Finished if job.workflow.deferral.is_some() && failed == 0 => {
            format!("job {id} has no units, because earlier stages gave it no values")
        }
        JobState::Finished => {
            format!("job {id} has finished: {done} done, {failed} failed{}", skipped(job))
        }
        JobState::Cancelled => format!("job {id} was cancelled with {done} done"),
        JobState::Cancelling { .. } => {
            format!("job {id} is being cancelled: {} left to stop", units(counts.open))
        }
        JobState::Retrying { .. } => {
            format!("job {id} is being reopened to retry its failed and cancelled units")
        }
        JobState::Settling(_) => {
            format!("job {id} has all its results; the coordinator is choosing which to audit")
        }
        JobState::Open => {
            let started = counts.open + counts.validated;
            let waiting = counts.waiting;
            let ended = counts.ended();
            let is_dependent = job.workflow.is_dependent || !job.workflow.stages.is_empty();
            let needs = if is_dependent { "inputs or a host" } else { "a host" };
            format!(
                "job {id} is running: of {}, {waiting} waiting for {needs}, {started} in progress, \
                 {ended} ended",
                units(job.units_total),
            )
        }
    }
}

/// A clause about the job's skipped units, or an empty string.
fn skipped(job: &Job) -> String {
    let reason = match job.workflow.stop.as_deref().filter(|stop| stop.is_met()) {
        Some(stop) if stop.hits > 0 => " after a hit (`stop.output`)",
        Some(_) => " after too many failures (`stop.failures`)",
        None => "",
    };
    match job.visible_counts().skipped {
        0 => String::new(),
        count => format!(", {count} skipped{reason}"),
    }
}

fn explain_unit(
    store: &dyn Store,
    roster: Option<&HostList>,
    id: UnitId,
    now: Timestamp,
) -> Explanation {
    let job = match load_job(store, id.job)? {
        Ok(job) => job,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let job = workflow::last_stage(store, *job)?;
    let id = job.id.unit(id.index);
    let units_total = job.units_total;
    if id.index >= units_total {
        return Ok(Err(Refusal::UnknownUnit { unit: id, units_total }));
    }
    let unit = store.unit(id)?;
    if let Some(origin) = unit.as_ref().and_then(|unit| unit.reused_from) {
        return Ok(Ok(format!("unit {id} is done: it reuses the result of unit {origin}")));
    }
    if job.workflow.deferral.is_some() && job.counts.failed == 0 {
        return Ok(Ok(explain_job(&job)));
    }
    if job.is_stopped() && unit.as_ref().is_none_or(WorkUnit::is_waiting) {
        return Ok(Ok(format!("unit {id} was skipped, because its job has stopped")));
    }
    let is_blocked = unit.as_ref().is_none_or(|unit| unit.state == UnitState::Blocked);
    if is_blocked && job.workflow.is_dependent && job.counts.waiting > 0 {
        return inputs::explain_blocked(store, id).map(Ok);
    }
    let unit = unit.filter(|unit| !unit.is_waiting());
    let needs_host = unit.as_ref().is_none_or(|it| it.ready_at.is_some() || it.audit().is_some());
    if let Some(wait) = Wait::for_paused_job(&job).filter(|_| needs_host) {
        return Ok(Ok(format!("unit {id} is waiting: {wait}")));
    }
    Ok(Ok(match unit {
        None => explain_unstarted(store, roster, &job, id)?,
        Some(unit) => {
            let dispute = store.dispute(id)?;
            let findings = dispute.as_ref().map(|it| dispute_text::describe_findings(it, None));
            let status = match dispute.and_then(|dispute| dispute.under_way) {
                Some(active) => dispute_text::describe_active(id, &active),
                None => explain_started(store, roster, &job, &unit, now)? + &self_assignment(&unit),
            };
            status + &findings.unwrap_or_default()
        }
    }))
}

fn explain_unstarted(
    store: &dyn Store,
    roster: Option<&HostList>,
    job: &Job,
    id: UnitId,
) -> Result<String, StoreError> {
    let Some(next) = job.fresh_next() else {
        return Ok(format!("unit {id} was cancelled before it started"));
    };
    let hosts = Candidates::count(store, roster, job, None)?;
    // A position would reveal a secret order, and is meaningless if units are assigned by file.
    let position = match (job.order, job.file_axis) {
        (Order(None), None) if !job.workflow.is_dependent => {
            format!(", behind {}", units(id.index.saturating_sub(next)))
        }
        (Order(_), _) => String::new(),
    };
    Ok(format!("unit {id} is waiting for its first host{position}; {hosts}"))
}

fn explain_started(
    store: &dyn Store,
    roster: Option<&HostList>,
    job: &Job,
    unit: &WorkUnit,
    now: Timestamp,
) -> Result<String, StoreError> {
    let id = unit.id;
    Ok(match &unit.state {
        UnitState::Blocked | UnitState::Released => explain_unstarted(store, roster, job, id)?,
        UnitState::Open => explain_open(store, roster, job, unit, now)?,
        UnitState::Validated { .. } | UnitState::Done { .. } => {
            let hosts: Vec<HostId> = unit.valid_votes().map(|replica| replica.host).collect();
            let verb = if hosts.len() > 1 { "got the same result" } else { "computed its result" };
            format!("unit {id} is done: {} {verb}", listed("host", &hosts))
        }
        UnitState::Failed { reason } => format!("unit {id} has failed: {reason}"),
        UnitState::Cancelled => format!("unit {id} was cancelled with its job"),
        UnitState::Skipped { last: Some(last) } => {
            format!("unit {id} was skipped: its trajectory stopped at unit {}", id.job.unit(*last))
        }
        UnitState::Skipped { last: None } if job.workflow.is_dependent => {
            format!("unit {id} was skipped: an optional output that it reads was not written")
        }
        UnitState::Skipped { .. } => format!("unit {id} was skipped, because its job has stopped"),
    })
}

fn explain_open(
    store: &dyn Store,
    roster: Option<&HostList>,
    job: &Job,
    unit: &WorkUnit,
    now: Timestamp,
) -> Result<String, StoreError> {
    let id = unit.id;
    if matches!(job.state, JobState::Cancelling { .. } | JobState::Cancelled) {
        return Ok(format!("unit {id} is being stopped because its job was cancelled"));
    }
    if let Some(audit) = unit.audit() {
        let timeout = audit.draw_at.since(now);
        return Ok(match audit.host {
            Some(host) => format!("unit {id} awaits an audit by host {host}, due in {timeout}"),
            None => format!("unit {id} is waiting for an auditor to be chosen"),
        });
    }
    Ok(match unit.ready_at {
        None => {
            let hosts: Vec<HostId> = unit.leased().map(|replica| replica.host).collect();
            format!("unit {id} is in progress on {}", listed("host", &hosts))
        }
        Some(at) if at > now => {
            let cause = unit.replicas.iter().rev().find_map(loss_reason);
            let cause = cause.map_or_else(|| "a replica was lost".to_owned(), one_line);
            format!("unit {id} will be retried in {}; last attempt: {cause}", at.since(now))
        }
        Some(_) => {
            let hosts = Candidates::count(store, roster, job, Some(unit))?;
            let errors =
                unit.attempts().filter_map(|it| Some((it.leased_at, it.host, it.host_error()?)));
            let error = errors.max().map_or_else(String::new, |(_, host, message)| {
                format!("; last error, on host {host}: {}", one_line(message))
            });
            format!("unit {id} needs a replica from another volunteer; {hosts}{error}")
        }
    })
}

/// A clause naming the host that assigned the unit to itself, or an empty string.
fn self_assignment(unit: &WorkUnit) -> String {
    let replica = unit.replicas.iter().find(|replica| replica.commitment().is_some());
    replica.map_or_else(String::new, |replica| {
        format!("; host {} chose this unit itself during a coordinator outage", replica.host)
    })
}

fn loss_reason(replica: &Replica) -> Option<&str> {
    match &replica.state {
        ReplicaState::HostError { message } => Some(message),
        ReplicaState::Expired => Some("the host did not report in time"),
        ReplicaState::Aborted => Some("the replica was aborted"),
        ReplicaState::Leased
        | ReplicaState::Success { .. }
        | ReplicaState::AppError { .. }
        | ReplicaState::Returned => None,
    }
}

fn explain_host(store: &dyn Store, host: &Host, now: Timestamp) -> Result<String, StoreError> {
    let Host { id, counters, leases, .. } = host;
    if host.is_forgotten() {
        return Ok(format!("host {id} gets no work: it was erased at its owner's request"));
    }
    if let Some(Decided { reason, .. }) = host.revoked.as_deref() {
        return Ok(format!("host {id} gets no work: the operator revoked it ({reason})"));
    }
    if let Some(refusal @ Refusal::Account(_)) = Refusal::of_host(host, now) {
        return Ok(refusal.to_string());
    }
    if host.is_suspended() {
        let invalid = counters.invalid;
        return Ok(format!(
            "host {id} is suspended: {invalid} of its results disagreed with other hosts"
        ));
    }
    if let Some(other) = host.banned_sibling() {
        return Ok(format!("host {id} gets no work: host {other} of the same account is banned"));
    }
    if leases.len() >= LEASES_PER_HOST_MAX {
        let idle = Idle::LeasesFull { held: leases.len() };
        return Ok(format!("host {id} gets no more work: {idle}"));
    }
    if !leases.is_empty() {
        return Ok(format!("host {id} has work: {} assigned", counted(leases.len(), "unit")));
    }
    let absence = now.since(host.seen_at);
    let pardon = host.pardoned.as_deref().map_or_else(String::new, |pardon| {
        let Decided { at, reason } = pardon;
        format!("; it was pardoned {} ago: {reason}", now.since(*at))
    });
    Ok(match idle_reason(store, host, now)? {
        Some(idle) => format!("host {id} gets no work: {idle}{pardon}"),
        None => format!(
            "host {id} will get work when it next asks (a paused or stopped worker does not \
             ask); last seen {absence} ago{pardon}"
        ),
    })
}

/// The reason why a request from the host would get no work now, or `None` if it would get some.
fn idle_reason(store: &dyn Store, host: &Host, now: Timestamp) -> Result<Option<Idle>, StoreError> {
    let mut idle = Idle::NoJobs;
    let jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    let limit = (SCAN_TOTAL_MAX / jobs.len().max(1)).clamp(1, SCAN_PER_JOB_MAX);
    for job in &jobs {
        match host.fits(job) {
            _ if job.is_paused() => {}
            // Any member may ask about a host.
            Err(_) if job.restrictions.is_confidential && idle == Idle::NoJobs => {
                idle =
                    Idle::NothingFits(host.may_receive(job).err().unwrap_or(Misfit::Undisclosed));
            }
            Err(misfit) if idle == Idle::NoJobs => idle = Idle::NothingFits(misfit),
            Err(_) => {}
            Ok(()) if host.paused_until(job.id, now).is_some() => idle = Idle::Backoff,
            Ok(()) => {
                let wait = quota_wait(store, job, &jobs)?;
                if matches!(wait, Some(Wait::Stored { .. })) {
                    idle = Idle::StorageFull;
                    continue;
                }
                let ready = store.units_ready(job.id, now, 0, limit)?;
                let has_fresh = has_unstarted(store, job)? && wait.is_none();
                if has_fresh
                    || ready.iter().any(|unit| unit.eligibility(host) != Eligibility::Barred)
                {
                    return Ok(None);
                }
                let misfit =
                    ready.iter().find_map(|it| it.raised_limits().fits(&host.capabilities).err());
                let reason = misfit.map_or(Idle::NothingLeft, Idle::NothingFits);
                idle = if wait.is_some() { Idle::AT_QUOTA } else { reason };
            }
        }
    }
    Ok(Some(if idle == Idle::NoJobs && !jobs.is_empty() { Idle::JOBS_ON_HOLD } else { idle }))
}
