//! Handles a tab's calls, which replace the gRPC methods that a worker uses besides its stream.

use std::collections::VecDeque;
use std::net::IpAddr;
use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::host::browser::TRANSFER_BYTES_MAX;
use manyhands_core::internal::access::Object;
use manyhands_core::store::Store as _;
use manyhands_proto::browser::PART_BYTES_MAX;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::tab_call::Request;
use manyhands_proto::{convert, v1};
use prost::Message as _;
use tonic::Status;

use crate::auth::engine_key;
use crate::clock;
use crate::serving::rpc::access::Access;
use crate::serving::rpc::blob_access;
use crate::serving::rpc::uploads::{Upload, Uploader};
use crate::serving::rpc::work::{inputs, personal_data};
use crate::shared::{Shared, read_blob, status};

/// The maximum number of unfinished uploads per tab. A new one evicts the oldest.
const UPLOADS_MAX: usize = 4;

pub(super) struct Calls {
    shared: Arc<Shared>,
    key: PublicKey,
    from: IpAddr,
    /// Unfinished uploads, keyed by digest and by the offset of the next part.
    uploads: VecDeque<((Digest, u64), Upload)>,
}

impl Calls {
    pub(super) fn new(shared: Arc<Shared>, key: PublicKey, from: IpAddr) -> Self {
        Self { shared, key, from, uploads: VecDeque::new() }
    }

    pub(super) async fn handle(&mut self, request: Option<Request>) -> Result<Vec<u8>, Status> {
        let (shared, key) = (Arc::clone(&self.shared), self.key);
        let request = request.ok_or_else(|| Status::invalid_argument("request: is missing"))?;
        let access = Access::request(&shared, key, name(&request)).await?;
        match request {
            Request::Get(range) => self.get(&access, range).await,
            Request::Put(part) => self.put(part).await.map(|()| Vec::new()),
            Request::Inputs(page) => {
                Ok(inputs::page(&shared, &access, page).await?.encode_to_vec())
            }
            Request::Login(_) => Ok(self.login().await?.encode_to_vec()),
            Request::Kept(_) => Ok(personal_data::export(&shared, key).await?.encode_to_vec()),
        }
    }

    /// Anybody can open a tab, so only one that has earned credit may sign in.
    async fn login(&mut self) -> Result<v1::LoginReply, Status> {
        let key = engine_key(self.key);
        let host = self.shared.read(move |store| store.host_by_key(&key)).await?;
        if host.is_none_or(|host| host.credit.0 == 0) {
            return Err(Status::failed_precondition("this tab has not earned credit yet"));
        }
        Ok(v1::LoginReply { link: self.shared.sessions.link(self.key, false, clock::now()).await? })
    }

    async fn put(&mut self, part: v1::BlobPart) -> Result<(), Status> {
        let v1::PutHead { digest, size_bytes, .. } = part.head.unwrap_or_default();
        let digest = convert::digest("head.digest", &digest).map_err(status::wire)?;
        if size_bytes > TRANSFER_BYTES_MAX || part.data.len() > PART_BYTES_MAX {
            return Err(Status::invalid_argument("the output is too large for a browser"));
        }
        let position = self.uploads.iter().position(|(next, _)| *next == (digest, part.offset));
        let upload = match position.and_then(|index| self.uploads.remove(index)) {
            Some((_, upload)) => upload,
            None if part.offset == 0 => {
                let uploader = Uploader {
                    key: self.key,
                    from: self.from,
                    is_tab: true,
                    is_confidential: false,
                };
                Upload::begin(&self.shared, uploader, digest, size_bytes, None).await?
            }
            None => return Err(Status::aborted("the upload was interrupted: start it again")),
        };
        let next = part.offset + part.data.len() as u64;
        let upload = upload.write(vec![part.data]).await?;
        if next >= size_bytes {
            return upload.finish(&self.shared).await;
        }
        self.uploads.truncate(UPLOADS_MAX - 1);
        self.uploads.push_front(((digest, next), upload));
        Ok(())
    }

    async fn get(&mut self, access: &Access, range: v1::GetRequest) -> Result<Vec<u8>, Status> {
        let digest = convert::digest("digest", &range.digest).map_err(status::wire)?;
        if !(1..=PART_BYTES_MAX as u64).contains(&range.length) {
            return Err(Status::invalid_argument(format!(
                "a browser tab must request between 1 and {PART_BYTES_MAX} bytes at a time"
            )));
        }
        let is_leased = blob_access::is_leased(&self.shared, access, &digest).await?;
        access.grant.check(Object::Unit { is_leased }).map_err(|_denial| {
            Status::permission_denied("a browser may read only its own units' files")
        })?;
        read_blob(&self.shared.blobs, digest, move |blobs| {
            let (mut reader, mut bytes) =
                (blobs.read(&digest, range.offset, range.length)?, Vec::new());
            while let Some(piece) = reader.next_piece(PART_BYTES_MAX)? {
                bytes.extend_from_slice(&piece);
            }
            Ok(bytes)
        })
        .await
    }
}

/// A call's name in the access table.
fn name(request: &Request) -> &'static str {
    match request {
        Request::Get(_) => "Tab/Get",
        Request::Put(_) => "Tab/Put",
        Request::Inputs(_) => "Tab/Inputs",
        Request::Login(_) => "Tab/Login",
        Request::Kept(_) => "Tab/Kept",
    }
}
