//! Uploads the blobs that the coordinator does not have yet.

use std::collections::BTreeMap;
use std::io::{self, SeekFrom};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, PoisonError};

use bytes::{Buf as _, Bytes};
use futures_util::stream::{self, Stream, StreamExt as _, TryStreamExt as _};
use manyhands_core::base::digest::Digest;
use manyhands_core::job::private::InputKey;
use manyhands_net::link;
use manyhands_os::advice;
use manyhands_proto::internal::RESUMABLE_BYTES_MIN;
use manyhands_proto::private::Cipher;
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_client::BlobsClient;
use thiserror::Error;
use tokio::fs::File;
use tokio::io::{AsyncReadExt as _, AsyncSeekExt as _};
use tonic::Status;

use crate::backoff::{Backoff, Resumption};
use crate::direct::{self, Transfers};

const CHUNK_BYTES: usize = 256 * 1024;
const DIGESTS_PER_REQUEST: usize = 10_000;
const CONCURRENT_UPLOADS: usize = 8;

/// A blob on this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LocalBlob {
    /// The BLAKE3 digest of the bytes to upload.
    pub digest: Digest,
    /// The size of the blob.
    pub size_bytes: u64,
    /// Where to read the bytes from.
    pub content: Content,
}

/// The source of a local blob's bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Content {
    /// A file, which is read again during the upload, and encrypted if there is a key.
    File(PathBuf, Option<InputKey>),
    /// A buffer.
    Memory(Bytes),
}

/// The summary of an upload.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Uploaded {
    /// The number of uploaded blobs.
    pub blobs: usize,
    /// The total size of the uploaded blobs.
    pub size_bytes: u64,
    /// The number of blobs that the coordinator already had.
    pub present: usize,
}

/// An error while uploading blobs.
#[derive(Debug, Error)]
pub enum UploadError {
    /// A file is no longer readable.
    #[error("{}: {}", path.display(), advice::file(error))]
    Read {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        error: io::Error,
    },
    /// A file has changed since it was hashed.
    #[error("{} changed during the upload; submit the job again", path.display())]
    Changed {
        /// The file.
        path: PathBuf,
    },
    /// A request to the coordinator failed.
    #[error("{}", .0.message())]
    Refused(#[from] Status),
}

/// Uploads every distinct blob that the coordinator does not have.
///
/// # Errors
/// If a file is unreadable or has changed since it was hashed, or a request fails.
pub async fn upload_missing(
    blobs: &BlobsClient<link::Channel>,
    local: impl IntoIterator<Item = LocalBlob>,
) -> Result<Uploaded, UploadError> {
    upload_via(blobs, None, local, false).await
}

/// The name in earlier releases.
pub use self::upload_missing as put_missing;

/// Like [`upload_missing`]. With `transfers`, large blobs may go directly to the bucket.
/// Confidential blobs are kept from other members.
pub(crate) async fn upload_via(
    blobs: &BlobsClient<link::Channel>,
    transfers: Option<Transfers>,
    local: impl IntoIterator<Item = LocalBlob>,
    confidential: bool,
) -> Result<Uploaded, UploadError> {
    let local: BTreeMap<Digest, LocalBlob> = local.into_iter().map(|b| (b.digest, b)).collect();
    let missing = find_missing(blobs.clone(), &local).await?;
    let summary = Uploaded {
        blobs: missing.len(),
        size_bytes: missing.iter().map(|blob| blob.size_bytes).sum(),
        present: local.len() - missing.len(),
    };
    let tasks = missing.into_iter().map(|blob| {
        let digest = Bytes::copy_from_slice(blob.digest.as_bytes());
        let head = v1::PutHead { digest, size_bytes: blob.size_bytes, confidential, offset: None };
        upload(blobs.clone(), transfers.clone(), head, blob.clone())
    });
    stream::iter(tasks).buffer_unordered(CONCURRENT_UPLOADS).try_collect::<()>().await?;
    Ok(summary)
}

async fn find_missing(
    mut blobs: BlobsClient<link::Channel>,
    local: &BTreeMap<Digest, LocalBlob>,
) -> Result<Vec<&LocalBlob>, UploadError> {
    let digests: Vec<Bytes> =
        local.keys().map(|digest| Bytes::copy_from_slice(digest.as_bytes())).collect();
    let mut missing = Vec::new();
    for digests in digests.chunks(DIGESTS_PER_REQUEST) {
        let mut backoff = Backoff::new();
        let reply = loop {
            let request = v1::MissingRequest { digests: digests.to_vec() };
            match blobs.missing(request).await {
                Err(status) if backoff.wait_if_rate_limited(&status).await => {}
                response => break response?.into_inner(),
            }
        };
        // Ignore digests in the response that were not in the request.
        let digests = reply.digests.iter().filter_map(|bytes| bytes.as_ref().try_into().ok());
        missing.extend(digests.filter_map(|bytes: [u8; 32]| local.get(&Digest(bytes))));
    }
    Ok(missing)
}

async fn upload(
    blobs: BlobsClient<link::Channel>,
    mut transfers: Option<Transfers>,
    mut head: v1::PutHead,
    blob: LocalBlob,
) -> Result<(), UploadError> {
    let (mut backoff, mut resumption) = (Backoff::new(), Resumption::default());
    loop {
        let attempt = async {
            if blob.size_bytes >= RESUMABLE_BYTES_MIN {
                let request = v1::MissingRequest { digests: vec![head.digest.clone()] };
                let reply = blobs.clone().missing(request).await?.into_inner();
                head.offset = Some(reply.received.min(blob.size_bytes));
            }
            let is_direct = blob.size_bytes >= direct::BYTES_MIN && head.offset() == 0;
            if let Some(transfers) = transfers.take().filter(|_| is_direct)
                && Box::pin(upload_directly(transfers, &head, &blob)).await.is_some()
            {
                return Ok(());
            }
            try_upload(blobs.clone(), &head, blob.clone()).await
        };
        match attempt.await {
            Err(UploadError::Refused(status))
                if backoff.wait_if_rate_limited(&status).await
                    || resumption.should_continue(&status, head.offset()).await => {}
            result => return result,
        }
    }
}

/// Errors are ignored: the fallback through the coordinator reports the cause.
async fn upload_directly(transfers: Transfers, head: &v1::PutHead, blob: &LocalBlob) -> Option<()> {
    let chunks = match &blob.content {
        Content::Memory(bytes) => memory_chunks(head, bytes.clone()).boxed(),
        Content::File(path, key) => {
            let (file, cipher) = (File::open(path).await.ok()?, key.as_ref().map(Cipher::new));
            file_chunks(head, file, cipher, Arc::default()).boxed()
        }
    };
    direct::upload(transfers, head.clone(), chunks).await
}

async fn try_upload(
    mut blobs: BlobsClient<link::Channel>,
    head: &v1::PutHead,
    blob: LocalBlob,
) -> Result<(), UploadError> {
    let read_error = Arc::new(Mutex::new(None));
    let result = match &blob.content {
        Content::Memory(bytes) => blobs.put(memory_chunks(head, bytes.clone())).await,
        Content::File(path, key) => {
            let read = |error| UploadError::Read { path: path.clone(), error };
            let mut file = File::open(path).await.map_err(read)?;
            file.seek(SeekFrom::Start(head.offset())).await.map_err(read)?;
            let cipher = key.as_ref().map(|key| Cipher::at(key, head.offset()));
            blobs.put(file_chunks(head, file, cipher, Arc::clone(&read_error))).await
        }
    };
    let Err(status) = result else { return Ok(()) };
    let Content::File(path, _) = blob.content else { return Err(status.into()) };
    match read_error.lock().unwrap_or_else(PoisonError::into_inner).take() {
        Some(error) => Err(UploadError::Read { path, error }),
        // Coordinators return the same status code for an oversized blob and for a mismatch, so
        // only the message distinguishes them.
        None if status.message().contains("above the limit") => {
            Err(Status::invalid_argument(format!("{}: {}", path.display(), status.message()))
                .into())
        }
        // The size and digest came from this file a moment ago, so it must have changed.
        None if status.code() == tonic::Code::InvalidArgument => Err(UploadError::Changed { path }),
        None => Err(status.into()),
    }
}

fn header_chunk(head: &v1::PutHead) -> v1::PutChunk {
    v1::PutChunk { head: Some(head.clone()), data: Bytes::new() }
}

fn memory_chunks(
    head: &v1::PutHead,
    mut bytes: Bytes,
) -> impl Stream<Item = v1::PutChunk> + Send + 'static {
    bytes.advance(usize::try_from(head.offset()).unwrap_or(usize::MAX).min(bytes.len()));
    let chunks = std::iter::from_fn(move || {
        let data = bytes.split_to(bytes.len().min(CHUNK_BYTES));
        (!data.is_empty()).then_some(v1::PutChunk { head: None, data })
    });
    stream::iter(std::iter::once(header_chunk(head)).chain(chunks))
}

/// Streams a file, encrypted if there is a cipher. A gRPC request stream cannot carry an error, so
/// a read error is stored in `read_error`, and the coordinator rejects the truncated blob.
fn file_chunks(
    head: &v1::PutHead,
    file: File,
    cipher: Option<Cipher>,
    read_error: Arc<Mutex<Option<io::Error>>>,
) -> impl Stream<Item = v1::PutChunk> + Send + 'static {
    let state = (file, cipher, read_error);
    let chunks = stream::unfold(state, |(mut file, mut cipher, read_error)| async move {
        let mut data = bytes::BytesMut::with_capacity(CHUNK_BYTES);
        match file.read_buf(&mut data).await {
            Ok(0) => None,
            Ok(_) => {
                if let Some(cipher) = &mut cipher {
                    cipher.apply(&mut data);
                }
                let chunk = v1::PutChunk { head: None, data: data.freeze() };
                Some((chunk, (file, cipher, read_error)))
            }
            Err(error) => {
                *read_error.lock().unwrap_or_else(PoisonError::into_inner) = Some(error);
                None
            }
        }
    });
    stream::iter([header_chunk(head)]).chain(chunks)
}
