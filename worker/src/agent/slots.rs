//! The slots at work, and what follows from what comes of one: what ran is reported, what still runs is saved.
//!
//! `crew` has a task for each slot, `compiler` one beside them, `share` divides them among the projects.

mod compiler;
mod crew;
mod share;

use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::time::Span;

pub(super) use self::compiler::{Module, ToCompiler, Warming};
pub(super) use self::crew::{Crew, folder};
use super::leases::Phase;
use super::reports;
use super::turn::Turn;
use crate::WorkerError;
use crate::sandbox::{HostErrorKind, Outcome, RunReport};
use crate::slots::SlotEvent;

impl Turn<'_> {
    pub(super) async fn on_slot(
        &mut self,
        slot: usize,
        replica: ReplicaId,
        event: SlotEvent,
    ) -> Result<(), WorkerError> {
        if self.machine.seats[slot].is_some_and(|seat| seat.is_abandoned) {
            if matches!(event, SlotEvent::Ended(_) | SlotEvent::Killed) {
                self.machine.clear_folder(slot);
                self.machine.free(slot);
            }
            return Ok(());
        }
        match event {
            SlotEvent::Started { .. } => {
                if let Some(held) = self.project.board.get_mut(replica) {
                    held.unread = None;
                }
                self.project.fetching.on_unpinned();
                Ok(())
            }
            SlotEvent::Progress { ppm, cpu_ms, .. } => {
                if let Some(held) = self.project.board.get_mut(replica) {
                    (held.progress_ppm, held.cpu_ms) = (ppm, cpu_ms);
                }
                self.machine.used(slot, cpu_ms);
                Ok(())
            }
            SlotEvent::Checkpointed(checkpointed) => {
                self.keep_checkpoint(replica, &checkpointed);
                self.machine.on_saved_before_stop(slot);
                Ok(())
            }
            SlotEvent::Ended(run) => {
                self.project.run_time.note(Span(run.usage.wall_ms));
                self.project.computed_ms =
                    self.project.computed_ms.saturating_add(run.usage.cpu_ms);
                self.machine.used(slot, run.usage.cpu_ms);
                // Large outputs lie in the slot's folder until they are taken over.
                if reports::is_small(&run, self.project.terms) {
                    self.machine.free(slot);
                }
                self.on_run(slot, replica, run).await
            }
            SlotEvent::Killed => {
                self.machine.free(slot);
                self.on_drained(replica);
                let runs_here = |phase: &Phase| matches!(phase, Phase::Running(at) if *at == slot);
                if self.project.board.get(replica).is_some_and(|held| runs_here(&held.phase)) {
                    // Its memory was wanted back; it goes on from its checkpoint, if it has one.
                    self.project.board.make_waiting(replica);
                }
                Ok(())
            }
        }
    }

    /// A slot is free again, and this is what its replica came to.
    async fn on_run(
        &mut self,
        slot: usize,
        replica: ReplicaId,
        run: RunReport,
    ) -> Result<(), WorkerError> {
        let held = self.project.board.get(replica);
        // Taken back while it ran, and perhaps granted again since.
        if !held.is_some_and(|held| matches!(held.phase, Phase::Running(at) if at == slot)) {
            self.machine.free(slot);
            return Ok(());
        }
        match &run.outcome {
            Outcome::Drained(checkpointed) => {
                self.keep_checkpoint(replica, checkpointed);
                Ok(())
            }
            Outcome::HostError(error) => {
                if error.kind == HostErrorKind::Checkpoint
                    && self.forget_checkpoint(replica).await?
                {
                    tracing::warn!(%replica, %error, "starting from the beginning");
                    self.project.board.make_waiting(replica);
                    return Ok(());
                }
                self.repair(slot, replica, error.kind);
                self.make_report(replica, run).await
            }
            Outcome::Success(_) | Outcome::AppError(_) | Outcome::Halted(_) => {
                self.make_report(replica, run).await
            }
        }
    }

    /// Removes what would make the next run fail in the same way.
    fn repair(&mut self, slot: usize, replica: ReplicaId, kind: HostErrorKind) {
        self.machine.clear_folder(slot);
        match kind {
            HostErrorKind::Module | HostErrorKind::Input => {
                self.project.cache.invalidate();
                self.project.board.unload_jobs(|id, _| id == replica.unit.job);
                self.project.board.fetch_again(replica.unit.job);
            }
            HostErrorKind::Disk => self.free_disk_space(),
            HostErrorKind::Checkpoint
            | HostErrorKind::Memory
            | HostErrorKind::Engine
            | HostErrorKind::Slot => {}
        }
    }
}
