//! The `Transfers` service: presigned URLs for direct transfers to and from the bucket.

use std::io;
use std::sync::Arc;

use manyhands_core::internal::access::rules;
use manyhands_proto::{convert, v1};
use tokio::runtime::Handle;
use tonic::{Request, Response, Status};

use super::access::Access;
use super::blob_access;
use super::types::RpcResult;
use crate::shared::{Shared, run_transfer, status};
use crate::storage::blobs::{BlobError, Remote};

#[derive(Debug)]
pub(super) struct Transfers(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::transfers_server::Transfers for Transfers {
    async fn presign_get(
        &self,
        request: Request<v1::PresignGetRequest>,
    ) -> RpcResult<v1::Presigned> {
        let access = Access::of(&request)?;
        let digest = convert::digest("digest", &request.get_ref().digest).map_err(status::wire)?;
        blob_access::check_read(&self.0, &access, digest).await?;
        let url = self.with_bucket(&access, move |remote| remote.presign_get(&digest)).await?;
        Ok(Response::new(v1::Presigned { url: url.unwrap_or_default(), upload: String::new() }))
    }

    async fn presign_put(&self, request: Request<v1::PutHead>) -> RpcResult<v1::Presigned> {
        let access = Access::of(&request)?;
        let v1::PutHead { digest, size_bytes, .. } = request.into_inner();
        let digest = convert::digest("digest", &digest).map_err(status::wire)?;
        self.0.blobs.check_size(size_bytes).map_err(status::blob)?;
        self.0.blobs.check_writable().map_err(status::blob)?;
        let signed =
            self.with_bucket(&access, move |remote| remote.presign_put(digest, size_bytes)).await?;
        let (url, upload) = signed.unwrap_or_default();
        Ok(Response::new(v1::Presigned { url, upload }))
    }

    async fn finish_put(&self, request: Request<v1::FinishPutRequest>) -> RpcResult<v1::PutReply> {
        let access = Access::of(&request)?;
        self.0.blobs.check_writable().map_err(status::blob)?;
        let v1::FinishPutRequest { upload, confidential } = request.into_inner();
        let is_confidential = blob_access::is_confidential(&self.0, &access, confidential);
        let (shared, key) = (Arc::clone(&self.0), access.engine_key());
        let record = move |digest| {
            let recorded = blob_access::record_upload(&shared, key, vec![digest], is_confidential);
            Ok(Handle::current().block_on(recorded).map_err(io::Error::other)?)
        };
        let finish = move |remote: &Remote| remote.finish_put(&upload, record).map(Some);
        match self.with_bucket(&access, finish).await? {
            Some(true) => Ok(Response::new(v1::PutReply {})),
            _ => Err(Status::invalid_argument(
                "the uploaded file is missing or damaged: send it again",
            )),
        }
    }
}

impl Transfers {
    /// Calls the bucket if direct transfers are enabled and the caller is a scientist. Hosts are
    /// excluded: anybody may be able to enrol one, and a URL cannot limit an upload's size.
    async fn with_bucket<T: Send + 'static>(
        &self,
        access: &Access,
        call: impl FnOnce(&Remote) -> Result<Option<T>, BlobError> + Send + 'static,
    ) -> Result<Option<T>, Status> {
        if !self.0.config.blobs.presign || !access.grant.caller().may(rules::SUBMIT) {
            return Ok(None);
        }
        let blobs = self.0.blobs.clone();
        let permit = blobs.write_permit(0).await;
        run_transfer(permit, move || blobs.remote().map_or(Ok(None), call)).await
    }
}
