//! Leases: from the coordinator's word to a slot, and back if something is not computed here.
//!
//! - `board` is the table of leases and their jobs, and says how far each is.
//! - `inbox` takes up what the coordinator grants and takes back; `want` asks it for more, `renew` says how far leases
//!   are, and `give_back` leaves to others what is not computed to its end here.
//! - `fetch` brings what a lease waits for: its `job` with the `program`, which is `prepared`, and then its `blobs`. `start` puts
//!   it into a slot.
//! - `checkpoints` are kept here and at the coordinator; `recovery` takes up what an earlier process left.
//! - `stale` drops what belongs to ended jobs, or to jobs that a restore has lost.
//! - `chosen` are units of this worker's own choice while the coordinator is away.
//!
//! The spool learns of each lease and its job here, and that nothing is left to do for them.

mod blobs;
mod board;
mod checkpoints;
mod chosen;
mod fetch;
mod give_back;
mod inbox;
mod job;
mod prepared;
mod program;
mod recovery;
mod renew;
mod stale;
mod start;
mod want;

use manyhands_core::base::id::{JobId, ReplicaId};

pub(super) use self::blobs::{FetchError, Ready};
pub(super) use self::board::{Board, Held, Phase};
pub(super) use self::checkpoints::KeepError;
pub(super) use self::chosen::Chosen;
pub(super) use self::fetch::Fetching;
pub(super) use self::job::{Job, JobError};
use super::{Task, Turn};
use crate::WorkerError;
use crate::spool::Change;

impl Turn<'_> {
    async fn spool_job(&mut self, id: JobId) -> Result<(), WorkerError> {
        let Some(job) = self.project.board.job_mut(id).filter(|job| !job.spooled) else {
            return Ok(());
        };
        job.spooled = true;
        let leased = job.leased.clone();
        self.append(Change::Job(leased)).await?;
        Ok(())
    }

    /// Nothing is left to do or say about a replica.
    pub(super) async fn settle(&mut self, replica: ReplicaId) -> Result<(), WorkerError> {
        if let Some(slot) = self.machine.slot_of(self.at, replica) {
            if self.project.tasks.contains(Task::StoreOutputs(replica)) {
                self.machine.clear_folder(slot);
                self.machine.free(slot);
            } else {
                self.machine.abandon(slot);
            }
        }
        self.project.tasks.cancel(|task| task.replica() == Some(replica));
        self.project.fetching.on_unpinned();
        self.retain_checkpoint(replica).await?;
        let settled = self.project.board.settle(replica);
        self.append(Change::Settled(replica)).await?;
        if let Some((_, Some(left))) = settled {
            self.leave_job(left).await?;
            self.unload_ended_jobs();
        }
        Ok(())
    }

    async fn leave_job(&mut self, id: JobId) -> Result<(), WorkerError> {
        if let Some(job) = self.project.board.job_mut(id) {
            job.spooled = false;
        }
        self.append(Change::JobLeft(id.0)).await?;
        Ok(())
    }
}
