//! Decides when to checkpoint a step program, and when to upload a checkpoint.

use crate::base::time::Span;

/// The run time between checkpoints is at least this multiple of a checkpoint's duration.
const RUN_TO_SAVE_RATIO: u64 = 20;

/// The run time that an upload protects must be at least this multiple of its transfer time.
const WORK_TO_UPLOAD_RATIO: u64 = 10;

/// Assumed upload speed in bytes per millisecond. Most connections reach 1 MB/s.
pub(crate) const BYTES_PER_MS: u64 = 1_000;

/// The schedule for checkpointing a step program to local disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Cadence {
    interval: Span,
    last_cost: Span,
}

impl Default for Cadence {
    /// Every 30 seconds.
    fn default() -> Self {
        Self::new(Span::seconds(30))
    }
}

impl Cadence {
    /// Checkpoints every `interval`, or less often if checkpoints are slow.
    #[must_use]
    pub fn new(interval: Span) -> Self {
        Self { interval, last_cost: Span::ZERO }
    }

    /// Records how long the last checkpoint took.
    pub fn saved(&mut self, cost: Span) {
        self.last_cost = cost;
    }

    /// Whether to checkpoint now, given the run time since the last checkpoint or the start.
    #[must_use]
    pub fn is_due(&self, since_last: Span) -> bool {
        let cost_limit_ms = self.last_cost.0.saturating_mul(RUN_TO_SAVE_RATIO);
        since_last.0 >= self.interval.0.max(cost_limit_ms)
    }
}

/// Whether to upload a checkpoint of `bytes` that covers `unprotected` run time, so that another
/// host can resume from it. The threshold is high while the unit keeps running here, since the
/// upload may never be used. If the host `is_leaving`, any net time saving is enough.
#[must_use]
pub fn is_worth_uploading(bytes: u64, unprotected: Span, is_leaving: bool) -> bool {
    let transfer_ms = bytes.div_ceil(BYTES_PER_MS);
    let ratio = if is_leaving { 1 } else { WORK_TO_UPLOAD_RATIO };
    let minimum = if is_leaving { Span::seconds(5) } else { Span::minutes(5) };
    unprotected.0 >= transfer_ms.saturating_mul(ratio).max(minimum.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expensive_saves_lengthen_the_interval() {
        let mut cadence = Cadence::default();
        assert!(!cadence.is_due(Span(29_999)));
        assert!(cadence.is_due(Span(30_000)));
        cadence.saved(Span::seconds(3));
        assert!(!cadence.is_due(Span(59_999)));
        assert!(cadence.is_due(Span(60_000)));
    }

    #[test]
    fn a_running_unit_is_uploaded_when_much_would_be_lost() {
        const MEGABYTE: u64 = 1_000_000;
        assert!(!is_worth_uploading(MEGABYTE, Span::minutes(4), false));
        assert!(is_worth_uploading(MEGABYTE, Span::minutes(5), false));
        assert!(!is_worth_uploading(64 * MEGABYTE, Span::minutes(10), false));
        assert!(is_worth_uploading(64 * MEGABYTE, Span::minutes(11), false));
    }

    #[test]
    fn leaving_host_uploads_if_the_saved_work_exceeds_the_transfer() {
        assert!(!is_worth_uploading(1_000, Span(4_999), true));
        assert!(is_worth_uploading(1_000, Span(5_000), true));
        assert!(!is_worth_uploading(64_000_000, Span::seconds(63), true));
        assert!(is_worth_uploading(64_000_000, Span::seconds(64), true));
    }
}
