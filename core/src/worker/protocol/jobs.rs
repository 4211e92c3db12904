//! The job cache: the jobs that the coordinator has described, and those of them that are loaded.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::action::{ActionQueue, Change, Pending, Task};
use super::message::JobDescription;
use super::resources::Resources;
use crate::base::digest::Digest;
use crate::base::id::{JobId, UnitId};

/// Jobs without leases that stay loaded, since more of their units are likely to come.
const IDLE_MAX: usize = 4;

/// Units of a job that are remembered as held, so that they are not self-chosen later.
const SEEN_MAX: usize = 1 << 16;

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
    /// Whether a lease of it is held. The spool has exactly these jobs.
    pub(super) has_leases: bool,
    /// Whether it may have more units: the last stream described it and has not said that it ended.
    pub(super) is_open: bool,
    pub(super) seen: BTreeSet<u32>,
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
    pub(super) fn describe(&mut self, description: JobDescription) {
        if let Some(known) = self.jobs.get_mut(&description.id) {
            known.is_open = true;
            let known = &mut known.description;
            known.manifest_bytes = known.manifest_bytes.max(description.manifest_bytes);
            return;
        }
        let (state, seen) = (JobState::Unloaded, BTreeSet::new());
        let job = CachedJob { description, state, has_leases: false, is_open: true, seen };
        self.jobs.insert(job.description.id, Box::new(job));
    }

    /// Forgets a job whose number now names another one.
    pub(super) fn remove(&mut self, id: JobId, actions: &mut ActionQueue<R>) {
        actions.cancel(|task| task == Pending::LoadJob(id));
        self.jobs.remove(&id);
        self.idle.retain(|idle| *idle != id);
    }

    /// A new stream describes the open jobs again, so the unused descriptions can go.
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

    /// A lease of the unit is held. Returns `false` if its job was never described.
    pub(super) fn acquire(&mut self, unit: UnitId, actions: &mut ActionQueue<R>) -> bool {
        let Some(job) = self.jobs.get_mut(&unit.job) else { return false };
        if job.seen.len() < SEEN_MAX {
            job.seen.insert(unit.index);
        }
        if !std::mem::replace(&mut job.has_leases, true) {
            actions.persist(Change::Job(job.description.clone()));
            self.idle.retain(|idle| *idle != unit.job);
        }
        true
    }

    /// The last lease of a job is gone.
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

    /// Starts to load a job. The compiler takes one at a time, so loads without leases give way.
    pub(super) fn load(&mut self, id: JobId, actions: &mut ActionQueue<R>) {
        self.cancel_loads(|job| !job.has_leases, actions);
        if let Some(job) = self.jobs.get_mut(&id) {
            job.state = JobState::Loading;
            actions.spawn(Task::LoadJob(job.description.clone()));
        }
    }

    /// A failure is not cached: the next lease loads the job again.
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
