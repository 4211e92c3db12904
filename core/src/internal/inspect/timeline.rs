//! A job's activity over time, in bins that widen as its time span grows.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use crate::base::id::HostId;
use crate::base::time::{Span, Timestamp};

const BINS_MAX: u64 = 128;

/// The number of hosts that are told apart while counting, and in the result.
const HOSTS_COUNTED_MAX: usize = 1_000;
const HOSTS_LISTED_MAX: usize = 20;

/// What happened in one bin.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Activity {
    /// For the job, the units that were done. For a host, the milliseconds of its attempts.
    pub amount: u64,
    /// The units or attempts that failed.
    pub failures: u32,
}

/// The progress of a job, and the work of its hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    /// The start of the first bin.
    pub start: Timestamp,
    /// The width of a bin.
    pub bin: Span,
    /// The units that ended in each bin.
    pub units: Vec<Activity>,
    /// The busiest hosts, and then `None` for the others.
    pub hosts: Vec<(Option<HostId>, Vec<Activity>)>,
}

/// Activity by bin. Bin `n` starts at the time `n << shift`.
type Bins = BTreeMap<u64, Activity>;

#[derive(Debug, Default)]
pub(super) struct TimelineBuilder {
    shift: u32,
    /// The earliest and the latest time so far.
    span: Option<(u64, u64)>,
    units: Bins,
    hosts: BTreeMap<Option<HostId>, Bins>,
}

impl Activity {
    fn add(&mut self, other: Self) {
        self.amount = self.amount.saturating_add(other.amount);
        self.failures = self.failures.saturating_add(other.failures);
    }
}

/// Adds `from` to `into`, whose bins are `1 << shift` times as wide.
fn merge(into: &mut Bins, from: Bins, shift: u32) {
    from.into_iter().for_each(|(bin, it)| into.entry(bin >> shift).or_default().add(it));
}

impl TimelineBuilder {
    pub(super) fn add_unit(&mut self, Timestamp(at): Timestamp, has_failed: bool) {
        self.cover(at, at);
        let activity = Activity { amount: (!has_failed).into(), failures: has_failed.into() };
        self.units.entry(at >> self.shift).or_default().add(activity);
    }

    pub(super) fn add_attempt(&mut self, host: HostId, time: [Timestamp; 2], has_failed: bool) {
        let (from, until) = (time[0].0, time[1].0.max(time[0].0));
        self.cover(from, until);
        let is_counted =
            self.hosts.len() < HOSTS_COUNTED_MAX || self.hosts.contains_key(&Some(host));
        let (shift, bins) = (self.shift, self.hosts.entry(is_counted.then_some(host)).or_default());
        for bin in from >> shift..=until >> shift {
            let (start, is_last) = (from.max(bin << shift), bin == until >> shift);
            let end = if is_last { until } else { (bin + 1) << shift };
            let failures = (has_failed && is_last).into();
            bins.entry(bin).or_default().add(Activity { amount: (end - start).max(1), failures });
        }
    }

    /// Widens the bins until they cover these times too.
    fn cover(&mut self, from: u64, until: u64) {
        let (first, last) = self.span.map_or((from, until), |it| (it.0.min(from), it.1.max(until)));
        self.span = Some((first, last));
        let fits = |shift: &u32| (last >> shift) - (first >> shift) < BINS_MAX;
        let shift = (self.shift..u64::BITS).find(fits).unwrap_or(self.shift);
        if shift > self.shift {
            for bins in self.hosts.values_mut().chain([&mut self.units]) {
                let narrow = std::mem::take(bins);
                merge(bins, narrow, shift - self.shift);
            }
            self.shift = shift;
        }
    }

    pub(super) fn finish(mut self) -> Timeline {
        let Some((first, last)) = self.span else { return Timeline::default() };
        let range = first >> self.shift..=last >> self.shift;
        let dense = |bins: &Bins| -> Vec<Activity> {
            range.clone().map(|bin| bins.get(&bin).copied().unwrap_or_default()).collect()
        };
        let mut others = self.hosts.remove(&None).unwrap_or_default();
        let mut hosts = Vec::from_iter(self.hosts);
        hosts.sort_by_cached_key(|(_, bins)| {
            Reverse(bins.values().map(|it| u128::from(it.amount)).sum::<u128>())
        });
        for (_, bins) in hosts.split_off(hosts.len().min(HOSTS_LISTED_MAX)) {
            merge(&mut others, bins, 0);
        }
        hosts.sort_by_key(|(host, _)| *host);
        hosts.extend((!others.is_empty()).then_some((None, others)));
        Timeline {
            start: Timestamp(range.start() << self.shift),
            bin: Span(1 << self.shift),
            units: dense(&self.units),
            hosts: hosts.iter().map(|(host, bins)| (*host, dense(bins))).collect(),
        }
    }
}
