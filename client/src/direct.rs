//! Transfers large blobs directly to and from the coordinator's bucket, by presigned URLs.
//!
//! This is only a shortcut. If it is not offered or fails, the caller goes through the coordinator.

use std::error::Error;
use std::time::Duration;

use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use manyhands_core::base::digest::Digest;
use manyhands_net::link;
use manyhands_proto::v1;
use manyhands_proto::v1::transfers_client::TransfersClient;
use reqwest::header::{CONTENT_LENGTH, RANGE};
use reqwest::{Body, Client, ClientBuilder, Response, StatusCode, redirect};

/// Smaller blobs are not worth another connection.
pub(crate) const BYTES_MIN: u64 = 8 << 20;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a download may be silent.
const READ_TIMEOUT: Duration = Duration::from_secs(60);

/// An upload may take this long, and a second more for each [`SLOWEST_BYTES_PER_S`].
const WRITE_TIMEOUT: Duration = Duration::from_secs(120);
const SLOWEST_BYTES_PER_S: u64 = 100_000;

pub(crate) type Transfers = TransfersClient<link::Channel>;

fn http() -> ClientBuilder {
    // Another part of this process may have installed it already.
    drop(rustls::crypto::ring::default_provider().install_default());
    Client::builder().connect_timeout(CONNECT_TIMEOUT).redirect(redirect::Policy::none())
}

/// Starts to read a blob from `offset`. The caller verifies what arrives.
pub(crate) async fn get(mut transfers: Transfers, digest: Digest, offset: u64) -> Option<Response> {
    let request = v1::PresignGetRequest { digest: Bytes::copy_from_slice(&digest.0) };
    let signed = offered(transfers.presign_get(request).await)?;
    let client = http().read_timeout(READ_TIMEOUT).build().map_err(log).ok()?;
    let response = client.get(signed.url).header(RANGE, format!("bytes={offset}-")).send().await;
    let response = response.and_then(Response::error_for_status).map_err(log).ok()?;
    let is_whole = offset == 0 && response.status() == StatusCode::OK;
    (is_whole || response.status() == StatusCode::PARTIAL_CONTENT).then_some(response)
}

/// Uploads a blob. `Some` means that the coordinator has verified and stored it.
pub(crate) async fn put(
    mut transfers: Transfers,
    head: v1::PutHead,
    chunks: impl Stream<Item = v1::PutChunk> + Send + 'static,
) -> Option<()> {
    let size_bytes = head.size_bytes;
    let v1::Presigned { url, upload } = offered(transfers.presign_put(head).await)?;
    let timeout = WRITE_TIMEOUT + Duration::from_secs(size_bytes / SLOWEST_BYTES_PER_S);
    let client = http().timeout(timeout).build().map_err(log).ok()?;
    let body = Body::wrap_stream(chunks.map(|chunk| Ok::<_, std::io::Error>(chunk.data)));
    let response = client.put(url).header(CONTENT_LENGTH, size_bytes).body(body).send().await;
    response.and_then(Response::error_for_status).map_err(log).ok()?;
    transfers.finish_put(v1::FinishPutRequest { upload }).await.ok().map(drop)
}

/// Coordinators of earlier releases do not know the call.
fn offered(reply: tonic::Result<tonic::Response<v1::Presigned>>) -> Option<v1::Presigned> {
    reply.ok().map(tonic::Response::into_inner).filter(|signed| !signed.url.is_empty())
}

/// The URL is left out, because it grants access.
fn log(error: reqwest::Error) {
    let error = error.without_url();
    tracing::info!(%error, cause = ?error.source(), "the transfer goes through the coordinator");
}
