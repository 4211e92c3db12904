//! The leases, checkpoints and unsent reports that outlive a tab.
//!
//! They are few and small, so they are saved as one value, which the browser replaces atomically.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::internal::LeaseRemoved;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_core::worker::protocol::{Change, Event, Grant, Recovered, Report};
use manyhands_core::worker::retained::{Retained, UnitKey};
use manyhands_proto::v1;
use prost::Message;

use super::blobs;
use super::io::Io;
use super::resources::Browser;
use crate::envelope::Envelope;

const RETRY_DELAY: Span = Span::seconds(5);

/// The stored format. Later releases read it, so tags must never be reused.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Rows {
    #[prost(message, repeated, tag = "1")]
    jobs: Vec<v1::LeasedJob>,
    #[prost(message, repeated, tag = "2")]
    leases: Vec<v1::Lease>,
    /// The newest checkpoint of each lease.
    #[prost(message, repeated, tag = "3")]
    checkpoints: Vec<v1::Renewal>,
    #[prost(message, repeated, tag = "4")]
    reports: Vec<v1::Report>,
    #[prost(message, repeated, tag = "5")]
    retained: Vec<RetainedRow>,
}

/// A checkpoint that is retained after its lease has ended. A tab resumes only its own checkpoints,
/// so it does not store which hosts produced them.
#[derive(Clone, PartialEq, Message)]
struct RetainedRow {
    /// The digest that identifies the computation, independently of its job.
    #[prost(bytes = "vec", tag = "1")]
    computation: Vec<u8>,
    #[prost(uint32, tag = "2")]
    unit: u32,
    #[prost(message, required, tag = "3")]
    checkpoint: v1::Checkpoint,
}

#[derive(Debug, Default)]
pub(super) struct Spool {
    rows: Rows,
    /// The sequence numbers of the last applied change, the last saved one, and the save in
    /// progress.
    applied: u64,
    saved: u64,
    saving: Option<u64>,
    retry_at: Option<Timestamp>,
}

impl Spool {
    /// A corrupt value yields an empty spool, and the coordinator leases the units again.
    pub(super) fn open(saved: &[u8]) -> Self {
        Self { rows: Rows::decode(saved).unwrap_or_default(), ..Self::default() }
    }

    pub(super) fn rows(&self) -> Rows {
        self.rows.clone()
    }

    pub(super) fn apply(&mut self, change: Change) {
        self.applied += 1;
        self.rows.apply(change);
    }

    pub(super) fn is_saved(&self) -> bool {
        self.saved == self.applied
    }

    /// Starts saving any unsaved changes. The message text lists the blobs that must not be
    /// evicted.
    pub(super) fn save(&mut self, io: &Io, now: Timestamp) {
        if self.saving.is_none() && !self.is_saved() && Some(now) >= self.retry_at {
            self.saving = Some(self.applied);
            let pinned = self.rows.blobs().join(" ");
            io.send(Envelope::new("save", 0, &pinned, self.rows.encode_to_vec()));
        }
    }

    /// Handles the result of a save. `error` is empty on success.
    pub(super) fn on_saved(&mut self, error: String, now: Timestamp) -> Event<Browser> {
        let sequence = self.saving.take().unwrap_or(self.saved);
        if !error.is_empty() {
            self.retry_at = Some(now.plus(RETRY_DELAY));
            return Event::SyncFailed(error);
        }
        self.saved = sequence;
        Event::Synced(sequence)
    }
}

impl Rows {
    fn apply(&mut self, change: Change) {
        match change {
            Change::Enrolled(..) => {}
            Change::Job(job) => {
                self.jobs.retain(|row| row.job != job.id.0);
                self.jobs.push(job.into());
            }
            Change::JobLeft(id) => self.jobs.retain(|row| row.job != id.0),
            Change::Leased(grant) => {
                self.remove(grant.lease.replica);
                self.leases.push(grant.into());
            }
            Change::Checkpointed(replica, checkpoint) => {
                let replica = Some(replica.into());
                let checkpoint = Some(checkpoint.into());
                self.checkpoints.retain(|row| row.replica != replica);
                self.checkpoints.push(v1::Renewal { replica, progress_ppm: 0, checkpoint });
            }
            Change::Finished(report) => {
                self.remove(report.replica);
                self.reports.push(report.into());
            }
            LeaseRemoved(replica) => self.remove(replica),
            Change::Retained(Retained { unit, checkpoint, .. }) => {
                self.drop_retained(unit);
                let computation = unit.0.0.to_vec();
                let checkpoint = checkpoint.into();
                self.retained.push(RetainedRow { computation, unit: unit.1, checkpoint });
            }
            Change::RetainedDropped(unit) => self.drop_retained(unit),
        }
    }

    fn remove(&mut self, replica: ReplicaId) {
        let replica = Some(replica.into());
        self.leases.retain(|row| row.replica != replica);
        self.checkpoints.retain(|row| row.replica != replica);
        self.reports.retain(|row| row.replica != replica);
    }

    fn drop_retained(&mut self, key: UnitKey) {
        let (computation, unit) = key;
        self.retained.retain(|row| row.computation != computation.0 || row.unit != unit);
    }

    fn checkpoints(&self) -> impl Iterator<Item = (ReplicaId, CheckpointRef)> {
        self.checkpoints.iter().cloned().filter_map(|row| {
            Some((row.replica?.try_into().ok()?, row.checkpoint?.try_into().ok()?))
        })
    }

    fn reports(&self) -> impl Iterator<Item = Report> {
        self.reports.iter().cloned().filter_map(|row| row.try_into().ok())
    }

    fn blobs(&self) -> Vec<String> {
        let outputs = self.reports().flat_map(|report| report.blobs());
        let checkpoints = self.checkpoints().map(|(_, checkpoint)| checkpoint.digest);
        outputs.chain(checkpoints).map(|digest| digest.to_string()).collect()
    }

    /// Decodes the rows, and loads the blobs that they refer to.
    pub(super) async fn recover(self, io: &Io) -> Recovered<Browser> {
        let mut recovered = Recovered::default();
        for (replica, checkpoint) in self.checkpoints() {
            let blob = blobs::load_cached(io, checkpoint.digest).await;
            recovered.checkpoints.extend(blob.map(|blob| (replica, checkpoint, blob)));
        }
        for report in self.reports() {
            let mut outputs = Vec::new();
            for digest in report.blobs() {
                outputs.extend(blobs::load_cached(io, digest).await);
            }
            recovered.reports.push((report, outputs));
        }
        let retained = self.retained.into_iter().filter_map(|row| {
            let unit = (Digest(row.computation.try_into().ok()?), row.unit);
            let checkpoint = row.checkpoint.try_into().ok()?;
            Some(Retained { unit, checkpoint, lineage: Vec::new() })
        });
        recovered.retained = retained.collect();
        recovered.jobs = self.jobs.into_iter().filter_map(|job| job.try_into().ok()).collect();
        recovered.leases =
            self.leases.into_iter().filter_map(|row| Grant::try_from(row).ok()).collect();
        recovered.leases.sort_by_key(|grant| grant.lease.replica);
        recovered
    }
}

#[cfg(test)]
mod tests {
    use manyhands_core::base::id::JobId;

    use super::*;

    #[test]
    fn report_is_stored_until_it_is_acknowledged() {
        let io = Io::default();
        let now = Timestamp(0);
        let mut spool = Spool::default();
        let report = Report::host_error(JobId(1).unit(2).replica(3), "a message");
        spool.apply(Change::Finished(report.clone()));
        spool.save(&io, now);
        spool.apply(LeaseRemoved(report.replica));
        assert!(matches!(spool.on_saved(String::new(), now), Event::Synced(1)));
        spool.save(&io, now);
        let saved = io.take_outbox().into_iter();
        let reports: Vec<Vec<_>> =
            saved.map(|message| Spool::open(&message.body).rows.reports().collect()).collect();
        assert_eq!(reports, [vec![report], vec![]]);
    }

    #[test]
    fn failed_save_is_retried_later() {
        let io = Io::default();
        let now = Timestamp(0);
        let mut spool = Spool::default();
        spool.apply(Change::JobLeft(JobId(1)));
        spool.save(&io, now);
        assert!(matches!(spool.on_saved("quota".to_owned(), now), Event::SyncFailed(_)));
        spool.save(&io, now);
        assert_eq!(io.take_outbox().len(), 1);
        spool.save(&io, now.plus(RETRY_DELAY));
        assert_eq!(io.take_outbox().len(), 1);
    }
}
