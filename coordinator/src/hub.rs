//! Where effects meet those who wait for them: hosts that want work, people who watch a job, the
//! ticker that sleeps until something expires.
//!
//! Everything here is a hint and lives in memory only. A host that connects again says what it
//! wants again; a watcher looks again.

mod connection;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use manyhands_core::api::effect::Effect;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Timestamp;
use tokio::sync::{broadcast, oneshot, watch};

pub(crate) use connection::HostConnection;
use connection::HostConnections;

use crate::engine::Publish;

/// Shared by the engine, which brings effects, and the services, which wait for them.
#[derive(Debug)]
pub(crate) struct Hub {
    connections: Mutex<HostConnections>,
    /// Hosts that are connected to other coordinators of the cluster.
    elsewhere: Mutex<BTreeSet<HostId>>,
    watched: Mutex<BTreeMap<JobId, watch::Sender<()>>>,
    alarm: watch::Sender<Option<Timestamp>>,
    ended: broadcast::Sender<JobId>,
}

/// Ends of jobs that wait for a slow stream; those that are too many it never hears of.
const ENDED_WAITING_MAX: usize = 64;

/// As many hosts are connected as there may be.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("{max} hosts are connected, the most there may be: try again later")]
pub(crate) struct HubFull {
    max: usize,
}

impl Hub {
    /// A hub for at most `hosts_max` connected hosts.
    pub(crate) fn new(hosts_max: usize) -> Arc<Self> {
        Arc::new(Self {
            connections: Mutex::new(HostConnections::new(hosts_max)),
            elsewhere: Mutex::default(),
            watched: Mutex::default(),
            alarm: watch::Sender::new(None),
            ended: broadcast::Sender::new(ENDED_WAITING_MAX),
        })
    }

    /// Lets effects out.
    pub(crate) fn release(&self, effects: Vec<Effect>) {
        for effect in effects {
            match effect {
                Effect::WorkReady { job: _, count } => lock(&self.connections).work_ready(count),
                Effect::Turn { host } => lock(&self.connections).turn(host),
                Effect::Refill { host } => lock(&self.connections).refill(host),
                Effect::Abort { host, replicas } => lock(&self.connections).abort(host, replicas),
                Effect::CallBack { host, replicas } => {
                    lock(&self.connections).call_back(host, replicas)
                }
                Effect::JobChanged { job } => self.job_changed(job),
                Effect::Dismiss { host } => lock(&self.connections).dismiss(host),
                // One is for the log, the other for the engine.
                Effect::Suspended { .. } | Effect::Assimilate { .. } => {}
                // Nobody has to listen.
                Effect::JobEnded { job } => drop(self.ended.send(job)),
                Effect::ExpireAt(at) => self.ring_at(at),
            }
        }
    }

    /// Registers a host's stream, and ends its previous one.
    ///
    /// # Errors
    /// When too many hosts are connected.
    pub(crate) fn connect(
        self: &Arc<Self>,
        host: HostId,
        process: Vec<u8>,
    ) -> Result<HostConnection, HubFull> {
        HostConnection::register(self, host, process)
    }

    /// A sign of life of another process that is here as the same host; none if there is no such one.
    pub(crate) fn rival(&self, host: HostId, process: &[u8]) -> Option<oneshot::Receiver<()>> {
        lock(&self.connections).rival(host, process)
    }

    /// Whether the host is connected.
    pub(crate) fn is_connected(&self, host: HostId) -> bool {
        let is_here = lock(&self.connections).contains(host);
        is_here || lock(&self.elsewhere).contains(&host)
    }

    /// How many hosts are connected, to any coordinator.
    pub(crate) fn connected(&self) -> usize {
        self.connected_here() + lock(&self.elsewhere).len()
    }

    /// How many hosts are connected to this coordinator.
    pub(crate) fn connected_here(&self) -> usize {
        lock(&self.connections).count()
    }

    /// A host has connected to another coordinator. That ends its stream here.
    pub(crate) fn came_elsewhere(&self, host: HostId) {
        lock(&self.elsewhere).insert(host);
        lock(&self.connections).supersede(host);
    }

    /// These hosts are not connected to another coordinator any more.
    pub(crate) fn left_elsewhere(&self, hosts: &[HostId]) {
        let mut elsewhere = lock(&self.elsewhere);
        for host in hosts {
            elsewhere.remove(host);
        }
    }

    /// Effects may have been missed, so every host asks and every watcher looks again.
    pub(crate) fn resynchronise(&self, elsewhere: Vec<HostId>) {
        *lock(&self.elsewhere) = elsewhere.into_iter().collect();
        lock(&self.connections).refill_all();
        lock(&self.watched).values().for_each(|watchers| watchers.send_replace(()));
    }

    /// Changes of a job from now on; several at once may be seen as one.
    pub(crate) fn watch(&self, job: JobId) -> watch::Receiver<()> {
        let mut watched = lock(&self.watched);
        watched.retain(|_, watchers| watchers.receiver_count() > 0);
        watched.entry(job).or_insert_with(|| watch::Sender::new(())).subscribe()
    }

    /// Jobs that end from now on.
    pub(crate) fn ended(&self) -> broadcast::Receiver<JobId> {
        self.ended.subscribe()
    }

    /// The earliest time at which something may expire, and its changes.
    pub(crate) fn alarm(&self) -> watch::Receiver<Option<Timestamp>> {
        self.alarm.subscribe()
    }

    /// Asks for an alarm at `at`, unless there is an earlier one.
    pub(crate) fn ring_at(&self, at: Timestamp) {
        self.alarm.send_if_modified(|set| {
            let is_earlier = set.is_none_or(|earliest| at < earliest);
            if is_earlier {
                *set = Some(at);
            }
            is_earlier
        });
    }

    /// Takes the alarm back, because it rang.
    pub(crate) fn silence(&self) {
        self.alarm.send_replace(None);
    }

    fn job_changed(&self, job: JobId) {
        if let Some(watchers) = lock(&self.watched).get(&job) {
            watchers.send_replace(());
        }
    }
}

impl Publish for Hub {
    fn publish(&self, effects: Vec<Effect>) {
        self.release(effects);
    }
}

/// No code of ours panics while it holds one of these; if it ever did, hints may be lost but
/// nothing breaks, so the lock goes on.
fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests;
