//! Checks a whole submission against the scientist's quota, and frees the files of a refused one.

use std::collections::BTreeMap;

use manyhands_core::account::quota::Quota;
use manyhands_core::api::command::Submit;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::JOBS_OPEN_MAX;
use manyhands_core::internal::{ExceededQuota, QuotaExceeded};
use manyhands_core::query::Versions;
use manyhands_core::store::Store as _;
use tonic::{Code, Status};

use crate::shared::{Shared, status};
use crate::storage::references::manifest_blobs;
use crate::sync::lock;

/// The number of blobs that may wait for the sweeper. Further ones get the usual grace period.
const REFUSED_BLOBS_MAX: usize = 1_000_000;

/// Refuses a submission that the engine is certain to refuse, even if its files are not uploaded
/// yet. Otherwise returns the error for the case that its stages are too many.
pub(super) async fn check(
    shared: &Shared,
    stages: &[Submit],
    found: &Versions,
    replaces: bool,
) -> Result<Option<Status>, Status> {
    let new = stages.iter().zip(&found.stages).filter(|(_, existing)| existing.is_none());
    let new: Vec<&Submit> = new.map(|(stage, _)| stage).collect();
    let Some(key) = new.first().map(|stage| stage.submitter) else { return Ok(None) };
    let usage = shared.read(move |store| {
        let account = store.account(&key)?;
        let is_limited =
            |quota: Quota| quota.jobs_max.is_some() || quota.stored_bytes_max.is_some();
        let Some(account) = account.filter(|it| is_limited(it.quota())) else { return Ok(None) };
        let open = store.jobs_open(JOBS_OPEN_MAX)?.iter().filter(|it| it.submitter == key).count();
        Ok(Some((account, open as u64, store.stored_bytes(&key)?)))
    });
    let Some((account, open, held)) = usage.await? else { return Ok(None) };
    let refused = |exceeded| status::refused(&QuotaExceeded(exceeded));
    let needed = new.iter().map(|stage| declared_bytes(stage)).fold(0, u64::saturating_add);
    // The jobs that it replaces are cancelled first.
    account.may_submit(if replaces { 0 } else { open }, held, needed).map_err(refused)?;
    let stages = new.len() as u64;
    let max = account.quota().jobs_max.filter(|max| open + stages > u64::from(*max) && stages > 1);
    Ok(max.map(|max| refused(ExceededQuota::Stages { name: account.name, stages, open, max })))
}

/// The size of a job's distinct files, as its manifest states it.
fn declared_bytes(stage: &Submit) -> u64 {
    let app = &stage.manifest.draft().app;
    let files = stage.manifest.files().map(|file| (file.digest, file.bytes));
    let sizes: BTreeMap<Digest, u64> = files.chain([(app.module, app.module_bytes)]).collect();
    sizes.into_values().fold(0, u64::saturating_add).max(stage.stored_bytes)
}

/// A job's manifest and the blobs that it names.
pub(super) fn blobs(job: &Submit) -> Vec<Digest> {
    [manifest_blobs(&job.manifest), vec![job.digest]].concat()
}

/// After a refusal, has the sweeper remove those of the submission's blobs that no job needs.
pub(super) fn free_if_refused(shared: &Shared, blobs: Vec<Digest>, error: &Status) {
    // After an outage, the scientist submits the same files again.
    if !matches!(error.code(), Code::Unavailable | Code::DeadlineExceeded | Code::Internal) {
        let mut refused = lock(&shared.refused_blobs);
        let room = REFUSED_BLOBS_MAX.saturating_sub(refused.len());
        refused.extend(blobs.into_iter().take(room));
        shared.sweep_requested.notify_one();
    }
}
