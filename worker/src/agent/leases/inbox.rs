//! What the coordinator grants and takes back.

use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::limits::{BATCH_MAX, LEASES_PER_HOST_MAX};
use manyhands_core::job::private::InputKey;
use manyhands_proto::{convert, v1};

use crate::WorkerError;
use crate::agent::{Turn, reports};
use crate::spool::Change;

/// Leases and unacknowledged reports held at most: no more may be named in a Hello. What a
/// coordinator grants beyond is given back.
const HELD_MAX: usize = LEASES_PER_HOST_MAX;

impl Turn<'_> {
    pub(in crate::agent) async fn on_leases(
        &mut self,
        leases: v1::Leases,
    ) -> Result<(), WorkerError> {
        let count = u32::try_from(leases.leases.len()).unwrap_or(u32::MAX);
        self.project.wished = self.project.wished.saturating_sub(count);
        for job in leases.jobs.into_iter().take(BATCH_MAX) {
            self.on_described(job).await?;
        }
        for lease in leases.leases {
            let read = convert::input_keys(&lease);
            match read.and_then(|keys| Ok((LeaseGrant::try_from(lease.clone())?, keys))) {
                Ok((grant, keys)) => self.on_lease(grant, keys, lease).await?,
                // Without a number it cannot even be given back.
                Err(error) => tracing::warn!(%error, "the coordinator sent an invalid lease"),
            }
        }
        Ok(())
    }

    async fn on_lease(
        &mut self,
        grant: LeaseGrant,
        keys: Vec<InputKey>,
        wire: v1::Lease,
    ) -> Result<(), WorkerError> {
        let replica = grant.replica;
        if let Some(held) = self.project.board.get(replica) {
            if (held.grant.replay, held.grant.resume_from) == (grant.replay, grant.resume_from) {
                return Ok(());
            }
            // After a restore, the number stands for other work.
            self.discard(replica).await?;
        }
        if let Some(error) = self.project.spool_error() {
            // One host error tells the coordinator why this host stops asking for work.
            if std::mem::replace(&mut self.project.reported_spool_error, true) {
                self.return_unheld(replica);
            } else {
                self.project.outbox.push(replica, reports::host_error(replica, error));
            }
            return Ok(());
        }
        // A new lease can overtake the abort of the one before it.
        for earlier in self.project.board.replicas_of_unit(replica.unit) {
            self.retain_checkpoint(earlier).await?;
        }
        if self.project.board.len() >= HELD_MAX || self.machine.draining.is_some() {
            self.return_unheld(replica);
            return Ok(());
        }
        if !self.project.board.grant(grant, keys) {
            let message = "the coordinator leased a unit of a job that it did not describe";
            self.project.outbox.push(replica, reports::host_error(replica, message.to_owned()));
            return Ok(());
        }
        self.spool_job(replica.unit.job).await?;
        self.append(Change::Leased(replica, wire)).await?;
        Ok(())
    }

    /// Stops and forgets a replica that is no longer ours. A report of it that is under way stays:
    /// its acknowledgement will end it.
    pub(in crate::agent) async fn drop_lease(
        &mut self,
        replica: ReplicaId,
    ) -> Result<(), WorkerError> {
        if !self.project.board.is_awaited(replica) {
            return Ok(());
        }
        tracing::info!(%replica, "the coordinator took a replica back");
        self.settle(replica).await
    }
}
