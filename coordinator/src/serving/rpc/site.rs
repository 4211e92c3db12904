//! The `Site` service, which gives a member a sign-in link for the website.

use std::sync::Arc;

use manyhands_core::store::Store as _;
use manyhands_proto::v1;
use tonic::{Request, Response};

use super::types::RpcResult;
use crate::auth::engine_key;
use crate::clock;
use crate::shared::Shared;

#[derive(Debug)]
pub(super) struct Site(pub(super) Arc<Shared>);

#[tonic::async_trait]
impl v1::site_server::Site for Site {
    async fn login(&self, request: Request<v1::LoginRequest>) -> RpcResult<v1::LoginReply> {
        let key = self.0.callers.member(&request).await?;
        let account = self.0.read(move |store| store.account(&engine_key(key)));
        let is_scientist = account.await?.is_some();
        let link = self.0.sessions.link(key, is_scientist, clock::now()).await?;
        Ok(Response::new(v1::LoginReply { link }))
    }
}
