//! Connected hosts, and the channels that carry offers and aborts to their streams.

use std::collections::BTreeMap;
use std::sync::Arc;

use manyhands_core::api::offers::{Miss, Offer, OfferQueue, Waiter};
use manyhands_core::base::id::{HostId, ReplicaId};
use manyhands_core::base::time::Span;
use tokio::sync::{mpsc, oneshot};
use tokio_util::sync::CancellationToken;

use super::{Hub, HubFull, lock};

/// Batches of aborts that may wait for a slow stream; more are dropped, since the host's next
/// renewal tells it the same.
const ABORTS_MAX: usize = 16;

/// Batches of replicas that are called back and may wait for a slow stream; of more, the host computes them.
const CALLS_MAX: usize = 16;

/// Turns of a host that may wait for a slow stream; of more, others are drawn after a while.
const TURNS_MAX: usize = 16;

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
    /// A host is offered work only while it waits, and then once: one place is enough.
    offers: mpsc::Sender<Offer>,
    aborts: mpsc::Sender<Vec<ReplicaId>>,
    calls: mpsc::Sender<Vec<ReplicaId>>,
    turns: mpsc::Sender<()>,
    /// Which process it is, if it says.
    process: Vec<u8>,
    probes: mpsc::Sender<oneshot::Sender<()>>,
    superseded: CancellationToken,
    dismissed: CancellationToken,
    gone: CancellationToken,
}

/// A host stream's registration with the hub. Dropping it unregisters the host.
#[derive(Debug)]
pub(crate) struct HostConnection {
    hub: Arc<Hub>,
    host: HostId,
    serial: u64,
    /// Work to ask for.
    pub(crate) offers: mpsc::Receiver<Offer>,
    /// Replicas to stop.
    pub(crate) aborts: mpsc::Receiver<Vec<ReplicaId>>,
    /// Replicas to give back, unless they are begun.
    pub(crate) calls: mpsc::Receiver<Vec<ReplicaId>>,
    /// It is this host's turn: it gets that unit, whatever it wishes.
    pub(crate) turns: mpsc::Receiver<()>,
    /// Who wants to know whether this stream is alive.
    pub(crate) probes: mpsc::Receiver<oneshot::Sender<()>>,
    /// Cancelled when a newer stream of the same host takes its place.
    pub(crate) superseded: CancellationToken,
    /// Cancelled when the host is forgotten.
    pub(crate) dismissed: CancellationToken,
    /// Cancelled once the stream that had the place before has let go of it.
    pub(crate) predecessor: Option<CancellationToken>,
    gone: CancellationToken,
}

impl HostConnections {
    pub(super) fn new(hosts_max: usize) -> Self {
        let (hosts, queue) = (BTreeMap::new(), OfferQueue::default());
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
        self.hand_out(offer);
    }

    pub(super) fn abort(&self, host: HostId, replicas: Vec<ReplicaId>) {
        if let Some(entry) = self.hosts.get(&host)
            && entry.aborts.try_send(replicas).is_err()
        {
            tracing::debug!(%host, "aborts dropped for a slow stream");
        }
    }

    pub(super) fn call_back(&self, host: HostId, replicas: Vec<ReplicaId>) {
        if let Some(entry) = self.hosts.get(&host)
            && entry.calls.try_send(replicas).is_err()
        {
            tracing::debug!(%host, "replicas are not called back from a slow stream");
        }
    }

    /// The host may ask again for what it wishes.
    pub(super) fn refill(&self, host: HostId) {
        if let Some(entry) = self.hosts.get(&host)
            && entry.offers.try_send(Offer::FOR_ONE).is_err()
        {
            tracing::trace!(%host, "an offer waits already");
        }
    }

    pub(super) fn refill_all(&mut self) {
        // Requests that are under way have missed whatever there is.
        self.queue.offer(0);
        self.hosts.keys().for_each(|host| self.refill(*host));
    }

    pub(super) fn supersede(&self, host: HostId) {
        if let Some(entry) = self.hosts.get(&host) {
            entry.superseded.cancel();
        }
    }

    pub(super) fn turn(&self, host: HostId) {
        if let Some(entry) = self.hosts.get(&host)
            && entry.turns.try_send(()).is_err()
        {
            tracing::debug!(%host, "a turn dropped for a slow stream");
        }
    }

    /// A sign of life of another process that is here as the same host; none if there is no such one.
    pub(super) fn rival(&self, host: HostId, process: &[u8]) -> Option<oneshot::Receiver<()>> {
        let entry = self.hosts.get(&host)?;
        let is_other = !entry.process.is_empty() && !process.is_empty() && entry.process != process;
        let (told, sign) = oneshot::channel();
        (is_other && entry.probes.try_send(told).is_ok()).then_some(sign)
    }

    pub(super) fn dismiss(&self, host: HostId) {
        if let Some(entry) = self.hosts.get(&host) {
            entry.dismissed.cancel();
        }
    }

    fn hand_out(&mut self, mut offer: Offer) {
        while let Some((host, part, rest)) = self.queue.next(offer) {
            let reached = self.hosts.get(&host).is_some_and(|it| it.offers.try_send(part).is_ok());
            if reached {
                offer = rest;
            }
        }
    }

    fn leave(&mut self, host: HostId, serial: u64) {
        if self.hosts.get(&host).is_some_and(|entry| entry.serial == serial)
            && let Some(mut entry) = self.hosts.remove(&host)
        {
            self.queue.leave(&mut entry.waiter);
        }
    }
}

impl HostConnection {
    pub(super) fn register(
        hub: &Arc<Hub>,
        host: HostId,
        process: Vec<u8>,
    ) -> Result<Self, HubFull> {
        let mut all = lock(&hub.connections);
        let older = all.hosts.remove(&host);
        if older.is_none() && all.hosts.len() >= all.hosts_max {
            return Err(HubFull { max: all.hosts_max });
        }
        let predecessor = older.map(|mut older| {
            older.superseded.cancel();
            all.queue.leave(&mut older.waiter);
            older.gone
        });
        let serial = all.next_serial;
        all.next_serial += 1;
        let (offers, offered) = mpsc::channel(1);
        let (aborts, aborted) = mpsc::channel(ABORTS_MAX);
        let (calls, called) = mpsc::channel(CALLS_MAX);
        let (turns, turned) = mpsc::channel(TURNS_MAX);
        let (probes, probed) = mpsc::channel(1);
        let [superseded, dismissed, gone] = std::array::from_fn(|_| CancellationToken::new());
        let entry = Entry {
            serial,
            waiter: Waiter::default(),
            offers,
            aborts,
            calls,
            turns,
            process,
            probes,
            superseded: superseded.clone(),
            dismissed: dismissed.clone(),
            gone: gone.clone(),
        };
        all.hosts.insert(host, entry);
        drop(all);
        Ok(Self {
            hub: Arc::clone(hub),
            host,
            serial,
            offers: offered,
            aborts: aborted,
            calls: called,
            turns: turned,
            probes: probed,
            superseded,
            dismissed,
            predecessor,
            gone,
        })
    }

    /// A mark of now, to be read before the engine is asked for work.
    pub(crate) fn epoch(&self) -> u64 {
        lock(&self.hub.connections).queue.epoch()
    }

    /// Waits in the queue for `want` leases. Returns how soon to ask again without an offer.
    pub(crate) fn park(&self, want: u32, miss: Miss) -> Option<Span> {
        self.with_waiter(|queue, waiter| queue.join(waiter, self.host, want, miss))?
    }

    /// Leaves the queue, if it is in it.
    pub(crate) fn unpark(&self) {
        self.with_waiter(OfferQueue::leave);
    }

    /// The host got a lease.
    pub(crate) fn reset_backoff(&self) {
        self.with_waiter(|_, waiter| waiter.reset());
    }

    /// Does nothing if a newer stream has replaced this one.
    fn with_waiter<T>(
        &self,
        change: impl FnOnce(&mut OfferQueue<HostId>, &mut Waiter) -> T,
    ) -> Option<T> {
        let HostConnections { hosts, queue, .. } = &mut *lock(&self.hub.connections);
        let entry = hosts.get_mut(&self.host).filter(|entry| entry.serial == self.serial)?;
        Some(change(queue, &mut entry.waiter))
    }

    /// Passes on what this host could not use of an offer.
    pub(crate) fn pass_on(&self, offer: Offer, used: u32) {
        lock(&self.hub.connections).hand_out(offer.minus(used));
    }
}

impl Drop for HostConnection {
    fn drop(&mut self) {
        // An offer that nobody will take up any more belongs to the next in line.
        if let Ok(offer) = self.offers.try_recv() {
            self.pass_on(offer, 0);
        }
        lock(&self.hub.connections).leave(self.host, self.serial);
        self.gone.cancel();
    }
}
