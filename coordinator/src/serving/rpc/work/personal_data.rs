//! Exports and erases (`Forget`) a host's personal data. A caller can access only the host of its
//! own key.

use manyhands_core::api::command::{Command, Forget};
use manyhands_core::api::reply::Reply;
use manyhands_core::internal::{DataExportAnswer, DataExportQuery};
use manyhands_core::store::Store as _;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use manyhands_site::departed_volunteers;
use tonic::Status;

use crate::auth::engine_key;
use crate::shared::{Shared, unexpected_reply};

pub(super) async fn export(shared: &Shared, key: PublicKey) -> Result<v1::KeptReply, Status> {
    let DataExportAnswer(data) = shared.query(DataExportQuery(engine_key(key))).await? else {
        return Err(unexpected_reply());
    };
    let connected = shared.hub.is_connected(data.host.id);
    let host = data.host.id;
    let owner = data.host.owner();
    let mut reply = v1::KeptReply { addresses: shared.peers.addresses(key), ..(*data).into() };
    if let Some(host) = &mut reply.host {
        host.connected = connected;
    }
    let profile = shared.community.profile(owner).await?;
    (reply.site_name, reply.team) = (profile.name, profile.team);
    (reply.computer_name, reply.is_listed) = shared.community.computer(host).await?;
    Ok(reply)
}

/// Erases the host's data from the store, from memory and from the community database.
pub(crate) async fn erase(shared: &Shared, key: PublicKey) -> Result<v1::ForgetReply, Status> {
    let reply = shared.execute(Command::Forget(Forget { key: engine_key(key) })).await?;
    let Reply::Forgotten { host, is_new } = reply else { return Err(unexpected_reply()) };
    shared.peers.leave(key);
    let departed = shared
        .read(move |store| departed_volunteers(store, store.host(host)?.map(|it| it.owner())));
    shared.community.erase_profiles(departed.await?).await?;
    shared.community.erase_computer(host).await?;
    if is_new {
        tracing::info!(%host, "erased a host's data at its owner's request");
    }
    Ok(v1::ForgetReply { host: host.0, was_forgotten: !is_new })
}
