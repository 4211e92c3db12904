//! The `Blobs` service: uploads and downloads.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{TryStreamExt as _, stream};
use manyhands_core::base::digest::Digest;
use manyhands_net::link;
use manyhands_proto::{convert, v1};
use manyhands_site::StatusStream;
use tonic::{Request, Response, Status, Streaming};

use super::access::Access;
use super::blob_access::{self, Readers};
use super::types::{RpcResult, check_length};
use super::uploads::{Upload, Uploader};
use crate::shared::{Shared, read_blob, run_blocking, run_transfer, status};
use crate::storage::blobs::{BlobReader, Blobs};

/// The maximum number of digests in a `Missing` request.
const MISSING_MAX: usize = 10_000;

/// The maximum size of a chunk.
const CHUNK_BYTES_MAX: usize = 256 << 10;

/// Chunks are buffered up to this size before a blocking thread writes them.
const WRITE_BYTES: usize = 1 << 20;

#[derive(Debug)]
pub(super) struct BlobService(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::blobs_server::Blobs for BlobService {
    async fn missing(&self, request: Request<v1::MissingRequest>) -> RpcResult<v1::MissingReply> {
        let access = Access::of(&request)?;
        let requested = request.into_inner().digests;
        check_length("digests", requested.len(), MISSING_MAX)?;
        let digests: Result<Vec<_>, _> =
            requested.iter().map(|bytes| convert::digest("digests", bytes)).collect();
        let digests = digests.map_err(status::wire)?;
        let (blobs, all) = (self.0.blobs.clone(), digests.clone());
        // The caller can upload these blobs again, so check now whether the bucket has lost any.
        let find_missing = move || blobs.confirm(&digests).and_then(|()| blobs.missing(&digests));
        let missing = run_transfer(self.0.blobs.write_permit(0).await, find_missing).await?;
        let missing = BTreeSet::from_iter(missing);
        // Read afterwards, since a blob gets its readers before it is stored.
        let readers = Readers::load(&self.0, all.clone()).await?;
        let is_missing =
            |it: &&Digest| missing.contains(it) || readers.hides(it, access.grant.caller());
        let digests = all.iter().filter(is_missing).map(|it| Bytes::copy_from_slice(&it.0));
        let (digests, blobs, key) = (digests.collect(), self.0.blobs.clone(), access.engine_key());
        let received = match all[..] {
            [only] => run_blocking(move || Ok(blobs.received(&key, &only))).await?,
            _ => 0,
        };
        Ok(Response::new(v1::MissingReply { digests, received }))
    }

    async fn put(&self, request: Request<Streaming<v1::PutChunk>>) -> RpcResult<v1::PutReply> {
        let access = Access::of(&request)?;
        let from = link::peer(&request)?.addr.ip();
        let (mut chunks, timeout) = (request.into_inner(), self.0.config.limits.request_time);
        let Some(v1::PutChunk { head: Some(head), data }) =
            next_chunk(&mut chunks, timeout).await?
        else {
            return Err(Status::invalid_argument(
                "the upload does not start with the file's checksum and size",
            ));
        };
        let digest = convert::digest("head.digest", &head.digest).map_err(status::wire)?;
        let is_confidential = blob_access::is_confidential(&self.0, &access, head.confidential);
        let uploader = Uploader { key: access.key, from, is_tab: false, is_confidential };
        let mut upload =
            Upload::begin(&self.0, uploader, digest, head.size_bytes, head.offset).await?;
        let mut buffer = vec![data];
        let end = loop {
            match next_chunk(&mut chunks, timeout).await {
                Ok(Some(chunk)) => buffer.push(chunk.data),
                end => break end,
            }
            if buffer.iter().map(Bytes::len).sum::<usize>() >= WRITE_BYTES {
                upload = upload.write(std::mem::take(&mut buffer)).await?;
            }
        };
        // What has arrived before an interruption need not be sent again.
        upload = upload.write(buffer).await?;
        end?;
        upload.finish(&self.0).await?;
        Ok(Response::new(v1::PutReply {}))
    }

    type GetStream = StatusStream<v1::GetChunk>;

    async fn get(&self, request: Request<v1::GetRequest>) -> RpcResult<Self::GetStream> {
        let access = Access::of(&request)?;
        let v1::GetRequest { digest, offset, length } = request.into_inner();
        let digest = convert::digest("digest", &digest).map_err(status::wire)?;
        blob_access::check_read(&self.0, &access, digest).await?;
        let chunks = stream_blob(&self.0.blobs, digest, offset, length).await?;
        Ok(Response::new(Box::pin(chunks.map_ok(|data| v1::GetChunk { data }))))
    }
}

/// Streams a range of a blob in chunks. A `length` of 0 means to the end.
pub(crate) async fn stream_blob(
    blobs: &Blobs,
    digest: Digest,
    offset: u64,
    length: u64,
) -> Result<StatusStream<Bytes>, Status> {
    let reader = read_blob(blobs, digest, move |blobs| blobs.read(&digest, offset, length)).await?;
    Ok(Box::pin(stream::try_unfold(reader, |mut reader: BlobReader| {
        run_blocking(move || {
            Ok(reader.next_piece(CHUNK_BYTES_MAX)?.map(|chunk| (Bytes::from(chunk), reader)))
        })
    })))
}

async fn next_chunk(
    stream: &mut Streaming<v1::PutChunk>,
    timeout: Duration,
) -> Result<Option<v1::PutChunk>, Status> {
    let next = tokio::time::timeout(timeout, stream.message()).await;
    let chunk = next.map_err(|_elapsed| Status::deadline_exceeded("the upload timed out"))??;
    let size = chunk.as_ref().map_or(0, |chunk| chunk.data.len());
    if size > CHUNK_BYTES_MAX {
        let message =
            format!("a chunk of the upload has {size} bytes, but the limit is {CHUNK_BYTES_MAX}");
        return Err(Status::invalid_argument(message));
    }
    Ok(chunk)
}
