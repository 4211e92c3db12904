//! The report queue. A report is synced to the spool, then its blobs are uploaded, and then it is
//! sent until it is acknowledged.

use std::collections::VecDeque;

use super::action::{Action, ActionQueue, Change, Task};
use super::backoff::Backoff;
use super::event::{Failure, FailureKind};
use super::message::Report;
use super::outbox::Outbox;
use super::resources::Resources;
use crate::base::id::ReplicaId;
use crate::base::time::Timestamp;

/// Maximum reports whose blobs are uploaded concurrently.
const UPLOADS_MAX: usize = 2;

/// A report, with the handles that keep its blobs pinned in the cache.
#[derive(Debug)]
pub(super) struct PinnedReport<R: Resources> {
    pub(super) report: Report,
    pub(super) blobs: Vec<R::Blob>,
}

#[derive(Debug)]
pub(super) struct ReportQueue<R: Resources> {
    /// Reports that are waiting for a sync, each with the sequence number of its spool change.
    unsynced: VecDeque<(u64, PinnedReport<R>)>,
    to_upload: VecDeque<PinnedReport<R>>,
    uploading: Vec<PinnedReport<R>>,
    pub(super) outbox: Outbox,
    pub(super) backoff: Backoff,
}

impl<R: Resources> ReportQueue<R> {
    pub(super) fn new(seed: u64) -> Self {
        let (unsynced, to_upload, uploading, outbox) = Default::default();
        Self { unsynced, to_upload, uploading, outbox, backoff: Backoff::new(seed) }
    }

    /// Writes a report to the spool. It stays queued until the spool has been synced.
    pub(super) fn persist(&mut self, stored: PinnedReport<R>, actions: &mut ActionQueue<R>) {
        actions.persist(Change::Finished(stored.report.clone()));
        self.unsynced.push_back((actions.persisted(), stored));
    }

    pub(super) fn pop_synced(&mut self, through: u64) -> Option<PinnedReport<R>> {
        self.unsynced.pop_front_if(|(change, _)| *change <= through).map(|(_, stored)| stored)
    }

    /// Queues a report for the coordinator.
    pub(super) fn send(&mut self, stored: PinnedReport<R>) {
        if stored.blobs.is_empty() {
            self.outbox.push(stored.report);
        } else {
            self.to_upload.push_back(stored);
        }
    }

    pub(super) fn start_uploads(&mut self, actions: &mut ActionQueue<R>, now: Timestamp) {
        while self.uploading.len() < UPLOADS_MAX
            && self.backoff.ends_at(now).is_none()
            && let Some(stored) = self.to_upload.pop_front()
        {
            actions.spawn(Task::UploadOutputs(stored.report.replica, stored.blobs.clone()));
            self.uploading.push(stored);
        }
    }

    pub(super) fn on_uploaded(
        &mut self,
        replica: ReplicaId,
        failure: Option<Failure>,
        actions: &mut ActionQueue<R>,
        now: Timestamp,
    ) {
        let removed = self.uploading.extract_if(.., |it| it.report.replica == replica).next();
        let Some(stored) = removed else { return };
        match failure {
            None => {
                self.backoff.reset();
                self.outbox.push(stored.report);
            }
            Some(Failure { kind: FailureKind::Transient, .. }) => {
                self.backoff.record_failure(now);
                self.to_upload.push_back(stored);
            }
            Some(failure) => {
                self.outbox.push(failure.report(replica));
                if failure.kind != FailureKind::Declined {
                    actions.push(Action::VerifyCache);
                }
                actions.push(Action::ShowError(failure.message));
            }
        }
    }

    pub(super) fn on_connected(&mut self) {
        self.outbox.requeue();
        self.backoff.reset();
    }

    /// Drops a replica's report before it reaches the outbox.
    pub(super) fn cancel(&mut self, replica: ReplicaId) {
        self.unsynced.retain(|(_, stored)| stored.report.replica != replica);
        self.to_upload.retain(|stored| stored.report.replica != replica);
        self.uploading.retain(|stored| stored.report.replica != replica);
    }

    pub(super) fn is_synced(&self) -> bool {
        self.unsynced.is_empty()
    }

    /// Whether the coordinator has acknowledged every synced report.
    pub(super) fn is_delivered(&self) -> bool {
        self.to_upload.is_empty() && self.uploading.is_empty() && self.outbox.is_empty()
    }
}
