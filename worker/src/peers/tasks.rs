//! Starts and owns the background tasks of peer networking.

use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use manyhands_net::link::Channel;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;

use super::state::{PeerState, Peers};
use super::{commitments, lan, listener, register};
use crate::cache::Cache;
use crate::clock;

/// How often the address book is saved.
const SAVE_INTERVAL: Duration = Duration::from_secs(60);

impl Peers {
    /// Accepts peers and advertises this worker, until the future is dropped.
    pub(crate) async fn run(self, cache: Cache, coordinator: watch::Receiver<Option<Channel>>) {
        let Some(shared) = self.shared else { return };
        let mut tasks = JoinSet::new();
        tasks.spawn(commitments::run(Arc::clone(&shared)));
        match bind(shared.listen).await {
            Ok(listener) => spawn_server_tasks(&shared, listener, cache, coordinator, &mut tasks),
            // Downloads from peers still work, over outgoing connections.
            Err(error) => tracing::warn!(%error, "cannot accept connections from other workers"),
        }
        loop {
            tokio::time::sleep(SAVE_INTERVAL).await;
            shared.table().forget(clock::now());
            shared.save_address_book().await;
        }
    }
}

/// Spawns the tasks that need a listening port.
fn spawn_server_tasks(
    shared: &Arc<PeerState>,
    listener: TcpListener,
    cache: Cache,
    coordinator: watch::Receiver<Option<Channel>>,
    tasks: &mut JoinSet<()>,
) {
    let Ok(address) = listener.local_addr() else { return };
    tracing::info!(%address, mode = ?shared.sharing.mode, "listening for other workers");
    tasks.spawn(listener::serve(Arc::clone(shared), listener, cache));
    tasks.spawn(register::run(Arc::clone(shared), address, coordinator));
    if !address.ip().is_loopback() {
        tasks.spawn(lan::run(Arc::clone(shared), address.port()));
    }
}

async fn bind(address: SocketAddr) -> std::io::Result<TcpListener> {
    match TcpListener::bind(address).await {
        // The system may lack IPv6.
        Err(_) if address.ip() == Ipv6Addr::UNSPECIFIED => {
            TcpListener::bind((Ipv4Addr::UNSPECIFIED, address.port())).await
        }
        result => result,
    }
}
