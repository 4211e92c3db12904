//! The part of a worker's stream that keeps its owner informed: why it gets no work, and remote
//! control from the site.

use std::sync::Arc;

use manyhands_core::api::reply::Idle;
use manyhands_core::base::id::HostId;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use tonic::Status;

use super::session::Session;
use crate::shared::Shared;

/// Waits until the owner has a command for the host. Boxed, because few hosts need it.
pub(super) async fn command_due(shared: &Arc<Shared>, host: HostId) {
    Box::pin(shared.remote.wait_for_command(host)).await;
}

impl Session {
    /// Tells the worker why its request got no leases, if that has changed.
    pub(super) async fn send_idle_reason(&mut self, idle: Option<Idle>) -> Result<(), Status> {
        let no_work = idle.map(v1::NoWork::from).unwrap_or_default();
        if !self.owner.shows_no_work || no_work == self.owner.no_work {
            return Ok(());
        }
        self.owner.no_work = no_work.clone();
        self.send(Out::NoWork(no_work)).await
    }

    /// Stores the worker's state. A database failure is logged there, and must not stop the work.
    pub(super) async fn store_status(&mut self, status: v1::RemoteStatus) {
        self.owner.is_controlled = !status.state.is_empty();
        drop(self.shared.remote.set_status(self.host, status).await);
    }

    pub(super) async fn forward_command(&mut self) -> Result<(), Status> {
        match self.shared.remote.take_command(self.host).await {
            Ok(Some(action)) => self.send(Out::Command(v1::RemoteCommand { action })).await,
            Ok(None) | Err(_) => Ok(()),
        }
    }
}
