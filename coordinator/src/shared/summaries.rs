//! A cache of jobs' summaries. Computing one takes seconds for a million units.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::job::{Counts, Job, Tally};
use manyhands_proto::v1;
use tokio::sync::Semaphore;
use tokio::time::Instant;

use crate::sync::lock;

/// The number of cached summaries. One with a few stages has about 50 KB.
const JOBS_MAX: usize = 64;

/// The number of requests that may read all units of a job at once.
const SCANS_MAX: usize = 2;

#[derive(Debug)]
pub(crate) struct Summaries {
    /// The most recently used first.
    slots: Mutex<VecDeque<(JobId, Arc<SummarySlot>)>>,
    pub(crate) scans: Semaphore,
}

#[derive(Debug, Default)]
pub(crate) struct SummarySlot {
    latest: Mutex<Option<CachedSummary>>,
    /// Held while the summary is computed, so that other requests wait for it.
    pub(crate) computing: tokio::sync::Mutex<()>,
}

#[derive(Clone, Debug)]
pub(crate) struct CachedSummary {
    pub(crate) summary: Arc<v1::JobSummary>,
    /// The job's stages as they were at `started_at`.
    pub(crate) version: JobVersion,
    pub(crate) started_at: Instant,
    pub(crate) cost: Duration,
}

/// What changes in the rows of a job's stages when their units do.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct JobVersion {
    stages: Vec<(JobId, Counts, Tally, Option<Timestamp>)>,
    pub(crate) is_ended: bool,
}

impl JobVersion {
    pub(crate) fn of(stages: &[Job]) -> Self {
        let is_ended = stages.iter().all(Job::is_ended);
        let stages = stages.iter().map(|it| (it.id, it.counts, it.tally, it.ended_at)).collect();
        Self { stages, is_ended }
    }

    /// Whether the job had ended at this version, and has not changed since.
    pub(crate) fn is_final(&self, current: &Self) -> bool {
        self.is_ended && self == current
    }
}

impl Summaries {
    pub(crate) fn new() -> Self {
        Self { slots: Mutex::default(), scans: Semaphore::new(SCANS_MAX) }
    }

    pub(crate) fn slot(&self, job: JobId) -> Arc<SummarySlot> {
        let mut slots = lock(&self.slots);
        let known = slots.iter().position(|it| it.0 == job).and_then(|at| slots.remove(at));
        let slot = known.map(|it| it.1).unwrap_or_default();
        slots.push_front((job, Arc::clone(&slot)));
        slots.truncate(JOBS_MAX);
        slot
    }
}

impl SummarySlot {
    pub(crate) fn get(&self) -> Option<CachedSummary> {
        lock(&self.latest).clone()
    }

    pub(crate) fn set(&self, summary: CachedSummary) {
        *lock(&self.latest) = Some(summary);
    }
}
