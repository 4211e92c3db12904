//! Estimates a unit's run time on a host from earlier reports.
//!
//! A unit's work count is the same on every host, so one report tells all hosts how long the unit
//! is. The estimate multiplies that by two speeds: the job's time per unit of work, and the host's
//! slowdown relative to other hosts.
//!
//! Estimates only guide scheduling, so they live in memory and are relearned after a restart. A
//! host can misreport its own speed freely, but has little influence on a job's.

mod lengths;
mod log;
pub(crate) mod pace;

use std::collections::BTreeMap;

use self::lengths::Lengths;
use self::log::{DOUBLE, Log};
use self::pace::Pace;
use crate::base::id::{HostId, JobId};
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::{Span, Timestamp};
use crate::job::Job;
use crate::job::shape::Band;
use crate::unit::replica::Usage;

/// Maximum number of hosts whose speed is tracked.
const HOSTS_MAX: usize = 65_536;

/// Shorter runs are too imprecise to measure a host's speed.
const MEASURED_MIN: Span = Span(20);

/// Each report corrects a job's speed by `1 / JOB_SMOOTHING` of an error that is capped at 2x.
const JOB_SMOOTHING: i32 = 8;

/// A host's slowdown is a moving average over about this many reports.
const HOST_SAMPLES_MAX: i32 = 4;

/// If all units of a job are shorter than this, their order does not matter.
const ORDERING_MIN: Span = Span::seconds(1);

/// A range of values on one axis of a job's parameter grid, with a number that identifies it.
pub type NumberedBand = (u32, Band);

#[doc(hidden)]
pub use NumberedBand as Numbered;

/// Run-time statistics of the newest [`JOBS_OPEN_MAX`] jobs, and of hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Estimates {
    jobs: BTreeMap<JobId, JobStats>,
    hosts: BTreeMap<HostId, Slowdown>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct JobStats {
    lengths: Lengths,
    /// Microseconds per unit of work count.
    speed: Log,
    pace: Pace,
}

/// A host's run time relative to other hosts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Slowdown {
    samples: i32,
    factor: Log,
}

impl Estimates {
    /// Records the resources that a host used for a unit.
    pub fn record(&mut self, job: &Job, index: u32, host: HostId, usage: Usage) {
        let usage = comparable(job, usage);
        let run = Span(usage.cpu_ms).min(job.policy.cpu_ms_max);
        let (elapsed, work) = (micros(run), Log::new(usage.work));
        let slowdown = self.hosts.get(&host).copied().unwrap_or_default();
        let initial = || JobStats {
            lengths: Lengths::new(&job.shape),
            speed: elapsed.over(work).over(slowdown.factor),
            pace: Pace::default(),
        };
        let stats = self.jobs.entry(job.id).or_insert_with(initial);
        stats.lengths.record(index, work);
        let error = elapsed.over(work).over(stats.speed).over(slowdown.factor).0;
        stats.speed = stats.speed.times(Log(error.clamp(-DOUBLE, DOUBLE) / JOB_SMOOTHING));
        if self.jobs.len() > JOBS_OPEN_MAX {
            self.jobs.pop_first();
        }
        if run >= MEASURED_MIN && !job.requirement.kind.is_native() {
            self.update_slowdown(host, slowdown, error);
        }
    }

    /// Adds a report to the job's pace. It counts only after [`record`](Self::record) was called.
    pub(crate) fn record_pace(&mut self, job: &Job, usage: Usage, now: Timestamp) {
        let usage = comparable(job, usage);
        let cpu_ms = usage.cpu_ms.min(job.policy.cpu_ms_max.0);
        let wall_ms = usage.wall_ms.min(now.since(job.submitted_at).0);
        if let Some(stats) = self.jobs.get_mut(&job.id) {
            stats.pace.record(Usage { cpu_ms, wall_ms, work: usage.work.max(1), ..usage }, now);
        }
    }

    pub(crate) fn pace(&self, job: JobId) -> Option<&Pace> {
        self.jobs.get(&job).map(|stats| &stats.pace)
    }

    /// The unit's estimated work count. With `follows_trend`, costs keep rising or falling beyond
    /// the parameters that have reports.
    pub(crate) fn work(&self, job: JobId, index: u32, follows_trend: bool) -> u64 {
        let Some(JobStats { lengths, .. }) = self.jobs.get(&job) else { return 0 };
        let trend = if follows_trend { lengths.trend(index) } else { Log::default() };
        lengths.estimate(index).times(trend).value()
    }

    fn update_slowdown(&mut self, host: HostId, previous: Slowdown, error: i32) {
        let samples = (previous.samples + 1).min(HOST_SAMPLES_MAX);
        let factor = previous.factor.times(Log(error / samples));
        self.hosts.insert(host, Slowdown { samples, factor });
        if self.hosts.len() > HOSTS_MAX {
            self.hosts.pop_first();
        }
    }

    /// Removes the host's statistics.
    pub fn forget(&mut self, host: HostId) {
        self.hosts.remove(&host);
    }

    /// The unit's estimated CPU time on a host, or `None` if the job has no reports yet.
    #[must_use]
    pub fn run_time(&self, job: JobId, index: u32, host: HostId) -> Option<Span> {
        let stats = self.jobs.get(&job).filter(|stats| stats.lengths.sample_count() > 0)?;
        let slowdown = self.hosts.get(&host).map_or_else(Log::default, |slowdown| slowdown.factor);
        let micros = stats.lengths.estimate(index).times(stats.speed).times(slowdown).value();
        Some(Span(micros.div_ceil(1_000).max(1)))
    }

    /// Whether, on every axis of the job's grid, a unit in the same band was reported.
    #[must_use]
    pub fn has_samples_near(&self, job: JobId, index: u32) -> bool {
        self.jobs.get(&job).is_some_and(|stats| stats.lengths.has_samples_near(index))
    }

    /// Returns the job's bands without reports, and those with reports, longest units first. The
    /// second list is empty if the units are too similar or too short for their order to matter.
    #[must_use]
    pub fn by_length(&self, job: &Job) -> (Vec<NumberedBand>, Vec<NumberedBand>) {
        let Some(stats) = self.jobs.get(&job.id) else {
            return (Lengths::new(&job.shape).bands().unsampled, Vec::new());
        };
        let bands = stats.lengths.bands();
        let longest = bands.longest.times(stats.speed);
        let order_matters = longest >= micros(ORDERING_MIN) && bands.spread > DOUBLE;
        (bands.unsampled, if order_matters { bands.sampled } else { Vec::new() })
    }

    /// The number of reports recorded for a job.
    #[must_use]
    pub fn sample_count(&self, job: JobId) -> u32 {
        self.jobs.get(&job).map_or(0, |stats| stats.lengths.sample_count())
    }
}

/// The usage that scheduling counts. A native unit holds its slots for its wall time, which also
/// stands in for its work count.
pub(crate) fn comparable(job: &Job, usage: Usage) -> Usage {
    if !job.requirement.kind.is_native() {
        return usage;
    }
    let work = usage.wall_ms.min(job.policy.cpu_ms_max.0).saturating_mul(1_000);
    Usage { cpu_ms: usage.wall_ms, work, ..usage }
}

fn micros(span: Span) -> Log {
    Log::new(span.0.saturating_mul(1_000))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::shape::Shape;
    use crate::store::conformance::rows;

    /// The work count of one millisecond on a host without slowdown.
    const MS: u64 = 1_000_000;

    fn job(units: u32) -> Job {
        Job { shape: Shape::new([units]), ..rows::job(1) }
    }

    fn usage(work: u64, slowdown: u64) -> Usage {
        Usage { cpu_ms: work * slowdown / MS, work, ..Usage::default() }
    }

    /// Asserts that the estimate is within 25 % of `expected`.
    fn assert_estimate(estimates: &Estimates, index: u32, host: u64, expected: Span) {
        let estimate = estimates.run_time(JobId(1), index, HostId(host)).unwrap();
        assert!(estimate.0.abs_diff(expected.0) <= expected.0 / 4, "{estimate}, not {expected}");
    }

    #[test]
    fn first_report_gives_an_estimate_for_all_units() {
        let mut estimates = Estimates::default();
        assert_eq!(estimates.run_time(JobId(1), 0, HostId(1)), None);
        estimates.record(&job(100), 0, HostId(1), usage(5_000 * MS, 1));
        assert_estimate(&estimates, 99, 2, Span::seconds(5));
    }

    #[test]
    fn slow_host_does_not_inflate_estimates_for_other_hosts() {
        let mut estimates = Estimates::default();
        for index in 0..12 {
            for host in 1..=4 {
                estimates.record(&job(100), index, HostId(host), usage(1_000 * MS, 1));
            }
            estimates.record(&job(100), index, HostId(9), usage(1_000 * MS, 8));
        }
        assert_estimate(&estimates, 50, 1, Span::seconds(1));
        assert_estimate(&estimates, 50, 9, Span::seconds(8));
        assert_estimate(&estimates, 50, 77, Span::seconds(1));
    }

    #[test]
    fn exaggerated_cpu_time_barely_affects_the_job_estimate() {
        let mut estimates = Estimates::default();
        (0..20)
            .for_each(|unit| estimates.record(&job(100), unit, HostId(1), usage(60_000 * MS, 1)));
        for index in 20..23 {
            estimates.record(&job(100), index, HostId(2), usage(60_000 * MS, 1_000_000));
        }
        let estimate = estimates.run_time(JobId(1), 50, HostId(3)).unwrap();
        assert!(estimate <= Span::seconds(90), "{estimate}");
    }

    #[test]
    fn very_short_runs_do_not_measure_host_speed() {
        let mut estimates = Estimates::default();
        estimates.record(&job(100), 0, HostId(1), usage(1_000 * MS, 1));
        (1..50).for_each(|index| estimates.record(&job(100), index, HostId(2), usage(MS / 2, 1)));
        assert_eq!(estimates.hosts.len(), 1);
    }

    #[test]
    fn oldest_job_is_evicted_at_the_limit() {
        let mut estimates = Estimates::default();
        for id in 0..=JOBS_OPEN_MAX as u64 {
            let job = Job { id: JobId(id), ..job(10) };
            estimates.record(&job, 0, HostId(1), usage(MS, 1));
        }
        assert_eq!((estimates.sample_count(JobId(0)), estimates.sample_count(JobId(1))), (0, 1));
    }
}
