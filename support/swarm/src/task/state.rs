//! The state of a blob's task, and read-only queries on it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use manyhands_core::base::time::Timestamp;
use manyhands_core::peer::{Candidates, PeerExchange, Reach, Source};
use manyhands_core::swarm::{Exchange, PeerId, Role};
use manyhands_proto::identity::PublicKey;
use rand_chacha::ChaCha8Rng;
use tokio::sync::{mpsc, watch};
use tokio::task::{AbortHandle, JoinSet};

use crate::blob::Blob;
use crate::context::{Settings, SwarmContext};
use crate::dial::Target;
use crate::event::TaskEvent;
use crate::outbox::Outbox;
use crate::pacer::PacedPath;
use crate::stats::StatsTable;
use crate::status::Status;

/// Capacity of a task's inbox. Senders wait while it is full.
const INBOX_CAPACITY: usize = 256;

/// How long a stalled peer is blocked, so that it cannot tie up transfer slots by reconnecting.
pub(super) const STALL_BACKOFF: Duration = Duration::from_secs(60);

/// A connected peer or origin. The fields shared with `Connection` are documented there.
#[derive(Debug)]
pub(super) struct Neighbour {
    pub(super) key: PublicKey,
    pub(super) role: Role,
    pub(super) reach: Reach,
    pub(super) is_outbound: bool,
    pub(super) outbox: Outbox,
    pub(super) reader: AbortHandle,
    pub(super) source: Source,
    /// Tracks requests for peer records, and rate-limits the replies.
    pub(super) peer_exchange: PeerExchange,
    /// Set if uploads to this neighbour are rate-limited.
    pub(super) paced_path: Option<Arc<PacedPath>>,
    /// When this host last replied to a delay probe from this neighbour.
    pub(super) probe_replied_at: Option<Timestamp>,
}

/// Downloads and serves one blob.
pub(crate) struct Task {
    pub(super) blob: Arc<Blob>,
    pub(super) exchange: Exchange,
    pub(super) settings: Settings,
    /// Dialled if local peers deliver nothing, and whenever more neighbours are needed.
    pub(super) origins: Vec<Target>,
    /// Until this deadline, origins are not dialled, so that local peers are tried first.
    pub(super) local_deadline: Option<Instant>,
    /// Peers that may have the blob.
    pub(super) candidates: Candidates,
    pub(super) rng: ChaCha8Rng,
    pub(super) stats: Arc<StatsTable>,
    pub(super) is_uploading: watch::Receiver<bool>,
    /// When an origin last had a neighbour.
    pub(super) active_at: Instant,
    pub(crate) status: watch::Sender<Status>,
    started_at: Instant,
    pub(super) next_peer: u64,
    pub(super) neighbours: BTreeMap<PeerId, Neighbour>,
    /// Partially received pieces, by sender and piece index.
    pub(super) buffers: BTreeMap<(PeerId, u32), Vec<u8>>,
    /// Received pieces that are being verified.
    pub(super) checking: BTreeSet<(PeerId, u32)>,
    pub(super) uploads: BTreeMap<(PeerId, u32), AbortHandle>,
    pub(super) dialling: BTreeSet<PublicKey>,
    /// Peers that sent corrupt data or violated the protocol.
    pub(super) banned: BTreeSet<PublicKey>,
    /// When each peer recently stalled. The map stays small, because a stall takes a timeout.
    pub(super) stalled: BTreeMap<PublicKey, Instant>,
    /// Aborted when the task ends.
    pub(super) subtasks: JoinSet<()>,
    pub(crate) events: mpsc::Sender<TaskEvent>,
}

impl Task {
    pub(crate) fn new(
        context: &SwarmContext,
        blob: Blob,
        exchange: Exchange,
        origins: Vec<Target>,
        rng: ChaCha8Rng,
    ) -> (Self, mpsc::Receiver<TaskEvent>) {
        let (events, inbox) = mpsc::channel(INBOX_CAPACITY);
        let task = Self {
            blob: Arc::new(blob),
            exchange,
            settings: context.settings.clone(),
            origins,
            local_deadline: None,
            candidates: Candidates::default(),
            rng,
            stats: Arc::clone(&context.stats),
            is_uploading: context.is_uploading.subscribe(),
            active_at: Instant::now(),
            status: watch::Sender::default(),
            started_at: Instant::now(),
            next_peer: 0,
            neighbours: BTreeMap::new(),
            buffers: BTreeMap::new(),
            checking: BTreeSet::new(),
            uploads: BTreeMap::new(),
            dialling: BTreeSet::new(),
            banned: BTreeSet::new(),
            stalled: BTreeMap::new(),
            subtasks: JoinSet::new(),
            events,
        };
        (task, inbox)
    }

    /// The state machine's clock: the time since the task started.
    pub(super) fn now(&self) -> Timestamp {
        Timestamp(u64::try_from(self.started_at.elapsed().as_millis()).unwrap_or(u64::MAX))
    }

    /// Whether there are no neighbours and no pending connection attempts.
    pub(super) fn has_no_peers(&self) -> bool {
        self.neighbours.is_empty() && self.dialling.is_empty()
    }

    /// Whether `key` stalled recently, is banned, or is this host's own key.
    pub(super) fn is_blocked(&self, key: &PublicKey) -> bool {
        self.stalled.get(key).is_some_and(|at| at.elapsed() < STALL_BACKOFF)
            || self.banned.contains(key)
            || self.stats.is_banned(key)
            || self.settings.identity.public_key() == *key
    }

    pub(super) fn find_neighbour(&self, key: &PublicKey) -> Option<PeerId> {
        self.neighbours.iter().find(|(_, neighbour)| neighbour.key == *key).map(|(peer, _)| *peer)
    }

    /// Notifies watchers if the status has changed.
    pub(super) fn publish_status(&self) {
        let status = Status {
            held: self.exchange.held().len(),
            pieces: self.exchange.geometry().pieces(),
            origin_bytes: self.exchange.origin_bytes(),
            load: self.exchange.load(),
            is_alone: self.has_no_peers() && self.local_deadline.is_none(),
            blamed: self.banned.iter().copied().collect(), // banned peers
        };
        self.status.send_if_modified(|current| std::mem::replace(current, status) != *current);
    }
}
