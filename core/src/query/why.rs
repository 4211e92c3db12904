//! One sentence on why something does not move.

use super::candidates::Candidates;
use super::listed::job;
use super::{Disputes, disputed, has_unstarted, workflow};
use crate::api::refusal::Refusal;
use crate::api::reply::{Idle, Roster};
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::limits::{JOBS_OPEN_MAX, LEASES_PER_HOST_MAX};
use crate::base::plural::{counted, units};
use crate::base::time::{Span, Timestamp};
use crate::host::errors::one_line;
use crate::host::{Decided, Host};
use crate::job::order::Order;
use crate::job::{Job, JobState};
use crate::query::bounded;
use crate::schedule::forecast::Wait;
use crate::store::{Store, StoreError};
use crate::unit::eligibility::Eligibility;
use crate::unit::replica::{Replica, ReplicaState};
use crate::unit::{UnitState, WorkUnit};

/// Ready units that are looked at, to find one for a host: of one job, and of all together.
const LOOKED_AT_MAX: usize = 256;
const LOOKED_AT_SUM_MAX: usize = 4_096;

/// What one may wonder about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Subject {
    /// Why a job has not ended.
    Job(JobId),
    /// Why a unit has no host.
    Unit(UnitId),
    /// Why a host has no work.
    Host(HostId),
}

/// What was found, or why there is nothing to be found.
type Found<T> = Result<Result<T, Refusal>, StoreError>;

pub(super) fn explain(
    store: &dyn Store,
    subject: Subject,
    roster: Option<&Roster>,
    now: Timestamp,
) -> Found<String> {
    match subject {
        Subject::Job(id) => match job(store, id)? {
            Ok(job) => Ok(Ok(explain_job(&job) + &disputes(store, id)?)),
            Err(refusal) => Ok(Err(refusal)),
        },
        Subject::Unit(id) => explain_unit(store, roster, id, now),
        Subject::Host(id) => match store.host(id)? {
            Some(host) => {
                let found = disputed::of_host(store, &host)?;
                Ok(Ok(explain_host(store, &host, now)? + &last_error(&host, now) + &found))
            }
            None => Ok(Err(Refusal::UnknownHost(id))),
        },
    }
}

/// The error that a host has not recovered from, if there is one.
fn last_error(host: &Host, now: Timestamp) -> String {
    let Some(errors) = &host.errors else { return String::new() };
    let next = match errors.retry_at().since(now) {
        Span::ZERO => String::new(),
        pause => format!("; its next attempt is in {pause}"),
    };
    format!("{next}; its last error, {} ago: {}", now.since(errors.reported_at), errors.message)
}

/// What disputes came to, if there were any.
fn disputes(store: &dyn Store, job: JobId) -> Result<String, StoreError> {
    let disputes = Disputes::of(store, job)?;
    Ok(if disputes.settled > 0 { format!("; {disputes}") } else { String::new() })
}

fn explain_job(job: &Job) -> String {
    let Job { id, counts, .. } = job;
    let (done, failed) = (units(counts.done), counts.failed);
    match job.state {
        JobState::Finished => format!("job {id} has finished: {done} done, {failed} failed"),
        JobState::Cancelled => format!("job {id} was cancelled with {done} done"),
        JobState::Cancelling { .. } => {
            format!("job {id} is being cancelled: {} are to be taken back", units(counts.open))
        }
        JobState::Retrying { .. } => {
            format!("job {id} is being opened again for the units that have no outputs")
        }
        JobState::Settling(_) => {
            format!("job {id} has all its answers; which of them are audited is being drawn")
        }
        JobState::Open => {
            let begun = counts.open + counts.validated;
            let (waiting, ended) = (counts.waiting, counts.ended());
            let awaited =
                if job.workflow.is_dependent { "their inputs or a host" } else { "a host" };
            format!(
                "job {id} goes on: of {}, {waiting} wait for {awaited}, {begun} have begun, \
                 {ended} have ended",
                units(job.units_total),
            )
        }
    }
}

fn explain_unit(
    store: &dyn Store,
    roster: Option<&Roster>,
    id: UnitId,
    now: Timestamp,
) -> Found<String> {
    let job = match job(store, id.job)? {
        Ok(job) => job,
        Err(refusal) => return Ok(Err(refusal)),
    };
    let units_total = job.units_total;
    if id.index >= units_total {
        return Ok(Err(Refusal::UnknownUnit { unit: id, units_total }));
    }
    let unit = store.unit(id)?;
    if let Some(origin) = unit.as_ref().and_then(|unit| unit.reused_from) {
        return Ok(Ok(format!("unit {id} needs no host: it reuses the result of unit {origin}")));
    }
    let is_blocked = unit.as_ref().is_none_or(|unit| unit.state == UnitState::Blocked);
    if is_blocked && job.workflow.is_dependent && job.counts.waiting > 0 {
        return workflow::explain_blocked(store, id).map(Ok);
    }
    let unit = unit.filter(|unit| !unit.is_waiting());
    let wants_host = unit.as_ref().is_none_or(|it| it.ready_at.is_some() || it.turn.is_some());
    if let Some(wait) = Wait::of_paused(&job).filter(|_| wants_host) {
        return Ok(Ok(format!("unit {id} waits for its job; {wait}")));
    }
    Ok(Ok(match unit {
        None => explain_fresh(store, roster, &job, id)?,
        Some(unit) => {
            let dispute = store.dispute(id)?;
            let found = dispute.as_ref().map(disputed::found).unwrap_or_default();
            match dispute.and_then(|dispute| dispute.under_way) {
                Some(under_way) => disputed::under_way(id, &under_way) + &found,
                None => explain_begun(store, roster, &job, &unit, now)? + &chosen(&unit) + &found,
            }
        }
    }))
}

fn explain_fresh(
    store: &dyn Store,
    roster: Option<&Roster>,
    job: &Job,
    id: UnitId,
) -> Result<String, StoreError> {
    let Some(next) = job.fresh_next() else {
        return Ok(format!("unit {id} was cancelled before any host had it"));
    };
    let hosts = Candidates::count(store, roster, job, None)?;
    // Where the order is secret, how many come before is secret, too.
    // Where units go to hosts for their files, none is behind another.
    let place = match (job.order, job.file_axis) {
        (Order(None), None) if !job.workflow.is_dependent => {
            format!(", behind {}", units(id.index.saturating_sub(next)))
        }
        (Order(_), _) => String::new(),
    };
    Ok(format!("unit {id} waits for its first host{place}; {hosts}"))
}

fn explain_begun(
    store: &dyn Store,
    roster: Option<&Roster>,
    job: &Job,
    unit: &WorkUnit,
    now: Timestamp,
) -> Result<String, StoreError> {
    let id = unit.id;
    Ok(match &unit.state {
        UnitState::Blocked | UnitState::Released => explain_fresh(store, roster, job, id)?,
        UnitState::Open => explain_open(store, roster, job, unit, now)?,
        UnitState::Validated { canonical } | UnitState::Done { canonical } => {
            let canonical = unit.replica_id(*canonical);
            match job.policy.confidence {
                None => {
                    format!("unit {id} needs no host: a quorum agrees with replica {canonical}")
                }
                Some(_) => format!("unit {id} needs no host: replica {canonical} is believed"),
            }
        }
        UnitState::Failed { reason } => format!("unit {id} gets no more hosts: {reason}"),
        UnitState::Cancelled => format!("unit {id} was cancelled with its job"),
    })
}

fn explain_open(
    store: &dyn Store,
    roster: Option<&Roster>,
    job: &Job,
    unit: &WorkUnit,
    now: Timestamp,
) -> Result<String, StoreError> {
    let id = unit.id;
    let leased: Vec<String> = unit.leased().map(|replica| replica.host.to_string()).collect();
    let computed_by = leased.join(" and ");
    if job.state != JobState::Open {
        return Ok(format!("unit {id} is being taken back: its job was cancelled"));
    }
    if let Some(turn) = unit.turn {
        return Ok(match turn.host {
            Some(host) => {
                let rest = turn.draw_at.since(now);
                format!(
                    "unit {id} waits for host {host}, which was drawn to check it, for {rest} more"
                )
            }
            None => format!("unit {id} waits until a host is drawn to check it"),
        });
    }
    Ok(match unit.ready_at {
        None => format!("unit {id} has its hosts: {computed_by} compute it"),
        Some(at) if at > now => {
            let after = unit
                .replicas
                .iter()
                .rev()
                .find_map(loss)
                .map_or_else(|| "a loss".to_owned(), one_line);
            format!("unit {id} pauses for {} after {after}", at.since(now))
        }
        Some(_) => {
            let hosts = Candidates::count(store, roster, job, Some(unit))?;
            let errors =
                unit.copies().filter_map(|it| Some((it.leased_at, it.host, it.host_error()?)));
            let error = errors.max().map_or_else(String::new, |(_, host, message)| {
                format!("; on host {host} it ended without an answer: {}", one_line(message))
            });
            format!("unit {id} wants another volunteer's replica; {hosts}{error}")
        }
    })
}

/// Whose own choice it was, if it was somebody's.
fn chosen(unit: &WorkUnit) -> String {
    let chosen = unit.replicas.iter().find(|replica| replica.sealed.is_some());
    let said = |replica: &Replica| {
        format!("; host {} chose it itself, while the coordinator was away", replica.host)
    };
    chosen.map(said).unwrap_or_default()
}

fn loss(replica: &Replica) -> Option<&str> {
    match &replica.state {
        ReplicaState::HostError { message } => Some(message),
        ReplicaState::Expired => Some("a host that did not report in time"),
        ReplicaState::Aborted => Some("a replica that was given up"),
        ReplicaState::Leased
        | ReplicaState::Success { .. }
        | ReplicaState::AppError { .. }
        | ReplicaState::Returned => None,
    }
}

fn explain_host(store: &dyn Store, host: &Host, now: Timestamp) -> Result<String, StoreError> {
    let Host { id, counters, leases, .. } = host;
    if host.is_forgotten() {
        return Ok(format!("host {id} gets no work: it is forgotten, as its owner asked"));
    }
    if let Some(Decided { reason, .. }) = host.revoked.as_deref() {
        return Ok(format!("host {id} gets no work: it was revoked: {reason}"));
    }
    if host.is_suspended() {
        let invalid = counters.invalid;
        return Ok(format!(
            "host {id} gets no work: {invalid} of its answers differed from a quorum's"
        ));
    }
    if leases.len() >= LEASES_PER_HOST_MAX {
        let idle = Idle::LeasesFull { held: leases.len() };
        return Ok(format!("host {id} gets no more work: {idle}"));
    }
    if !leases.is_empty() {
        return Ok(format!("host {id} has work: it holds {}", counted(leases.len(), "lease")));
    }
    let seen = now.since(host.seen_at);
    let pardoned = host.pardoned.as_deref().map_or_else(String::new, |pardoned| {
        let Decided { at, reason } = pardoned;
        format!("; it was pardoned {} ago: {reason}", now.since(*at))
    });
    Ok(match idle(store, host, now)? {
        Some(idle) => format!("host {id} gets no work: {idle}{pardoned}"),
        None => {
            format!("host {id} would get work if it asked; it was last seen {seen} ago{pardoned}")
        }
    })
}

/// Why the host would get nothing if it asked now; `None` if it would get something.
fn idle(store: &dyn Store, host: &Host, now: Timestamp) -> Result<Option<Idle>, StoreError> {
    let mut idle = Idle::NoJobs;
    let jobs = store.jobs_open(JOBS_OPEN_MAX)?;
    let limit = (LOOKED_AT_SUM_MAX / jobs.len().max(1)).clamp(1, LOOKED_AT_MAX);
    for job in &jobs {
        match host.fits(job) {
            _ if job.is_paused() => {}
            Err(misfit) if idle == Idle::NoJobs => idle = Idle::NothingFits(misfit),
            Err(_) => {}
            Ok(()) if host.paused_until(job.id, now).is_some() => idle = Idle::Backoff,
            Ok(()) => {
                let bound = bounded(store, job, &jobs)?;
                if matches!(bound, Some(Wait::Stored { .. })) {
                    idle = Idle::StorageFull;
                    continue;
                }
                let ready = store.units_ready(job.id, now, 0, limit)?;
                let has_fresh = has_unstarted(store, job)? && bound.is_none();
                if has_fresh
                    || ready.iter().any(|unit| unit.eligibility(host) != Eligibility::Barred)
                {
                    return Ok(None);
                }
                let misfit =
                    ready.iter().find_map(|it| it.raised_limits().fits(&host.capabilities).err());
                let left = misfit.map_or(Idle::NothingLeft, Idle::NothingFits);
                idle = if bound.is_some() { Idle::Bounded } else { left };
            }
        }
    }
    Ok(Some(if idle == Idle::NoJobs && !jobs.is_empty() { Idle::Held } else { idle }))
}
