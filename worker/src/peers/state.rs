//! The [`Peers`] handle, and the state that the peer tasks and services share.

use std::collections::BTreeSet;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use manyhands_core::base::key::Key;
use manyhands_core::peer::{Coordinators, Reach, SignedCoordinators, Table};
use manyhands_net::internal::LanEndpoint;
use manyhands_net::link::Endpoint;
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::invite::Invite;
use manyhands_swarm::{Pacer, PeerDirectory, Settings, Swarm};
use tokio::sync::watch;
use tokio::task::spawn_blocking;
use tonic::{Response, Status};

use super::address_book;
use super::commitment_table::CommitmentTable;
use crate::clock;
use crate::config::{Mode, Sharing};

/// A handle to one project's peer networking. Clones share the same state. The default value is
/// disabled, which is used if sharing is off or the coordinator has no key to base trust on.
#[derive(Clone, Debug, Default)]
pub(crate) struct Peers {
    pub(super) shared: Option<Arc<PeerState>>,
}

/// The arguments of [`Peers::open`].
pub(crate) struct PeerOptions {
    pub(crate) sharing: Sharing,
    /// The machine-wide rate limiter for uploads to other networks.
    pub(crate) pacer: Arc<Pacer>,
    /// The stored coordinator record. Without one, the coordinator's key serves as the project's.
    pub(crate) record: Option<SignedCoordinators>,
    pub(crate) address_book: PathBuf,
}

#[derive(Debug)]
pub(super) struct PeerState {
    pub(super) sharing: Sharing,
    /// The address on which peers are accepted.
    pub(super) listen: SocketAddr,
    pub(super) identity: Identity,
    table: Arc<Mutex<Table>>,
    /// The project's newest coordinator record, which is served to peers.
    coordinators: Mutex<Option<Coordinators>>,
    pub(super) swarm: Swarm,
    commitments: Mutex<CommitmentTable>,
    address_book: PathBuf,
    /// The address at which the coordinator has reached this worker.
    pub(super) reached_at: watch::Sender<Option<SocketAddr>>,
}

impl Peers {
    /// Loads the address book. No connections are made or accepted until [`run`](Self::run).
    pub(crate) fn open(identity: &Identity, invite: &Invite, options: PeerOptions) -> Self {
        let PeerOptions { sharing, pacer, record, address_book } = options;
        let Some(coordinator) = invite.endpoint().key().filter(|_| sharing.mode != Mode::Off)
        else {
            return Self::default();
        };
        let mut table = Table::new(key(&identity.public_key()), key(&coordinator));
        table.set_coordinators(BTreeSet::from([key(&coordinator)]));
        if let Some(record) = &record {
            apply_record(&mut table, record.clone());
        }
        table.remember(address_book::read(&address_book), clock::now());
        let table = Arc::new(Mutex::new(table));
        let swarm = Swarm::new(Settings {
            identity: identity.clone(),
            known: PeerDirectory::Table(Arc::clone(&table)),
            is_near_only: sharing.mode == Mode::Lan,
            pace: pacer,
        });
        let shared = PeerState {
            sharing,
            listen: sharing.listen.unwrap_or_else(|| default_listen(invite.endpoint())),
            identity: identity.clone(),
            table,
            coordinators: Mutex::new(record.map(Coordinators::restored)),
            swarm,
            commitments: Mutex::default(),
            address_book,
            reached_at: watch::Sender::new(None),
        };
        Self { shared: Some(Arc::new(shared)) }
    }

    /// Applies a newer coordinator record, whose signature has already been verified.
    pub(crate) fn set_coordinators(&self, record: &SignedCoordinators) {
        if let Some(shared) = &self.shared {
            apply_record(&mut shared.table(), record.clone());
            *shared.coordinators() = Some(Coordinators::restored(record.clone()));
        }
    }

    /// The peers that this worker has connected to. Some of them may self-assign the same units.
    pub(crate) fn known_keys(&self) -> BTreeSet<Key> {
        self.shared.as_ref().map_or_else(BTreeSet::new, |shared| shared.table().tried_keys())
    }

    /// `None` if peer networking is disabled.
    pub(crate) fn swarm(&self) -> Option<&Swarm> {
        self.shared.as_ref().map(|shared| &shared.swarm)
    }

    /// Enables or pauses uploads to peers.
    pub(crate) fn allow_uploads(&self, is_allowed: bool) {
        if let Some(swarm) = self.swarm() {
            swarm.set_uploads_enabled(is_allowed);
        }
    }

    /// Leaves all swarms and saves the address book.
    pub(crate) async fn shut_down(&self) {
        let Some(shared) = &self.shared else { return };
        shared.swarm.shut_down().await;
        shared.save_address_book().await;
    }
}

/// Assigns the table to the project that signed `record`, and trusts the coordinators that it
/// lists.
fn apply_record(table: &mut Table, record: SignedCoordinators) {
    table.set_project(*record.record.project());
    table.set_coordinators(Coordinators::restored(record).trusted_keys(clock::now()));
}

/// All IPv4 and IPv6 addresses, or only loopback if the coordinator is there, since then all peers
/// are too.
fn default_listen(coordinator: &Endpoint) -> SocketAddr {
    let ip = match coordinator {
        Endpoint::Pinned { address, .. } => address.host().parse::<IpAddr>().ok(),
        LanEndpoint(_) | Endpoint::Plain(_) => None,
    };
    match ip.filter(IpAddr::is_loopback) {
        Some(ip) => (ip, 0).into(),
        None => (Ipv6Addr::UNSPECIFIED, 0).into(),
    }
}

impl PeerState {
    pub(super) fn table(&self) -> MutexGuard<'_, Table> {
        // The table holds only hints, so it is usable after a panic.
        self.table.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn coordinators(&self) -> MutexGuard<'_, Option<Coordinators>> {
        // The value is only ever replaced whole, so it is consistent after a panic.
        self.coordinators.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The widest scope in which this worker talks to peers.
    pub(super) fn max_reach(&self) -> Reach {
        if self.sharing.mode == Mode::Full { Reach::PUBLIC } else { Reach::PRIVATE }
    }

    pub(super) fn commitments(&self) -> MutexGuard<'_, CommitmentTable> {
        // Commitments are only hints, so they are usable after a panic.
        self.commitments.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) async fn save_address_book(&self) {
        let entries: Vec<_> = self.table().remembered().collect();
        let path = self.address_book.clone();
        if let Ok(Err(error)) = spawn_blocking(move || address_book::write(&path, &entries)).await {
            tracing::warn!(%error, "cannot save the list of known workers");
        }
    }
}

/// Converts a public key to the core's key type.
pub(super) fn key(public_key: &PublicKey) -> Key {
    Key(*public_key.as_bytes())
}

/// Awaits a unary call, and turns a timeout into `DEADLINE_EXCEEDED`.
pub(super) async fn with_timeout<T>(
    limit: Duration,
    call: impl Future<Output = Result<Response<T>, Status>>,
) -> Result<T, Status> {
    let timed_out = |_elapsed| Status::deadline_exceeded("the request timed out");
    Ok(tokio::time::timeout(limit, call).await.map_err(timed_out)??.into_inner())
}

#[cfg(test)]
impl Peers {
    /// A worker with `identity(seed)`, whose coordinator is `identity(2)`, and which knows `peer`.
    pub(super) fn for_test(
        seed: u8,
        peer: Option<(u8, SocketAddr)>,
        record: Option<SignedCoordinators>,
    ) -> Self {
        use crate::testing::identity;
        let folder = tempfile::tempdir().unwrap();
        let address_book = folder.path().join("peers");
        if let Some((peer, address)) = peer {
            let key = identity(peer).public_key();
            let linked_at = clock::now().0 - 1;
            std::fs::write(&address_book, format!("{key} {address} {linked_at} -\n")).unwrap();
        }
        let upload_limit = manyhands_core::swarm::UploadLimit::HalfOfMeasured;
        let sharing = Sharing { mode: Mode::Lan, listen: None, upload_limit };
        let invite = Invite::new("127.0.0.1:9".parse().unwrap(), identity(2).public_key(), None);
        let pacer = Arc::new(Pacer::new(None));
        Self::open(&identity(seed), &invite, PeerOptions { sharing, pacer, record, address_book })
    }
}
