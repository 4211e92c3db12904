//! The `Peers` service, through which workers fetch pieces of large blobs.

use std::sync::Arc;

use manyhands_proto::v1;
use manyhands_swarm::{ExchangeStream, IncomingStream};
use tonic::{Request, Status, Streaming};

use super::access::Access;
use super::blob_access;
use super::types::RpcResult;
use crate::shared::{Shared, status};

#[derive(Debug)]
pub(super) struct PeerService(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::peers_server::Peers for PeerService {
    type ExchangeStream = ExchangeStream;

    async fn exchange(
        &self,
        request: Request<Streaming<v1::PeerMessage>>,
    ) -> RpcResult<ExchangeStream> {
        let Self(shared) = self;
        let Some(origin) = &shared.origin else {
            return Err(Status::unimplemented(
                "peer-to-peer downloads are off on this coordinator",
            ));
        };
        let access = Access::of(&request)?;
        let opening = IncomingStream::read(request).await?;
        blob_access::check_read(shared, &access, opening.digest()).await?;
        origin.admit(opening).await.map_err(status::origin)?
    }
}
