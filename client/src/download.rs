//! Downloads blobs into files. A download resumes where an earlier attempt stopped, and the file
//! gets its final name only after its digest is verified.
//!
//! Files are not synced to disk. A file corrupted by a power failure has the wrong digest, so the
//! next fetch downloads it again.

use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_net::link;
use manyhands_os::{advice, disk};
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_client::BlobsClient;
use thiserror::Error;
use tokio::fs::{self, File};
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tonic::{Code, Response, Status, Streaming};

use crate::backoff::{Backoff, Resumption};
use crate::direct::{self, Transfers};
use crate::overwrite::rename_to_backup;

/// Buffer size for hashing a file.
const READ_BYTES: usize = 256 * 1024;

/// A blob to download.
#[derive(Clone, Debug)]
pub struct ExpectedBlob {
    /// The expected BLAKE3 digest.
    pub digest: Digest,
    /// The expected size.
    pub size_bytes: u64,
    /// The content, if the coordinator has already sent it inline.
    pub inline: Option<Bytes>,
}

/// The effect of a download on its destination file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileOutcome {
    /// The file already existed with the right content.
    Present,
    /// The file was created.
    Written,
    /// A file with different content was [renamed](rename_to_backup) and replaced.
    Changed,
}

/// The former names of [`ExpectedBlob`] and [`FileOutcome`].
pub use self::{ExpectedBlob as Wanted, FileOutcome as Got};

/// An error while downloading a blob.
#[derive(Debug, Error)]
pub enum DownloadError {
    /// A file operation failed.
    #[error("{}: {}", path.display(), advice::file(error))]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
    /// The received data is corrupt: it does not match the digest.
    #[error("the downloaded file does not have the expected checksum {digest}; it was not saved")]
    Spoilt {
        /// The expected digest.
        digest: Digest,
    },
    /// The request to the coordinator failed.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
}

impl DownloadError {
    /// Whether only this blob is missing or damaged, so that others can still be fetched.
    #[must_use]
    pub fn is_lost_blob(&self) -> bool {
        match self {
            Self::Io { .. } => false,
            Self::Spoilt { .. } => true,
            Self::Refused(status) => {
                matches!(status.code(), Code::NotFound | Code::DataLoss | Code::OutOfRange)
            }
        }
    }
}

/// Downloads a blob to `path`, creating the parent folder if necessary.
///
/// # Errors
/// If a file operation or the request fails, or the data does not match the digest.
pub async fn get_file(
    blobs: &mut BlobsClient<link::Channel>,
    blob: &ExpectedBlob,
    path: &Path,
) -> Result<FileOutcome, DownloadError> {
    get_file_via(blobs, None, blob, path).await
}

/// Like [`get_file`]. With `transfers`, a large blob may come directly from the bucket.
pub(crate) async fn get_file_via(
    blobs: &mut BlobsClient<link::Channel>,
    transfers: Option<Transfers>,
    blob: &ExpectedBlob,
    path: &Path,
) -> Result<FileOutcome, DownloadError> {
    if is_intact(path, blob).await? {
        return Ok(FileOutcome::Present);
    }
    let dir = path.parent().unwrap_or_else(|| Path::new("."));
    fs::create_dir_all(dir).await.map_err(io_error(dir))?;
    let partial = dir.join(format!(".{}.part", blob.digest));
    match &blob.inline {
        Some(bytes) => write_inline(bytes, blob, &partial).await?,
        None => {
            let is_resumed = fs::try_exists(&partial).await.map_err(io_error(&partial))?;
            let is_direct = match transfers.filter(|_| blob.size_bytes >= direct::BYTES_MIN) {
                Some(transfers) => Box::pin(receive_directly(transfers, blob, &partial)).await?,
                None => false,
            };
            let mut result = receive(blobs, blob, &partial).await;
            // The corrupt bytes may come from an earlier attempt or from the bucket, so retry.
            if (is_resumed || is_direct) && discard_if_lost(&result, &partial).await {
                result = receive(blobs, blob, &partial).await;
            }
            discard_if_lost(&result, &partial).await;
            result?;
        }
    }
    let was_replaced = rename_to_backup(path).map_err(io_error(path))?.is_some();
    disk::rename(&partial, path).map_err(io_error(path))?;
    Ok(if was_replaced { FileOutcome::Changed } else { FileOutcome::Written })
}

/// Removes the partial file if the blob is missing or damaged, and returns `true` in that case.
async fn discard_if_lost(result: &Result<(), DownloadError>, partial: &Path) -> bool {
    let is_lost = result.as_ref().is_err_and(DownloadError::is_lost_blob);
    if is_lost {
        drop(fs::remove_file(partial).await);
    }
    is_lost
}

/// Downloads a blob of up to `size_bytes_max` bytes into memory.
///
/// # Errors
/// If the request fails, or the data is too long or does not match the digest.
pub async fn get_bytes(
    blobs: &mut BlobsClient<link::Channel>,
    digest: Digest,
    size_bytes_max: usize,
) -> Result<Vec<u8>, DownloadError> {
    let mut chunks = open_stream(blobs, digest, 0).await?;
    let mut bytes = Vec::new();
    while let Some(chunk) = chunks.message().await? {
        if bytes.len() + chunk.data.len() > size_bytes_max {
            return Err(DownloadError::Spoilt { digest });
        }
        bytes.extend_from_slice(&chunk.data);
    }
    if Digest::of(&bytes) == digest { Ok(bytes) } else { Err(DownloadError::Spoilt { digest }) }
}

async fn write_inline(
    bytes: &Bytes,
    blob: &ExpectedBlob,
    partial: &Path,
) -> Result<(), DownloadError> {
    if Digest::of(bytes) != blob.digest {
        return Err(DownloadError::Spoilt { digest: blob.digest });
    }
    fs::write(partial, bytes).await.map_err(io_error(partial))
}

/// Appends the missing bytes to `partial` from the bucket, as far as possible. Returns whether the
/// bucket accepted the request.
async fn receive_directly(
    transfers: Transfers,
    blob: &ExpectedBlob,
    partial: &Path,
) -> Result<bool, DownloadError> {
    let mut size = fs::metadata(partial).await.map_or(0, |metadata| metadata.len());
    let Some(mut response) = direct::get(transfers, blob.digest, size).await else {
        return Ok(false);
    };
    let open = File::options().create(true).append(true).open(partial).await;
    let mut file = open.map_err(io_error(partial))?;
    while size < blob.size_bytes
        && let Ok(Some(chunk)) = response.chunk().await
    {
        size += chunk.len() as u64;
        file.write_all(&chunk).await.map_err(io_error(partial))?;
    }
    file.flush().await.map_err(io_error(partial))?;
    Ok(true)
}

/// Appends the missing bytes to `partial` from the coordinator, and verifies the complete file.
async fn receive(
    blobs: &mut BlobsClient<link::Channel>,
    blob: &ExpectedBlob,
    partial: &Path,
) -> Result<(), DownloadError> {
    let (mut hasher, mut size) = hash_file(partial).await?.unwrap_or_default();
    if size > blob.size_bytes {
        fs::remove_file(partial).await.map_err(io_error(partial))?;
        (hasher, size) = <(blake3::Hasher, u64)>::default();
    }
    let open = File::options().create(true).append(true).open(partial).await;
    let mut file = open.map_err(io_error(partial))?;
    let (mut resumption, mut result) = (Resumption::default(), Ok(()));
    while size < blob.size_bytes {
        let append = async {
            let mut chunks = open_stream(blobs, blob.digest, size).await?;
            while let Some(chunk) = chunks.message().await? {
                size += chunk.data.len() as u64;
                if size > blob.size_bytes {
                    break;
                }
                hasher.update(&chunk.data);
                file.write_all(&chunk.data).await.map_err(io_error(partial))?;
            }
            Ok(())
        };
        match append.await {
            Err(DownloadError::Refused(status))
                if resumption.should_continue(&status, size).await => {}
            end => {
                result = end;
                break;
            }
        }
    }
    file.flush().await.map_err(io_error(partial))?;
    result?;
    if size != blob.size_bytes || Digest(hasher.finalize().into()) != blob.digest {
        return Err(DownloadError::Spoilt { digest: blob.digest });
    }
    Ok(())
}

/// Requests a blob from `offset` on, and retries if the request is rate-limited.
async fn open_stream(
    blobs: &mut BlobsClient<link::Channel>,
    digest: Digest,
    offset: u64,
) -> Result<Streaming<v1::GetChunk>, Status> {
    let digest = Bytes::copy_from_slice(digest.as_bytes());
    let mut backoff = Backoff::new();
    loop {
        match blobs.get(v1::GetRequest { digest: digest.clone(), offset, length: 0 }).await {
            Err(status) if backoff.wait_if_rate_limited(&status).await => {}
            response => return response.map(Response::into_inner),
        }
    }
}

/// Whether the file exists and has the blob's content.
async fn is_intact(path: &Path, blob: &ExpectedBlob) -> Result<bool, DownloadError> {
    match fs::metadata(path).await {
        Ok(metadata) if metadata.len() != blob.size_bytes => return Ok(false),
        Ok(_) => {}
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
        Err(error) => return Err(io_error(path)(error)),
    }
    let state = hash_file(path).await?;
    Ok(state.is_some_and(|(hasher, _)| Digest(hasher.finalize().into()) == blob.digest))
}

/// Returns the unfinished hash and the size of a file, or `None` if it does not exist.
async fn hash_file(path: &Path) -> Result<Option<(blake3::Hasher, u64)>, DownloadError> {
    let mut file = match File::open(path).await {
        Ok(file) => file,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(io_error(path)(error)),
    };
    let mut hasher = blake3::Hasher::new();
    let mut buffer = vec![0; READ_BYTES];
    let mut size = 0;
    loop {
        let read = file.read(&mut buffer).await.map_err(io_error(path))?;
        if read == 0 {
            return Ok(Some((hasher, size)));
        }
        hasher.update(&buffer[..read]);
        size += read as u64;
    }
}

fn io_error(path: &Path) -> impl FnOnce(io::Error) -> DownloadError + '_ {
    move |error| DownloadError::Io { path: path.to_owned(), error }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn inline_content_with_another_digest_is_not_written() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("partial");
        let blob = ExpectedBlob { digest: Digest::of(b"right"), size_bytes: 5, inline: None };
        let result = write_inline(&Bytes::from_static(b"wrong"), &blob, &path).await;
        assert!(matches!(result, Err(DownloadError::Spoilt { .. })), "{result:?}");
        assert!(!path.exists());
    }
}
