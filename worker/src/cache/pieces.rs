//! Downloads large blobs in pieces through the swarm.
//!
//! An incomplete blob is a full-size sparse file in `pieces/`. Its *outboard*, the hash tree that
//! verifies each piece, is in `outboard/`. Existing pieces are verified when a download resumes, so
//! no piece is fetched twice. If the swarm stalls, the missing ranges come directly from the
//! coordinator.

use std::ops::Range;
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_net::link::{Address, Channel};
use manyhands_proto::identity::PublicKey;
use manyhands_swarm::{Blob, BlobError, Swarm};
use tokio::fs;
use tokio::io::{AsyncSeekExt as _, AsyncWriteExt as _};
use tokio::time::{Instant, timeout, timeout_at};

use super::download::{self, DownloadError, READ_TIMEOUT};
use super::error::{CacheError, io_error};
use super::files::{blocking, hash_file};
use super::index::State;
use super::shared::{Pin, Shared};

/// A swarm that delivers no piece for this long is abandoned.
const STALL_TIMEOUT: Duration = Duration::from_secs(60);

/// The coordinator as a source of blobs.
#[derive(Clone, Debug)]
pub(crate) struct Origin {
    pub(crate) channel: Channel,
    /// The coordinator's address and key as a swarm member, if it joins swarms.
    pub(crate) peer: Option<(Address, PublicKey)>,
}

/// Downloads a blob from its swarm, and any missing ranges directly from the coordinator. Without a
/// coordinator, only peers on the local network are used.
pub(super) async fn fetch(
    shared: &Shared,
    swarm: &Swarm,
    origin: Option<&Origin>,
    pin: &Pin,
) -> Result<(), DownloadError> {
    shared.index().set_state(pin.digest().into(), State::Pieces);
    let blob = open_partial(shared, pin).await?;
    let sources =
        origin.and_then(|origin| origin.peer.as_ref()).map_or(&[][..], std::slice::from_ref);
    let is_complete = match swarm.share(blob, sources) {
        Ok(()) => {
            let mut membership =
                SwarmMembership { swarm, digest: pin.digest(), is_complete: false };
            membership.is_complete = wait_for_swarm(swarm, pin.digest()).await;
            membership.is_complete
        }
        Err(error) => {
            tracing::debug!(digest = %pin.digest(), %error, "cannot download from other workers");
            false
        }
    };
    if !is_complete {
        // The pieces received so far stay on disk.
        let origin = origin.ok_or(DownloadError::Interrupted(pin.digest()))?;
        fetch_missing(shared, &origin.channel, pin).await?;
        // The outboard covers only the pieces that came from the swarm.
        let outboard = shared.outboard(pin.digest());
        fs::remove_file(&outboard).await.map_err(|source| io_error(&outboard, source))?;
    }
    pin.install(&shared.path(State::Pieces, pin.digest().into())).await?;
    shared.count_written(pin.bytes);
    Ok(())
}

/// Leaves a blob's swarm when dropped, unless the download completed.
struct SwarmMembership<'a> {
    swarm: &'a Swarm,
    digest: Digest,
    is_complete: bool,
}

impl Drop for SwarmMembership<'_> {
    fn drop(&mut self) {
        if !self.is_complete {
            self.swarm.leave(self.digest);
        }
    }
}

/// Waits until the blob is complete (`true`) or the swarm has stalled (`false`).
async fn wait_for_swarm(swarm: &Swarm, digest: Digest) -> bool {
    let Some(mut status) = swarm.watch(digest) else { return false };
    let mut received = 0;
    let mut deadline = Instant::now() + STALL_TIMEOUT;
    loop {
        let current = status.borrow_and_update().clone();
        if current.is_complete() {
            return true;
        }
        if current.pieces > 0 && current.has_no_peers() {
            tracing::debug!(%digest, held = current.held, "no other worker offers the file");
            return false;
        }
        if current.held > received {
            received = current.held;
            deadline = Instant::now() + STALL_TIMEOUT;
        }
        if !matches!(timeout_at(deadline, status.changed()).await, Ok(Ok(()))) {
            tracing::info!(%digest, held = current.held, "a download from other workers stalled");
            return false;
        }
    }
}

/// Downloads the missing ranges from the coordinator.
async fn fetch_missing(shared: &Shared, channel: &Channel, pin: &Pin) -> Result<(), DownloadError> {
    let blob = open_partial(shared, pin).await?;
    let path = shared.path(State::Pieces, pin.digest().into());
    let write_error = |source| DownloadError::from(io_error(&path, source));
    let mut file = fs::OpenOptions::new().write(true).open(&path).await.map_err(write_error)?;
    for range in missing_ranges(&blob) {
        let mut remaining = range.end - range.start;
        file.seek(std::io::SeekFrom::Start(range.start)).await.map_err(write_error)?;
        let mut stream =
            download::request_range(channel, pin.digest(), range.start, remaining).await?;
        while remaining > 0 {
            let chunk = match timeout(READ_TIMEOUT, stream.message()).await {
                Ok(Ok(Some(chunk))) if chunk.data.len() as u64 <= remaining => chunk.data,
                Ok(Ok(Some(_) | None)) => return Err(DownloadError::Corrupt(pin.digest())),
                Ok(Err(status)) => return Err(download::status_error(pin.digest(), status)),
                Err(_elapsed) => return Err(DownloadError::Interrupted(pin.digest())),
            };
            shared.count_direct(chunk.len());
            remaining -= chunk.len() as u64;
            file.write_all(&chunk).await.map_err(write_error)?;
        }
    }
    file.flush().await.map_err(write_error)?;
    let actual = blocking(move || hash_file(&path)).await;
    if actual.ok() == Some(pin.digest()) {
        return Ok(());
    }
    // The ranges were not verified individually, so the whole file must be discarded.
    shared.remove_file(State::Pieces, pin.digest().into());
    Err(DownloadError::Corrupt(pin.digest()))
}

/// The missing byte ranges, with adjacent ones merged.
fn missing_ranges(blob: &Blob) -> Vec<Range<u64>> {
    let geometry = blob.geometry();
    let mut ranges: Vec<Range<u64>> = Vec::new();
    for piece in (0..geometry.pieces()).filter(|piece| !blob.held().contains(*piece)) {
        let Some(range) = geometry.range(piece) else { continue };
        match ranges.last_mut().filter(|last| last.end == range.start) {
            Some(last) => last.end = range.end,
            None => ranges.push(range),
        }
    }
    ranges
}

async fn open_partial(shared: &Shared, pin: &Pin) -> Result<Blob, DownloadError> {
    let digest = pin.digest();
    let bytes = pin.bytes;
    let data = shared.path(State::Pieces, digest.into());
    let outboard = shared.outboard(digest);
    let blob = blocking(move || Blob::partial(&data, &outboard, digest, bytes)).await;
    Ok(blob.map_err(|error| blob_error(shared, digest, error))?)
}

pub(super) fn blob_error(shared: &Shared, digest: Digest, error: BlobError) -> CacheError {
    let path = shared.path(State::Pieces, digest.into());
    match error {
        BlobError::Io(source) => io_error(&path, source),
        other => CacheError::Io { path, source: std::io::Error::other(other) },
    }
}

#[cfg(test)]
mod tests;
