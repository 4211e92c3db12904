//! Measures queueing delay and throughput on one stream, using timestamped probes.

use std::collections::VecDeque;

use crate::base::time::{Span, Timestamp};

const PROBE_INTERVAL: Span = Span(100);
/// Maximum unanswered probes tracked; older ones are abandoned.
const PROBES_MAX: usize = 32;
/// How long a reply is used for estimates.
const REPLY_TTL: Span = Span::seconds(2);
/// The minimum of this many samples is used, since a single one may be delayed for other reasons.
const DELAY_SAMPLES: usize = 2;
/// The base delay is the minimum over the last one or two windows of this length, in which clocks
/// drift by only milliseconds.
const BASE_WINDOW: Span = Span::minutes(3);

/// A probe, with its send time and the total bytes sent on all paths until then.
#[derive(Clone, Copy, Debug)]
struct Probe {
    number: u32,
    at: Timestamp,
    sent_bytes: u64,
}

/// The reply to a probe.
#[derive(Clone, Copy, Debug)]
struct Reply {
    probe: Probe,
    at: Timestamp,
    /// One-way delay in milliseconds, including the unknown clock offset.
    delay: u32,
}

/// Minimum delays in the current window and in the previous one.
#[derive(Clone, Copy, Debug)]
struct BaseDelay {
    /// One-way delays, including the clock offset.
    delay: [u32; 2],
    /// Round-trip times.
    rtt: [Span; 2],
    since: Timestamp,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Path {
    next: u32,
    /// The number of unanswered probes, including abandoned ones.
    outstanding: u32,
    probed_at: Option<Timestamp>,
    probes: VecDeque<Probe>,
    replies: VecDeque<Reply>,
    base: Option<BaseDelay>,
}

impl Path {
    /// The number of a probe to send before the next part, if one is due. `sent_bytes` is the total
    /// bytes sent so far.
    pub(super) fn next_probe(&mut self, sent_bytes: u64, now: Timestamp) -> Option<u32> {
        if self.probed_at.is_some_and(|last| now.since(last) < PROBE_INTERVAL) {
            return None;
        }
        if self.probes.len() >= PROBES_MAX {
            self.probes.pop_front();
        }
        let number = self.next;
        self.next = self.next.wrapping_add(1);
        self.outstanding = self.outstanding.saturating_add(1);
        self.probed_at = Some(now);
        self.probes.push_back(Probe { number, at: now, sent_bytes });
        Some(number)
    }

    /// Records a reply. Returns `false` if none was outstanding.
    pub(super) fn on_reply(&mut self, number: u32, received_at_ms: u32, now: Timestamp) -> bool {
        let Some(outstanding) = self.outstanding.checked_sub(1) else { return false };
        self.outstanding = outstanding;
        self.record_reply(number, received_at_ms, now);
        true
    }

    fn record_reply(&mut self, number: u32, received_at_ms: u32, now: Timestamp) {
        let Some(at) = self.probes.iter().position(|it| it.number == number) else { return };
        let Some(probe) = self.probes.drain(..=at).next_back() else { return };
        let delay = received_at_ms.wrapping_sub(low_32_bits(probe.at));
        self.replies.retain(|reply| now.since(reply.at) < REPLY_TTL);
        self.replies.push_back(Reply { probe, at: now, delay });
        let rtt = now.since(probe.at);
        let base = self.base.unwrap_or(BaseDelay { delay: [delay; 2], rtt: [rtt; 2], since: now });
        self.base = Some(base.with_sample(delay, rtt, now));
    }

    /// The current queueing delay, if it is known.
    pub(super) fn delay(&self, now: Timestamp) -> Option<Span> {
        let base = self.base?;
        let fresh = |reply: &&Reply| now.since(reply.at) < REPLY_TTL;
        let last = self.replies.iter().rev().filter(fresh).take(DELAY_SAMPLES);
        let base_delay = base.delay.into_iter().reduce(wrapping_min).unwrap_or_default();
        let reported = last.map(|reply| Span(reply.delay.wrapping_sub(base_delay).into())).min();
        // A blocked path returns no replies, so an unanswered probe counts with its age.
        let unanswered = self.probes.front().map(|probe| {
            let rtt = base.rtt.into_iter().min().unwrap_or_default();
            Span(now.since(probe.at).0.saturating_sub(rtt.0))
        });
        reported.max(unanswered)
    }

    /// Throughput in bytes per second since `since`, assuming a saturated link. Parts and probes
    /// share a queue, so the bytes between two probes arrived in the time between their receipts.
    pub(super) fn throughput(&self, since: Timestamp) -> Option<u64> {
        let mut replies = self.replies.iter().filter(|reply| reply.probe.at >= since);
        let (first, last) = (replies.next()?, replies.next_back()?);
        let send_span_ms = last.probe.at.since(first.probe.at).0;
        let rise = u64::from(last.delay.wrapping_sub(wrapping_min(first.delay, last.delay)));
        let fall = u64::from(first.delay.wrapping_sub(wrapping_min(first.delay, last.delay)));
        // Cap the result at twice the sending rate, in case the peer lies.
        let elapsed_ms = (send_span_ms + rise).saturating_sub(fall).max(send_span_ms / 2).max(1);
        Some((last.probe.sent_bytes - first.probe.sent_bytes).saturating_mul(1_000) / elapsed_ms)
    }
}

impl BaseDelay {
    fn with_sample(self, delay: u32, rtt: Span, now: Timestamp) -> Self {
        if now.since(self.since) >= BASE_WINDOW {
            let (delay, rtt) = ([delay, self.delay[0]], [rtt, self.rtt[0]]);
            return Self { delay, rtt, since: now };
        }
        let delay = [wrapping_min(self.delay[0], delay), self.delay[1]];
        Self { delay, rtt: [self.rtt[0].min(rtt), self.rtt[1]], since: self.since }
    }
}

/// Truncates a timestamp to the 32 bits that replies carry.
fn low_32_bits(at: Timestamp) -> u32 {
    u32::try_from(at.0 & u64::from(u32::MAX)).unwrap_or_default()
}

/// The smaller of two one-way delays, using wrapping arithmetic.
fn wrapping_min(one: u32, other: u32) -> u32 {
    let is_less = one.wrapping_sub(other) > u32::MAX / 2;
    if is_less { one } else { other }
}
