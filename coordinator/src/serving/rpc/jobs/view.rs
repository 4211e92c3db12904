//! Converts a job to its gRPC message, adding its forecast, credit and warnings.

use std::collections::BTreeMap;
use std::time::Duration;

use manyhands_core::api::command::Command;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::job::{Job, JobState};
use manyhands_core::query::{self, Answer, Disputes, Subject};
use manyhands_core::schedule::forecast::Forecast;
use manyhands_core::store::{Store, StoreError};
use manyhands_proto::v1;
use tokio::time::{Instant, timeout_at};
use tonic::Status;

use super::workflow;
use crate::clock;
use crate::shared::{Shared, status, unexpected_reply};

/// The longest wait for a forecast. The request queues behind all hosts' commands.
const FORECAST_TIMEOUT: Duration = Duration::from_millis(300);

pub(super) fn forecast_deadline() -> Instant {
    Instant::now() + FORECAST_TIMEOUT
}

/// The message with the job's stages, but without dispute statistics, which are slow to read.
pub(super) async fn message(shared: &Shared, job: Job) -> Result<v1::Job, Status> {
    let stages = workflow::stages(shared, job).await?;
    let ids: Vec<JobId> = stages.iter().map(|stage| stage.id).collect();
    let extra = shared.read(move |store| {
        let credits: Result<Vec<_>, _> = ids.iter().map(|id| store.credit_of(*id)).collect();
        Ok((credits?, leases_by_job(store)?))
    });
    let (credits, leased) = extra.await?;
    let (mut messages, deadline) = (Vec::new(), forecast_deadline());
    for (stage, credit) in stages.into_iter().zip(credits) {
        let replicas_leased = leased.get(&stage.id).copied().unwrap_or(0);
        let message = with_forecast(shared, stage, deadline).await?;
        messages.push(v1::Job { credit_micro: credit.0, replicas_leased, ..message });
    }
    let last = messages.pop().ok_or_else(unexpected_reply)?;
    Ok(v1::Job { stages: messages, ..last })
}

/// Converts a job's row, and adds its forecast if that arrives before `deadline`.
pub(super) async fn with_forecast(
    shared: &Shared,
    job: Job,
    deadline: Instant,
) -> Result<v1::Job, Status> {
    let mut expected = Forecast::default();
    if job.state == JobState::Open
        && let Ok(result) = timeout_at(deadline, forecast(shared, job.id)).await
    {
        expected = result?;
    }
    let Forecast { left, waits } = expected;
    let outage = shared.outage_message().filter(|_| job.state == JobState::Open);
    let waits_for = outage.or_else(|| waits.map(|wait| wait.to_string())).unwrap_or_default();
    let (keep, grace) = (shared.config.keep, shared.config.keep_grace);
    let kept_until = keep.kept_until(&job, grace, clock::engine::now());
    let (left_ms, kept_until_ms) = (left.map(|left| left.0), kept_until.map(|at| at.0));
    let (warnings, awaits_fetch) = (warnings(shared, &job), keep.awaits_fetch(&job));
    Ok(v1::Job { left_ms, waits_for, kept_until_ms, warnings, awaits_fetch, ..job.into() })
}

/// Warnings about damaged files, expiring results and exhausted upload budgets.
pub(super) fn warnings(shared: &Shared, job: &Job) -> Vec<String> {
    let expiry = shared.config.keep.warning(job, shared.config.keep_grace, clock::engine::now());
    let budget = shared.uploads.warning().filter(|_| job.state == JobState::Open);
    shared.repairs.warning(job.id, None).into_iter().chain(expiry).chain(budget).collect()
}

/// Only the engine can make a forecast, since it knows which hosts are connected.
pub(super) async fn forecast(shared: &Shared, id: JobId) -> Result<Forecast, Status> {
    // `Foresee` estimates the job's remaining time.
    match shared.execute(Command::Foresee(id)).await? {
        Reply::Foreseen(forecast) => Ok(forecast),
        _ => Err(unexpected_reply()),
    }
}

/// Explains why a job, unit or host is not making progress.
pub(super) async fn explain(shared: &Shared, subject: Subject) -> Result<Answer, Status> {
    let roster = match subject {
        // `Roster` lists the connected hosts and those that are likely to return.
        Subject::Unit(_) => match shared.engine.call(Command::Roster).await {
            Ok(Reply::Roster(roster)) => Some(roster),
            Ok(_) | Err(_) => None,
        },
        Subject::Job(_) | Subject::Host(_) => None,
    };
    let now = clock::engine::now();
    let read = shared.read(move |store| query::explain(store, subject, roster.as_ref(), now));
    status::answer(read.await?)
}

/// A job's dispute statistics. Only jobs with a confidence have disputes.
pub(super) async fn disputes(shared: &Shared, job: &Job) -> Result<Option<v1::Disputes>, Status> {
    if job.policy.confidence.is_none() {
        return Ok(None);
    }
    let id = job.id;
    Ok(Some(shared.read(move |store| Disputes::load(store, id)).await?.into()))
}

/// The number of leased replicas of each job.
pub(crate) fn leases_by_job(store: &dyn Store) -> Result<BTreeMap<JobId, u32>, StoreError> {
    let mut leased = BTreeMap::new();
    // Every lease has a deadline, so this finds the holders by an index.
    let hosts = store.hosts_due(Timestamp(u64::MAX), usize::MAX)?;
    for lease in hosts.iter().flat_map(|host| &host.leases) {
        *leased.entry(lease.replica.unit.job).or_default() += 1;
    }
    Ok(leased)
}
