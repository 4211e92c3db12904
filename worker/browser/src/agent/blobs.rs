//! Moves blobs between the browser's storage and the coordinator, and verifies them.

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_core::host::browser::TRANSFER_BYTES_MAX;
use manyhands_core::worker::protocol::Failure;
use manyhands_proto::browser::PART_BYTES_MAX;
use manyhands_proto::v1;
use manyhands_proto::v1::tab_call::Request;

use super::io::{Io, host_error};
use super::resources::Blob;
use crate::envelope::Envelope;

/// Loads a blob from the cache, if it is present and intact.
pub(super) async fn load_cached(io: &Io, digest: Digest) -> Option<Blob> {
    let content = io.request("load", &digest.to_string(), Bytes::new()).await.ok()?;
    Some(Blob::new(content)).filter(|blob| blob.digest == digest)
}

/// Caches a blob if the browser has free space. It stays in memory anyway while it is needed.
pub(super) async fn store(io: &Io, content: Bytes) -> Blob {
    let blob = Blob::new(content);
    drop(io.request("store", &blob.digest.to_string(), blob.content.clone()).await);
    blob
}

pub(super) fn remove(io: &Io, blob: &Blob) {
    io.send(Envelope::new("remove", 0, &blob.digest.to_string(), Bytes::new()));
}

/// Returns a blob's content from the cache, or else downloads it from the coordinator.
pub(super) async fn fetch(io: &Io, digest: Digest, bytes: u64) -> Result<Bytes, Failure> {
    if let Some(blob) = load_cached(io, digest).await {
        return Ok(blob.content);
    }
    if bytes > TRANSFER_BYTES_MAX {
        return Err(host_error("an input is too large for a browser"));
    }
    let mut content = Vec::new();
    for offset in (0..bytes).step_by(PART_BYTES_MAX) {
        let length = (bytes - offset).min(PART_BYTES_MAX as u64);
        let request = v1::GetRequest { digest: digest.0.to_vec().into(), offset, length };
        let part = io.call(Request::Get(request)).await?;
        content.extend_from_slice(part.get(..PART_BYTES_MAX).unwrap_or(&part));
    }
    if Digest::of(&content) != digest {
        return Err(host_error(format!("the downloaded file {digest} is damaged")));
    }
    Ok(store(io, content.into()).await.content)
}

pub(super) async fn upload(io: &Io, blob: &Blob) -> Result<(), Failure> {
    let size = blob.content.len();
    let head = v1::PutHead {
        offset: None,
        confidential: false,
        digest: blob.digest.0.to_vec().into(),
        size_bytes: size as u64,
    };
    for offset in (0..size.max(1)).step_by(PART_BYTES_MAX) {
        let data = blob.content.slice(offset..size.min(offset + PART_BYTES_MAX));
        let part = v1::BlobPart { head: Some(head.clone()), offset: offset as u64, data };
        io.call(Request::Put(part)).await?;
    }
    Ok(())
}
