//! Uploads blobs to the coordinator: large outputs and checkpoints.

use std::io::SeekFrom;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use manyhands_core::base::size::Size;
use manyhands_net::internal::{Shortage, TrafficMeter, TrafficReservation};
use manyhands_net::link::Channel;
use manyhands_proto::internal::RESUMABLE_BYTES_MIN;
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_client::BlobsClient;
use tokio::fs;
use tokio::io::{AsyncReadExt, AsyncSeekExt};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Status;

use super::download::CHUNK_BYTES_MAX;
use super::error::{CacheError, io_error, is_transient};
use super::shared::Pin;

/// Number of chunks that are read ahead of the connection.
const CHUNKS_AHEAD: usize = 4;

/// An upload that is slower than this on average times out.
const BYTES_PER_SECOND_MIN: u64 = 8 << 10;

/// Why an upload failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UploadError {
    #[error("the coordinator refused the upload: {}", .0.message())]
    Refused(Box<Status>),
    /// The coordinator may accept it later, for example when its disk is no longer full.
    #[error("the coordinator cannot accept the upload yet: {}", .0.message())]
    Postponed(Box<Status>),
    /// The local file cannot be read.
    #[error(transparent)]
    Unreadable(#[from] CacheError),
    /// The connection was lost or is too slow; try again later.
    #[error("the connection to the coordinator was lost or is too slow")]
    Interrupted,
    /// The owner's limits or rules do not allow it now.
    #[error("it waits for this machine's limits on network traffic")]
    Waits,
    /// It would not fit on any day, beside the messages to the coordinator.
    #[error("it needs {needed} of network traffic, but this machine's limit is {limit}")]
    OverTraffic { needed: Size, limit: Size },
}

/// Whether a unit's result depends on an upload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Urgency {
    Required,
    /// It must leave most of the allowed traffic to results.
    Optional,
}

/// Uploads a blob, unless the coordinator already has it. An interrupted upload continues.
pub(crate) async fn upload(
    channel: &Channel,
    pin: &Pin,
    urgency: Urgency,
) -> Result<(), UploadError> {
    let path = pin.path();
    let file = fs::File::open(&path).await.map_err(|source| io_error(&path, source))?;
    let time_limit = Duration::from_secs(60 + pin.bytes / BYTES_PER_SECOND_MIN);
    let transfer = async {
        let digests = vec![Bytes::copy_from_slice(pin.digest().as_bytes())];
        let reply = BlobsClient::new(channel.clone()).missing(v1::MissingRequest { digests }).await;
        let v1::MissingReply { digests, received } = reply.map_err(status_error)?.into_inner();
        if digests.is_empty() {
            return Ok(());
        }
        let offset = (pin.bytes >= RESUMABLE_BYTES_MIN).then(|| received.min(pin.bytes));
        let _traffic =
            reserve(&pin.shared.quotas.traffic, pin.bytes - offset.unwrap_or(0), urgency)?;
        put(channel, pin, file, offset).await.map_err(status_error)
    };
    tokio::time::timeout(time_limit, transfer).await.unwrap_or(Err(UploadError::Interrupted))
}

fn reserve(
    traffic: &Arc<TrafficMeter>,
    bytes: u64,
    urgency: Urgency,
) -> Result<TrafficReservation, UploadError> {
    if urgency == Urgency::Optional && traffic.check(bytes.saturating_mul(4)).is_err() {
        return Err(UploadError::Waits);
    }
    traffic.reserve(bytes).map_err(|shortage| match shortage {
        Shortage::Limit { needed_bytes, limit } if needed_bytes > limit.period_bytes / 10 * 9 => {
            UploadError::OverTraffic { needed: Size(needed_bytes), limit: Size(limit.period_bytes) }
        }
        Shortage::Limit { needed_bytes, .. } => {
            traffic.postpone(needed_bytes);
            UploadError::Waits
        }
        Shortage::Busy => UploadError::Waits,
    })
}

async fn put(
    channel: &Channel,
    pin: &Pin,
    mut file: fs::File,
    offset: Option<u64>,
) -> Result<(), Status> {
    let mut blobs = BlobsClient::new(channel.clone());
    let digest = Bytes::copy_from_slice(pin.digest().as_bytes());
    file.seek(SeekFrom::Start(offset.unwrap_or(0))).await?;

    let (chunks, receiver) = mpsc::channel(CHUNKS_AHEAD);
    let shared = Arc::clone(&pin.shared);
    let reader = async move {
        let mut head = Some(v1::PutHead {
            digest,
            size_bytes: pin.bytes,
            confidential: pin.name.is_confidential,
            offset,
        });
        loop {
            let mut data = vec![0; CHUNK_BYTES_MAX];
            let length = file.read(&mut data).await?;
            data.truncate(length);
            shared.count_transferred(length);
            if length == 0 && head.is_none() {
                return Ok::<(), Status>(());
            }
            let chunk = v1::PutChunk { head: head.take(), data: data.into() };
            if chunks.send(chunk).await.is_err() {
                // The call has ended, and its response holds the reason.
                return Ok(());
            }
        }
    };
    let (read_result, response) = tokio::join!(reader, blobs.put(ReceiverStream::new(receiver)));
    response?;
    read_result
}

fn status_error(status: Status) -> UploadError {
    match (is_transient(status.code()), std::error::Error::source(&status)) {
        (_, Some(_connection)) => UploadError::Interrupted,
        (true, None) => UploadError::Postponed(Box::new(status)),
        (false, None) => UploadError::Refused(Box::new(status)),
    }
}
