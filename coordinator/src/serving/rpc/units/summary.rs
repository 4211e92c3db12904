//! Computes the summary of a job by reading all its unit rows, unless the cache has it.

use std::sync::Arc;
use std::time::Duration;

use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use manyhands_core::internal::inspect::{Stage, SummaryBuilder};
use manyhands_core::job::Job;
use manyhands_core::query;
use manyhands_proto::internal::job_summary;
use manyhands_proto::v1;
use tokio::time::Instant;
use tonic::Status;

use crate::clock;
use crate::shared::{CachedSummary, JobVersion, Shared};

/// Workers' queries wait while these rows are read.
const ROWS_PER_READ: usize = 1_024;

/// The summary of a running job is refreshed for a page after this many times its cost.
const AGE_PER_COST: u32 = 10;

/// The summary of a job, as of this call or later.
pub(crate) async fn summarise(shared: &Shared, job: Job) -> Result<Arc<v1::JobSummary>, Status> {
    let (asked_at, slot) = (Instant::now(), shared.summaries.slot(job.id));
    let _computing = slot.computing.lock().await;
    let rows = shared.read(move |store| query::stages(store, &job)).await?;
    let version = JobVersion::of(&rows);
    let is_current =
        |it: &CachedSummary| it.version.is_final(&version) || it.started_at >= asked_at;
    if let Some(cached) = slot.get().filter(is_current) {
        return Ok(cached.summary);
    }
    let _permit = shared.summaries.scans.acquire().await;
    let started_at = Instant::now();
    let stages: Vec<Stage> = stream::iter(rows).then(|row| shared.stage(row)).try_collect().await?;
    let summary = Arc::new(compute(shared, &stages).await?);
    let cost = started_at.elapsed();
    slot.set(CachedSummary { summary: Arc::clone(&summary), version, started_at, cost });
    Ok(summary)
}

/// The cached summary, unless the job has ended or reopened since. The flag says whether it is due
/// for a refresh.
pub(crate) async fn recent_summary(
    shared: &Shared,
    job: Job,
) -> Result<Option<(Arc<v1::JobSummary>, bool)>, Status> {
    let slot = shared.summaries.slot(job.id);
    let version = JobVersion::of(&shared.read(move |store| query::stages(store, &job)).await?);
    let is_usable = |it: &CachedSummary| {
        it.version.is_final(&version) || !it.version.is_ended && !version.is_ended
    };
    Ok(slot.get().filter(is_usable).map(|it| {
        // A summary that is cheap is always fresh.
        let age_max = (it.cost * AGE_PER_COST).saturating_sub(Duration::from_secs(1));
        (it.summary, !version.is_ended && it.started_at.elapsed() >= age_max)
    }))
}

async fn compute(shared: &Shared, stages: &[Stage]) -> Result<v1::JobSummary, Status> {
    let mut builder = SummaryBuilder::new(stages, clock::engine::now());
    for (position, stage) in stages.iter().enumerate() {
        let (job, mut next) = (stage.job.id, Some(0));
        while let Some(from) = next {
            let page = shared.scan(move |store| {
                let (mut count, mut last) = (0, 0);
                store.visit_units(job, (from, ROWS_PER_READ), &mut |unit| {
                    builder.add(position, unit);
                    (count, last) = (count + 1, unit.id.index);
                })?;
                Ok((builder, (count == ROWS_PER_READ).then_some(last + 1)))
            });
            (builder, next) = page.await?;
        }
    }
    let mut summary = job_summary(builder.finish(), stages);
    // This read also waits until all that the scan saw is durable.
    let named = shared.read(move |store| {
        for lane in summary.timeline.iter_mut().flat_map(|it| &mut it.hosts) {
            lane.nickname = store.nickname(lane.host)?;
        }
        Ok(summary)
    });
    named.await
}
