//! Gets blobs into files: verified by digest, continued where an earlier try stopped, and visible
//! under their name only when they are whole.
//!
//! Nothing is synced to disk: a file that a power cut spoils has the wrong digest, and the next
//! fetch gets it again.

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

use crate::direct::{self, Transfers};
use crate::overwrite::set_aside;
use crate::patience::Patience;

/// Bytes read at once while a file is hashed.
const READ_BYTES: usize = 256 * 1024;

/// A blob that is wanted as a file.
#[derive(Clone, Debug)]
pub struct Wanted {
    /// BLAKE3 that its bytes must have.
    pub digest: Digest,
    /// How many bytes it must have.
    pub size_bytes: u64,
    /// The bytes, if they came along already.
    pub inline: Option<Bytes>,
}

/// What became of a wanted file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Got {
    /// It was there already, whole.
    Present,
    /// It was written.
    Written,
    /// Another file of that name was there, and was [set aside](set_aside).
    Changed,
}

/// Why a blob did not become a file.
#[derive(Debug, Error)]
pub enum DownloadError {
    /// The file system refused.
    #[error("{}: {}", path.display(), advice::file(error))]
    Io {
        /// The file or folder.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// What arrived is not what the digest names.
    #[error("the coordinator sent other bytes than {digest} names: nothing was written")]
    Spoilt {
        /// What was asked for.
        digest: Digest,
    },
    /// The coordinator refused.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
}

impl DownloadError {
    /// Whether the coordinator does not have this one blob intact. Others may still be fetched.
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

/// Makes `path` the file with these bytes, creating its folder.
///
/// # Errors
/// When the file system or the coordinator refuses, or what arrives does not match the digest.
pub async fn get_file(
    blobs: &mut BlobsClient<link::Channel>,
    wanted: &Wanted,
    path: &Path,
) -> Result<Got, DownloadError> {
    get_file_by(blobs, None, wanted, path).await
}

/// As [`get_file`]. With `transfers`, a large blob may come directly from the bucket.
pub(crate) async fn get_file_by(
    blobs: &mut BlobsClient<link::Channel>,
    transfers: Option<Transfers>,
    wanted: &Wanted,
    path: &Path,
) -> Result<Got, DownloadError> {
    if is_whole(path, wanted).await? {
        return Ok(Got::Present);
    }
    let dir = path.parent().unwrap_or_else(|| Path::new("."));
    fs::create_dir_all(dir).await.map_err(at(dir))?;
    let part = dir.join(format!(".{}.part", wanted.digest));
    match &wanted.inline {
        Some(bytes) => write_inline(bytes, wanted, &part).await?,
        None => {
            let is_resumed = fs::try_exists(&part).await.map_err(at(&part))?;
            let is_direct = match transfers.filter(|_| wanted.size_bytes >= direct::BYTES_MIN) {
                Some(transfers) => Box::pin(receive_directly(transfers, wanted, &part)).await?,
                None => false,
            };
            let mut received = receive(blobs, wanted, &part).await;
            // What an earlier try left, or what the bucket sent, may be the damaged part.
            if (is_resumed || is_direct) && discard_if_lost(&received, &part).await {
                received = receive(blobs, wanted, &part).await;
            }
            discard_if_lost(&received, &part).await;
            received?;
        }
    }
    let is_change = set_aside(path).map_err(at(path))?.is_some();
    disk::rename(&part, path).map_err(at(path))?;
    Ok(if is_change { Got::Changed } else { Got::Written })
}

/// Removes the partial file of a blob that did not arrive intact, and says whether it was so.
async fn discard_if_lost(received: &Result<(), DownloadError>, part: &Path) -> bool {
    let is_lost = received.as_ref().is_err_and(DownloadError::is_lost_blob);
    if is_lost {
        drop(fs::remove_file(part).await);
    }
    is_lost
}

/// A blob of at most `size_bytes_max` bytes, in memory.
///
/// # Errors
/// When the coordinator refuses, sends too much, or what arrives does not match the digest.
pub async fn get_bytes(
    blobs: &mut BlobsClient<link::Channel>,
    digest: Digest,
    size_bytes_max: usize,
) -> Result<Vec<u8>, DownloadError> {
    let mut chunks = ask(blobs, digest, 0).await?;
    let mut bytes = Vec::new();
    while let Some(chunk) = chunks.message().await? {
        if bytes.len() + chunk.data.len() > size_bytes_max {
            return Err(DownloadError::Spoilt { digest });
        }
        bytes.extend_from_slice(&chunk.data);
    }
    if Digest::of(&bytes) == digest { Ok(bytes) } else { Err(DownloadError::Spoilt { digest }) }
}

async fn write_inline(bytes: &Bytes, wanted: &Wanted, part: &Path) -> Result<(), DownloadError> {
    if Digest::of(bytes) != wanted.digest {
        return Err(DownloadError::Spoilt { digest: wanted.digest });
    }
    fs::write(part, bytes).await.map_err(at(part))
}

/// Appends to `part` as much as the bucket sends of what it lacks. Says whether it was asked.
async fn receive_directly(
    transfers: Transfers,
    wanted: &Wanted,
    part: &Path,
) -> Result<bool, DownloadError> {
    let mut have = fs::metadata(part).await.map_or(0, |found| found.len());
    let Some(mut response) = direct::get(transfers, wanted.digest, have).await else {
        return Ok(false);
    };
    let open = File::options().create(true).append(true).open(part).await;
    let mut file = open.map_err(at(part))?;
    while have < wanted.size_bytes
        && let Ok(Some(chunk)) = response.chunk().await
    {
        have += chunk.len() as u64;
        file.write_all(&chunk).await.map_err(at(part))?;
    }
    file.flush().await.map_err(at(part))?;
    Ok(true)
}

/// Appends to `part` what it lacks.
async fn receive(
    blobs: &mut BlobsClient<link::Channel>,
    wanted: &Wanted,
    part: &Path,
) -> Result<(), DownloadError> {
    let (mut hasher, mut have) = hash_file(part).await?.unwrap_or_default();
    if have > wanted.size_bytes {
        fs::remove_file(part).await.map_err(at(part))?;
        (hasher, have) = <(blake3::Hasher, u64)>::default();
    }
    let open = File::options().create(true).append(true).open(part).await;
    let mut file = open.map_err(at(part))?;
    if have < wanted.size_bytes {
        let mut chunks = ask(blobs, wanted.digest, have).await?;
        while let Some(chunk) = chunks.message().await? {
            have += chunk.data.len() as u64;
            if have > wanted.size_bytes {
                break;
            }
            hasher.update(&chunk.data);
            file.write_all(&chunk.data).await.map_err(at(part))?;
        }
    }
    file.flush().await.map_err(at(part))?;
    if have != wanted.size_bytes || Digest(hasher.finalize().into()) != wanted.digest {
        return Err(DownloadError::Spoilt { digest: wanted.digest });
    }
    Ok(())
}

/// The bytes of a blob from an offset on, as they come.
async fn ask(
    blobs: &mut BlobsClient<link::Channel>,
    digest: Digest,
    offset: u64,
) -> Result<Streaming<v1::GetChunk>, Status> {
    let mut patience = Patience::new();
    loop {
        match blobs.get(request(digest, offset)).await {
            Err(refused) if patience.bears(&refused).await => {}
            answered => return answered.map(Response::into_inner),
        }
    }
}

fn request(digest: Digest, offset: u64) -> v1::GetRequest {
    let digest = Bytes::copy_from_slice(digest.as_bytes());
    v1::GetRequest { digest, offset, length: 0 }
}

/// Whether the file is there with the right bytes.
async fn is_whole(path: &Path, wanted: &Wanted) -> Result<bool, DownloadError> {
    match fs::metadata(path).await {
        Ok(found) if found.len() != wanted.size_bytes => return Ok(false),
        Ok(_) => {}
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(false),
        Err(error) => return Err(at(path)(error)),
    }
    let found = hash_file(path).await?;
    Ok(found.is_some_and(|(hasher, _)| Digest(hasher.finalize().into()) == wanted.digest))
}

/// The hash so far and the size of a file; `None` if there is none.
async fn hash_file(path: &Path) -> Result<Option<(blake3::Hasher, u64)>, DownloadError> {
    let mut file = match File::open(path).await {
        Ok(file) => file,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(error) => return Err(at(path)(error)),
    };
    let mut hasher = blake3::Hasher::new();
    let mut buffer = vec![0; READ_BYTES];
    let mut size = 0;
    loop {
        let read = file.read(&mut buffer).await.map_err(at(path))?;
        if read == 0 {
            return Ok(Some((hasher, size)));
        }
        hasher.update(&buffer[..read]);
        size += read as u64;
    }
}

fn at(path: &Path) -> impl FnOnce(io::Error) -> DownloadError + '_ {
    move |error| DownloadError::Io { path: path.to_owned(), error }
}
