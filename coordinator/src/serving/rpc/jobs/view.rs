//! Converts a job to its gRPC message, adding its forecast, credit and warnings.

use std::collections::BTreeMap;
use std::time::Duration;

use manyhands_core::api::command::Command;
use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::{ForecastCommand, ForecastReply, HostListReply, WaitForHosts};
use manyhands_core::job::{Job, JobState};
use manyhands_core::query::{self, Answer, Disputes, Subject};
use manyhands_core::schedule::forecast::{Forecast, Wait};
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
    let stages = workflow::stages(shared, job.clone()).await?;
    let ids: Vec<JobId> = stages.iter().map(|stage| stage.id).collect();
    let extra = shared.read(move |store| {
        let credits: Result<Vec<_>, _> = ids.iter().map(|id| store.credit_of(*id)).collect();
        Ok((credits?, leases_by_job(store)?))
    });
    let (credits, leased) = extra.await?;
    let mut messages = Vec::new();
    let deadline = forecast_deadline();
    for (stage, credit) in stages.iter().zip(credits) {
        let replicas_leased = leased.get(&stage.id).copied().unwrap_or(0);
        let message = with_forecast(shared, stage.clone(), deadline).await?;
        messages.push(v1::Job { credit_micro: credit.0, replicas_leased, ..message });
    }
    let message = match job.is_header() {
        true => v1::Job {
            credit_micro: messages.iter().map(|it| it.credit_micro).sum(),
            replicas_leased: messages.iter().map(|it| it.replicas_leased).sum(),
            ..summary(shared, &job, &stages, deadline).await?
        },
        false => messages.pop().ok_or_else(unexpected_reply)?,
    };
    Ok(v1::Job { stages: messages, ..message })
}

/// The message for a list of jobs, which has only the ids of a workflow's stages.
pub(super) async fn listed(
    shared: &Shared,
    job: Job,
    leased: &BTreeMap<JobId, u32>,
    deadline: Instant,
) -> Result<v1::Job, Status> {
    let (ids, message) = if job.is_header() {
        let stages = workflow::stages(shared, job.clone()).await?;
        (stages.iter().map(|it| it.id).collect(), summary(shared, &job, &stages, deadline).await?)
    } else {
        (vec![job.id], with_forecast(shared, job, deadline).await?)
    };
    let replicas_leased = ids.iter().filter_map(|id| leased.get(id)).sum();
    let credit = shared.read(move |store| ids.iter().map(|id| Ok(store.credit_of(*id)?.0)).sum());
    Ok(v1::Job { replicas_leased, credit_micro: credit.await?, ..message })
}

/// The message for a header, with the totals and the forecast of its workflow.
async fn summary(
    shared: &Shared,
    header: &Job,
    stages: &[Job],
    deadline: Instant,
) -> Result<v1::Job, Status> {
    let manifest = stages.last().map_or(header.manifest, |last| last.manifest);
    let summary = Job { manifest, ..header.summary(stages) };
    let expected = timely_forecast(shared, &summary, deadline).await?;
    Ok(v1::Job {
        is_header: true,
        is_updating: stages.iter().any(Job::is_updating),
        warnings: warnings(shared, stages.iter().chain([&summary])),
        ..convert(shared, summary, expected)
    })
}

/// Converts a job's row, and adds its forecast if that arrives before `deadline`.
async fn with_forecast(shared: &Shared, job: Job, deadline: Instant) -> Result<v1::Job, Status> {
    let expected = timely_forecast(shared, &job, deadline).await?;
    Ok(convert(shared, job, expected))
}

async fn timely_forecast(
    shared: &Shared,
    job: &Job,
    deadline: Instant,
) -> Result<Forecast, Status> {
    if job.state != JobState::Open {
        return Ok(Forecast::default());
    }
    timeout_at(deadline, forecast(shared, job.id)).await.unwrap_or(Ok(Forecast::default()))
}

fn convert(shared: &Shared, job: Job, Forecast { left, range, waits }: Forecast) -> v1::Job {
    let outage = shared.outage_message().filter(|_| job.state == JobState::Open);
    let (left, range) = if outage.is_some() { (None, None) } else { (left, range) };
    let waits_for = outage.or_else(|| waits.map(|wait| wait.to_string())).unwrap_or_default();
    let left_ms = left.map(|left| left.0);
    let kept_until_ms = shared.expiry(&job).0.map(|at| at.0);
    let warnings = warnings(shared, [&job]);
    let awaits_fetch = shared.config.keep.awaits_fetch(&job);
    let (left_min_ms, left_max_ms) = range.map(|(min, max)| (min.0, max.0)).unzip();
    v1::Job {
        left_ms,
        left_min_ms,
        left_max_ms,
        waits_for,
        kept_until_ms,
        warnings,
        awaits_fetch,
        ..job.into()
    }
}

/// Warnings about withdrawn results, damaged files, expiring results and exhausted upload budgets.
pub(super) fn warnings<'a>(
    shared: &Shared,
    jobs: impl IntoIterator<Item = &'a Job>,
) -> Vec<String> {
    let mut all = Vec::new();
    for job in jobs {
        let expiry = shared.expiry(job).1;
        let budget = shared.uploads.warning().filter(|_| job.state == JobState::Open);
        let others = shared.repairs.warning(job.id, None).into_iter().chain(expiry).chain(budget);
        for warning in job.withdrawal_warnings().chain(others) {
            all.extend((!all.contains(&warning)).then_some(warning));
        }
    }
    all
}

/// Warnings about a unit's damaged files or withdrawn result.
pub(super) async fn unit_warnings(shared: &Shared, id: UnitId) -> Result<Vec<String>, Status> {
    let (job, unit) = (shared.job(id.job).await?, shared.read(move |store| store.unit(id)).await?);
    let is_withdrawn =
        unit.is_some_and(|it| it.canonical().is_none() && it.earlier_result().is_some());
    let withdrawals = job.withdrawal_warnings().filter(|_| is_withdrawn);
    Ok(withdrawals.chain(shared.repairs.warning(id.job, Some(id.index))).collect())
}

/// Only the engine can make a forecast, since it knows which hosts are connected.
pub(crate) async fn forecast(shared: &Shared, id: JobId) -> Result<Forecast, Status> {
    match shared.execute(ForecastCommand(id)).await? {
        ForecastReply(forecast)
            if forecast.waits.as_ref().is_some_and(is_independent_of_uploads) =>
        {
            Ok(forecast)
        }
        ForecastReply(forecast) => {
            let wait = shared.upload_waits.of_job(&shared.reader, id).await?;
            Ok(wait.map_or(forecast, Forecast::from))
        }
        _ => Err(unexpected_reply()),
    }
}

fn is_independent_of_uploads(wait: &Wait) -> bool {
    !matches!(wait, WaitForHosts { .. } | Wait::HostErrors { .. })
}

/// Explains why a job, unit or host is not making progress.
pub(super) async fn explain(shared: &Shared, subject: Subject) -> Result<Answer, Status> {
    let roster = match subject {
        Subject::Unit(_) => match shared.engine.call(Command::LIST_HOSTS).await {
            Ok(HostListReply(roster)) => Some(roster),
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
    if job.policy.confidence.is_none() || job.is_header() {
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
