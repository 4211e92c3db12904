//! The background task that finds the notices that are due, and sends them.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt as _, stream};
use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::notices::Event;
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_core::store::{Store as _, StoreError};
use manyhands_site::internal::Subscription;
use manyhands_store::SqlStore;
use tokio::time::{Instant, sleep};
use tonic::Status;

use super::courier;
use crate::clock;
use crate::config::to_span;
use crate::serving::rpc::jobs::forecast;
use crate::shared::Shared;

const ROUND_INTERVAL: Duration = Duration::from_secs(2);

/// A forecast occupies the engine, so a job gets this many in the time that makes a stall.
const FORECASTS_PER_STALL: u32 = 12;

const CONCURRENT_MAX: usize = 16;

/// The notices that one message has in full. Further ones are named by their jobs.
const NOTICES_PER_MESSAGE: usize = 10;

/// The most notices that one message covers.
const COMBINED_MAX: usize = 200;

/// A notice that is due.
struct Due {
    subscription: Subscription,
    event: Event,
    text: String,
}

/// Runs until dropped.
pub(crate) async fn send_notices(shared: Arc<Shared>) {
    let (mut sent_at, mut forecast_at) = (BTreeMap::new(), Instant::now());
    while shared.config.notices.is_enabled() {
        sleep(ROUND_INTERVAL).await;
        if !shared.is_leader() {
            continue;
        }
        let forecasts = Instant::now() >= forecast_at;
        if forecasts {
            forecast_at = Instant::now() + shared.config.notices.stall / FORECASTS_PER_STALL;
        }
        if let Err(status) = round(&shared, &mut sent_at, forecasts).await {
            tracing::warn!(error = status.message(), "cannot check for notices; will retry");
        }
    }
}

/// `sent_at` has the destinations that got a message within the interval.
async fn round(
    shared: &Shared,
    sent_at: &mut BTreeMap<String, Instant>,
    forecasts: bool,
) -> Result<(), Status> {
    sent_at.retain(|_, at| at.elapsed() < shared.config.notices.interval);
    let mut messages = BTreeMap::<String, Vec<Due>>::new();
    for subscription in shared.community.subscriptions(None).await? {
        let Some(due) = check(shared, subscription, forecasts).await? else { continue };
        let destination = due.subscription.destination.clone();
        if !sent_at.contains_key(&destination) {
            let message = messages.entry(destination).or_default();
            message.extend((message.len() < COMBINED_MAX).then_some(due));
        }
    }
    let deliveries =
        stream::iter(messages).map(|(destination, due)| deliver(shared, destination, due));
    let results: Vec<_> = deliveries.buffer_unordered(CONCURRENT_MAX).collect().await;
    for result in results {
        sent_at.extend(result?.map(|destination| (destination, Instant::now())));
    }
    Ok(())
}

/// Updates a subscription from its job, and returns its notice if one is due.
async fn check(
    shared: &Shared,
    mut subscription: Subscription,
    forecasts: bool,
) -> Result<Option<Due>, Status> {
    let (id, submitted_at, before) =
        (subscription.job, subscription.submitted_at, subscription.state.clone());
    let Some((job, open_stage)) = shared.read(move |store| load(store, id, submitted_at)).await?
    else {
        return shared
            .community
            .replace_subscriptions(vec![subscription], Vec::new())
            .await
            .map(|()| None);
    };
    let now = clock::engine::now();
    if let Some(stage) = open_stage.filter(|_| forecasts) {
        subscription.state.observe(forecast(shared, stage).await?.waits.as_ref(), now);
    }
    let event = subscription.state.due(&job, to_span(shared.config.notices.stall), now);
    if subscription.state != before {
        shared.community.update_subscription(subscription.clone()).await?;
    }
    Ok(event.map(|event| {
        let site = shared.sessions.site().filter(|_| !job.restrictions.is_confidential);
        let link = site.map(|site| format!(" ({site}/jobs/{id})")).unwrap_or_default();
        Due { subscription, event, text: event.text(&job) + &link }
    }))
}

/// The job with the totals of its stages, and the first stage that is open. `None` if the job is
/// gone, or its scientist was revoked.
fn load(
    store: &SqlStore,
    id: JobId,
    submitted_at: Timestamp,
) -> Result<Option<(Job, Option<JobId>)>, StoreError> {
    let job =
        store.job(id)?.filter(|it| it.deleted_at.is_none() && it.submitted_at == submitted_at);
    let Some(job) = job else { return Ok(None) };
    if store.account(&job.submitter)?.is_none_or(|account| account.revoked_at.is_some()) {
        return Ok(None);
    }
    let stages = query::stages(store, &job)?;
    let open_stage = stages.iter().find(|it| !it.is_ended()).map(|it| it.id);
    Ok(Some((if job.workflow.stages.is_empty() { job } else { job.summary(&stages) }, open_stage)))
}

/// Sends one message with these notices, and records the result. Returns the destination if it has
/// accepted the message.
async fn deliver(
    shared: &Shared,
    destination: String,
    due: Vec<Due>,
) -> Result<Option<String>, Status> {
    let mut lines: Vec<String> =
        due.iter().take(NOTICES_PER_MESSAGE).map(|it| it.text.clone()).collect();
    let others = due.iter().skip(NOTICES_PER_MESSAGE).map(|it| it.subscription.job.to_string());
    let others = others.collect::<Vec<_>>().join(", ");
    lines.extend((!others.is_empty()).then(|| format!("There is also news about jobs {others}")));
    let result = courier::send(&shared.config.notices, &destination, &lines).await;
    let mut finished = Vec::new();
    for Due { mut subscription, event, .. } in due {
        if let Err(error) = &result {
            tracing::warn!(job = %subscription.job, error, "cannot send a notice");
        }
        let outcome = result.as_ref().copied().map_err(String::as_str);
        match subscription.state.record(event, outcome, clock::engine::now()) {
            true => shared.community.update_subscription(subscription).await?,
            false => finished.push(subscription),
        }
    }
    shared.community.replace_subscriptions(finished, Vec::new()).await?;
    Ok(result.is_ok().then_some(destination))
}
