//! The [`Swarm`] handle, which manages all blobs that a coordinator or worker serves and downloads.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::pin::Pin;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use manyhands_core::base::digest::Digest;
use manyhands_core::peer::{Reach, Source, Subnet};
use manyhands_core::swarm::{Exchange, Geometry, Role};
use manyhands_net::link::{Address, Endpoint};
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::PeerMessage;
use manyhands_proto::v1::peers_server::{Peers, PeersServer};
use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;
use tokio::sync::{mpsc, watch};
use tokio_stream::{Stream, StreamExt};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tonic::{Request, Response, Streaming};

use crate::blob::Blob;
use crate::context::{Settings, SwarmContext};
use crate::dial::Target;
use crate::event::{Connection, TaskEvent};
use crate::incoming::IncomingStream;
use crate::internal::BlobRemoved;
use crate::outbox;
use crate::stats::{Flow, PeerStats};
use crate::status::{Status, UplinkStatus};
use crate::task::Task;
use crate::wire::{MESSAGE_BYTES_MAX, Open};

/// Maximum number of active blobs.
const BLOBS_MAX: usize = 64;

/// The response stream of [`Swarm::admit`].
pub type ExchangeStream = Pin<Box<dyn Stream<Item = Result<PeerMessage, tonic::Status>> + Send>>;

/// An error from adding a blob to the swarm, or from waiting for it.
#[derive(Debug, thiserror::Error)]
pub enum FetchError {
    /// The blob is already being served or downloaded.
    #[error("file {0} is already being shared")]
    Twice(Digest),
    /// The limit on active blobs is reached, and none of them is idle.
    #[error("too many file transfers in progress (maximum {BLOBS_MAX}): try again later")]
    TooMany,
    /// The operating system's random number generator failed.
    #[error("the system's random number generator failed: {0}")]
    Chance(#[from] getrandom::Error),
    /// The blob was removed, or the swarm was shut down.
    #[error("file {0} is no longer being shared")]
    Left(Digest),
}

/// A handle to a host's blob transfers. Clones share the same state.
#[derive(Clone)]
pub struct Swarm {
    shared: Arc<Shared>,
}

struct Shared {
    context: SwarmContext,
    blobs: Mutex<BTreeMap<Digest, Entry>>,
    /// A logical clock for LRU eviction.
    lru_clock: AtomicU64,
    tasks: TaskTracker,
    closed: CancellationToken,
}

struct Entry {
    geometry: Geometry,
    events: mpsc::Sender<TaskEvent>,
    status: watch::Receiver<Status>,
    stop: CancellationToken,
    last_used: u64,
}

impl Swarm {
    /// Creates a swarm without blobs.
    #[must_use]
    pub fn new(settings: Settings) -> Self {
        let is_uploading = watch::Sender::new(true);
        let shared = Shared {
            context: SwarmContext { settings, stats: Arc::default(), is_uploading },
            blobs: Mutex::default(),
            lru_clock: AtomicU64::new(0),
            tasks: TaskTracker::new(),
            closed: CancellationToken::new(),
        };
        Self { shared: Arc::new(shared) }
    }

    /// Returns a gRPC service that serves only the blobs that were already added to this swarm.
    #[must_use]
    pub fn service(&self) -> PeersServer<Self> {
        PeersServer::new(self.clone()).max_decoding_message_size(MESSAGE_BYTES_MAX)
    }

    /// Seeds a complete blob as its origin, until it has had no neighbours for a minute. After
    /// `budget_bytes`, the origin serves only peers that cannot get pieces elsewhere.
    ///
    /// # Errors
    /// If the blob is already active, or too many blobs are.
    pub fn seed(&self, blob: Blob, budget_bytes: u64) -> Result<(), FetchError> {
        let mut exchange = Exchange::origin(blob.geometry());
        exchange.set_budget(budget_bytes);
        self.add_blob(blob, exchange, Vec::new())
    }

    /// Downloads a blob's missing pieces and serves those on disk. Known peers on the local network
    /// are tried first, then `origins`, which introduce further peers.
    ///
    /// # Errors
    /// If the blob is already active, or too many blobs are.
    pub fn share(&self, blob: Blob, origins: &[(Address, PublicKey)]) -> Result<(), FetchError> {
        let exchange = Exchange::peer(blob.geometry(), blob.held().clone());
        let target = |(address, key): &(Address, PublicKey)| {
            let endpoint = Endpoint::Pinned { address: address.clone(), key: *key };
            Target { key: *key, endpoint, role: Role::Origin, dial: None }
        };
        self.add_blob(blob, exchange, origins.iter().map(target).collect())
    }

    /// Adds an incoming stream to its blob's swarm.
    ///
    /// # Errors
    /// The status to return if the peer is not allowed, or the blob is not shared here.
    pub async fn admit(
        &self,
        stream: IncomingStream,
    ) -> Result<Response<ExchangeStream>, tonic::Status> {
        let IncomingStream { key, ip, open, incoming } = stream;
        let reach = Reach::of_link(ip);
        if self.shared.context.settings.is_near_only && reach == Reach::PUBLIC {
            let message = "this host shares files only within its local network";
            return Err(tonic::Status::permission_denied(message));
        }
        if self.shared.context.stats.is_banned(&key) {
            let message = "the requesting peer is banned because it sent invalid data";
            return Err(tonic::Status::permission_denied(message));
        }
        let events = self.shared.find_task(&open).ok_or_else(|| {
            let digest = open.digest;
            tonic::Status::not_found(format!(
                "this peer shares no file with checksum {digest} and the requested size"
            ))
        })?;
        let (outbox, outgoing) = outbox::channel();
        let role = Role::Peer;
        let source = Source::Peer(Subnet::of(ip));
        let is_outbound = false;
        let connection =
            Connection { key, role, reach, source, dial: None, is_outbound, outbox, incoming };
        let result = events.send(TaskEvent::Connected(Box::new(connection))).await;
        result.map_err(|_closed| tonic::Status::unavailable("the file is no longer shared"))?;
        Ok(Response::new(Box::pin(outgoing.map(Ok))))
    }

    /// Waits until a blob is complete.
    ///
    /// # Errors
    /// [`FetchError::Left`] if the blob is not in the swarm, or is removed in the meantime.
    pub async fn wait_until_complete(&self, digest: Digest) -> Result<(), FetchError> {
        let removed = || BlobRemoved(digest);
        let mut status = self.watch(digest).ok_or_else(removed)?;
        status.wait_for(Status::is_complete).await.map_err(|_closed| removed())?;
        Ok(())
    }

    /// Returns a blob's progress, or `None` if it is not in the swarm.
    #[must_use]
    pub fn status(&self, digest: Digest) -> Option<Status> {
        self.watch(digest).map(|status| status.borrow().clone())
    }

    /// Subscribes to a blob's progress. The channel closes when the blob is removed.
    #[must_use]
    pub fn watch(&self, digest: Digest) -> Option<watch::Receiver<Status>> {
        self.shared.blobs().get(&digest).map(|entry| entry.status.clone())
    }

    /// Lists the active blobs.
    #[must_use]
    pub fn blobs(&self) -> Vec<Digest> {
        self.shared.blobs().keys().copied().collect()
    }

    /// Returns the statistics of each peer since this host started.
    #[must_use]
    pub fn peer_stats(&self) -> BTreeMap<PublicKey, PeerStats> {
        self.shared.context.stats.snapshot()
    }

    /// Returns the peers that are banned for sending corrupt data or violating the protocol.
    #[must_use]
    pub fn banned_peers(&self) -> BTreeSet<PublicKey> {
        self.shared.context.stats.banned()
    }

    /// Returns the bytes of piece data sent and received since the last call.
    #[must_use]
    pub fn take_transferred_bytes(&self) -> u64 {
        self.shared.context.stats.take_total_bytes()
    }

    /// Returns the bytes of piece data exchanged with other workers since the last call.
    #[must_use]
    pub fn take_flow(&self) -> Flow {
        self.shared.context.stats.take_flow()
    }

    /// Returns the number of connected workers.
    #[must_use]
    pub fn connected_workers(&self) -> usize {
        self.shared.context.stats.connected_workers()
    }

    /// Returns the current upload rate limit, or `None` if uploads are unlimited.
    #[must_use]
    pub fn uplink(&self) -> Option<UplinkStatus> {
        let uplink = self.shared.context.settings.pace.uplink()?;
        Some(UplinkStatus {
            bytes_per_s: uplink.bytes_per_s(),
            most_bytes_per_s: uplink.most(), // the upload rate limit
            measured_bytes_per_s: uplink.measured(),
        })
    }

    /// Enables or disables uploads. Downloads are not affected.
    pub fn set_uploads_enabled(&self, is_enabled: bool) {
        let update = |current: &mut bool| std::mem::replace(current, is_enabled) != is_enabled;
        self.shared.context.is_uploading.send_if_modified(update);
    }

    /// Stops serving and downloading a blob.
    pub fn leave(&self, digest: Digest) {
        if let Some(entry) = self.shared.blobs().remove(&digest) {
            entry.stop.cancel();
        }
    }

    /// Permanently stops all transfers, without waiting for them to end.
    pub fn close(&self) {
        self.shared.closed.cancel();
        self.shared.tasks.close();
    }

    /// Stops all transfers, and waits for their tasks to end.
    pub async fn shut_down(&self) {
        self.close();
        self.shared.tasks.wait().await;
    }

    fn add_blob(
        &self,
        blob: Blob,
        exchange: Exchange,
        origins: Vec<Target>,
    ) -> Result<(), FetchError> {
        let digest = blob.digest();
        let geometry = blob.geometry();
        let mut seed = [0; 32];
        getrandom::fill(&mut seed)?;
        let shared = &self.shared;
        let mut blobs = shared.blobs();
        if blobs.contains_key(&digest) {
            return Err(FetchError::Twice(digest)); // already served or downloading
        }
        if blobs.len() >= BLOBS_MAX {
            evict_oldest_idle_blob(&mut blobs)?;
        }
        let rng = ChaCha8Rng::from_seed(seed);
        let (task, inbox) = Task::new(&shared.context, blob, exchange, origins, rng);
        let events = task.events.clone();
        let status = task.status.subscribe();
        let stop = shared.closed.child_token();
        shared.tasks.spawn(task.run(inbox, stop.clone()));
        let last_used = shared.next_lru_tick();
        blobs.insert(digest, Entry { geometry, events, status, stop, last_used });
        Ok(())
    }
}

fn evict_oldest_idle_blob(blobs: &mut BTreeMap<Digest, Entry>) -> Result<(), FetchError> {
    let idle = blobs.iter().filter(|(_, entry)| entry.status.borrow().is_idle());
    let oldest = idle.min_by_key(|(_, entry)| entry.last_used).map(|(digest, _)| *digest);
    let entry = oldest.and_then(|digest| blobs.remove(&digest)).ok_or(FetchError::TooMany)?;
    entry.stop.cancel();
    Ok(())
}

impl Shared {
    /// Locks the blob map, and removes the entries whose task has ended.
    fn blobs(&self) -> MutexGuard<'_, BTreeMap<Digest, Entry>> {
        // No critical section can panic in the middle of an update.
        let mut blobs = self.blobs.lock().unwrap_or_else(PoisonError::into_inner);
        blobs.retain(|_, entry| !entry.events.is_closed());
        blobs
    }

    /// Returns the inbox of the requested blob's task, and marks the blob as recently used.
    fn find_task(&self, open: &Open) -> Option<mpsc::Sender<TaskEvent>> {
        let mut blobs = self.blobs();
        let entry = blobs.get_mut(&open.digest).filter(|entry| entry.geometry == open.geometry)?;
        entry.last_used = self.next_lru_tick();
        Some(entry.events.clone())
    }

    fn next_lru_tick(&self) -> u64 {
        self.lru_clock.fetch_add(1, Ordering::Relaxed)
    }
}

impl fmt::Debug for Swarm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let settings = &self.shared.context.settings;
        f.debug_struct("Swarm").field("settings", settings).finish_non_exhaustive()
    }
}

#[tonic::async_trait]
impl Peers for Swarm {
    type ExchangeStream = ExchangeStream;

    async fn exchange(
        &self,
        request: Request<Streaming<PeerMessage>>,
    ) -> Result<Response<ExchangeStream>, tonic::Status> {
        self.admit(IncomingStream::read(request).await?).await
    }
}
