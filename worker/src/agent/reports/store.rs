//! From slot to disk: what ran has its report made, and that waits until it is written.

use std::sync::Arc;

use manyhands_core::base::id::ReplicaId;
use manyhands_core::worker::selfchosen::is_unnumbered;
use manyhands_proto::{convert, statement, v1};

use super::build::{self, Ending, Terms};
use super::fault;
use crate::WorkerError;
use crate::agent::{Awaiting, Done, Task, Turn};
use crate::cache::CacheError;
use crate::sandbox::RunReport;
use crate::spool::{Change, Progress};

impl Turn<'_> {
    pub(in crate::agent) async fn make_report(
        &mut self,
        replica: ReplicaId,
        run: RunReport,
    ) -> Result<(), WorkerError> {
        let Some(job) = self.loaded_job(replica) else {
            self.free_seat(replica);
            return Ok(());
        };
        let lies =
            fault::lies(self.machine.config.fault.as_ref(), replica.unit).unwrap_or_else(|error| {
                tracing::error!(%error, "the ring's file cannot be used");
                false
            });
        let (terms, cache) = (Terms { lies, ..self.project.terms }, self.project.cache.clone());
        if build::is_small(&run, terms) {
            let ending = build::report(replica, &job.manifest, run, terms, &cache).await;
            return self.on_ending(replica, ending).await;
        }
        self.project.tasks.spawn(Task::StoreOutputs(replica), async move {
            Done::Ended(replica, build::report(replica, &job.manifest, run, terms, &cache).await)
        });
        Ok(())
    }

    pub(in crate::agent) async fn on_ending(
        &mut self,
        replica: ReplicaId,
        ending: Result<Ending, CacheError>,
    ) -> Result<(), WorkerError> {
        if ending.is_err()
            && let Some(slot) = self.machine.slot_of(self.at, replica)
        {
            self.machine.clear_folder(slot);
        }
        self.free_seat(replica);
        let ending = ending.unwrap_or_else(|error| {
            if matches!(error, CacheError::DiskFull(_)) {
                self.free_disk_space();
            }

            Ending::without_blobs(build::host_error(
                replica,
                format!("cannot store an output: {error}"),
            ))
        });
        self.finish(replica, ending).await
    }

    fn free_seat(&mut self, replica: ReplicaId) {
        if let Some(slot) = self.machine.slot_of(self.at, replica) {
            self.machine.free(slot);
        }
    }

    /// Ends a replica with a report that has no blobs.
    pub(in crate::agent) async fn report(
        &mut self,
        replica: ReplicaId,
        report: v1::Report,
    ) -> Result<(), WorkerError> {
        self.finish(replica, Ending::without_blobs(report)).await
    }

    async fn finish(&mut self, replica: ReplicaId, mut ending: Ending) -> Result<(), WorkerError> {
        // Taken back while its outputs were kept.
        if !self.project.board.is_awaited(replica) {
            return Ok(());
        }
        let mut checkpoint = None;
        if let Some(v1::report::Outcome::HostError(error)) = &ending.report.outcome {
            self.machine.record_error(&error.message);
            self.retain_checkpoint(replica).await?;
        } else {
            self.forget_retained(replica).await?;
            checkpoint =
                self.project.board.get_mut(replica).and_then(|held| held.checkpoint.take());
        }
        if is_unnumbered(replica) && !Self::is_worth_claiming(&ending.report) {
            self.project.chosen.begins_anew();
            return self.settle(replica).await;
        }
        self.state(replica, &mut ending.report);
        self.project.board.end(replica);
        let written = self.append(Change::Finished(replica, ending.report.clone())).await?;
        self.project.awaiting.push_back((written, Awaiting::Report(replica, Box::new(ending))));
        if let Some((_, pin)) = checkpoint {
            self.project.awaiting.push_back((written, Awaiting::Unneeded(pin)));
        }
        Ok(())
    }

    /// Says in a report to which manifest it is the answer. A job that is leased was described.
    pub(in crate::agent) fn state(&self, replica: ReplicaId, report: &mut v1::Report) {
        let Some(named) = self.project.board.job(replica.unit.job) else { return };
        let stated = convert::digest("manifest", &named.leased.manifest)
            .and_then(|manifest| statement::state(report, &manifest));
        if let Err(error) = stated {
            tracing::error!(%replica, %error, "the coordinator will not take this report");
        }
    }

    /// What waited for the disk and is on it may go on.
    ///
    /// While the spool cannot be written, reports go out anyway: the coordinator is then the only
    /// place that can store them, and a crash here costs no more than it would if they waited.
    pub(in crate::agent) fn on_durable(&mut self) {
        let Progress { mut through, error } = self.project.durable.borrow_and_update().clone();
        self.project.reported_spool_error &= error.is_some();
        if let Some(error) = &error {
            self.machine.record_error(error);
            self.free_disk_space();
            through = u64::MAX;
        }
        while let Some((_, awaiting)) = self.project.awaiting.pop_front_if(|(at, _)| *at <= through)
        {
            match awaiting {
                Awaiting::Report(replica, ending) if is_unnumbered(replica) => {
                    self.project.chosen.ended(replica, *ending);
                }
                Awaiting::Report(replica, ending) if ending.blobs.is_empty() => {
                    self.project.outbox.push(replica, ending.report);
                }
                Awaiting::Report(replica, ending) => {
                    self.project.uploads.push_back((replica, *ending));
                }
                // The spool may still name it.
                Awaiting::Unneeded(_) if error.is_some() => {}
                Awaiting::Unneeded(pin) => {
                    // A slot may still be reading it.
                    if let Some(pin) = Arc::into_inner(pin) {
                        pin.discard();
                    }
                }
            }
        }
    }
}
