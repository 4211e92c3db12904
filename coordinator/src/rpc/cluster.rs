//! The service `Cluster`: the links of other coordinators to the leader.

use std::sync::Arc;

use futures_util::stream::BoxStream;
use manyhands_proto::v1;
use tonic::{Request, Response, Status, Streaming};

use super::{RpcResult, Shared};
use crate::cluster;

#[derive(Debug)]
pub(super) struct ClusterService(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::cluster_server::Cluster for ClusterService {
    type ForwardStream = BoxStream<'static, Result<v1::ClusterFrame, Status>>;

    async fn forward(
        &self,
        request: Request<Streaming<v1::ClusterFrame>>,
    ) -> RpcResult<Self::ForwardStream> {
        // No role is enough: the engine trusts these commands as it trusts its own services.
        if self.0.callers.key(&request)? != self.0.identity.public_key() {
            return Err(Status::permission_denied("this is for coordinators of the same grid"));
        }
        let cluster = self.0.cluster.as_ref();
        let cluster = cluster.ok_or_else(|| Status::failed_precondition("it is in no cluster"))?;
        cluster::accept(cluster, request.into_inner()).await.map(Response::new)
    }
}
