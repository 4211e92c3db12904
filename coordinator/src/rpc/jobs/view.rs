//! A job as a message, with what its row alone does not say.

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
use crate::rpc::{Shared, status};
use crate::{clock, outages};

/// Longest wait for what is to be expected: the engine is asked in turn with all hosts, and may have much to do.
const FORECAST_MAX: Duration = Duration::from_millis(300);

/// Until when whoever asks now waits for that.
pub(super) fn patience() -> Instant {
    Instant::now() + FORECAST_MAX
}

/// The message, with the job's stages, but without what takes reading every dispute.
pub(super) async fn message(shared: &Shared, job: Job) -> Result<v1::Job, Status> {
    let stages = workflow::stages(shared, job).await?;
    let ids: Vec<JobId> = stages.iter().map(|stage| stage.id).collect();
    let extra = shared.reader.read(move |store| {
        let credits: Result<Vec<_>, _> = ids.iter().map(|id| store.credit_of(*id)).collect();
        Ok((credits?, leased(store)?))
    });
    let (credits, leased) = extra.await.map_err(status::engine)?;
    let (mut messages, until) = (Vec::new(), patience());
    for (stage, credit) in stages.into_iter().zip(credits) {
        let replicas_leased = leased.get(&stage.id).copied().unwrap_or(0);
        messages.push(v1::Job {
            credit_micro: credit.0,
            replicas_leased,
            ..foreseen(shared, stage, until).await?
        });
    }
    let own = messages.pop().ok_or_else(status::confused)?;
    Ok(v1::Job { stages: messages, ..own })
}

/// The row, with what is to be expected of the job, if that is known by then.
pub(super) async fn foreseen(shared: &Shared, job: Job, until: Instant) -> Result<v1::Job, Status> {
    let Forecast { left, waits } = match job.state {
        JobState::Open => {
            let forecast = timeout_at(until, forecast(shared, job.id)).await;
            forecast.unwrap_or_else(|_late| Ok(Forecast::default()))?
        }
        JobState::Settling(_)
        | JobState::Retrying { .. }
        | JobState::Cancelling { .. }
        | JobState::Cancelled
        | JobState::Finished => Forecast::default(),
    };
    let outage = outages::sentence(shared).filter(|_| job.state == JobState::Open);
    let waits_for = outage.or_else(|| waits.map(|wait| wait.to_string())).unwrap_or_default();
    let (keep, grace) = (shared.config.keep, shared.config.keep_grace);
    let kept_until = keep.kept_until(&job, grace, clock::engine::now());
    let (left_ms, kept_until_ms) = (left.map(|left| left.0), kept_until.map(|at| at.0));
    let (warnings, awaits_fetch) = (warnings(shared, &job), keep.awaits_fetch(&job));
    Ok(v1::Job { left_ms, waits_for, kept_until_ms, warnings, awaits_fetch, ..job.into() })
}

/// Sentences about damaged files, and about results that wait or will be deleted.
pub(super) fn warnings(shared: &Shared, job: &Job) -> Vec<String> {
    let expiry = shared.config.keep.warning(job, shared.config.keep_grace, clock::engine::now());
    let budget = shared.uploads.warning().filter(|_| job.state == JobState::Open);
    shared.repairs.warning(job.id, None).into_iter().chain(expiry).chain(budget).collect()
}

/// What is to be expected of a job: the engine knows who is here.
pub(super) async fn forecast(shared: &Shared, id: JobId) -> Result<Forecast, Status> {
    match shared.execute(Command::Foresee(id)).await? {
        Reply::Foreseen(forecast) => Ok(forecast),
        _ => Err(status::confused()),
    }
}

/// Why something does not move, as far as the store shows it.
pub(super) async fn explain(shared: &Shared, subject: Subject) -> Result<Answer, Status> {
    let roster = match subject {
        Subject::Unit(_) => match shared.engine.ask(Command::Roster).await {
            Ok(Reply::Roster(roster)) => Some(roster),
            Ok(_) | Err(_) => None,
        },
        Subject::Job(_) | Subject::Host(_) => None,
    };
    let now = clock::engine::now();
    let read =
        shared.reader.read(move |store| query::explain(store, subject, roster.as_ref(), now));
    status::answer(read.await)
}

/// What disputes came to. Only units of a job with a confidence are disputed.
pub(super) async fn disputes(shared: &Shared, job: &Job) -> Result<Option<v1::Disputes>, Status> {
    if job.policy.confidence.is_none() {
        return Ok(None);
    }
    let id = job.id;
    let disputes = shared.reader.read(move |store| Disputes::of(store, id)).await;
    disputes.map(|all| Some(all.into())).map_err(status::engine)
}

/// Replicas under a lease now, by job.
pub(in crate::rpc) fn leased(store: &dyn Store) -> Result<BTreeMap<JobId, u32>, StoreError> {
    let mut leased = BTreeMap::new();
    // Every lease has a deadline, so this finds the holders by an index.
    for lease in store.hosts_due(Timestamp(u64::MAX), usize::MAX)?.iter().flat_map(|it| &it.leases)
    {
        *leased.entry(lease.replica.unit.job).or_default() += 1;
    }
    Ok(leased)
}
