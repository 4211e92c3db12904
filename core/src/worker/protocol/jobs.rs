//! The job cache: the job descriptions received from the coordinator, and the loaded jobs.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::action::{ActionQueue, Change, Pending, Task};
use super::message::JobDescription;
use super::resources::Resources;
use crate::base::digest::Digest;
use crate::base::id::{JobId, UnitId};

/// Maximum jobs without leases that stay loaded, since more of their units are likely to come.
const IDLE_MAX: usize = 4;

/// Maximum previously leased units remembered per job. These are never self-assigned.
const LEASED_UNITS_MAX: usize = 1 << 16;

#[derive(Debug)]
pub(super) enum JobState<R: Resources> {
    Unloaded,
    Loading,
    Loaded(R::Job),
}

#[derive(Debug)]
pub(super) struct CachedJob<R: Resources> {
    pub(super) description: JobDescription,
    pub(super) state: JobState<R>,
    /// Whether the worker holds a lease for this job. Only such jobs are stored in the spool.
    pub(super) has_leases: bool,
    /// Whether the job may have more units: the last stream described it, and sent no `JobEnded`.
    pub(super) is_open: bool,
    pub(super) leased: BTreeSet<u32>,
}

/// All jobs of one project.
#[derive(Debug)]
pub struct JobCache<R: Resources> {
    jobs: BTreeMap<JobId, Box<CachedJob<R>>>,
    /// Jobs without leases, longest idle first.
    idle: VecDeque<JobId>,
}

impl<R: Resources> JobCache<R> {
    pub(super) fn new() -> Self {
        Self { jobs: BTreeMap::new(), idle: VecDeque::new() }
    }

    /// A job as the coordinator described it.
    #[must_use]
    pub fn description(&self, id: JobId) -> Option<&JobDescription> {
        self.get(id).map(|job| &job.description)
    }

    pub(super) fn get(&self, id: JobId) -> Option<&CachedJob<R>> {
        self.jobs.get(&id).map(Box::as_ref)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &CachedJob<R>> {
        self.jobs.values().map(Box::as_ref)
    }

    pub(super) fn manifest(&self, id: JobId) -> Option<Digest> {
        self.description(id).map(|job| job.manifest)
    }

    /// Adds a job, or marks a known one as open again.
    pub(super) fn register_job(&mut self, description: JobDescription) {
        if let Some(known) = self.jobs.get_mut(&description.id) {
            known.is_open = true;
            let known = &mut known.description;
            known.manifest_bytes = known.manifest_bytes.max(description.manifest_bytes);
            return;
        }
        let (state, leased) = (JobState::Unloaded, BTreeSet::new());
        let job = CachedJob { description, state, has_leases: false, is_open: true, leased };
        self.jobs.insert(job.description.id, Box::new(job));
    }

    /// Removes a job whose number was reused for another job.
    pub(super) fn remove(&mut self, id: JobId, actions: &mut ActionQueue<R>) {
        actions.cancel(|task| task == Pending::LoadJob(id));
        self.jobs.remove(&id);
        self.idle.retain(|idle| *idle != id);
    }

    /// Drops unused descriptions, since a new stream describes the open jobs again.
    pub(super) fn on_connected(&mut self) {
        self.jobs.retain(|_, job| job.has_leases || !matches!(job.state, JobState::Unloaded));
        self.jobs.values_mut().for_each(|job| job.is_open = job.has_leases);
    }

    pub(super) fn on_ended(&mut self, id: JobId, actions: &mut ActionQueue<R>) {
        if let Some(job) = self.jobs.get_mut(&id) {
            job.is_open = false;
        }
        self.unload_ended(actions);
    }

    /// Records a lease for `unit`. Returns `false` if the unit's job is unknown.
    pub(super) fn acquire(&mut self, unit: UnitId, actions: &mut ActionQueue<R>) -> bool {
        let Some(job) = self.jobs.get_mut(&unit.job) else { return false };
        if job.leased.len() < LEASED_UNITS_MAX {
            job.leased.insert(unit.index);
        }
        if !std::mem::replace(&mut job.has_leases, true) {
            actions.persist(Change::Job(job.description.clone()));
            self.idle.retain(|idle| *idle != unit.job);
        }
        true
    }

    /// Records that a job's last lease has ended.
    pub(super) fn release(&mut self, id: JobId, actions: &mut ActionQueue<R>) {
        let Some(job) = self.jobs.get_mut(&id) else { return };
        job.has_leases = false;
        actions.persist(Change::JobLeft(id));
        self.idle.push_back(id);
        if self.idle.len() > IDLE_MAX {
            let longest = self.idle.pop_front();
            self.unload(|job| Some(job.description.id) == longest);
        }
        self.unload_ended(actions);
    }

    /// Starts loading a job, and cancels the loads of idle jobs, since jobs compile one at a time.
    pub(super) fn load(&mut self, id: JobId, actions: &mut ActionQueue<R>) {
        self.cancel_loads(|job| !job.has_leases, actions);
        if let Some(job) = self.jobs.get_mut(&id) {
            job.state = JobState::Loading;
            actions.spawn(Task::LoadJob(job.description.clone()));
        }
    }

    /// Stores the result of a load. A failure is not cached: the next lease loads the job again.
    pub(super) fn on_loaded(&mut self, id: JobId, loaded: Option<R::Job>) {
        if let Some(job) = self.jobs.get_mut(&id) {
            job.state = loaded.map_or(JobState::Unloaded, JobState::Loaded);
        }
    }

    /// Unpins the matching jobs. Returns whether any was loaded.
    pub(super) fn unload(&mut self, matches: impl Fn(&CachedJob<R>) -> bool) -> bool {
        let mut any = false;
        for job in self.jobs.values_mut() {
            if matches!(job.state, JobState::Loaded(_)) && matches(job) {
                (job.state, any) = (JobState::Unloaded, true);
            }
        }
        any
    }

    fn unload_ended(&mut self, actions: &mut ActionQueue<R>) {
        let has_ended = |job: &CachedJob<R>| !job.is_open && !job.has_leases;
        self.cancel_loads(has_ended, actions);
        self.unload(has_ended);
    }

    fn cancel_loads(
        &mut self,
        matches: impl Fn(&CachedJob<R>) -> bool,
        actions: &mut ActionQueue<R>,
    ) {
        for (id, job) in &mut self.jobs {
            if matches!(job.state, JobState::Loading) && matches(job) {
                job.state = JobState::Unloaded;
                actions.cancel(|task| task == Pending::LoadJob(*id));
            }
        }
    }
}
