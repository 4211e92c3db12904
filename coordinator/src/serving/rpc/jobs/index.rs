//! Brings the index of results up to date, before a job looks up results in it.

use manyhands_core::api::command::Command;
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

/// Indexes the results of one job. A job whose manifest is lost offers none.
pub(super) async fn update_job(shared: &Shared, job: Job) -> Result<(), Status> {
    let manifest = match shared.read_manifest(job.manifest).await {
        Err(status) if matches!(status.code(), Code::NotFound | Code::DataLoss) => return Ok(()),
        manifest => manifest?,
    };
    let mut indexer = Indexer::new(job, manifest);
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
