//! Runs blob store operations on blocking threads, and converts their errors to gRPC statuses.

use std::collections::BTreeMap;

use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, decode_manifest};
use tonic::Status;

use super::status::{self, unexpected_reply};
use crate::storage::blobs::{BlobError, Blobs, Permit};

pub(crate) async fn run_blocking<T: Send + 'static>(
    task: impl FnOnce() -> Result<T, BlobError> + Send + 'static,
) -> Result<T, Status> {
    let result = tokio::task::spawn_blocking(task).await;
    result.map_err(|_panicked| unexpected_reply())?.map_err(status::blob)
}

/// Runs an operation that may transfer a blob to or from the bucket, while holding its permit.
pub(crate) async fn run_transfer<T: Send + 'static>(
    permit: Result<Permit, BlobError>,
    transfer: impl FnOnce() -> Result<T, BlobError> + Send + 'static,
) -> Result<T, Status> {
    run_blocking(move || permit.and_then(|_permit| transfer())).await
}

/// Runs an operation that reads the blob `digest`.
pub(crate) async fn read_blob<T: Send + 'static>(
    blobs: &Blobs,
    digest: Digest,
    read: impl FnOnce(&Blobs) -> Result<T, BlobError> + Send + 'static,
) -> Result<T, Status> {
    let store = blobs.clone();
    run_transfer(blobs.read_permit(digest).await, move || read(&store)).await
}

pub(super) async fn read_manifest(blobs: &Blobs, digest: Digest) -> Result<Manifest, Status> {
    let bytes_max = MANIFEST_BYTES_MAX as u64;
    let read = move |blobs: &Blobs| Ok(decode_manifest(&blobs.get(&digest, bytes_max)?));
    read_blob(blobs, digest, read).await?.map_err(status::wire)
}

/// The sizes of the stored blobs among `digests`. Restarts their grace period.
pub(crate) async fn stored_sizes(
    blobs: &Blobs,
    digests: Vec<Digest>,
) -> Result<BTreeMap<Digest, u64>, Status> {
    if digests.is_empty() {
        return Ok(BTreeMap::new());
    }
    let blobs = blobs.clone();
    run_blocking(move || blobs.held(&digests)).await
}
