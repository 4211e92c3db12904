//! The `Cluster` service, through which other coordinators reach the leader. The engine fully
//! trusts these commands, so only the grid's own key may call it.

use std::sync::Arc;

use manyhands_proto::v1;
use manyhands_site::StatusStream;
use tonic::{Request, Response, Status, Streaming};

use super::types::RpcResult;
use crate::shared::Shared;

#[derive(Debug)]
pub(super) struct ClusterService(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::cluster_server::Cluster for ClusterService {
    type ForwardStream = StatusStream<v1::ClusterFrame>;

    async fn forward(
        &self,
        request: Request<Streaming<v1::ClusterFrame>>,
    ) -> RpcResult<Self::ForwardStream> {
        let standalone = || Status::failed_precondition("this coordinator is not in a cluster");
        let cluster = self.0.cluster.as_ref().ok_or_else(standalone)?;
        cluster.accept(request.into_inner()).await.map(Response::new)
    }
}
