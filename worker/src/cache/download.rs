//! Downloads a blob directly from the coordinator. An interrupted download resumes where it
//! stopped, and the blob is verified against its digest before use.

use std::io;
use std::path::Path;
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_net::link::Channel;
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_client::BlobsClient;
use tokio::fs;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::time::timeout;
use tonic::{Status, Streaming};

use super::error::{CacheError, io_error, is_transient};
use super::index::State;
use super::shared::{Pin, Shared};

/// Maximum size of the blob data in one message.
pub(super) const CHUNK_BYTES_MAX: usize = 256 << 10;

/// How long to wait for the next chunk.
pub(super) const READ_TIMEOUT: Duration = Duration::from_secs(30);

/// Why a download failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum DownloadError {
    /// The blob cannot be stored.
    #[error(transparent)]
    Cache(#[from] CacheError),
    #[error("the coordinator sent corrupt data for file {0}")]
    Corrupt(Digest),
    #[error("the coordinator sent {actual} bytes for file {digest}, expected {expected}")]
    Size { digest: Digest, expected: u64, actual: u64 },
    /// The coordinator does not have the blob, or denies access to it.
    #[error("the coordinator refused to send file {digest}: {}", reason.message())]
    Refused { digest: Digest, reason: Box<Status> },
    /// The connection was lost or timed out. The bytes received so far stay on disk.
    #[error("cannot download file {0}: the coordinator is unreachable")]
    Interrupted(Digest),
}

impl DownloadError {
    /// Whether a later retry may succeed.
    pub(crate) fn is_transient(&self) -> bool {
        matches!(self, Self::Interrupted(_) | Self::Cache(CacheError::Postponed))
    }
}

pub(super) async fn download(
    shared: &Shared,
    channel: &Channel,
    pin: &Pin,
) -> Result<(), DownloadError> {
    let path = shared.path(State::Partial, pin.name);
    shared.index().set_state(pin.name, State::Partial);
    let mut partial = Partial::open(&path, pin).await.map_err(|source| io_error(&path, source))?;
    if partial.received < pin.bytes || pin.bytes == 0 {
        let stream = request_range(channel, pin.digest(), partial.received, 0).await?;
        partial.receive(stream, pin, &path).await?;
    }
    let actual = Digest(partial.hasher.finalize().into());
    partial.file.flush().await.map_err(|source| io_error(&path, source))?;
    if actual != pin.digest() {
        shared.remove_file(State::Partial, pin.name);
        return Err(DownloadError::Corrupt(pin.digest()));
    }
    Ok(pin.install(&path).await?)
}

/// Requests `length` bytes from `offset`. A length of 0 means the rest of the blob.
pub(super) async fn request_range(
    channel: &Channel,
    digest: Digest,
    offset: u64,
    length: u64,
) -> Result<Streaming<v1::GetChunk>, DownloadError> {
    let mut blobs =
        BlobsClient::new(channel.clone()).max_decoding_message_size(CHUNK_BYTES_MAX + 1024);
    let request = v1::GetRequest { digest: digest.0.to_vec().into(), offset, length };
    match timeout(READ_TIMEOUT, blobs.get(request)).await {
        Ok(Ok(response)) => Ok(response.into_inner()),
        Ok(Err(status)) => Err(status_error(digest, status)),
        Err(_elapsed) => Err(DownloadError::Interrupted(digest)),
    }
}

pub(super) fn status_error(digest: Digest, status: Status) -> DownloadError {
    if is_transient(status.code()) {
        DownloadError::Interrupted(digest)
    } else {
        DownloadError::Refused { digest, reason: Box::new(status) }
    }
}

/// A partly downloaded blob and its running hash.
struct Partial {
    file: fs::File,
    hasher: blake3::Hasher,
    received: u64,
}

impl Partial {
    /// Opens the file and hashes its contents. A file longer than the blob is truncated to zero.
    async fn open(path: &Path, pin: &Pin) -> io::Result<Self> {
        let mut options = fs::OpenOptions::new();
        let mut file =
            options.create(true).truncate(false).read(true).write(true).open(path).await?;
        let mut hasher = blake3::Hasher::new();
        let mut received = 0;
        if file.metadata().await?.len() > pin.bytes {
            file.set_len(0).await?;
        }
        let mut buffer = vec![0; CHUNK_BYTES_MAX];
        loop {
            let read = file.read(&mut buffer).await?;
            if read == 0 {
                return Ok(Self { file, hasher, received });
            }
            hasher.update(&buffer[..read]);
            received += read as u64;
        }
    }

    async fn receive(
        &mut self,
        mut stream: Streaming<v1::GetChunk>,
        pin: &Pin,
        path: &Path,
    ) -> Result<(), DownloadError> {
        let digest = pin.digest();
        loop {
            let chunk = match timeout(READ_TIMEOUT, stream.message()).await {
                Ok(Ok(Some(chunk))) => chunk.data,
                Ok(Ok(None)) => break,
                Ok(Err(status)) => return Err(status_error(digest, status)),
                Err(_elapsed) => return Err(DownloadError::Interrupted(digest)),
            };
            pin.shared.count_direct(chunk.len());
            self.received = self.received.saturating_add(chunk.len() as u64);
            if self.received > pin.bytes {
                break;
            }
            self.hasher.update(&chunk);
            self.file.write_all(&chunk).await.map_err(|source| io_error(path, source))?;
            pin.shared.count_written(chunk.len() as u64);
        }
        if self.received == pin.bytes {
            return Ok(());
        }
        Err(DownloadError::Size { digest, expected: pin.bytes, actual: self.received })
    }
}
