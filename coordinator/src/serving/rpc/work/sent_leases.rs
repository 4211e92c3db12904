//! Recovers from lease requests whose replies were lost in a change of leader.
//!
//! Such a request may have granted leases that the worker never received. A worker that reconnects
//! lists its leases. A worker that stays connected does not, so its session tracks the leases that
//! it sent, and returns all others to the engine.

use std::collections::BTreeSet;

use manyhands_core::api::command::{Command, Outcome, ReplicaReport, Report};
use manyhands_core::base::id::{HostId, ReplicaId};
use manyhands_core::base::limits::LEASES_PER_HOST_MAX;
use manyhands_core::store::Store as _;
use tonic::Status;

use crate::shared::Shared;

/// The leases that were sent to a worker and that it has not reported.
#[derive(Debug, Default)]
pub(super) struct SentLeases {
    sent: BTreeSet<ReplicaId>,
    has_lost_reply: bool,
}

impl SentLeases {
    pub(super) fn add(&mut self, replicas: impl IntoIterator<Item = ReplicaId>) {
        self.sent.extend(replicas);
    }

    pub(super) fn remove(&mut self, replicas: &[ReplicaId]) {
        for replica in replicas {
            self.sent.remove(replica);
        }
    }

    pub(super) fn replicas(&self) -> Vec<ReplicaId> {
        self.sent.iter().copied().collect()
    }

    pub(super) fn record_lost_reply(&mut self) {
        self.has_lost_reply = true;
    }

    /// Whether [`SentLeases::reconcile`] is due. A large set also triggers it, to drop expired
    /// leases.
    pub(super) fn is_due(&self) -> bool {
        self.has_lost_reply || self.sent.len() > 2 * LEASES_PER_HOST_MAX
    }

    /// Returns the host's unsent leases to the engine. No command of the host may be in flight.
    pub(super) async fn reconcile(&mut self, shared: &Shared, id: HostId) -> Result<(), Status> {
        // If only the link broke, the request may still be in the leader's mailbox, so wait for it.
        shared.engine.ping().await?;
        let host = shared.read(move |store| store.host(id)).await?;
        let leases = host.into_iter().flat_map(|host| host.leases).map(|lease| lease.replica);
        let (sent, lost): (BTreeSet<_>, BTreeSet<_>) =
            leases.partition(|replica| self.sent.contains(replica));
        *self = Self { sent, has_lost_reply: false };
        if !lost.is_empty() {
            let reports =
                lost.into_iter().map(|replica| ReplicaReport::unsigned(replica, Outcome::Returned));
            let report = Command::Report(Report { host: id, reports: reports.collect() });
            shared.engine.call(report).await?;
        }
        Ok(())
    }
}
