//! What this worker holds: leases, the jobs that they are of, and how far each is. Decides nothing
//! and does nothing; the agent asks and tells.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;

use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{JobId, ReplicaId, UnitId};
use manyhands_core::job::private::InputKey;
use manyhands_core::unit::replica::CheckpointRef;
use manyhands_proto::{convert, v1};

use super::blobs::Ready;
use super::job::Job;
use crate::cache::Pin;

/// Jobs without leases that stay loaded, since more of their units are likely to come.
const IDLE_JOBS_MAX: usize = 4;

/// Units of a job of which it is remembered that they were held.
const SEEN_MAX: usize = 1 << 16;

/// How far a lease is.
#[derive(Debug)]
pub(in crate::agent) enum Phase {
    /// Its blobs are not all here.
    Waiting,
    /// They are being fetched.
    Fetching,
    /// It can run.
    Ready(Ready),
    /// It runs in this slot.
    Running(usize),
    /// Its report is not acknowledged.
    Ended,
}

/// One lease.
#[derive(Debug)]
pub(in crate::agent) struct Held {
    pub(in crate::agent) grant: LeaseGrant,
    pub(in crate::agent) phase: Phase,
    /// Of its private inputs, in the order of its inputs.
    pub(super) keys: Vec<InputKey>,
    /// Whether it was ever in a slot.
    pub(in crate::agent) is_begun: bool,
    /// In millionths.
    pub(in crate::agent) progress_ppm: u32,
    /// CPU time since it was begun, or went on, in a slot.
    pub(in crate::agent) cpu_ms: u64,
    /// The newest checkpoint made here.
    pub(in crate::agent) checkpoint: Option<(CheckpointRef, Arc<Pin>)>,
    /// The newest one that the coordinator holds and was not told of.
    pub(in crate::agent) uploaded: Option<CheckpointRef>,
    /// The last checkpoints that were uploaded under this lease, oldest first.
    pub(super) upload_history: Vec<Digest>,
    /// Its job, from the fetch to the report, even if the job is unloaded meanwhile.
    pub(super) job: Option<Arc<Job>>,
    /// Pins its inputs until the slot has read them.
    pub(in crate::agent) unread: Option<Ready>,
    /// Whether the coordinator confirmed the lease after its report was made.
    pub(super) is_confirmed: bool,
}

impl Held {
    /// Nothing has been computed for it yet.
    pub(in crate::agent) const fn new(grant: LeaseGrant, phase: Phase) -> Self {
        Self {
            grant,
            phase,
            keys: Vec::new(),
            is_begun: false,
            progress_ppm: 0,
            cpu_ms: 0,
            checkpoint: None,
            uploaded: None,
            upload_history: Vec::new(),
            job: None,
            unread: None,
            is_confirmed: false,
        }
    }
}

/// Whether a job can be computed yet.
#[derive(Debug)]
pub(in crate::agent) enum JobState {
    /// Nobody fetches it.
    Unknown,
    /// It is being fetched and verified.
    Loading,
    /// It can be computed.
    Loaded(Arc<Job>),
}

/// One job, as the coordinator described it.
#[derive(Debug)]
pub(in crate::agent) struct Named {
    pub(in crate::agent) leased: v1::LeasedJob,
    pub(in crate::agent) state: JobState,
    /// Whether the spool has it.
    pub(super) spooled: bool,
    /// Leases in the phase `Waiting`, first come first.
    pub(super) waiting: VecDeque<ReplicaId>,
    leases: usize,
    /// Whether there may be more to do: it was described in the last stream, or something of it is held.
    is_open: bool,
    /// Units that were held here, so that they are not chosen.
    seen: BTreeSet<u32>,
}

impl Named {
    /// Whether there may be more to do.
    pub(super) fn is_open(&self) -> bool {
        self.is_open
    }

    pub(in crate::agent) fn has_leases(&self) -> bool {
        self.leases > 0
    }

    /// Whether the unit was held here.
    pub(super) fn has_seen(&self, index: u32) -> bool {
        self.seen.contains(&index)
    }

    fn see(&mut self, index: u32) {
        if self.seen.len() < SEEN_MAX {
            self.seen.insert(index);
        }
    }
}

/// Everything held.
#[derive(Debug, Default)]
pub(in crate::agent) struct Board {
    leases: BTreeMap<ReplicaId, Held>,
    jobs: BTreeMap<JobId, Named>,
    /// May name leases that are gone.
    ready: VecDeque<ReplicaId>,
    /// Loaded jobs without leases, longest idle first.
    idle: VecDeque<JobId>,
    /// Leases that are not ended.
    open: usize,
}

impl Board {
    /// Takes up the description of a job. What was known of it stays.
    pub(super) fn name(&mut self, leased: v1::LeasedJob) {
        let id = JobId(leased.job);
        if let Some(known) = self.jobs.get_mut(&id) {
            known.is_open = true;
            // It was 0 if the coordinator had lost the manifest.
            known.leased.manifest_bytes = known.leased.manifest_bytes.max(leased.manifest_bytes);
            return;
        }
        let leases = self.leases.keys().filter(|replica| replica.unit.job == id).count();
        let (state, waiting, seen) = (JobState::Unknown, VecDeque::new(), BTreeSet::new());
        let (spooled, is_open) = (false, true);
        self.jobs.insert(id, Named { leased, state, spooled, waiting, leases, is_open, seen });
    }

    /// The coordinator says that the job has ended.
    pub(in crate::agent) fn job_ended(&mut self, id: JobId) {
        if let Some(job) = self.jobs.get_mut(&id) {
            job.is_open = false;
        }
    }

    /// Forgets descriptions that nothing needs; a new stream describes them again, if there is more to do.
    pub(in crate::agent) fn forget_unused_jobs(&mut self) {
        self.jobs.retain(|_, job| job.leases > 0 || !matches!(job.state, JobState::Unknown));
        self.jobs.values_mut().for_each(|job| job.is_open = job.leases > 0);
    }

    /// Forgets a job that has no leases left.
    pub(super) fn remove_job(&mut self, id: JobId) {
        self.jobs.remove(&id);
        self.idle.retain(|idle| *idle != id);
    }

    /// Unpins the blobs of the matching jobs; `false` if none was loaded.
    pub(in crate::agent) fn unload_jobs(
        &mut self,
        is_meant: impl Fn(JobId, &Named) -> bool,
    ) -> bool {
        let mut any = false;
        for (id, job) in &mut self.jobs {
            if matches!(job.state, JobState::Loaded(_)) && is_meant(*id, job) {
                (job.state, any) = (JobState::Unknown, true);
            }
        }
        any
    }

    /// Makes the ready leases of a job fetch their blobs again.
    pub(in crate::agent) fn fetch_again(&mut self, job: JobId) {
        for replica in self.replicas_of(job) {
            if matches!(self.leases[&replica].phase, Phase::Ready(_)) {
                self.make_waiting(replica);
            }
        }
    }

    pub(super) fn replicas_of(&self, job: JobId) -> Vec<ReplicaId> {
        self.leases.keys().copied().filter(|replica| replica.unit.job == job).collect()
    }

    pub(super) fn replicas_of_unit(&self, unit: UnitId) -> Vec<ReplicaId> {
        self.leases.range(unit.replica(0)..=unit.replica(u16::MAX)).map(|(id, _)| *id).collect()
    }

    /// The digest that identifies a job.
    pub(super) fn manifest(&self, job: JobId) -> Option<Digest> {
        convert::digest("manifest", &self.job(job)?.leased.manifest).ok()
    }

    pub(super) fn has_waiting(&self) -> bool {
        self.jobs.values().any(|job| !job.waiting.is_empty())
    }

    /// Whether a lease is past fetching, and so will unpin its blobs by itself.
    pub(super) fn has_fetched(&self) -> bool {
        self.leases.values().any(|held| !matches!(held.phase, Phase::Waiting | Phase::Fetching))
    }

    pub(in crate::agent) fn is_confirmed(&self, replica: ReplicaId) -> bool {
        self.get(replica).is_some_and(|held| held.is_confirmed)
    }

    /// Takes up a lease whose job was named; `false` if it was not, or if the lease is held already.
    pub(super) fn grant(&mut self, grant: LeaseGrant, keys: Vec<InputKey>) -> bool {
        let replica = grant.replica;
        let Some(job) = self.jobs.get_mut(&replica.unit.job) else { return false };
        if self.leases.contains_key(&replica) {
            return false;
        }
        job.leases += 1;
        job.see(replica.unit.index);
        job.waiting.push_back(replica);
        self.idle.retain(|idle| *idle != replica.unit.job);
        self.open += 1;
        let held = Held { keys, ..Held::new(grant, Phase::Waiting) };
        self.leases.insert(replica, held);
        true
    }

    /// Takes up a lease that has nothing left but its report.
    pub(super) fn ended_before(&mut self, grant: LeaseGrant) {
        let held = Held::new(grant, Phase::Ended);
        if let Some(job) = self.jobs.get_mut(&grant.replica.unit.job) {
            job.leases += 1;
            job.see(grant.replica.unit.index);
        }
        self.leases.insert(grant.replica, held);
    }

    pub(in crate::agent) fn get(&self, replica: ReplicaId) -> Option<&Held> {
        self.leases.get(&replica)
    }

    /// Whether a report is still to come of it.
    pub(in crate::agent) fn is_awaited(&self, replica: ReplicaId) -> bool {
        self.get(replica).is_some_and(|held| !matches!(held.phase, Phase::Ended))
    }

    pub(in crate::agent) fn get_mut(&mut self, replica: ReplicaId) -> Option<&mut Held> {
        self.leases.get_mut(&replica)
    }

    pub(in crate::agent) fn job(&self, job: JobId) -> Option<&Named> {
        self.jobs.get(&job)
    }

    pub(super) fn job_mut(&mut self, job: JobId) -> Option<&mut Named> {
        self.jobs.get_mut(&job)
    }

    pub(super) fn jobs_mut(&mut self) -> impl Iterator<Item = (JobId, &mut Named)> {
        self.jobs.iter_mut().map(|(id, job)| (*id, job))
    }

    /// Jobs that can be computed.
    pub(super) fn loaded(&self) -> impl Iterator<Item = (JobId, &Named, &Arc<Job>)> {
        self.jobs.iter().filter_map(|(id, named)| match &named.state {
            JobState::Loaded(job) => Some((*id, named, job)),
            JobState::Unknown | JobState::Loading => None,
        })
    }

    /// Jobs that nothing is held of.
    pub(super) fn jobs_without_leases(&self) -> Vec<JobId> {
        self.jobs.iter().filter(|(_, job)| job.leases == 0).map(|(id, _)| *id).collect()
    }

    /// All leases in order of replicas, to be changed.
    pub(super) fn leases_mut(&mut self) -> impl Iterator<Item = (ReplicaId, &mut Held)> {
        self.leases.iter_mut().map(|(replica, held)| (*replica, held))
    }

    /// All leases in order of replicas.
    pub(in crate::agent) fn leases(&self) -> impl Iterator<Item = (ReplicaId, &Held)> {
        self.leases.iter().map(|(replica, held)| (*replica, held))
    }

    /// Leases whose report is still to come.
    pub(in crate::agent) fn open(&self) -> usize {
        self.open
    }

    /// Leases that can run at once.
    pub(in crate::agent) fn ready(&self) -> usize {
        self.leases.values().filter(|held| matches!(held.phase, Phase::Ready(_))).count()
    }

    /// All leases, ended ones included.
    pub(in crate::agent) fn len(&self) -> usize {
        self.leases.len()
    }

    /// The blobs of a lease are here. It may have been given back meanwhile.
    pub(super) fn make_ready(&mut self, replica: ReplicaId, ready: Ready) {
        if let Some(held) = self.leases.get_mut(&replica)
            && !matches!(held.phase, Phase::Ended)
        {
            // What was begun goes on before anything new, and so does what a dispute waits for.
            if ready.resume.is_some() || held.grant.replay.is_some() {
                self.ready.push_front(replica);
            } else {
                self.ready.push_back(replica);
            }
            held.phase = Phase::Ready(ready);
        }
    }

    /// The fetch of a lease is to be tried again.
    pub(in crate::agent) fn make_waiting(&mut self, replica: ReplicaId) {
        let held = self.leases.get_mut(&replica);
        let Some(held) = held.filter(|held| !matches!(held.phase, Phase::Ended)) else { return };
        (held.phase, held.job, held.unread) = (Phase::Waiting, None, None);
        if let Some(job) = self.jobs.get_mut(&replica.unit.job) {
            job.waiting.push_back(replica);
        }
    }

    /// The job of a replica, if it can be computed.
    pub(in crate::agent) fn loaded_job(&self, replica: ReplicaId) -> Option<Arc<Job>> {
        self.get(replica)?.job.clone()
    }

    /// Whether there is a lease that can run.
    pub(in crate::agent) fn has_ready(&mut self) -> bool {
        while let Some(replica) = self.ready.front() {
            if self.leases.get(replica).is_some_and(|held| matches!(held.phase, Phase::Ready(_))) {
                return true;
            }
            self.ready.pop_front();
        }
        false
    }

    /// The next lease to run, in the slot `slot`, with its blobs.
    pub(in crate::agent) fn run_next(&mut self, slot: usize) -> Option<(ReplicaId, Ready)> {
        if !self.has_ready() {
            return None;
        }
        let replica = self.ready.pop_front()?;
        let held = self.leases.get_mut(&replica)?;
        match std::mem::replace(&mut held.phase, Phase::Running(slot)) {
            Phase::Ready(ready) => {
                (held.is_begun, held.unread) = (true, Some(ready.clone()));
                Some((replica, ready))
            }
            other => {
                held.phase = other;
                None
            }
        }
    }

    /// The replica's report is made.
    pub(in crate::agent) fn end(&mut self, replica: ReplicaId) {
        let Some(held) = self.leases.get_mut(&replica) else { return };
        if !matches!(held.phase, Phase::Ended) {
            (held.phase, held.job, held.unread) = (Phase::Ended, None, None);
            self.open -= 1;
        }
    }

    /// Forgets a lease; gives its job's number if that was the last of it.
    pub(super) fn settle(&mut self, replica: ReplicaId) -> Option<(Held, Option<JobId>)> {
        let held = self.leases.remove(&replica)?;
        if !matches!(held.phase, Phase::Ended) {
            self.open -= 1;
        }
        let id = replica.unit.job;
        let Some(job) = self.jobs.get_mut(&id) else { return Some((held, None)) };
        if matches!(held.phase, Phase::Waiting) {
            job.waiting.retain(|waiting| *waiting != replica);
        }
        job.leases = job.leases.saturating_sub(1);
        let left = job.leases == 0;
        if left {
            self.rest(id);
        }
        Some((held, left.then_some(id)))
    }

    /// A job has no leases: it stays loaded while few others do.
    fn rest(&mut self, id: JobId) {
        self.idle.push_back(id);
        if self.idle.len() > IDLE_JOBS_MAX
            && let Some(longest) = self.idle.pop_front()
        {
            self.unload_jobs(|id, _| id == longest);
        }
    }
}

#[cfg(test)]
mod tests;
