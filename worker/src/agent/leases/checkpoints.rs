//! Checkpoints: from the slot's folder into the cache, noted in the spool, and to the coordinator, so
//! that this process, the next one, or another host can go on from there.

use std::sync::Arc;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::retained::Retained;
use manyhands_core::worker::selfchosen::is_unnumbered;

use super::board::{Held, Phase};
use crate::WorkerError;
use crate::agent::{Awaiting, Done, Task, Turn};
use crate::cache::{self, CacheError, Pin, UploadError};
use crate::sandbox::checkpoint::{self, CheckpointError, Checkpointed};
use crate::spool::Change;

/// Uploads that a lease remembers: the coordinator may have missed the renewals of the last ones.
const UPLOAD_HISTORY_MAX: usize = 8;

/// Why a checkpoint is not kept.
#[derive(Debug, thiserror::Error)]
pub(in crate::agent) enum KeepError {
    /// There is no room for it.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// It is none.
    #[error(transparent)]
    Checkpoint(#[from] CheckpointError),
}

impl Turn<'_> {
    /// Moves a checkpoint from the slot's folder into the cache.
    pub(in crate::agent) fn keep_checkpoint(
        &mut self,
        replica: ReplicaId,
        checkpointed: &Checkpointed,
    ) {
        let adopted = self.project.cache.adopt(&checkpointed.path);
        self.project.tasks.spawn(Task::Checkpoint(replica), async move {
            let kept = match adopted.await {
                Ok(pin) => described(pin).await,
                Err(error) => Err(KeepError::Cache(error)),
            };
            Done::Kept(replica, kept)
        });
    }

    pub(in crate::agent) async fn on_kept(
        &mut self,
        replica: ReplicaId,
        kept: Result<(CheckpointRef, Pin), KeepError>,
    ) -> Result<(), WorkerError> {
        let (checkpoint, pin) = match kept {
            Ok((checkpoint, pin)) => (checkpoint, Arc::new(pin)),
            Err(error) => {
                tracing::warn!(%replica, %error, "a checkpoint cannot be kept");
                self.project.board.unload_jobs(|_, job| !job.has_leases());
                self.on_drained(replica);
                return Ok(());
            }
        };
        // Ended meanwhile, or a newer one was faster.
        let outdated = |held: &Held| {
            let newest = held.checkpoint.as_ref().map(|(newest, _)| newest.step);
            matches!(held.phase, Phase::Ended) || newest > Some(checkpoint.step)
        };
        let Some(held) = self.project.board.get_mut(replica).filter(|held| !outdated(held)) else {
            return Ok(());
        };
        let older = held.checkpoint.replace((checkpoint, Arc::clone(&pin)));
        let written = self.append(Change::Checkpointed(replica, checkpoint.into())).await?;
        if let Some((older, pin)) = older
            && older.digest != checkpoint.digest
        {
            self.project.awaiting.push_back((written, Awaiting::Unneeded(pin)));
        }
        if !self.save_checkpoint(replica, checkpoint, pin) {
            self.on_drained(replica);
        }
        Ok(())
    }

    /// Remembers a lease's checkpoint for a later lease of the unit. The blob stays evictable.
    pub(in crate::agent) async fn retain_checkpoint(
        &mut self,
        replica: ReplicaId,
    ) -> Result<(), WorkerError> {
        let board = &self.project.board;
        let retained = board.get(replica).and_then(|held| {
            let (checkpoint, _) = held.checkpoint.as_ref()?;
            Retained::new(
                board.manifest(replica.unit.job)?,
                &held.grant,
                *checkpoint,
                &held.upload_history,
            )
        });
        let Some(retained) = retained else { return Ok(()) };
        if let Some(oldest) = self.project.retained.insert(retained.clone()) {
            self.append(Change::RetainedDropped(oldest)).await?;
        }
        self.append(Change::Retained(retained)).await.map(drop)
    }

    /// Forgets the retained checkpoint of a replica's unit; `false` if there was none.
    pub(in crate::agent) async fn forget_retained(
        &mut self,
        replica: ReplicaId,
    ) -> Result<bool, WorkerError> {
        let unit = self.project.board.manifest(replica.unit.job).map(|it| (it, replica.unit.index));
        let Some(unit) = unit.filter(|unit| self.project.retained.remove(*unit)) else {
            return Ok(false);
        };
        self.append(Change::RetainedDropped(unit)).await?;
        Ok(true)
    }

    /// Forgets all checkpoints of a replica; `false` if it had none.
    pub(in crate::agent) async fn forget_checkpoint(
        &mut self,
        replica: ReplicaId,
    ) -> Result<bool, WorkerError> {
        let retained = self.forget_retained(replica).await?;
        let Some(held) = self.project.board.get_mut(replica) else { return Ok(false) };
        let resumed = held.grant.resume_from.take().is_some();
        Ok(held.checkpoint.take().is_some() || resumed || retained)
    }

    /// Uploads the newest checkpoints, so that other hosts can go on from them.
    pub(in crate::agent) fn save_checkpoints(&mut self) {
        let kept: Vec<_> = self
            .project
            .board
            .leases()
            .filter_map(|(replica, held)| Some((replica, held.checkpoint.clone()?)))
            .collect();
        for (replica, (checkpoint, pin)) in kept {
            self.save_checkpoint(replica, checkpoint, pin);
        }
    }

    /// `false` if it is not uploaded now: too large, not allowed, or nobody is there.
    fn save_checkpoint(
        &mut self,
        replica: ReplicaId,
        checkpoint: CheckpointRef,
        pin: Arc<Pin>,
    ) -> bool {
        let may_be_sent =
            self.machine.governing.decision.no_network.is_none() && !is_unnumbered(replica);
        let small =
            may_be_sent && checkpoint.bytes <= self.machine.config.checkpoint_upload_bytes_max;
        let Some(coordinator) = self.project.coordinator.as_ref().filter(|_| small) else {
            return false;
        };
        let channel = coordinator.channel.clone();
        self.project.tasks.spawn(Task::Checkpoint(replica), async move {
            let saved = cache::upload(&channel, &pin).await;
            Done::Saved(replica, checkpoint, saved)
        });
        true
    }

    pub(in crate::agent) fn on_saved(
        &mut self,
        replica: ReplicaId,
        checkpoint: CheckpointRef,
        saved: Result<(), UploadError>,
    ) {
        match saved {
            Ok(()) => {
                if let Some(held) = self.project.board.get_mut(replica) {
                    held.uploaded = Some(checkpoint);
                    let history = &mut held.upload_history;
                    history.push(checkpoint.digest);
                    history.drain(..history.len().saturating_sub(UPLOAD_HISTORY_MAX));
                    // Not with the next heartbeat: from now on another host can go on from it.
                    self.renew();
                }
            }
            Err(error) => tracing::info!(%replica, %error, "a checkpoint stays here"),
        }
        self.on_drained(replica);
    }
}

/// The checkpoint in a blob. What the slot told is not used: it may have written a newer one since,
/// in the same place.
async fn described(pin: Pin) -> Result<(CheckpointRef, Pin), KeepError> {
    let path = pin.path();
    let found = cache::blocking(move || checkpoint::inspect(&path)).await?;
    let (step, state_hash) = (found.step, Digest(found.state_hash));
    let checkpoint = CheckpointRef { digest: pin.digest(), step, bytes: pin.bytes(), state_hash };
    Ok((checkpoint, pin))
}
