//! Lease requests whose replies were lost with the leader.
//!
//! Such a request may have granted leases that the worker never heard of. A worker that reconnects
//! says what it holds. One that stays connected does not, so its session keeps track, and returns
//! the leases that it has not sent.

use std::collections::BTreeSet;

use manyhands_core::api::command::{Command, Outcome, ReplicaReport, Report};
use manyhands_core::base::id::{HostId, JobId, ReplicaId};
use manyhands_core::base::limits::LEASES_PER_HOST_MAX;
use manyhands_core::store::Store as _;
use tonic::Status;

use crate::rpc::{Shared, status};

/// The leases that a worker was told of and has not reported.
#[derive(Debug, Default)]
pub(super) struct SentLeases {
    sent: BTreeSet<ReplicaId>,
    has_doubt: bool,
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

    /// A request's reply was lost.
    pub(super) fn doubt(&mut self) {
        self.has_doubt = true;
    }

    /// Whether [`SentLeases::reconcile`] is due. It also drops leases that expired unreported.
    pub(super) fn is_due(&self) -> bool {
        self.has_doubt || self.sent.len() > 2 * LEASES_PER_HOST_MAX
    }

    /// Returns the host's leases that were not sent. No command of the host may be in flight.
    pub(super) async fn reconcile(&mut self, shared: &Shared, id: HostId) -> Result<(), Status> {
        // If only the link broke, the same leader may still have the request in its mailbox.
        shared.engine.ask(Command::Foresee(JobId(0))).await.map_err(status::engine)?;
        let host = shared.reader.read(move |store| store.host(id)).await.map_err(status::engine)?;
        let leases = host.into_iter().flat_map(|host| host.leases).map(|lease| lease.replica);
        let (sent, lost): (BTreeSet<_>, BTreeSet<_>) =
            leases.partition(|it| self.sent.contains(it));
        *self = Self { sent, has_doubt: false };
        if !lost.is_empty() {
            let reports = lost.into_iter().map(|it| ReplicaReport::unsigned(it, Outcome::Returned));
            let report = Command::Report(Report { host: id, reports: reports.collect() });
            shared.engine.ask(report).await.map_err(status::engine)?;
        }
        Ok(())
    }
}
