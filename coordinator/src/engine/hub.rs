//! Routes the engine's effects to their consumers: host streams, job watchers and the timer.
//!
//! All of this state is in memory, and every notification is only a hint. A host that reconnects
//! repeats its lease request, and a watcher reads the job again.

mod connection;
mod keys;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

pub(crate) use connection::HostConnection;
pub(crate) use keys::KeySubscription;
use manyhands_core::api::effect::Effect;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::{CloseStreamEffect, PromptEffect, RecallEffect};
use tokio::sync::{broadcast, oneshot, watch};

use self::connection::{HostConnections, HubFull};
use self::keys::KeySubscribers;
use super::mailbox::Publish;
use crate::sync::lock;

#[derive(Debug)]
pub(crate) struct Hub {
    connections: Arc<Mutex<HostConnections>>,
    /// Hosts that are connected to other coordinators of the cluster.
    remote_hosts: Mutex<BTreeSet<HostId>>,
    watched: Mutex<BTreeMap<JobId, watch::Sender<()>>>,
    keys: Arc<Mutex<KeySubscribers>>,
    deadline: watch::Sender<Option<Timestamp>>,
    ended: broadcast::Sender<JobId>,
}

/// Job-ended events that are buffered per stream. A slower stream misses some.
const ENDED_BUFFER: usize = 64;

impl Hub {
    pub(crate) fn new(hosts_max: usize) -> Arc<Self> {
        Arc::new(Self {
            connections: Arc::new(Mutex::new(HostConnections::new(hosts_max))),
            remote_hosts: Mutex::default(),
            watched: Mutex::default(),
            keys: Arc::default(),
            deadline: watch::Sender::new(None),
            ended: broadcast::Sender::new(ENDED_BUFFER),
        })
    }

    /// Registers a host's stream, and ends its previous one.
    pub(crate) fn connect(&self, host: HostId, pid: Vec<u8>) -> Result<HostConnection, HubFull> {
        HostConnection::register(&self.connections, host, pid)
    }

    /// See [`HostConnections::probe_other`].
    pub(crate) fn probe_other(&self, host: HostId, pid: &[u8]) -> Option<oneshot::Receiver<()>> {
        lock(&self.connections).probe_other(host, pid)
    }

    /// Whether the host is connected to any coordinator.
    pub(crate) fn is_connected(&self, host: HostId) -> bool {
        let is_local = lock(&self.connections).contains(host);
        is_local || lock(&self.remote_hosts).contains(&host)
    }

    /// How many hosts are connected, to any coordinator.
    pub(crate) fn connected(&self) -> usize {
        self.connected_locally() + lock(&self.remote_hosts).len()
    }

    /// How many hosts are connected to this coordinator.
    pub(crate) fn connected_locally(&self) -> usize {
        lock(&self.connections).count()
    }

    /// Records that a host connected to another coordinator, and ends its stream here.
    pub(crate) fn connected_remotely(&self, host: HostId) {
        lock(&self.remote_hosts).insert(host);
        lock(&self.connections).supersede(host);
    }

    /// Records that these hosts are no longer connected to another coordinator.
    pub(crate) fn disconnected_remotely(&self, hosts: &[HostId]) {
        let mut remote_hosts = lock(&self.remote_hosts);
        for host in hosts {
            remote_hosts.remove(host);
        }
    }

    /// Makes every host repeat its lease request, every watcher reread its job, and every stream
    /// check its caller, after effects may have been missed.
    pub(crate) fn resynchronise(&self, remote_hosts: Vec<HostId>) {
        *lock(&self.remote_hosts) = remote_hosts.into_iter().collect();
        lock(&self.keys).notify_all();
        lock(&self.connections).refill_all();
        lock(&self.watched).values().for_each(|watchers| watchers.send_replace(()));
    }

    /// Subscribes to a job's changes. Consecutive changes may be coalesced.
    pub(crate) fn watch(&self, job: JobId) -> watch::Receiver<()> {
        let mut watched = lock(&self.watched);
        watched.retain(|_, watchers| watchers.receiver_count() > 0);
        watched.entry(job).or_insert_with(|| watch::Sender::new(())).subscribe()
    }

    /// Subscribes to changes of a key's permissions.
    pub(crate) fn watch_key(&self, key: Option<Key>) -> KeySubscription {
        KeySubscription::register(&self.keys, key)
    }

    /// Subscribes to the ids of jobs that end.
    pub(crate) fn ended(&self) -> broadcast::Receiver<JobId> {
        self.ended.subscribe()
    }

    /// Subscribes to the earliest time at which something may expire.
    pub(crate) fn deadline(&self) -> watch::Receiver<Option<Timestamp>> {
        self.deadline.subscribe()
    }

    /// Sets the deadline to `at`, unless it is already earlier.
    pub(crate) fn set_deadline(&self, at: Timestamp) {
        self.deadline.send_if_modified(|deadline| {
            let is_earlier = deadline.is_none_or(|earliest| at < earliest);
            if is_earlier {
                *deadline = Some(at);
            }
            is_earlier
        });
    }

    pub(crate) fn clear_deadline(&self) {
        self.deadline.send_replace(None);
    }

    fn job_changed(&self, job: JobId) {
        if let Some(watchers) = lock(&self.watched).get(&job) {
            watchers.send_replace(());
        }
    }
}

impl Publish for Hub {
    fn publish(&self, effects: Vec<Effect>) {
        let hosts = || lock(&self.connections);
        for effect in effects {
            match effect {
                Effect::WorkReady { job: _, count } => hosts().work_ready(count),
                // The engine picked this host for a unit, such as an audit.
                PromptEffect { host } => hosts().assign(host),
                Effect::Refill { host } => hosts().refill(host),
                Effect::Abort { host, replicas } => hosts().abort(host, replicas),
                RecallEffect { host, replicas } => hosts().recall(host, replicas),
                Effect::JobChanged { job } => self.job_changed(job),
                Effect::AccessChanged { key } => lock(&self.keys).notify(key),
                // It always comes with a change of access.
                CloseStreamEffect { .. } => {}
                // The event log and the committer handle these.
                Effect::Suspended { .. } | Effect::Assimilate { .. } => {}
                // There may be no subscribers.
                Effect::JobEnded { job } => drop(self.ended.send(job)),
                Effect::ExpireAt(at) => self.set_deadline(at),
            }
        }
    }
}

#[cfg(test)]
mod tests;
