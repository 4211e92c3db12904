//! The checkpoints of held leases, and those that outlive their lease.

use std::collections::{BTreeMap, VecDeque};

use super::action::{Action, ActionQueue, Change, Task};
use super::resources::Resources;
use crate::api::reply::LeaseGrant;
use crate::base::digest::Digest;
use crate::base::id::ReplicaId;
use crate::unit::replica::CheckpointRef;
use crate::worker::retained::{Retained, RetainedCheckpoints};
use crate::worker::self_assign::is_unnumbered;

/// Maximum uploads remembered per lease. The coordinator may have missed the renewals that
/// announced the latest uploads.
const HISTORY_MAX: usize = 8;

#[derive(Debug)]
struct SavedCheckpoint<R: Resources> {
    newest: CheckpointRef,
    blob: R::Blob,
    /// The last upload, until a renewal has announced it.
    unannounced: Option<CheckpointRef>,
    /// The last uploads, oldest first.
    history: Vec<Digest>,
}

/// All checkpoints of one project.
#[derive(Debug)]
pub struct CheckpointTable<R: Resources> {
    saved: BTreeMap<ReplicaId, Box<SavedCheckpoint<R>>>,
    retained: RetainedCheckpoints,
    /// Blobs to delete once the spool has synced the change with the paired sequence number.
    obsolete: VecDeque<(u64, R::Blob)>,
    upload_bytes_max: u64,
}

impl<R: Resources> CheckpointTable<R> {
    pub(super) fn new(upload_bytes_max: u64, earlier: Vec<Retained>) -> Self {
        let mut retained = RetainedCheckpoints::default();
        for checkpoint in earlier {
            retained.insert(checkpoint);
        }
        Self { saved: BTreeMap::new(), retained, obsolete: VecDeque::new(), upload_bytes_max }
    }

    /// The newest checkpoint that this machine has written under a lease.
    #[must_use]
    pub fn newest(&self, replica: ReplicaId) -> Option<CheckpointRef> {
        self.saved.get(&replica).map(|saved| saved.newest)
    }

    /// The checkpoint that a lease resumes from, and a more advanced retained checkpoint, if there
    /// is one. The latter may have been evicted from the cache.
    pub(super) fn resume_points(
        &self,
        manifest: Digest,
        lease: &LeaseGrant,
    ) -> (Option<CheckpointRef>, Option<CheckpointRef>) {
        let local = self.newest(lease.replica);
        let resume = local.into_iter().chain(lease.resume_from).max_by_key(|it| it.step);
        let retained = self.retained.resumable(manifest, lease);
        (resume, retained.filter(|it| resume.is_none_or(|other| other.step < it.step)))
    }

    /// Adds a checkpoint that is already recorded in the spool.
    pub(super) fn restore(&mut self, replica: ReplicaId, newest: CheckpointRef, blob: R::Blob) {
        let saved = SavedCheckpoint { newest, blob, unannounced: None, history: Vec::new() };
        self.saved.insert(replica, Box::new(saved));
    }

    /// Records a new checkpoint. Returns `false` if a more advanced checkpoint is already stored.
    pub(super) fn insert(
        &mut self,
        replica: ReplicaId,
        checkpoint: CheckpointRef,
        blob: R::Blob,
        actions: &mut ActionQueue<R>,
    ) -> bool {
        if self.newest(replica).is_some_and(|newest| newest.step > checkpoint.step) {
            return false;
        }
        actions.persist(Change::Checkpointed(replica, checkpoint));
        let Some(saved) = self.saved.get_mut(&replica) else {
            self.restore(replica, checkpoint, blob);
            return true;
        };
        let older = std::mem::replace(&mut saved.blob, blob);
        if std::mem::replace(&mut saved.newest, checkpoint).digest != checkpoint.digest {
            self.obsolete.push_back((actions.persisted(), older));
        }
        true
    }

    /// Uploads the newest checkpoint of the matching leases, so that other hosts can resume them.
    pub(super) fn upload(&self, matches: impl Fn(ReplicaId) -> bool, actions: &mut ActionQueue<R>) {
        for (replica, saved) in &self.saved {
            let is_small = saved.newest.bytes <= self.upload_bytes_max;
            if matches(*replica) && is_small && !is_unnumbered(*replica) {
                actions.spawn(Task::UploadCheckpoint(*replica, saved.newest, saved.blob.clone()));
            }
        }
    }

    pub(super) fn on_uploaded(&mut self, replica: ReplicaId, checkpoint: CheckpointRef) {
        if let Some(saved) = self.saved.get_mut(&replica) {
            saved.unannounced = Some(checkpoint);
            saved.history.push(checkpoint.digest);
            saved.history.drain(..saved.history.len().saturating_sub(HISTORY_MAX));
        }
    }

    /// The uploaded checkpoint that the next renewal of a lease must announce.
    pub(super) fn take_unannounced(&mut self, replica: ReplicaId) -> Option<CheckpointRef> {
        self.saved.get_mut(&replica)?.unannounced.take()
    }

    /// Remembers a lease's checkpoint for a later lease of the unit.
    pub(super) fn retain(
        &mut self,
        manifest: Digest,
        lease: &LeaseGrant,
        actions: &mut ActionQueue<R>,
    ) {
        let Some(saved) = self.saved.get(&lease.replica) else { return };
        let Some(retained) = Retained::new(manifest, lease, saved.newest, &saved.history) else {
            return;
        };
        if let Some(oldest) = self.retained.insert(retained.clone()) {
            actions.persist(Change::RetainedDropped(oldest));
        }
        actions.persist(Change::Retained(retained));
    }

    /// Unpins a lease's checkpoint. It stays cached until it is evicted.
    pub(super) fn release(&mut self, replica: ReplicaId) {
        self.saved.remove(&replica);
    }

    /// Deletes a lease's checkpoint once the spool has synced all changes so far, and drops the
    /// unit's retained checkpoint. Returns whether either existed.
    pub(super) fn discard(
        &mut self,
        manifest: Digest,
        replica: ReplicaId,
        actions: &mut ActionQueue<R>,
    ) -> bool {
        let unit = (manifest, replica.unit.index);
        let was_retained = self.retained.remove(unit);
        if was_retained {
            actions.persist(Change::RetainedDropped(unit));
        }
        let Some(saved) = self.saved.remove(&replica) else { return was_retained };
        self.obsolete.push_back((actions.persisted(), saved.blob));
        true
    }

    pub(super) fn on_synced(&mut self, through: u64, actions: &mut ActionQueue<R>) {
        while let Some((_, blob)) = self.obsolete.pop_front_if(|(change, _)| *change <= through) {
            actions.push(Action::Delete(blob));
        }
    }

    /// The spool may still reference the obsolete blobs, so they are only unpinned.
    pub(super) fn on_sync_failed(&mut self) {
        self.obsolete.clear();
    }

    pub(super) fn retained_blobs(&self) -> Vec<Digest> {
        self.retained.blobs().collect()
    }
}
