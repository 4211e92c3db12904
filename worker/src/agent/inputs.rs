//! Downloads the inputs of a unit while it waits for a slot.

mod dependent;

use std::sync::Arc;

use manyhands_core::job::manifest::Artefact;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol::Fetch;
use manyhands_sandbox::checkpoint;

use super::job::total_bytes;
use super::memory::MemoryCheck;
use super::resources::{Inputs, Native};
use super::source::{BlobSource, FetchError};
use crate::cache::{self, DownloadError, Pin};

/// Returns the inputs without any I/O if the unit reads only its job's blobs, as most units do.
pub(super) fn without_io(fetch: &Fetch<Native>) -> Option<Inputs> {
    if fetch.resume.is_some() || fetch.retained.is_some() {
        return None;
    }
    let unit = fetch.job.manifest.unit(fetch.replica.unit.index)?;
    let pin = |artefact: &Artefact| fetch.job.common.get(&artefact.digest).map(Arc::clone);
    let files = unit.inputs.into_iter().map(|(path, blob)| Some((path, pin(&blob)?)));
    let stdin = match &unit.stdin {
        Some(blob) => Some(pin(blob)?),
        None => None,
    };
    Some(Inputs {
        files: files.collect::<Option<_>>()?,
        stdin,
        dependent: dependent::without_io(fetch)?,
        resume: None,
    })
}

/// Downloads the inputs that are not cached. Without a usable checkpoint, the unit restarts.
pub(super) async fn fetch(
    fetch: &Fetch<Native>,
    source: &BlobSource,
    memory: MemoryCheck,
) -> Result<Inputs, FetchError> {
    let (replica, index) = (fetch.replica, fetch.replica.unit.index);
    let unit = fetch.job.manifest.unit(index).ok_or(FetchError::NoSuchUnit(index))?;
    let blobs = unit.inputs.iter().map(|(_, blob)| blob).chain(&unit.stdin);
    if fetch.job.program().is_some() {
        memory
            .check(fetch.job.manifest.draft().app.memory_bytes_max, total_bytes(blobs.clone()))?;
    }
    source.cache.check_fit(blobs.clone()).map_err(DownloadError::from)?;
    let sizes = blobs.map(|blob| (blob.digest, blob.bytes));
    source.cache.check_download(sizes).map_err(DownloadError::from)?;
    let pin = |digest, bytes| async move {
        match fetch.job.common.get(&digest) {
            Some(pin) => Ok(Arc::clone(pin)),
            None => source.obtain(digest, bytes).await.map(Arc::new),
        }
    };
    let mut inputs =
        Inputs { dependent: dependent::fetch(fetch, source).await?, ..Inputs::default() };
    let unit_blobs =
        unit.inputs.iter().filter(|(_, blob)| !fetch.job.common.contains_key(&blob.digest));
    let unit_blobs = unit_blobs.map(|(_, blob)| (blob.digest, blob.bytes)).collect();
    let mut unit_blobs = source.obtain_all(unit_blobs).await?.into_iter();
    let attach_pin = |(path, blob): (String, Artefact)| {
        Some((path, fetch.job.common.get(&blob.digest).cloned().or_else(|| unit_blobs.next())?))
    };
    inputs.files = unit.inputs.into_iter().filter_map(attach_pin).collect();
    if let Some(blob) = unit.stdin {
        inputs.stdin = Some(pin(blob.digest, blob.bytes).await?);
    }
    if let Some(checkpoint) = fetch.retained
        && let Ok(Some(pin)) = source.cache.get(checkpoint.digest).await
    {
        inputs.resume = Some(Arc::new(pin));
    } else if let Some(checkpoint) = fetch.resume {
        match pin(checkpoint.digest, checkpoint.bytes).await {
            Ok(pin) if matches_checkpoint(&pin, &checkpoint).await => inputs.resume = Some(pin),
            Ok(_) => tracing::warn!(%replica, "invalid checkpoint; restarting the unit"),
            Err(error) if error.is_transient() => return Err(error.into()),
            Err(error) => {
                tracing::warn!(%replica, %error, "cannot fetch a checkpoint; restarting the unit");
            }
        }
    }
    Ok(inputs)
}

/// Whether the blob's header matches the expected checkpoint. The host that wrote it is untrusted,
/// so the contents are verified against the header when the run resumes.
async fn matches_checkpoint(pin: &Pin, expected: &CheckpointRef) -> bool {
    let path = pin.path();
    let header = cache::blocking(move || checkpoint::inspect(&path)).await;
    header.is_ok_and(|it| it.step == expected.step && it.state_hash == expected.state_hash.0)
}
