//! Estimates a unit's run time on a host from earlier reports.
//!
//! A program counts its own work, the same on every machine, so that what one answer says of a unit's length holds for
//! all. What is left is speed: how long a program's work takes, and how much slower or faster a host is than others.
//!
//! It only helps to choose who gets a lease, and when. So it is kept in memory, and whatever is forgotten is learned
//! again. Hosts may say what they like of themselves; of a job, one of them moves little.

mod lengths;
mod log;

use std::collections::BTreeMap;

use self::lengths::Lengths;
use self::log::{DOUBLE, Log};
use crate::base::id::{HostId, JobId};
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::Span;
use crate::job::Job;
use crate::job::shape::Band;
use crate::unit::replica::Usage;

/// Hosts of which the speed is known.
const HOSTS_MAX: usize = 65_536;

/// What took less says nothing of a machine's speed: it is too short to be measured.
const MEASURED_MIN: Span = Span(20);

/// An answer moves what is known of a job's speed by this part of the difference, and not as if that were more than twofold.
const STEP: i32 = 8;

/// The same of a host's speed, once there are so many answers of it.
const ANSWERS_MAX: i32 = 4;

/// Of a job with shorter units it does not matter in which order they are begun.
const MATTERS_MIN: Span = Span::seconds(1);

/// A stretch of a job's grid, with its number.
pub type Numbered = (u32, Band);

/// What is known of jobs, the newest [`JOBS_OPEN_MAX`] of them, and of hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Estimates {
    jobs: BTreeMap<JobId, Known>,
    hosts: BTreeMap<HostId, Pace>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Known {
    lengths: Lengths,
    /// Microseconds for each piece of work.
    speed: Log,
}

/// How much longer a host takes than others.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Pace {
    answers: i32,
    factor: Log,
}

impl Estimates {
    /// Takes up what a host needed for a unit.
    pub fn note(&mut self, job: &Job, index: u32, host: HostId, usage: Usage) {
        let run = Span(usage.cpu_ms).min(job.policy.cpu_ms_max);
        let (took, work) = (micros(run), Log::of(usage.work));
        let pace = self.hosts.get(&host).copied().unwrap_or_default();
        let fresh = || Known {
            lengths: Lengths::new(&job.shape),
            speed: took.over(work).over(pace.factor),
        };
        let known = self.jobs.entry(job.id).or_insert_with(fresh);
        known.lengths.learn(index, work);
        let off = took.over(work).over(known.speed).over(pace.factor).0;
        known.speed = known.speed.times(Log(off.clamp(-DOUBLE, DOUBLE) / STEP));
        if self.jobs.len() > JOBS_OPEN_MAX {
            self.jobs.pop_first();
        }
        if run >= MEASURED_MIN {
            self.note_pace(host, pace, off);
        }
    }

    fn note_pace(&mut self, host: HostId, known: Pace, off: i32) {
        let answers = (known.answers + 1).min(ANSWERS_MAX);
        let factor = known.factor.times(Log(off / answers));
        self.hosts.insert(host, Pace { answers, factor });
        if self.hosts.len() > HOSTS_MAX {
            self.hosts.pop_first();
        }
    }

    /// Takes everything away that is known of the host.
    pub fn forget(&mut self, host: HostId) {
        self.hosts.remove(&host);
    }

    /// How much time of its processor the unit is likely to take of a host; none if nothing is known of the job.
    #[must_use]
    pub fn of(&self, job: JobId, index: u32, host: HostId) -> Option<Span> {
        let known = self.jobs.get(&job).filter(|known| known.lengths.answers() > 0)?;
        let pace = self.hosts.get(&host).map_or_else(Log::default, |pace| pace.factor);
        let micros = known.lengths.of(index).times(known.speed).times(pace).number();
        Some(Span(micros.div_ceil(1_000).max(1)))
    }

    /// Whether units like this one were answered, on each axis of the job's grid.
    #[must_use]
    pub fn knows(&self, job: JobId, index: u32) -> bool {
        self.jobs.get(&job).is_some_and(|known| known.lengths.knows(index))
    }

    /// Stretches of a job's grid, each with a number: those of which nothing is known, and the others, the longest units first. None
    /// of the others where units hardly differ, or are so short that it does not matter which come last.
    #[must_use]
    pub fn by_length(&self, job: &Job) -> (Vec<Numbered>, Vec<Numbered>) {
        let Some(known) = self.jobs.get(&job.id) else {
            return (Lengths::new(&job.shape).bands().unknown, Vec::new());
        };
        let bands = known.lengths.bands();
        let longest = bands.longest.times(known.speed);
        let matters = longest >= micros(MATTERS_MIN) && bands.differ_by > DOUBLE;
        (bands.unknown, if matters { bands.known } else { Vec::new() })
    }

    /// From how many answers a job is known.
    #[must_use]
    pub fn answers(&self, job: JobId) -> u32 {
        self.jobs.get(&job).map_or(0, |known| known.lengths.answers())
    }
}

fn micros(span: Span) -> Log {
    Log::of(span.0.saturating_mul(1_000))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::job::shape::Shape;
    use crate::store::conformance::rows;

    const MS: u64 = 1_000_000;

    fn job(units: u32) -> Job {
        Job { shape: Shape::new([units]), ..rows::job(1) }
    }

    fn usage(work: u64, slower: u64) -> Usage {
        Usage { cpu_ms: work * slower / MS, work, ..Usage::default() }
    }

    /// Checks that a time is expected to within a quarter.
    fn check(known: &Estimates, index: u32, host: u64, expected: Span) {
        let found = known.of(JobId(1), index, HostId(host)).unwrap();
        assert!(found.0.abs_diff(expected.0) <= expected.0 / 4, "{found} for {expected}");
    }

    #[test]
    fn nothing_is_known_before_the_first_answer_and_much_after_it() {
        let mut known = Estimates::default();
        assert_eq!(known.of(JobId(1), 0, HostId(1)), None);
        known.note(&job(100), 0, HostId(1), usage(5_000 * MS, 1));
        check(&known, 99, 2, Span::seconds(5));
    }

    #[test]
    fn a_slow_host_takes_longer_and_makes_the_job_no_longer_for_others() {
        let mut known = Estimates::default();
        for index in 0..12 {
            for host in 1..=4 {
                known.note(&job(100), index, HostId(host), usage(1_000 * MS, 1));
            }
            known.note(&job(100), index, HostId(9), usage(1_000 * MS, 8));
        }
        check(&known, 50, 1, Span::seconds(1));
        check(&known, 50, 9, Span::seconds(8));
        check(&known, 50, 77, Span::seconds(1));
    }

    #[test]
    fn who_exaggerates_is_taken_for_slow_and_not_the_job_for_long() {
        let mut known = Estimates::default();
        (0..20).for_each(|index| known.note(&job(100), index, HostId(1), usage(60_000 * MS, 1)));
        for index in 20..23 {
            known.note(&job(100), index, HostId(2), usage(60_000 * MS, 1_000_000));
        }
        let found = known.of(JobId(1), 50, HostId(3)).unwrap();
        assert!(found <= Span::seconds(90), "{found}");
    }

    #[test]
    fn units_too_short_to_be_measured_say_nothing_of_a_host() {
        let mut known = Estimates::default();
        known.note(&job(100), 0, HostId(1), usage(1_000 * MS, 1));
        (1..50).for_each(|index| known.note(&job(100), index, HostId(2), usage(MS / 2, 1)));
        assert_eq!(known.hosts.len(), 1);
    }

    #[test]
    fn nothing_grows_without_end() {
        let mut known = Estimates::default();
        for id in 0..=JOBS_OPEN_MAX as u64 {
            let job = Job { id: JobId(id), ..job(10) };
            known.note(&job, 0, HostId(1), usage(MS, 1));
        }
        assert_eq!((known.answers(JobId(0)), known.answers(JobId(1))), (0, 1));
    }
}
