//! Delay-based rate control for uploads to other networks. The rate stays within the owner's limit
//! and yields to other traffic on the uplink.
//!
//! See `UPLINK.md` for the invariants and the design.

mod path;

use std::collections::{BTreeMap, VecDeque};
use std::num::NonZeroU64;

use self::path::Path;
use crate::base::time::{Span, Timestamp};

/// Identifies a *path*: one stream to a peer in another network.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PathId(pub u64);

/// The owner's limit on the total upload rate to other networks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UploadLimit {
    /// A fixed rate, in bytes per second.
    Fixed(NonZeroU64),
    /// Half of the measured uplink capacity.
    HalfOfMeasured,
}

/// The rate before the first measurement, in bytes per second.
const RATE_INITIAL: u64 = 64 << 10;
/// The minimum rate in bytes per second. Slower transfers would time out.
const RATE_MIN: u64 = 32 << 10;
/// The highest capacity that is measured, in bytes per second.
const MEASURED_MAX: u64 = 12_500_000;

/// The maximum queueing delay that this host may cause.
const DELAY_TARGET: Span = Span(100);
/// The interval between rate adjustments.
const STEP: Span = Span(250);
/// How long throughput is measured on a saturated link.
const MEASURE_WINDOW: Span = Span::seconds(1);
/// The interval between capacity measurements, while the link is in use.
const MEASURE_EVERY: Span = Span::minutes(30);
/// The best of this many measurements counts, since other traffic may have disturbed some.
const MEASUREMENTS_MAX: usize = 3;

/// The range of part sizes, in bytes.
const PART_BYTES: std::ops::RangeInclusive<u64> = super::PART_BYTES_MIN..=super::PART_BYTES_MAX;
/// Target transmission time of a part. Longer parts would noticeably delay other traffic.
const PART_TIME: Span = Span(60);

/// The upload rate controller, shared by all paths.
#[derive(Clone, Debug)]
pub struct Uplink {
    limit: UploadLimit,
    phase: Phase,
    rate: u64,
    /// Recent capacity measurements, in bytes per second.
    measured: VecDeque<u64>,
    paths: BTreeMap<PathId, Path>,
    stepped_at: Timestamp,
    /// Bytes sent since `stepped_at`.
    step_bytes: u64,
    /// Bytes sent in total.
    sent_bytes: u64,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Phase {
    /// The rate rises until the link is saturated.
    RampUp,
    /// The link is saturated, and its throughput is being measured.
    Measuring { since: Timestamp },
    /// The limit is known, and the rate follows the queueing delay.
    Steady { since: Timestamp },
}

impl Uplink {
    /// Creates a controller without measurements.
    #[must_use]
    pub fn new(limit: UploadLimit, now: Timestamp) -> Self {
        let (phase, rate) = match limit {
            UploadLimit::Fixed(rate) => (Phase::Steady { since: now }, rate.get()),
            UploadLimit::HalfOfMeasured => (Phase::RampUp, RATE_INITIAL),
        };
        let (measured, paths) = (VecDeque::new(), BTreeMap::new());
        Self { limit, phase, rate, measured, paths, stepped_at: now, step_bytes: 0, sent_bytes: 0 }
    }

    /// The current rate limit, in bytes per second.
    #[must_use]
    pub fn bytes_per_s(&self) -> u64 {
        self.rate
    }

    /// The measured capacity in bytes per second, if there is a measurement.
    #[must_use]
    pub fn measured(&self) -> Option<u64> {
        self.measured.iter().copied().max()
    }

    /// The rate limit on an otherwise idle link, in bytes per second. `None` until a required first
    /// measurement has finished.
    #[must_use]
    pub fn most(&self) -> Option<u64> {
        match self.limit {
            UploadLimit::Fixed(rate) => Some(rate.get()),
            UploadLimit::HalfOfMeasured => Some((self.measured()? / 2).max(RATE_MIN)),
        }
    }

    /// The size for the next part, in bytes.
    #[must_use]
    pub fn part_bytes(&self) -> u64 {
        let bytes = self.rate.saturating_mul(PART_TIME.0) / 1_000;
        let rounded = 1 << bytes.max(1).ilog2();
        rounded.clamp(*PART_BYTES.start(), *PART_BYTES.end())
    }

    /// Records that `bytes` are being sent on a path. Returns the number of a delay probe to send
    /// before them, if one is due.
    pub fn sends(&mut self, path: PathId, bytes: u64, now: Timestamp) -> Option<u32> {
        self.step(now);
        let probe = self.paths.entry(path).or_default().next_probe(self.sent_bytes, now);
        self.step_bytes = self.step_bytes.saturating_add(bytes);
        self.sent_bytes = self.sent_bytes.saturating_add(bytes);
        probe
    }

    /// Records a probe's reply, with the time of receipt on the peer's clock. Returns `false` if no
    /// reply was outstanding.
    pub fn answered(
        &mut self,
        path: PathId,
        probe: u32,
        received_at_ms: u32,
        now: Timestamp,
    ) -> bool {
        let Some(path) = self.paths.get_mut(&path) else { return false };
        let was_expected = path.on_reply(probe, received_at_ms, now);
        self.step(now);
        was_expected
    }

    /// Removes a closed path.
    pub fn left(&mut self, path: PathId) {
        self.paths.remove(&path);
    }

    /// Adjusts the rate, at most once per [`STEP`].
    fn step(&mut self, now: Timestamp) {
        let elapsed = now.since(self.stepped_at).0;
        if elapsed < STEP.0 {
            return;
        }
        self.stepped_at = now;
        let send_rate = std::mem::take(&mut self.step_bytes).saturating_mul(1_000) / elapsed;
        let Some(delay) = self.delay(now) else { return };
        // Unless the sender uses most of its rate, the delay says nothing about the link's
        // capacity.
        let is_saturated = send_rate >= self.rate / 4 * 3;
        match self.phase {
            Phase::RampUp => self.ramp_up(delay, is_saturated, now),
            Phase::Measuring { .. } if send_rate < self.rate / 2 => self.phase = Phase::RampUp,
            Phase::Measuring { since } => self.measure(since, now),
            Phase::Steady { since } => self.adjust_rate(since, delay, is_saturated, now),
        }
    }

    fn ramp_up(&mut self, delay: Span, is_saturated: bool, now: Timestamp) {
        if delay >= DELAY_TARGET && is_saturated {
            // The queue is long enough; stop it from growing.
            self.rate = (self.rate / 8 * 5).max(RATE_MIN);
            self.phase = Phase::Measuring { since: now };
        } else if delay >= DELAY_TARGET {
            self.reduce_rate();
        } else if is_saturated && self.rate >= MEASURED_MAX {
            self.phase = Phase::Measuring { since: now };
        } else if is_saturated {
            // Feedback lags by a few steps, so slow down once a queue appears.
            let divisor = if delay.0 * 4 < DELAY_TARGET.0 { 8 } else { 32 };
            self.rate = (self.rate + self.rate / divisor).min(MEASURED_MAX);
        }
    }

    fn measure(&mut self, since: Timestamp, now: Timestamp) {
        if now.since(since) < MEASURE_WINDOW {
            return;
        }
        let throughput = self.paths.values().filter_map(|path| path.throughput(since)).collect();
        match median(throughput) {
            Some(throughput) => self.end_measuring(throughput, now),
            // No path has replied.
            None => self.phase = Phase::RampUp,
        }
    }

    fn end_measuring(&mut self, throughput: u64, now: Timestamp) {
        if self.measured.len() >= MEASUREMENTS_MAX {
            self.measured.pop_front();
        }
        self.measured.push_back(throughput.min(MEASURED_MAX));
        self.phase = Phase::Steady { since: now };
        self.rate = self.most().unwrap_or(RATE_MIN);
    }

    /// Cuts the rate quickly under congestion, and raises it slowly otherwise.
    fn adjust_rate(&mut self, since: Timestamp, delay: Span, is_saturated: bool, now: Timestamp) {
        let rate_max = self.most().unwrap_or(RATE_MIN);
        if delay >= DELAY_TARGET {
            self.reduce_rate();
            self.rate = self.rate.min(rate_max);
            return;
        }
        let is_due = self.limit == UploadLimit::HalfOfMeasured && now.since(since) >= MEASURE_EVERY;
        if is_saturated && is_due && self.rate == rate_max {
            self.phase = Phase::RampUp;
        } else if is_saturated {
            let headroom = DELAY_TARGET.0 - delay.0;
            let increase = (rate_max / 16).max(1).saturating_mul(headroom) / DELAY_TARGET.0;
            self.rate = self.rate.saturating_add(increase.max(1)).min(rate_max);
        }
    }

    fn reduce_rate(&mut self) {
        self.rate = (self.rate / 4 * 3).max(RATE_MIN);
    }

    /// The median queueing delay of the recently probed paths.
    fn delay(&self, now: Timestamp) -> Option<Span> {
        median(self.paths.values().filter_map(|path| path.delay(now)).collect())
    }
}

/// The median; for an even count, the lower middle value.
fn median<T: Ord + Copy>(mut values: Vec<T>) -> Option<T> {
    values.sort_unstable();
    values.get(values.len().saturating_sub(1) / 2).copied()
}

#[cfg(test)]
mod tests;
