//! Transfers large blobs directly to and from the coordinator's bucket, by presigned URLs.
//!
//! This is an optimisation. If it is unavailable or fails, the coordinator transfers the blob.

use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use manyhands_core::base::digest::Digest;
use manyhands_net::internal::crypto_provider;
use manyhands_net::link;
use manyhands_proto::v1;
use manyhands_proto::v1::transfers_client::TransfersClient;
use reqwest::header::{CONTENT_LENGTH, RANGE};
use reqwest::{Body, Client, ClientBuilder, Response, StatusCode, redirect};

/// Smaller blobs are not worth another connection.
pub(crate) const BYTES_MIN: u64 = 8 << 20;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// Longest wait for the next bytes of a download.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// An upload's timeout is this, plus one second for every [`SLOWEST_BYTES_PER_S`] bytes.
const WRITE_TIMEOUT: Duration = Duration::from_secs(120);
const SLOWEST_BYTES_PER_S: u64 = 100_000;

pub(crate) type Transfers = TransfersClient<link::Channel>;

fn client_builder() -> ClientBuilder {
    // Another part of this process may have installed the crypto provider already.
    drop(crypto_provider().install_default());
    Client::builder().connect_timeout(CONNECT_TIMEOUT).redirect(redirect::Policy::none())
}

/// Starts to read a blob from `offset`. The caller verifies what arrives.
pub(crate) async fn get(mut transfers: Transfers, digest: Digest, offset: u64) -> Option<Response> {
    let request = v1::PresignGetRequest { digest: Bytes::copy_from_slice(&digest.0) };
    let presigned = presigned_url(transfers.presign_get(request).await)?;
    let client = client_builder().read_timeout(READ_TIMEOUT).build().map_err(log_failure).ok()?;
    let response = client.get(presigned.url).header(RANGE, format!("bytes={offset}-")).send().await;
    let response = response.and_then(Response::error_for_status).map_err(log_failure).ok()?;
    let is_complete = offset == 0 && response.status() == StatusCode::OK;
    (is_complete || response.status() == StatusCode::PARTIAL_CONTENT).then_some(response)
}

/// Uploads a blob. `Some` means that the coordinator has verified and stored it.
pub(crate) async fn upload(
    mut transfers: Transfers,
    head: v1::PutHead,
    chunks: impl Stream<Item = v1::PutChunk> + Send + 'static,
) -> Option<()> {
    let v1::PutHead { size_bytes, confidential, .. } = head;
    let v1::Presigned { url, upload } = presigned_url(transfers.presign_put(head).await)?;
    let timeout = WRITE_TIMEOUT + Duration::from_secs(size_bytes / SLOWEST_BYTES_PER_S);
    let client = client_builder().timeout(timeout).build().map_err(log_failure).ok()?;
    let body = Body::wrap_stream(chunks.map(|chunk| Ok::<_, std::io::Error>(chunk.data)));
    let response = client.put(url).header(CONTENT_LENGTH, size_bytes).body(body).send().await;
    response.and_then(Response::error_for_status).map_err(log_failure).ok()?;
    transfers.finish_put(v1::FinishPutRequest { upload, confidential }).await.ok().map(drop)
}

/// `None` if the coordinator offers no URL. Earlier releases do not implement the RPC.
fn presigned_url(reply: tonic::Result<tonic::Response<v1::Presigned>>) -> Option<v1::Presigned> {
    reply.ok().map(tonic::Response::into_inner).filter(|presigned| !presigned.url.is_empty())
}

/// Logs a failed transfer without its URL, which grants access.
fn log_failure(error: reqwest::Error) {
    let error = error.without_url();
    let cause = error.source();
    tracing::info!(%error, ?cause, "direct S3 transfer failed; retrying through the coordinator");
}
