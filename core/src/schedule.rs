//! In-memory scheduling state. A restart resets it to equal usage and no estimates.
//!
//! [`Schedule`] chooses the job to serve next. [`host_tracker`], [`estimate`] and [`locality`] help
//! to choose the host and the units. [`forecast`] describes a job's expected progress.
//!
//! Scientists share processor time by weight, through stride scheduling ([`Shares`]). Priority
//! orders only the jobs of one scientist, and equal priorities are served round-robin, so neither
//! high priorities nor many jobs gain a larger share.
//!
//! - Jobs that read each other share one turn, in which the critical path goes first.
//! - A lease is charged its estimated run time, and the report corrects the charge.
//! - A scientist accumulates no claim while they have no work that a host can take. They resume
//!   level with the others.

mod critical_path;
pub mod estimate;
pub mod forecast;
pub mod host_tracker;
pub mod locality;
pub mod share;

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use rand_core::Rng;

use crate::base::backoff::below;
use crate::base::id::JobId;
use crate::base::key::Key;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::Span;
use crate::job::Job;
use crate::schedule::critical_path::Rank;
use crate::schedule::share::{Charge, Shares};

/// A scientist who was not served for this many rounds is assumed to have no runnable work. A round
/// is one request per scientist with open jobs.
const IDLE_ROUNDS_MAX: u64 = 16;

/// Once charges are tracked for more jobs than this, those of jobs that are not open are dropped.
const RUNNING_MAX: usize = 2 * JOBS_OPEN_MAX;

/// The fair-share state that decides which job is served next.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Schedule {
    /// The weighted usage of every scientist seen since the engine started.
    shares: Shares<Key>,
    /// For each scientist with open jobs, the value of `requests` when they arrived or were served.
    last_active: BTreeMap<Key, u64>,
    /// Each scientist's most recently served job, or chain of jobs.
    served_last: BTreeMap<Key, JobId>,
    /// The ranks of the open jobs that read each other.
    ranks: BTreeMap<JobId, Rank>,
    /// The number of requests that were granted a lease.
    requests: u64,
    /// Whether the current request was granted a lease.
    is_served: bool,
    running: BTreeMap<JobId, Running>,
}

/// The number of a job's leased units that are not reported yet, and their total charge.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Running {
    units: u64,
    charged: Span,
}

impl Running {
    /// Removes one unit and returns the mean charge. A job's units are similar enough for that, and
    /// the total stays exact.
    fn take(&mut self) -> Charge {
        let mean = Span(self.charged.0 / self.units.max(1));
        self.units = self.units.saturating_sub(1);
        self.charged = self.charged.minus(mean);
        Charge(mean)
    }
}

impl Schedule {
    /// Sorts `jobs` into the order in which one request should try them. `jobs` must contain only
    /// jobs that may be served now, and `shares` the weight of each of their scientists.
    pub fn order(&mut self, mut jobs: Vec<Job>, shares: &BTreeMap<Key, u32>) -> Vec<Job> {
        self.requests += u64::from(mem::take(&mut self.is_served));
        for (key, share) in shares {
            self.shares.set_share(key, *share);
        }
        let active_at = |key: &Key| self.last_active.get(key).copied().unwrap_or(self.requests);
        self.last_active = shares.keys().map(|key| (*key, active_at(key))).collect();
        self.shares.set_active(&self.runnable());
        if self.running.len() > RUNNING_MAX {
            let open: BTreeSet<JobId> = jobs.iter().map(|job| job.id).collect();
            self.running.retain(|id, _| open.contains(id));
        }
        self.ranks = critical_path::ranks(&jobs);
        jobs.sort_by_cached_key(|job| {
            let (turn, rank) = (self.turn(job.id), self.ranks.get(&job.id));
            let was_served = self.served_last.get(&job.submitter).is_some_and(|last| turn <= *last);
            let in_chain = rank.map(|it| (!it.frees_storage, Reverse(it.length)));
            let job_rank = (u8::MAX - job.policy.priority, was_served, turn, in_chain, job.id);
            (self.shares.position(&job.submitter), job.submitter, job_rank)
        });
        jobs
    }

    /// The id by which a job takes its turn among its scientist's jobs.
    fn turn(&self, job: JobId) -> JobId {
        self.ranks.get(&job).map_or(job, |rank| rank.chain)
    }

    /// Charges a job's scientist for `units` new leases, with a total estimated CPU time.
    pub fn begin(&mut self, job: &Job, units: u64, estimate: Span) {
        self.is_served = true;
        let scientist = job.submitter;
        let active_at = self.last_active.insert(scientist, self.requests);
        if active_at.is_none_or(|at| !self.is_runnable(at)) {
            self.shares.set_active(&self.runnable());
        }
        self.served_last.insert(scientist, self.turn(job.id));
        let charge = self.shares.begin(&scientist, estimate);
        let running = self.running.entry(job.id).or_default();
        running.units += units;
        running.charged = running.charged.plus(charge.0);
    }

    /// Corrects the charge for a unit that has ended or was returned, given its actual CPU time.
    pub fn end(&mut self, job: &Job, used: Span) {
        let charge = self.running.get_mut(&job.id).map(Running::take).unwrap_or_default();
        self.shares.end(&job.submitter, charge, used);
    }

    /// The scientists that appear to have runnable work.
    fn runnable(&self) -> BTreeSet<Key> {
        let runnable = self.last_active.iter().filter(|(_, at)| self.is_runnable(**at));
        runnable.map(|(key, _)| *key).collect()
    }

    /// Whether a scientist who arrived or was served at request number `at` counts as runnable.
    fn is_runnable(&self, at: u64) -> bool {
        self.requests.saturating_sub(at) <= IDLE_ROUNDS_MAX * self.last_active.len() as u64
    }
}

/// A random unit index in `from..to`. A search continues there when a job's first rows are
/// unusable, so that units which one volunteer cannot take do not hide the others forever.
pub fn random_index(from: u32, to: u32, rng: &mut impl Rng) -> u32 {
    let offset = below(u64::from(to.saturating_sub(from)), rng);
    from.saturating_add(u32::try_from(offset).unwrap_or(0))
}

#[doc(hidden)]
pub use random_index as somewhere;

#[cfg(test)]
mod tests;
