//! The `Releases` service: the files of the grid's software.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::{StreamExt as _, TryStreamExt as _, stream};
use manyhands_net::http_server::visitor;
use manyhands_net::link;
use manyhands_proto::v1;
use manyhands_release::store::NotServed;
use manyhands_site::StatusStream;
use tonic::{Request, Response, Status};

use super::types::RpcResult;
use crate::shared::Shared;

#[derive(Debug)]
pub(super) struct Releases(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::releases_server::Releases for Releases {
    type GetStream = StatusStream<v1::ReleaseChunk>;

    async fn get(&self, request: Request<v1::ReleaseFileRequest>) -> RpcResult<Self::GetStream> {
        let store = Arc::clone(&self.0.releases);
        let client = visitor(link::peer(&request)?.addr.ip());
        let v1::ReleaseFileRequest { path, offset } = request.into_inner();
        let file = store.file(&path).await.map_err(|error| match error {
            NotServed::Absent => Status::not_found(error.to_string()),
            NotServed::Damaged(_) => Status::data_loss(error.to_string()),
        })?;
        let size_bytes = file.size_bytes;
        if offset > size_bytes {
            return Err(Status::out_of_range(format!("the file has only {size_bytes} bytes")));
        }
        let chunks = stream::iter([Ok(Bytes::new())])
            .chain(store.stream(&file, offset..size_bytes, client))
            .map_ok(move |data| v1::ReleaseChunk { data, size_bytes })
            .map_err(|error| Status::unavailable(format!("cannot read the file: {error}")));
        Ok(Response::new(Box::pin(chunks)))
    }
}
