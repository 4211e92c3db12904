//! Schedules the downloads of jobs and inputs, and decides which failures are worth a retry.

use super::action::{Action, ActionQueue, Fetch, Pending, Task};
use super::backoff::Backoff;
use super::checkpoints::CheckpointTable;
use super::event::FailureKind;
use super::jobs::{JobCache, JobState};
use super::leases::{LeaseTable, Phase};
use super::resources::Resources;
use crate::base::id::{JobId, ReplicaId};
use crate::base::time::Timestamp;
use crate::job::manifest::dependency::question;

/// Maximum concurrent downloads of jobs and inputs.
const DOWNLOADS_MAX: usize = 4;

#[derive(Debug)]
pub(super) struct Fetcher {
    /// Whether a download is waiting for other leases to unpin their blobs.
    needs_space: bool,
    pub(super) backoff: Backoff,
}

impl Fetcher {
    pub(super) fn new(seed: u64) -> Self {
        Self { needs_space: false, backoff: Backoff::new(seed) }
    }

    /// Whether another download may start.
    pub(super) fn has_capacity<R: Resources>(
        &self,
        leases: &LeaseTable<R>,
        actions: &ActionQueue<R>,
        now: Timestamp,
    ) -> bool {
        // Downloads that compete for the last space could otherwise block each other for ever.
        let max = if self.needs_space && !leases.any_fetched() { 1 } else { DOWNLOADS_MAX };
        actions.count_pending(Pending::is_download) < max && self.backoff.ends_at(now).is_none()
    }

    /// Called after blobs were unpinned, since a download that found the cache full may now fit.
    pub(super) fn on_unpinned(&mut self) {
        if self.needs_space {
            self.backoff.reset();
        }
    }

    /// Unloads other jobs after a download for `job` found the cache full. Returns whether a retry
    /// can succeed.
    pub(super) fn free_space<R: Resources>(
        &mut self,
        job: JobId,
        jobs: &mut JobCache<R>,
        leases: &LeaseTable<R>,
        actions: &ActionQueue<R>,
    ) -> bool {
        self.needs_space = true;
        jobs.unload(|other| other.description.id != job)
            || leases.any_fetched()
            || actions.count_pending(Pending::is_download) > 0
    }

    /// Updates the backoff after a download has ended.
    pub(super) fn on_finished(&mut self, will_retry: bool, now: Timestamp) {
        if will_retry { self.backoff.record_failure(now) } else { self.backoff.reset() }
    }

    /// Called when no lease is waiting for a download.
    pub(super) fn on_idle(&mut self) {
        self.needs_space = false;
    }
}

/// Starts the download that the first waiting lease needs: its job, or else its inputs.
pub(super) fn start_next<R: Resources>(
    jobs: &mut JobCache<R>,
    leases: &mut LeaseTable<R>,
    checkpoints: &CheckpointTable<R>,
    actions: &mut ActionQueue<R>,
) -> Option<()> {
    let (replica, cached) = leases.waiting().iter().find_map(|(id, queue)| {
        let job = jobs.get(*id).filter(|job| !matches!(job.state, JobState::Loading))?;
        // A run that has just stopped resumes from its last checkpoint, once that is stored.
        let is_stored = |it: &&ReplicaId| {
            actions.count_pending(|task| task == Pending::StoreCheckpoint(**it)) == 0
        };
        Some((*queue.iter().find(is_stored)?, job))
    })?;
    let JobState::Loaded(job) = &cached.state else {
        jobs.load(replica.unit.job, actions);
        return Some(());
    };
    let lease = leases.set_phase(replica, Phase::Fetching)?;
    lease.job = Some(job.clone());
    let (inputs_digest, inputs) = (lease.grant.lease.inputs, lease.grant.inputs.clone());
    let work_digest = question(cached.description.manifest, inputs_digest);
    let (resume, retained) = checkpoints.resume_points(work_digest, &lease.grant.lease);
    let fetch = Fetch { replica, job: job.clone(), inputs_digest, inputs, resume, retained };
    actions.spawn(Task::FetchInputs(fetch));
    Some(())
}

/// Frees disk space or rechecks the cache, so that the next attempt does not fail in the same way.
pub(super) fn repair_cache<R: Resources>(
    failure: FailureKind,
    jobs: &mut JobCache<R>,
    checkpoints: &CheckpointTable<R>,
    actions: &mut ActionQueue<R>,
) {
    if failure == FailureKind::DiskFull {
        jobs.unload(|job| !job.has_leases);
        actions.push(Action::Evict(checkpoints.retained_blobs()));
    } else if failure == FailureKind::CacheCorrupt {
        actions.push(Action::VerifyCache);
    }
}
