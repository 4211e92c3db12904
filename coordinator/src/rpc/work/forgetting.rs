//! What is kept of a host, told and forgotten. Whoever asks has proved the host's key, and hears of no other.

use manyhands_core::api::command::{Command, Forget};
use manyhands_core::api::reply::Reply;
use manyhands_core::query::{Answer, Query};
use manyhands_core::store::Store as _;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1;
use tonic::Status;

use crate::community::people;
use crate::rpc::callers::engine_key;
use crate::rpc::{Shared, status};

/// What is kept of the host with this key.
pub(super) async fn kept(shared: &Shared, key: PublicKey) -> Result<v1::KeptReply, Status> {
    let query = Query::Kept(engine_key(key));
    let kept = match shared.query(query).await? {
        Answer::Kept(kept) => *kept,
        _ => return Err(status::confused()),
    };
    let connected = shared.hub.is_connected(kept.host.id);
    let owner = kept.host.volunteer;
    let mut reply = v1::KeptReply { addresses: shared.peers.addresses(key), ..kept.into() };
    if let Some(host) = &mut reply.host {
        host.connected = connected;
    }
    if let Some(community) = &shared.community {
        let profile =
            community.read(move |db| people::profile(db, owner)).await.map_err(status::engine)?;
        (reply.site_name, reply.team) = (profile.name, profile.team);
    }
    Ok(reply)
}

/// Forgets the host with this key, and what is known of it in memory only.
pub(super) async fn forget(shared: &Shared, key: PublicKey) -> Result<v1::ForgetReply, Status> {
    let forget = Command::Forget(Forget { key: engine_key(key) });
    match shared.execute(forget).await? {
        Reply::Forgotten { host, is_new } => {
            shared.callers.forget(key);
            shared.peers.leave(key);
            if let Some(community) = &shared.community {
                let lent = shared
                    .reader
                    .read(move |store| store.host(host))
                    .await
                    .map_err(status::engine)?;
                let owner = lent.map(|host| host.volunteer).into_iter().collect();
                people::forget_those_who_left(community, &shared.reader, owner)
                    .await
                    .map_err(status::engine)?;
            }
            if is_new {
                tracing::info!(%host, "a host is forgotten, as its owner asked");
            }
            Ok(v1::ForgetReply { host: host.0, was_forgotten: !is_new })
        }
        _ => Err(status::confused()),
    }
}
