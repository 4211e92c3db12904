//! Handing blobs to the coordinator: large outputs and checkpoints.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use manyhands_net::link::Channel;
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_client::BlobsClient;
use tokio::fs;
use tokio::io::AsyncReadExt;
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::{CHUNK_BYTES_MAX, CacheError, Pin, failed, passes};

/// Chunks that wait for the connection.
const CHUNKS_AHEAD: usize = 4;

/// Least rate of an upload that is still waited for.
const BYTES_PER_SECOND_MIN: u64 = 8 << 10;

/// Why a blob could not be handed over.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UploadError {
    /// The coordinator does not take it.
    #[error("the coordinator does not take the blob: {}", .0.message())]
    Refused(Box<Status>),
    /// The coordinator may take it later, as when its disk is full.
    #[error("the coordinator does not take the blob yet: {}", .0.message())]
    Postponed(Box<Status>),
    /// The local file is gone.
    #[error(transparent)]
    Unreadable(#[from] CacheError),
    /// The connection was lost or is too slow; try again later.
    #[error("the coordinator cannot be reached for an upload")]
    Interrupted,
}

/// Puts the blob where the coordinator holds it, unless it is there.
///
/// # Errors
/// [`UploadError`].
pub(crate) async fn upload(channel: &Channel, pin: &Pin) -> Result<(), UploadError> {
    let path = pin.path();
    let file = fs::File::open(&path).await.map_err(|source| failed(&path, source))?;
    let longest = Duration::from_secs(60 + pin.bytes / BYTES_PER_SECOND_MIN);
    match tokio::time::timeout(longest, put(channel, pin, file)).await {
        Ok(Ok(())) => Ok(()),
        Ok(Err(status)) => Err(refused(status)),
        Err(_elapsed) => Err(UploadError::Interrupted),
    }
}

async fn put(channel: &Channel, pin: &Pin, mut file: fs::File) -> Result<(), Status> {
    let mut blobs = BlobsClient::new(channel.clone());
    let digest = Bytes::copy_from_slice(pin.digest.as_bytes());
    let asked = v1::MissingRequest { digests: vec![digest.clone()] };
    if blobs.missing(asked).await?.into_inner().digests.is_empty() {
        return Ok(());
    }

    let (chunks, sent) = mpsc::channel(CHUNKS_AHEAD);
    let shared = Arc::clone(&pin.shared);
    let read = async move {
        let mut head = Some(v1::PutHead { digest, size_bytes: pin.bytes });
        loop {
            let mut data = vec![0; CHUNK_BYTES_MAX];
            let length = file.read(&mut data).await?;
            data.truncate(length);
            shared.moved(length);
            if length == 0 && head.is_none() {
                return Ok::<(), Status>(());
            }
            let chunk = v1::PutChunk { head: head.take(), data: data.into() };
            if chunks.send(chunk).await.is_err() {
                // The call has ended; its answer says why.
                return Ok(());
            }
        }
    };
    let (read, answered) = tokio::join!(read, blobs.put(ReceiverStream::new(sent)));
    answered?;
    read
}

fn refused(status: Status) -> UploadError {
    match (passes(status.code()), std::error::Error::source(&status)) {
        (true, Some(_connection)) => UploadError::Interrupted,
        (true, None) => UploadError::Postponed(Box::new(status)),
        (false, _) => UploadError::Refused(Box::new(status)),
    }
}
