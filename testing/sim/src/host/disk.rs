//! A simulated host's disk: the spool and the cache, which survive a restart of the worker.

use std::rc::{Rc, Weak};
use std::sync::Arc;

use manyhands_core::api::command::Outcome;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::LeaseRemoved;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol::{
    Change, Event, Failure, FailureKind, JobDescription, Recovered, Resources,
};

use super::context::Context;
use crate::random::SimRng;

/// The longest time for which a disk stays full.
const DISK_FULL_DURATION_MAX: Span = Span::minutes(30);

/// The state machine's resource types in the simulator. Only jobs take space in the cache.
#[derive(Debug)]
pub(super) struct SimIo;

impl Resources for SimIo {
    type Job = Rc<LoadedJob>;
    type Inputs = Option<CheckpointRef>;
    type Blob = ();
    type RawCheckpoint = CheckpointRef;
    type RawOutputs = Outcome;

    fn manifest(job: &Self::Job) -> &Manifest {
        &job.0
    }
}

#[derive(Debug)]
pub(super) struct LoadedJob(Arc<Manifest>);

#[derive(Debug, Default)]
pub(super) struct Spool {
    /// The synced changes that have not been superseded.
    rows: Vec<Change>,
    unsynced: Vec<Change>,
    synced: u64,
    /// While the disk is full: until when, and how many unsynced changes were reported as failed.
    full: Option<(Timestamp, usize)>,
}

impl Spool {
    pub(super) fn append(&mut self, change: Change) {
        self.unsynced.push(change);
    }

    /// Syncs the appended changes. Returns an event unless there is nothing new to report.
    pub(super) fn sync(&mut self, rng: &mut SimRng, cx: &Context<'_>) -> Option<Event<SimIo>> {
        if self.unsynced.is_empty() {
            return None;
        }
        self.full.take_if(|(until, _)| *until <= cx.now);
        if cx.faults_enabled() && rng.happens(cx.population.faults.disk_full.get()) {
            self.full.get_or_insert_with(|| (cx.now.plus(rng.up_to(DISK_FULL_DURATION_MAX)), 0));
        }
        if let Some((_, failed)) = &mut self.full {
            let is_new_failure =
                std::mem::replace(failed, self.unsynced.len()) < self.unsynced.len();
            return is_new_failure.then(|| Event::SyncFailed("the disk is full".to_owned()));
        }
        self.commit(self.unsynced.len());
        Some(Event::Synced(self.synced))
    }

    /// When to retry a failed sync.
    pub(super) fn retry_at(&self) -> Option<Timestamp> {
        self.full.map(|(until, _)| until)
    }

    /// Simulates a crash, in which a random prefix of the unsynced changes reaches the disk.
    pub(super) fn on_crash(&mut self, rng: &mut SimRng) {
        if self.full.take().is_none() {
            self.commit(rng.index(self.unsynced.len() + 1));
        }
        (self.unsynced, self.synced) = (Vec::new(), 0);
    }

    pub(super) fn recover(&self) -> Recovered<SimIo> {
        let mut recovered = Recovered::default();
        for row in self.rows.iter().cloned() {
            match row {
                Change::Job(job) => recovered.jobs.push(job),
                Change::Leased(grant) => recovered.leases.push(grant),
                Change::Checkpointed(id, saved) => recovered.checkpoints.push((id, saved, ())),
                Change::Finished(report) => {
                    let blobs = vec![(); report.blobs().len()];
                    recovered.reports.push((report, blobs));
                }
                Change::Retained(retained) => recovered.retained.push(retained),
                _ => {}
            }
        }
        recovered.leases.sort_by_key(|grant| grant.lease.replica);
        recovered
    }

    fn commit(&mut self, changes: usize) {
        for change in self.unsynced.drain(..changes) {
            self.synced += 1;
            self.rows.retain(|row| !replaces(&change, row));
            if !matches!(
                change,
                // These changes remove a job, a lease or a retained result.
                Change::JobLeft(_) | LeaseRemoved(_) | Change::RetainedDropped(_)
            ) {
                self.rows.push(change);
            }
        }
    }
}

fn replaces(change: &Change, row: &Change) -> bool {
    let replica = match row {
        Change::Leased(grant) => Some(grant.lease.replica),
        Change::Checkpointed(replica, _) => Some(*replica),
        Change::Finished(report) => Some(report.replica),
        _ => None,
    };
    match (change, row) {
        (Change::Job(JobDescription { id, .. }) | Change::JobLeft(id), Change::Job(job)) => {
            *id == job.id
        }
        (Change::Checkpointed(new, _), Change::Checkpointed(old, _)) => new == old,
        (Change::Finished(report), _) => replica == Some(report.replica),
        (LeaseRemoved(settled), _) => replica == Some(*settled),
        (Change::Retained(new), Change::Retained(old)) => new.unit == old.unit,
        (Change::RetainedDropped(unit), Change::Retained(old)) => *unit == old.unit,
        _ => false,
    }
}

/// The downloaded jobs. A job is pinned while the state machine holds its handle.
#[derive(Debug, Default)]
pub(super) struct Cache(Vec<(Digest, Weak<LoadedJob>)>);

impl Cache {
    /// Pins a job. If it is not cached, downloads it, evicting an unpinned job if necessary.
    pub(super) fn load(
        &mut self,
        job: &JobDescription,
        is_connected: bool,
        cx: &Context<'_>,
    ) -> Result<Rc<LoadedJob>, Failure> {
        let cached = self.0.iter().position(|(digest, _)| *digest == job.manifest);
        if let Some(pinned) = cached.and_then(|index| self.0[index].1.upgrade()) {
            return Ok(pinned);
        }
        if let Some(index) = cached {
            self.0.remove(index);
        } else if !is_connected {
            return Err(Failure::new(FailureKind::Transient, &"the coordinator is offline"));
        } else if cx.population.cache_jobs.is_some_and(|max| self.0.len() >= max.get().into()) {
            let unpinned = self.0.iter().position(|(_, pin)| pin.strong_count() == 0);
            let full = || Failure::new(FailureKind::CacheFull, &"the cache is full");
            self.0.remove(unpinned.ok_or_else(full)?);
        }
        let invalid = || Failure::new(FailureKind::Host, &"the manifest is not valid");
        let pinned = Rc::new(LoadedJob(cx.workload.parsed_manifest(job.id).ok_or_else(invalid)?));
        self.0.push((job.manifest, Rc::downgrade(&pinned)));
        Ok(pinned)
    }
}
