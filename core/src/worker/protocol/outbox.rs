//! Batches reports, and keeps them until they are acknowledged.
//!
//! There is no timer. The first report is sent immediately. While a batch is in flight, further
//! reports accumulate until it is acknowledged or they fill a batch. So a single report has no
//! added latency, and many reports take few messages.

use std::collections::VecDeque;

use super::message::{Outbound, Report};
use crate::base::id::ReplicaId;

/// Maximum unacknowledged batches.
const IN_FLIGHT_MAX: usize = 4;

/// Maximum size of a batch, well below the coordinator's message size limit.
const BATCH_BYTES_MAX: usize = 1 << 20;

#[derive(Debug, Default)]
pub(super) struct Outbox {
    queued: VecDeque<Report>,
    queued_bytes: usize,
    /// Batches by number, oldest first.
    in_flight: Vec<(u64, Vec<Report>)>,
    last_batch: u64,
}

impl Outbox {
    pub(super) fn push(&mut self, report: Report) {
        self.queued_bytes += report.size_bytes();
        self.queued.push_back(report);
    }

    /// Requeues the batches in flight, which may have been lost when their stream broke.
    pub(super) fn requeue(&mut self) {
        for report in self.in_flight.drain(..).flat_map(|(_, batch)| batch).rev() {
            self.queued_bytes += report.size_bytes();
            self.queued.push_front(report);
        }
    }

    /// Drops a replica's reports. The acknowledgement of a batch in flight no longer covers them.
    pub(super) fn remove(&mut self, replica: ReplicaId) {
        self.queued.retain(|report| report.replica != replica);
        self.queued_bytes = self.queued.iter().map(Report::size_bytes).sum();
        for (_, batch) in &mut self.in_flight {
            batch.retain(|report| report.replica != replica);
        }
    }

    /// The next batch of at most `batch_max` reports, if one should be sent now.
    pub(super) fn next_batch(&mut self, batch_max: usize) -> Option<Outbound> {
        let is_full = self.queued.len() >= batch_max || self.queued_bytes >= BATCH_BYTES_MAX;
        let in_flight_max = if is_full { IN_FLIGHT_MAX } else { 1 };
        if self.in_flight.len() >= in_flight_max {
            return None;
        }
        let mut reports = vec![self.queued.pop_front()?];
        let mut bytes = reports[0].size_bytes();
        while reports.len() < batch_max
            && let Some(next) =
                self.queued.pop_front_if(|next| bytes + next.size_bytes() <= BATCH_BYTES_MAX)
        {
            bytes += next.size_bytes();
            reports.push(next);
        }
        self.queued_bytes -= bytes;
        self.last_batch += 1;
        self.in_flight.push((self.last_batch, reports.clone()));
        Some(Outbound::Reports { batch: self.last_batch, reports })
    }

    /// Removes a batch and returns its replicas; none if no such batch is in flight.
    pub(super) fn acknowledge(&mut self, batch: u64) -> Vec<ReplicaId> {
        let removed = self.in_flight.extract_if(.., |(number, _)| *number == batch);
        removed.flat_map(|(_, reports)| reports).map(|report| report.replica).collect()
    }

    pub(super) fn is_empty(&self) -> bool {
        self.queued.is_empty() && self.in_flight.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::api::command::Outcome;
    use crate::base::id::JobId;

    fn replica(unit: u32) -> ReplicaId {
        JobId(1).unit(unit).replica(0)
    }

    fn push(outbox: &mut Outbox, units: std::ops::Range<u32>, bytes: usize) {
        for unit in units {
            let message = "x".repeat(bytes);
            outbox.push(Report::new(replica(unit), Outcome::HostError { message }));
        }
    }

    /// Takes all batches that are due, with at most three reports each, and returns their units.
    fn take_batches(outbox: &mut Outbox) -> Vec<Vec<u32>> {
        let units = |message| match message {
            Outbound::Reports { reports, .. } => {
                reports.iter().map(|report| report.replica.unit.index).collect()
            }
            Outbound::Want(_) | Outbound::Renew(_) | Outbound::Claim(_) => unreachable!(),
        };
        std::iter::from_fn(|| outbox.next_batch(3)).map(units).collect()
    }

    #[test]
    fn first_report_is_sent_immediately_and_later_ones_are_batched() {
        let mut outbox = Outbox::default();
        push(&mut outbox, 0..1, 1);
        assert_eq!(take_batches(&mut outbox), [[0]]);
        push(&mut outbox, 1..3, 1);
        assert!(take_batches(&mut outbox).is_empty());
        assert_eq!(outbox.acknowledge(1), [replica(0)]);
        assert_eq!(take_batches(&mut outbox), [[1, 2]]);
        assert_eq!(outbox.acknowledge(2), [replica(1), replica(2)]);
        assert!(outbox.is_empty());
    }

    #[test]
    fn full_batches_do_not_wait_but_are_bounded() {
        let mut outbox = Outbox::default();
        push(&mut outbox, 0..20, 1);
        assert_eq!(take_batches(&mut outbox), [[0, 1, 2], [3, 4, 5], [6, 7, 8], [9, 10, 11]]);
    }

    #[test]
    fn batches_in_flight_are_sent_again_in_order() {
        let mut outbox = Outbox::default();
        push(&mut outbox, 0..7, 1);
        take_batches(&mut outbox);
        outbox.acknowledge(2);
        outbox.requeue();
        assert_eq!(take_batches(&mut outbox), [[0, 1, 2]]);
        assert_eq!(outbox.acknowledge(1), [], "batch numbers of the old stream are ignored");
        assert_eq!(outbox.acknowledge(3), [0, 1, 2].map(replica));
        assert_eq!(take_batches(&mut outbox), [[6]]);
    }

    #[test]
    fn large_reports_make_short_batches() {
        let mut outbox = Outbox::default();
        push(&mut outbox, 0..3, BATCH_BYTES_MAX / 2);
        push(&mut outbox, 3..4, BATCH_BYTES_MAX * 3 / 2);
        assert_eq!(take_batches(&mut outbox), [[0], [1], [2], [3]]);
    }
}
