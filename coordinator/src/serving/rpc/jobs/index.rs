//! Brings the index of results up to date, before a job looks up results in it.

use manyhands_core::api::command::{Command, Submit};
use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::job::Job;
use manyhands_core::query::reuse::Indexer;
use manyhands_core::store::Store as _;
use tonic::{Code, Status};

use crate::shared::Shared;

/// Indexes the new results of the newest jobs in a scope.
pub(super) async fn update_scope(shared: &Shared, scope: Digest) -> Result<(), Status> {
    for job in shared.read(move |store| store.jobs_unindexed(&scope, PAGE_MAX)).await? {
        update_job(shared, job).await?;
    }
    Ok(())
}

/// Indexes the results of one job.
pub(super) async fn update_job(shared: &Shared, job: Job) -> Result<(), Status> {
    index(shared, job, None).await
}

/// Lets each of the `stages` without a seed take the results of the stage of the same name in the
/// workflow `source`, whatever their random numbers.
pub(super) async fn adopt(
    shared: &Shared,
    source: Job,
    stages: &mut [Submit],
) -> Result<(), Status> {
    let short_name = |name: &str| name.rsplit('/').next().unwrap_or_default().to_owned();
    for id in source.workflow.stages.iter().copied().chain([source.id]) {
        let earlier = shared.job(id).await?;
        let name = short_name(&earlier.name);
        let is_same = |stage: &&mut Submit| short_name(&stage.manifest.draft().name) == name;
        let Some(stage) = stages.iter_mut().find(is_same) else { continue };
        if earlier.is_header() || earlier.reuse.has_seed || stage.manifest.seed().is_some() {
            continue;
        }
        let digest = Digest::of(&[&id.0.to_le_bytes(), &earlier.manifest.0[..]].concat());
        let seed = digest.0.first_chunk().copied().map(u64::from_le_bytes);
        stage.options.adopted_seed = seed;
        index(shared, shared.job(earlier.current_expansion().unwrap_or(id)).await?, seed).await?;
    }
    Ok(())
}

/// A job whose manifest is lost offers no results.
async fn index(shared: &Shared, job: Job, adopted_seed: Option<u64>) -> Result<(), Status> {
    let manifest = match shared.read_manifest(job.manifest).await {
        Err(status) if matches!(status.code(), Code::NotFound | Code::DataLoss) => return Ok(()),
        manifest => manifest?,
    };
    let mut indexer = Indexer::new(job, manifest).with_adopted_seed(adopted_seed);
    while !indexer.is_finished() {
        let step = shared.read(move |store| indexer.step(store).map(|batches| (indexer, batches)));
        let batches;
        (indexer, batches) = step.await?;
        for batch in batches {
            shared.execute(Command::IndexResults(batch)).await?;
        }
    }
    Ok(())
}
