//! Completes the removals and merges of accounts that can no longer be undone.

use std::sync::Arc;

use manyhands_core::api::command::Command;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::host::Host;
use manyhands_core::store::Store as _;
use manyhands_proto::identity::PublicKey;
use tonic::Status;

use super::personal_data;
use crate::clock;
use crate::shared::Shared;

/// Runs until dropped, as often as the sweep of blobs.
pub(crate) async fn complete_account_changes(shared: Arc<Shared>) {
    loop {
        if shared.is_leader()
            && let Err(error) = complete_due(&shared).await
        {
            tracing::error!(%error, "cannot complete removals and merges of accounts; will retry");
        }
        tokio::time::sleep(shared.config.blobs.sweep).await;
    }
}

async fn complete_due(shared: &Shared) -> Result<(), Status> {
    let now = clock::engine::now();
    let mut after = None;
    loop {
        let page = shared.read(move |store| store.hosts(after, PAGE_MAX)).await?;
        for host in page.iter().filter(|host| host.pending().is_some_and(|it| it.due_at <= now)) {
            complete(shared, host).await?;
        }
        after = page.get(PAGE_MAX - 1).map(|host| host.id);
        if after.is_none() {
            return Ok(());
        }
    }
}

async fn complete(shared: &Shared, host: &Host) -> Result<(), Status> {
    if host.is_removed() {
        let key = PublicKey::from_bytes(host.key.as_bytes());
        let key = key.map_err(|error| Status::internal(error.to_string()))?;
        return personal_data::erase(shared, key).await.map(drop);
    }
    // A refused merge stays pending, such as during a dispute.
    Ok(shared.engine.call(Command::CompleteMerge(host.id)).await.map(drop)?)
}
