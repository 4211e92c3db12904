//! The way from a key to the site.

use std::sync::Arc;

use manyhands_core::store::Store as _;
use manyhands_proto::v1;
use tonic::{Request, Response};

use super::callers::engine_key;
use super::{RpcResult, Shared, status};
use crate::clock;

/// The service `Site`.
#[derive(Debug)]
pub(super) struct Site(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::site_server::Site for Site {
    async fn login(&self, request: Request<v1::LoginRequest>) -> RpcResult<v1::LoginReply> {
        let key = self.0.callers.member(&request).await?;
        let account = self.0.reader.read(move |store| store.account(&engine_key(key)));
        let is_invited = account.await.map_err(status::engine)?.is_some();
        let link =
            self.0.sessions.link(key, is_invited, clock::now()).await.map_err(status::session)?;
        Ok(Response::new(v1::LoginReply { link }))
    }
}
