//! Discovers workers on the local network by mDNS.

use std::sync::Arc;
use std::time::Duration;

use manyhands_core::peer::{PeerAddress, Reach};
use manyhands_net::mdns::{Announcement, LanError, LanHost, Role, Search};

use super::state::{PeerState, key};
use crate::clock;

/// The search restarts at this interval, because sightings expire unless they are repeated.
const SEARCH_INTERVAL: Duration = Duration::from_secs(30 * 60);

/// Announces this worker and records others' announcements, until the future is dropped.
pub(super) async fn run(shared: Arc<PeerState>, port: u16) {
    let announcement = Announcement::new(shared.identity.public_key(), Role::Worker, port);
    if let Err(error) = &announcement {
        tracing::debug!(%error, "cannot announce this worker on the local network");
    }
    loop {
        let result = tokio::time::timeout(SEARCH_INTERVAL, search(&shared)).await;
        if let Ok(Err(error)) = result {
            tracing::debug!(%error, "cannot search the local network for workers");
            tokio::time::sleep(SEARCH_INTERVAL).await;
        }
    }
}

async fn search(shared: &PeerState) -> Result<(), LanError> {
    let mut search = Search::new()?;
    while let Some(peer) = search.next().await {
        if peer.role == Role::Worker {
            add_peer(shared, &peer);
        }
    }
    Ok(())
}

/// Records a worker under its lowest local address.
fn add_peer(shared: &PeerState, peer: &LanHost) {
    let addresses =
        peer.addresses.iter().filter_map(|it| PeerAddress::new(it.ip(), it.port()).ok());
    let local = addresses.filter(|address| address.reach() < Reach::PUBLIC).min();
    let Some(address) = local else { return };
    if let Err(reason) = shared.table().insert_announcement(key(&peer.key), address, clock::now()) {
        tracing::debug!(key = %peer.key, %reason, "ignoring a worker on the local network");
    }
}
