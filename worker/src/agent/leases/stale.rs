//! Drops the state of jobs that have ended or were replaced.
//!
//! A job is identified by its manifest. A coordinator that was restored from a backup gives out
//! the numbers of lost jobs and replicas again.

use manyhands_core::base::id::{JobId, ReplicaId};
use manyhands_proto::v1;

use super::board::{JobState, Named};
use crate::WorkerError;
use crate::agent::{Awaiting, Task, Turn};

impl Turn<'_> {
    /// Takes a job's description, and drops any other job that had its number.
    pub(super) async fn on_described(&mut self, job: v1::LeasedJob) -> Result<(), WorkerError> {
        let id = JobId(job.job);
        if self.project.board.job(id).is_some_and(|known| known.leased.manifest != job.manifest) {
            tracing::info!(job = %id, "the job number was reused: dropping the earlier job");
            for replica in self.project.board.replicas_of(id) {
                let is_leased = self.project.board.is_confirmed(replica);
                self.discard(replica).await?;
                if is_leased {
                    self.return_unheld(replica);
                }
            }
            self.project.tasks.cancel(|task| task == Task::LoadJob(id));
            self.project.board.remove_job(id);
            self.project.fetching.pause.end();
        }
        self.project.board.name(job);
        Ok(())
    }

    /// Drops a replica, and its report wherever that is queued.
    pub(super) async fn discard(&mut self, replica: ReplicaId) -> Result<(), WorkerError> {
        self.project
            .awaiting
            .retain(|(_, it)| !matches!(it, Awaiting::Report(of, _) if *of == replica));
        self.project.uploads.retain(|(of, _)| *of != replica);
        self.project.outbox.remove(replica);
        self.project.chosen.remove(replica);
        self.settle(replica).await
    }

    pub(in crate::agent) fn on_job_ended(&mut self, id: JobId) {
        self.project.board.job_ended(id);
        self.unload_ended_jobs();
        self.project.fetching.pause.end();
    }

    pub(super) fn unload_ended_jobs(&mut self) {
        let has_ended = |job: &Named| !job.is_open() && !job.has_leases();
        self.cancel_loads(has_ended);
        self.project.board.unload_jobs(|_, job| has_ended(job));
    }

    /// Stops downloading and compiling the matching jobs.
    pub(super) fn cancel_loads(&mut self, is_meant: impl Fn(&Named) -> bool) {
        for (id, job) in self.project.board.jobs_mut() {
            if matches!(job.state, JobState::Loading) && is_meant(job) {
                job.state = JobState::Unknown;
                self.project.tasks.cancel(|task| task == Task::LoadJob(id));
            }
        }
    }
}
