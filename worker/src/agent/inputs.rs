//! Downloads the inputs of a unit while it waits for a slot.

pub(super) mod dependent;

use std::sync::Arc;

use futures_util::{StreamExt as _, stream};
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Artefact;
use manyhands_core::swarm::WHOLE_BYTES_MAX;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol::Fetch;

use super::resources::Native;
use crate::cache::{self, Cache, DownloadError, Origin, Pin};
use crate::sandbox::checkpoint;

/// Small blobs that are downloaded at a time for one unit.
const DOWNLOADS_AT_ONCE: usize = 16;

/// Where blobs come from: the cache, else other workers and the coordinator, if there is a connection to it.
#[derive(Clone, Debug)]
pub(super) struct BlobSource {
    cache: Cache,
    origin: Option<Origin>,
}

impl BlobSource {
    pub(super) fn new(cache: Cache, origin: Option<Origin>) -> Self {
        Self { cache, origin }
    }

    pub(super) fn cache(&self) -> &Cache {
        &self.cache
    }

    /// The blob, verified.
    ///
    /// # Errors
    /// [`DownloadError`]; it passes, if nobody is there who has it.
    pub(super) async fn obtain(&self, digest: Digest, bytes: u64) -> Result<Pin, DownloadError> {
        self.cache.obtain(self.origin.as_ref(), digest, bytes).await
    }

    /// The blobs with these digests and sizes, in the same order. Small ones come several at a
    /// time, because each costs a round trip to the coordinator, and maybe one to its bucket.
    pub(super) async fn obtain_all(
        &self,
        blobs: Vec<(Digest, u64)>,
    ) -> Result<Vec<Arc<Pin>>, DownloadError> {
        let mut pins = Vec::with_capacity(blobs.len());
        for alike in blobs.chunk_by(|a, b| a.1.max(b.1) <= WHOLE_BYTES_MAX) {
            let downloads =
                stream::iter(alike.to_vec()).map(|(digest, bytes)| self.obtain(digest, bytes));
            let mut downloads = downloads.buffered(DOWNLOADS_AT_ONCE);
            while let Some(pin) = downloads.next().await {
                pins.push(Arc::new(pin?));
            }
        }
        Ok(pins)
    }
}

/// All that one replica reads, on disk and verified.
#[derive(Clone, Debug, Default)]
pub(super) struct Inputs {
    /// Paths below `/in`, each with its blob.
    pub(super) files: Vec<(String, Arc<Pin>)>,
    /// The standard input, if it is not empty.
    pub(super) stdin: Option<Arc<Pin>>,
    /// The inputs from the unit's predecessors.
    pub(super) dependent: dependent::Files,
    /// The checkpoint to go on from.
    pub(super) resume: Option<Arc<Pin>>,
}

/// Why a lease's blobs are not there.
#[derive(Debug, thiserror::Error)]
pub(super) enum FetchError {
    /// One of them did not come.
    #[error(transparent)]
    Blob(#[from] DownloadError),
    /// The job ends before.
    #[error("the job has no unit {0}")]
    NoSuchUnit(u32),
    /// A predecessor's result has changed since the lease was granted.
    #[error("the unit's inputs have been withdrawn")]
    Outdated,
    /// There is no connection, or it was lost.
    #[error("the coordinator cannot be reached for the list of the unit's inputs")]
    Unreachable,
    /// The coordinator refuses the list, or sends an invalid one.
    #[error("the coordinator does not list the unit's inputs: {0}")]
    List(String),
}

/// The inputs of a unit that reads only its job's blobs, which is the common case.
pub(super) fn of_job_alone(fetch: &Fetch<Native>) -> Option<Inputs> {
    if fetch.resume.is_some() || fetch.retained.is_some() {
        return None;
    }
    let unit = fetch.job.manifest.unit(fetch.replica.unit.index)?;
    let pin = |artefact: &Artefact| fetch.job.fixed.get(&artefact.digest).map(Arc::clone);
    let files = unit.inputs.into_iter().map(|(path, blob)| Some((path, pin(&blob)?)));
    let stdin = match &unit.stdin {
        Some(blob) => Some(pin(blob)?),
        None => None,
    };
    Some(Inputs {
        files: files.collect::<Option<_>>()?,
        stdin,
        dependent: dependent::at_hand(fetch)?,
        resume: None,
    })
}

/// Downloads whatever the cache lacks. Without a usable checkpoint the unit starts over.
pub(super) async fn fetch(
    fetch: &Fetch<Native>,
    source: &BlobSource,
) -> Result<Inputs, FetchError> {
    let (replica, index) = (fetch.replica, fetch.replica.unit.index);
    let unit = fetch.job.manifest.unit(index).ok_or(FetchError::NoSuchUnit(index))?;
    let blobs = unit.inputs.iter().map(|(_, blob)| blob).chain(&unit.stdin);
    source.cache.check_fit(blobs).map_err(DownloadError::from)?;
    let pin = |digest, bytes| async move {
        match fetch.job.fixed.get(&digest) {
            Some(pin) => Ok(Arc::clone(pin)),
            None => source.obtain(digest, bytes).await.map(Arc::new),
        }
    };
    let mut inputs =
        Inputs { dependent: dependent::fetch(fetch, source).await?, ..Inputs::default() };
    let own = unit.inputs.iter().filter(|(_, blob)| !fetch.job.fixed.contains_key(&blob.digest));
    let own = own.map(|(_, blob)| (blob.digest, blob.bytes)).collect();
    let mut own = source.obtain_all(own).await?.into_iter();
    let with_pin = |(path, blob): (String, Artefact)| {
        Some((path, fetch.job.fixed.get(&blob.digest).cloned().or_else(|| own.next())?))
    };
    inputs.files = unit.inputs.into_iter().filter_map(with_pin).collect();
    if let Some(blob) = unit.stdin {
        inputs.stdin = Some(pin(blob.digest, blob.bytes).await?);
    }
    if let Some(checkpoint) = fetch.retained
        && let Ok(Some(pin)) = source.cache.get(checkpoint.digest).await
    {
        inputs.resume = Some(Arc::new(pin));
    } else if let Some(checkpoint) = fetch.resume {
        match pin(checkpoint.digest, checkpoint.bytes).await {
            Ok(pin) if is_state(&pin, &checkpoint).await => inputs.resume = Some(pin),
            Ok(_) => tracing::warn!(%replica, "not the state that was named: starting over"),
            Err(error) if error.passes() => return Err(error.into()),
            Err(error) => tracing::warn!(%replica, %error, "starting over"),
        }
    }
    Ok(inputs)
}

/// Whether the blob is a checkpoint of the state that was named. Who computed it may have lied; what it
/// says of itself is checked against what it holds when the run is resumed.
async fn is_state(pin: &Pin, named: &CheckpointRef) -> bool {
    let path = pin.path();
    let found = cache::blocking(move || checkpoint::inspect(&path)).await;
    found.is_ok_and(|it| it.step == named.step && it.state_hash == named.state_hash.0)
}
