//! Scheduling state, all of it in memory: a restart begins with equal shares and no estimates.
//!
//! [`Schedule`] chooses the job that is served next. [`host_tracker`], [`estimate`] and
//! [`locality`] help to choose the host and the units. [`forecast`] describes a job's expected
//! progress.
//!
//! Scientists share processor time by weight, through stride scheduling ([`Shares`]). Priority
//! orders only the jobs of one scientist, and equal priorities take turns, so neither high
//! priorities nor many jobs gain a larger share.
//!
//! - A lease is charged its job's usual run time, and the report corrects the charge.
//! - A scientist earns no credit while they have no work, or none that any host can take. They
//!   resume level with the others.

pub mod estimate;
pub mod forecast;
pub mod host_tracker;
pub mod locality;
pub mod share;

use std::collections::{BTreeMap, BTreeSet};
use std::mem;

use rand_core::Rng;

use crate::base::backoff::below;
use crate::base::id::JobId;
use crate::base::key::Key;
use crate::base::limits::JOBS_OPEN_MAX;
use crate::base::time::Span;
use crate::job::Job;
use crate::schedule::share::{Charge, Shares};

/// Whoever is in line and was served in none of so many rounds could not be served. A round is as many requests as there are
/// scientists in line.
const ROUNDS: u64 = 16;

/// Jobs whose charges are remembered, at most, before those that are not in line are dropped.
const RUNNING_MAX: usize = 2 * JOBS_OPEN_MAX;

/// Whose turn it is, as far as this engine has served them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Schedule {
    /// What each scientist got who ever had a job here, in proportion to their share.
    shares: Shares<Key>,
    /// Those with open jobs, each with the request at which they came or were served last.
    line: BTreeMap<Key, u64>,
    /// The job of each scientist that was served last.
    served_last: BTreeMap<Key, JobId>,
    /// How many requests got something.
    requests: u64,
    /// Whether the one that is under way did.
    is_served: bool,
    running: BTreeMap<JobId, Running>,
}

/// Units of a job that were begun and not told of since, and what they were charged for together.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Running {
    units: u64,
    charged: Span,
}

impl Running {
    /// What one of them was charged for, which ends: units of a job are alike, so the mean will do, and the sum stays right.
    fn take(&mut self) -> Charge {
        let mean = Span(self.charged.0 / self.units.max(1));
        self.units = self.units.saturating_sub(1);
        self.charged = self.charged.minus(mean);
        Charge(mean)
    }
}

impl Schedule {
    /// Jobs in the order in which one request is to be served. Only those that may be served now are in line; `shares` has the
    /// weight of each of their scientists.
    pub fn order(&mut self, mut jobs: Vec<Job>, shares: &BTreeMap<Key, u32>) -> Vec<Job> {
        self.requests += u64::from(mem::take(&mut self.is_served));
        for (key, share) in shares {
            self.shares.weigh(key, *share);
        }
        let came_at = |key: &Key| self.line.get(key).copied().unwrap_or(self.requests);
        self.line = shares.keys().map(|key| (*key, came_at(key))).collect();
        self.shares.look(&self.able());
        if self.running.len() > RUNNING_MAX {
            let open: BTreeSet<JobId> = jobs.iter().map(|job| job.id).collect();
            self.running.retain(|id, _| open.contains(id));
        }
        jobs.sort_by_cached_key(|job| {
            let served_last = self.served_last.get(&job.submitter);
            let had_its_turn = served_last.is_some_and(|last| job.id <= *last);
            let own = (u8::MAX - job.policy.priority, had_its_turn, job.id);
            (self.shares.place(&job.submitter), job.submitter, own)
        });
        jobs
    }

    /// So many units of a job are leased, which are expected to take so much CPU time together.
    pub fn begin(&mut self, job: &Job, units: u64, all: Span) {
        self.is_served = true;
        let scientist = job.submitter;
        let came_at = self.line.insert(scientist, self.requests);
        if came_at.is_none_or(|at| !self.is_able(at)) {
            self.shares.look(&self.able());
        }
        self.served_last.insert(scientist, job.id);
        let charge = self.shares.begin(&scientist, all);
        let running = self.running.entry(job.id).or_default();
        running.units += units;
        running.charged = running.charged.plus(charge.0);
    }

    /// A unit of a job has ended, or was given back, and took so much CPU time in truth.
    pub fn end(&mut self, job: &Job, used: Span) {
        let charge = self.running.get_mut(&job.id).map(Running::take).unwrap_or_default();
        self.shares.end(&job.submitter, charge, used);
    }

    /// Those in line who can be served, as far as is known.
    fn able(&self) -> BTreeSet<Key> {
        self.line.iter().filter(|(_, at)| self.is_able(**at)).map(|(key, _)| *key).collect()
    }

    /// Whether somebody can be served who came or was served at this request.
    fn is_able(&self, at: u64) -> bool {
        self.requests.saturating_sub(at) <= ROUNDS * self.line.len() as u64
    }
}

/// Where to look again when the first rows of a job were of no use: by chance somewhere between
/// `from` and `to`, so that rows that one volunteer cannot take do not hide the rest for good.
pub fn somewhere(from: u32, to: u32, rng: &mut impl Rng) -> u32 {
    let offset = below(u64::from(to.saturating_sub(from)), rng);
    from.saturating_add(u32::try_from(offset).unwrap_or(0))
}

#[cfg(test)]
mod tests;
