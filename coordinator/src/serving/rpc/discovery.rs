//! The `Tracker` and `Whereabouts` services: the addresses of hosts and of coordinators.

use std::net::IpAddr;
use std::sync::Arc;

use bytes::Bytes;
use manyhands_net::link;
use manyhands_proto::{peer, v1};
use tonic::{Request, Response, Status};

use super::access::Access;
use super::types::RpcResult;
use crate::shared::Shared;

#[derive(Debug)]
pub(super) struct Discovery(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::tracker_server::Tracker for Discovery {
    async fn register(
        &self,
        request: Request<v1::RegisterRequest>,
    ) -> RpcResult<v1::RegisterReply> {
        let Self(shared) = self;
        let caller = Access::of(&request)?.key;
        let from = link::peer(&request)?.addr.ip().to_canonical();
        let record = match request.into_inner().record {
            None => None,
            Some(record) => {
                let invalid =
                    |error: peer::RecordError| Status::invalid_argument(error.to_string());
                let signed = peer::open(record).map_err(invalid)?;
                Some(shared.peers.register(&shared.identity, caller, signed, from).await?.into())
            }
        };
        let coordinators = shared.coordinators().map(Into::into);
        Ok(Response::new(v1::RegisterReply { record, ip: octets(from), coordinators }))
    }
}

#[tonic::async_trait]
impl v1::whereabouts_server::Whereabouts for Discovery {
    /// Serves the record to scientists. Hosts get it on their stream.
    async fn coordinators(
        &self,
        request: Request<v1::CoordinatorsRequest>,
    ) -> RpcResult<v1::CoordinatorsReply> {
        let Self(shared) = self;
        let v1::CoordinatorsRequest { project, seq } = request.into_inner();
        let record = shared.coordinators().filter(|signed| {
            let is_same_project =
                project.is_empty() || project == signed.record.project().0.as_slice();
            is_same_project && signed.record.seq() > seq
        });
        Ok(Response::new(v1::CoordinatorsReply { record: record.map(Into::into) }))
    }
}

fn octets(ip: IpAddr) -> Bytes {
    match ip {
        IpAddr::V4(ip) => Bytes::copy_from_slice(&ip.octets()),
        IpAddr::V6(ip) => Bytes::copy_from_slice(&ip.octets()),
    }
}
