//! Connected hosts, and the channels to their streams. An *offer* is a hint that work is available,
//! and a *recall* asks a host to return replicas that it has not started.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use manyhands_core::api::offers::{Offer, OfferQueue, Waiter};
use manyhands_core::base::id::{HostId, ReplicaId};
use manyhands_core::base::time::Span;
use manyhands_core::internal::UnmetRequest;
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::CancellationToken;

use crate::sync::lock;

/// The capacity of a stream's channels for aborts, recalls and assignments. Overflow is dropped
/// safely: the host's next renewal repeats an abort, a replica that is not recalled is computed,
/// and a missed assignment goes to another host after a timeout.
const CHANNEL_CAPACITY: usize = 16;

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the coordinator has reached its limit of {max} connected hosts: try again later")]
pub(crate) struct HubFull {
    pub(super) max: usize,
}

/// All connected hosts, and the queue of those that wait for work.
#[derive(Debug)]
pub(super) struct HostConnections {
    hosts_max: usize,
    hosts: BTreeMap<HostId, Entry>,
    queue: OfferQueue<HostId>,
    next_serial: u64,
}

/// The hub's side of a [`HostConnection`].
#[derive(Debug)]
struct Entry {
    serial: u64,
    waiter: Waiter,
    /// Has capacity 1, since a waiting host gets one offer and then leaves the queue.
    offers: mpsc::Sender<Offer>,
    aborts: mpsc::Sender<Vec<ReplicaId>>,
    recalls: mpsc::Sender<Vec<ReplicaId>>, // leases to return if not started
    assignments: mpsc::Sender<()>,
    /// A random id of the worker's process, or empty if it sent none.
    pid: Vec<u8>,
    probes: mpsc::Sender<oneshot::Sender<()>>,
    superseded: CancellationToken,
    closed: CancellationToken,
}

/// A host stream's registration with the hub. Dropping it unregisters the host.
#[derive(Debug)]
pub(crate) struct HostConnection {
    registry: Arc<Mutex<HostConnections>>,
    host: HostId,
    serial: u64,
    /// Hints that work is available.
    pub(crate) offers: mpsc::Receiver<Offer>,
    /// Replicas to stop.
    pub(crate) aborts: mpsc::Receiver<Vec<ReplicaId>>,
    /// Replicas to return, unless they have started.
    pub(crate) recalls: mpsc::Receiver<Vec<ReplicaId>>,
    /// Signals that the engine picked this host for a unit, such as an audit, which it must lease
    /// even if it wants no work.
    pub(crate) assignments: mpsc::Receiver<()>,
    /// Requests to check that the worker is alive.
    pub(crate) probes: mpsc::Receiver<oneshot::Sender<()>>,
    /// Cancelled when a newer stream of the same host replaces this one.
    pub(crate) superseded: CancellationToken,
    /// Cancelled once the stream that this one replaces has ended.
    pub(crate) predecessor: Option<CancellationToken>,
    closed: CancellationToken,
}

impl HostConnections {
    pub(super) fn new(hosts_max: usize) -> Self {
        let hosts = BTreeMap::new();
        let queue = OfferQueue::default();
        Self { hosts_max, hosts, queue, next_serial: 0 }
    }

    pub(super) fn contains(&self, host: HostId) -> bool {
        self.hosts.contains_key(&host)
    }

    pub(super) fn count(&self) -> usize {
        self.hosts.len()
    }

    pub(super) fn work_ready(&mut self, count: u32) {
        let offer = self.queue.offer(count);
        self.distribute(offer);
    }

    pub(super) fn abort(&self, host: HostId, replicas: Vec<ReplicaId>) {
        if let Some(entry) = self.hosts.get(&host)
            && entry.aborts.try_send(replicas).is_err()
        {
            tracing::debug!(%host, "cannot tell a host to stop units: its connection is slow");
        }
    }

    pub(super) fn recall(&self, host: HostId, replicas: Vec<ReplicaId>) {
        if let Some(entry) = self.hosts.get(&host)
            && entry.recalls.try_send(replicas).is_err()
        {
            tracing::debug!(%host, "cannot ask a host to return units: its connection is slow");
        }
    }

    /// Notifies the host that it may now be granted more leases.
    pub(super) fn refill(&self, host: HostId) {
        if let Some(entry) = self.hosts.get(&host)
            && entry.offers.try_send(Offer::FOR_ONE).is_err()
        {
            tracing::trace!(%host, "the host has already been notified of work");
        }
    }

    pub(super) fn refill_all(&mut self) {
        // Advances the queue's epoch, so that requests in flight are repeated if they get nothing.
        self.queue.offer(0);
        self.hosts.keys().for_each(|host| self.refill(*host));
    }

    pub(super) fn supersede(&self, host: HostId) {
        if let Some(entry) = self.hosts.get(&host) {
            entry.superseded.cancel();
        }
    }

    pub(super) fn assign(&self, host: HostId) {
        if let Some(entry) = self.hosts.get(&host)
            && entry.assignments.try_send(()).is_err()
        {
            tracing::debug!(%host, "cannot send a host an assigned unit: the connection is slow");
        }
    }

    /// If another process is connected as this host, pings it. The receiver completes if it
    /// responds.
    pub(super) fn probe_other(&self, host: HostId, pid: &[u8]) -> Option<oneshot::Receiver<()>> {
        let entry = self.hosts.get(&host)?;
        let is_other = !entry.pid.is_empty() && !pid.is_empty() && entry.pid != pid;
        let (sender, response) = oneshot::channel();
        (is_other && entry.probes.try_send(sender).is_ok()).then_some(response)
    }

    fn distribute(&mut self, mut offer: Offer) {
        while let Some((host, portion, rest)) = self.queue.next(offer) {
            let is_sent =
                self.hosts.get(&host).is_some_and(|entry| entry.offers.try_send(portion).is_ok());
            if is_sent {
                offer = rest;
            }
        }
    }

    fn unregister(&mut self, host: HostId, serial: u64) {
        if self.hosts.get(&host).is_some_and(|entry| entry.serial == serial)
            && let Some(mut entry) = self.hosts.remove(&host)
        {
            self.queue.leave(&mut entry.waiter);
        }
    }
}

impl HostConnection {
    pub(super) fn register(
        connections: &Arc<Mutex<HostConnections>>,
        host: HostId,
        pid: Vec<u8>,
    ) -> Result<Self, HubFull> {
        let mut registry = lock(connections);
        let older = registry.hosts.remove(&host);
        if older.is_none() && registry.hosts.len() >= registry.hosts_max {
            return Err(HubFull { max: registry.hosts_max });
        }
        let predecessor = older.map(|mut older| {
            older.superseded.cancel();
            registry.queue.leave(&mut older.waiter);
            older.closed
        });
        let serial = registry.next_serial;
        registry.next_serial += 1;
        let (offers, offer_rx) = mpsc::channel(1);
        let (aborts, abort_rx) = mpsc::channel(CHANNEL_CAPACITY);
        let (recalls, recall_rx) = mpsc::channel(CHANNEL_CAPACITY);
        let (assignments, assignment_rx) = mpsc::channel(CHANNEL_CAPACITY);
        let (probes, probe_rx) = mpsc::channel(1);
        let [superseded, closed] = std::array::from_fn(|_| CancellationToken::new());
        let entry = Entry {
            serial,
            waiter: Waiter::default(),
            offers,
            aborts,
            recalls,
            assignments,
            pid,
            probes,
            superseded: superseded.clone(),
            closed: closed.clone(),
        };
        registry.hosts.insert(host, entry);
        drop(registry);
        Ok(Self {
            registry: Arc::clone(connections),
            host,
            serial,
            offers: offer_rx,
            aborts: abort_rx,
            recalls: recall_rx,
            assignments: assignment_rx,
            probes: probe_rx,
            superseded,
            predecessor,
            closed,
        })
    }

    /// The offer queue's epoch. Read it before sending a lease request, to detect offers made
    /// meanwhile.
    pub(crate) fn epoch(&self) -> u64 {
        lock(&self.registry).queue.epoch()
    }

    /// Joins the queue for `want` leases. Returns the delay after which to retry without an offer.
    pub(crate) fn park(&self, want: u32, miss: UnmetRequest) -> Option<Span> {
        self.with_waiter(|queue, waiter| queue.join(waiter, self.host, want, miss))?
    }

    pub(crate) fn unpark(&self) {
        self.with_waiter(OfferQueue::leave);
    }

    pub(crate) fn reset_backoff(&self) {
        self.with_waiter(|_, waiter| waiter.reset());
    }

    /// Does nothing if a newer stream has replaced this one.
    fn with_waiter<T>(
        &self,
        change: impl FnOnce(&mut OfferQueue<HostId>, &mut Waiter) -> T,
    ) -> Option<T> {
        let HostConnections { hosts, queue, .. } = &mut *lock(&self.registry);
        let entry = hosts.get_mut(&self.host).filter(|entry| entry.serial == self.serial)?;
        Some(change(queue, &mut entry.waiter))
    }

    /// Forwards the unused part of an offer to the next waiting host.
    pub(crate) fn forward_offer(&self, offer: Offer, used: u32) {
        lock(&self.registry).distribute(offer.minus(used));
    }
}

impl Drop for HostConnection {
    fn drop(&mut self) {
        // An unread offer goes to the next waiting host.
        if let Ok(offer) = self.offers.try_recv() {
            self.forward_offer(offer, 0);
        }
        lock(&self.registry).unregister(self.host, self.serial);
        self.closed.cancel();
    }
}
