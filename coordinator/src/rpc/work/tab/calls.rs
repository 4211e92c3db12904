//! Answers a tab's calls, which stand in for the gRPC methods beside a worker's stream.

use std::collections::VecDeque;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::host::browser::TRANSFER_BYTES_MAX;
use manyhands_core::store::Store as _;
use manyhands_proto::browser::PART_BYTES_MAX;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::tab_call::Request;
use manyhands_proto::{convert, v1};
use prost::Message as _;
use tonic::Status;

use crate::blobs::Incoming;
use crate::rpc::blobs::{finish, reading};
use crate::rpc::work::{forgetting, inputs};
use crate::rpc::{Shared, engine_key, off_runtime, status};

/// Unfinished uploads of one tab. Another one replaces the oldest.
const UPLOADS_MAX: usize = 4;

pub(super) struct Calls {
    shared: Arc<Shared>,
    key: PublicKey,
    /// Each with its digest and the offset of its next part.
    uploads: VecDeque<((Digest, u64), Incoming)>,
}

impl Calls {
    pub(super) fn new(shared: Arc<Shared>, key: PublicKey) -> Self {
        Self { shared, key, uploads: VecDeque::new() }
    }

    pub(super) async fn answer(&mut self, request: Option<Request>) -> Result<Vec<u8>, Status> {
        let (shared, key) = (Arc::clone(&self.shared), self.key);
        match request.ok_or_else(|| Status::invalid_argument("request: is missing"))? {
            Request::Get(range) => get(&shared, range).await,
            Request::Put(part) => self.put(part).await.map(|()| Vec::new()),
            Request::Inputs(page) => {
                Ok(inputs::page(&shared, engine_key(key), page).await?.encode_to_vec())
            }
            Request::Kept(_) => Ok(forgetting::kept(&shared, key).await?.encode_to_vec()),
        }
    }

    async fn put(&mut self, part: v1::BlobPart) -> Result<(), Status> {
        let v1::PutHead { digest, size_bytes } = part.head.unwrap_or_default();
        let digest = convert::digest("head.digest", &digest).map_err(status::wire)?;
        if size_bytes > TRANSFER_BYTES_MAX || part.data.len() > PART_BYTES_MAX {
            return Err(Status::invalid_argument("the output is too large for a browser"));
        }
        let known = self.uploads.iter().position(|(next, _)| *next == (digest, part.offset));
        let mut incoming = match known.and_then(|at| self.uploads.remove(at)) {
            Some((_, incoming)) => incoming,
            None if part.offset == 0 => self.begin(digest, size_bytes).await?,
            None => return Err(Status::aborted("offset: no upload has reached it")),
        };
        let next = part.offset + part.data.len() as u64;
        let incoming = off_runtime(move || incoming.write(&part.data).map(|()| incoming)).await?;
        if next >= size_bytes {
            return finish(&self.shared.blobs, incoming).await;
        }
        self.uploads.truncate(UPLOADS_MAX - 1);
        self.uploads.push_front(((digest, next), incoming));
        Ok(())
    }

    /// Anybody can be a tab, so only one with a lease may store blobs.
    async fn begin(&mut self, digest: Digest, size_bytes: u64) -> Result<Incoming, Status> {
        let key = engine_key(self.key);
        let host = self.shared.reader.read(move |store| store.host_by_key(&key)).await;
        if host.map_err(status::engine)?.is_none_or(|host| host.leases.is_empty()) {
            return Err(Status::failed_precondition("a tab needs a lease to upload"));
        }
        let blobs = self.shared.blobs.clone();
        off_runtime(move || blobs.begin(digest, size_bytes)).await
    }
}

async fn get(shared: &Shared, range: v1::GetRequest) -> Result<Vec<u8>, Status> {
    let digest = convert::digest("digest", &range.digest).map_err(status::wire)?;
    if !(1..=PART_BYTES_MAX as u64).contains(&range.length) {
        return Err(Status::invalid_argument(format!("length: must be 1 to {PART_BYTES_MAX}")));
    }
    reading(&shared.blobs, digest, move |blobs| {
        let (mut reader, mut bytes) =
            (blobs.read(&digest, range.offset, range.length)?, Vec::new());
        while let Some(piece) = reader.next_piece(PART_BYTES_MAX)? {
            bytes.extend_from_slice(&piece);
        }
        Ok(bytes)
    })
    .await
}
