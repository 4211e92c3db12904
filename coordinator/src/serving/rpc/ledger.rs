//! The `Ledger` service. Every member may read the ledger, since it identifies hosts and volunteers
//! only by number.

use std::sync::Arc;

use bytes::Bytes;
use manyhands_core::query::{Answer, Query};
use manyhands_core::store::Store as _;
use manyhands_proto::{document, v1};
use tonic::{Request, Response, Status};

use super::types::{RpcResult, page_size};
use crate::shared::{Shared, unexpected_reply};

#[derive(Debug)]
pub(super) struct Ledger(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::ledger_server::Ledger for Ledger {
    async fn rows(
        &self,
        request: Request<v1::LedgerRowsRequest>,
    ) -> RpcResult<v1::LedgerRowsReply> {
        let v1::LedgerRowsRequest { skip, limit } = request.into_inner();
        let query = Query::Ledger { skip, limit: page_size(limit) };
        let answer = self.0.query(query).await?;
        let Answer::Ledger(rows) = answer else { return Err(unexpected_reply()) };
        Ok(Response::new(v1::LedgerRowsReply { rows: rows.into_iter().map(Into::into).collect() }))
    }

    async fn head(
        &self,
        _request: Request<v1::LedgerHeadRequest>,
    ) -> RpcResult<v1::LedgerHeadReply> {
        let head = self.0.read(|store| store.ledger_head()).await?;
        let line = document::ledger::head_line(&self.0.identity, head);
        let document = line.map_err(|error| Status::internal(error.to_string()))?;
        Ok(Response::new(v1::LedgerHeadReply { document: Bytes::from(document) }))
    }
}
