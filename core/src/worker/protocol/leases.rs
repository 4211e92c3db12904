//! The lease table: every lease that the worker holds, and its phase.

use std::collections::{BTreeMap, VecDeque};

use super::message::Grant;
use super::resources::Resources;
use crate::api::reply::LeaseGrant;
use crate::base::id::{JobId, ReplicaId, UnitId};
use crate::base::time::{Span, Timestamp};
use crate::job::raised_limits::RaisedLimits;

/// How far a lease has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// It waits for its job to load, or for its turn to fetch.
    Waiting,
    /// Its inputs are being downloaded.
    Fetching,
    /// It waits for a slot.
    Ready,
    /// It has a slot.
    Running,
    /// Its report is not acknowledged yet.
    Ended,
}

/// One lease.
#[derive(Debug)]
pub struct Lease<R: Resources> {
    /// As it was granted. The worker never compares its deadlines with its own clock.
    pub grant: Grant,
    /// How far it has come.
    pub phase: Phase,
    /// Its job, from the fetch to the report, even if the job cache unloads it meanwhile.
    pub job: Option<R::Job>,
    /// The program's progress, in millionths.
    pub progress_ppm: u32,
    /// The CPU time of its current run.
    pub cpu: Span,
    /// Whether it ever had a slot.
    pub(super) has_started: bool,
    /// Whether the coordinator confirmed the lease after its report was made.
    is_confirmed: bool,
    /// Pins its inputs until the slot has read them.
    pub(super) inputs: Option<R::Inputs>,
}

/// A lease that is to run now.
#[derive(Debug)]
pub struct Run<R: Resources> {
    /// The lease.
    pub grant: Grant,
    /// Its job.
    pub job: R::Job,
    /// Its inputs.
    pub inputs: R::Inputs,
}

/// All leases of one project.
#[derive(Debug)]
pub struct LeaseTable<R: Resources> {
    /// Boxed, since a tree node has room for eleven and most simulated hosts hold two.
    leases: BTreeMap<ReplicaId, Box<Lease<R>>>,
    /// The leases in [`Phase::Waiting`], by job and then in their order of arrival.
    waiting: BTreeMap<JobId, VecDeque<ReplicaId>>,
    /// The leases in [`Phase::Ready`], in the order in which they will run.
    ready: VecDeque<ReplicaId>,
    ended: usize,
}

impl<R: Resources> LeaseTable<R> {
    pub(super) fn new() -> Self {
        Self { leases: BTreeMap::new(), waiting: BTreeMap::new(), ready: VecDeque::new(), ended: 0 }
    }

    /// One lease.
    #[must_use]
    pub fn get(&self, replica: ReplicaId) -> Option<&Lease<R>> {
        self.leases.get(&replica).map(Box::as_ref)
    }

    /// All leases, in the order of replicas.
    pub fn iter(&self) -> impl Iterator<Item = (ReplicaId, &Lease<R>)> {
        self.leases.iter().map(|(replica, lease)| (*replica, lease.as_ref()))
    }

    /// The number of leases that have no report yet.
    #[must_use]
    pub fn open(&self) -> usize {
        self.leases.len() - self.ended
    }

    /// The number of leases whose report is unacknowledged.
    #[must_use]
    pub fn ended(&self) -> usize {
        self.ended
    }

    /// The number of leases that wait for a slot.
    #[must_use]
    pub fn ready(&self) -> usize {
        self.ready.len()
    }

    /// Whether the lease is held and has no report yet.
    #[must_use]
    pub fn is_open(&self, replica: ReplicaId) -> bool {
        self.get(replica).is_some_and(|lease| lease.phase != Phase::Ended)
    }

    pub(super) fn len(&self) -> usize {
        self.leases.len()
    }

    pub(super) fn get_mut(&mut self, replica: ReplicaId) -> Option<&mut Lease<R>> {
        self.leases.get_mut(&replica).map(Box::as_mut)
    }

    pub(super) fn is_confirmed(&self, replica: ReplicaId) -> bool {
        self.get(replica).is_some_and(|lease| lease.is_confirmed)
    }

    /// The coordinator says that the lease is valid.
    pub(super) fn confirm(&mut self, replica: ReplicaId) {
        if let Some(lease) = self.get_mut(replica) {
            lease.is_confirmed = lease.phase == Phase::Ended;
        }
    }

    pub(super) fn of_job(&self, job: JobId) -> impl Iterator<Item = (ReplicaId, &Lease<R>)> {
        let range = job.unit(0).replica(0)..=job.unit(u32::MAX).replica(u16::MAX);
        self.leases.range(range).map(|(replica, lease)| (*replica, lease.as_ref()))
    }

    pub(super) fn of_unit(&self, unit: UnitId) -> Vec<ReplicaId> {
        self.leases.range(unit.replica(0)..=unit.replica(u16::MAX)).map(|(id, _)| *id).collect()
    }

    /// The replicas of the matching leases.
    pub(super) fn select(&self, matches: impl Fn(ReplicaId, &Lease<R>) -> bool) -> Vec<ReplicaId> {
        self.iter().filter(|(replica, lease)| matches(*replica, lease)).map(|it| it.0).collect()
    }

    /// Each job that has waiting leases, and those leases.
    pub(super) fn waiting(&self) -> &BTreeMap<JobId, VecDeque<ReplicaId>> {
        &self.waiting
    }

    /// Whether a lease is past fetching, and so will unpin its blobs by itself.
    pub(super) fn has_fetched(&self) -> bool {
        self.iter().any(|(_, lease)| !matches!(lease.phase, Phase::Waiting | Phase::Fetching))
    }

    /// Adds a lease in [`Phase::Waiting`]. The replica must not be held yet.
    pub(super) fn insert(&mut self, grant: Grant) -> &mut Lease<R> {
        let replica = grant.lease.replica;
        let lease = Lease {
            grant,
            phase: Phase::Waiting,
            job: None,
            progress_ppm: 0,
            cpu: Span::ZERO,
            has_started: false,
            is_confirmed: false,
            inputs: None,
        };
        debug_assert!(self.get(replica).is_none(), "{replica} is held twice");
        self.enter(replica, Phase::Waiting);
        self.leases.entry(replica).or_insert_with(|| Box::new(lease))
    }

    /// Adds a lease of which only the report is left.
    pub(super) fn insert_ended(&mut self, replica: ReplicaId) {
        self.insert(local_grant(replica));
        self.set_phase(replica, Phase::Ended);
    }

    pub(super) fn remove(&mut self, replica: ReplicaId) -> Option<Lease<R>> {
        let lease = self.leases.remove(&replica)?;
        self.leave(replica, lease.phase);
        Some(*lease)
    }

    /// Moves an open lease to another phase, and unpins what that phase does not need. An ended
    /// lease stays ended: it may have been returned while a task was working for it.
    pub(super) fn set_phase(&mut self, replica: ReplicaId, phase: Phase) -> Option<&mut Lease<R>> {
        let lease = self.get_mut(replica).filter(|lease| lease.phase != Phase::Ended)?;
        if matches!(phase, Phase::Waiting | Phase::Ended) {
            (lease.job, lease.inputs) = (None, None);
        }
        let before = std::mem::replace(&mut lease.phase, phase);
        self.leave(replica, before);
        self.enter(replica, phase);
        self.get_mut(replica)
    }

    /// Queues a lease for a slot. Resumed runs and replays for a dispute go first.
    pub(super) fn make_ready(&mut self, replica: ReplicaId, inputs: R::Inputs, resumes: bool) {
        let Some(lease) = self.set_phase(replica, Phase::Ready) else { return };
        lease.inputs = Some(inputs);
        if resumes || lease.grant.lease.replay.is_some() {
            self.ready.rotate_right(1);
        }
    }

    /// Takes the next ready lease.
    pub(super) fn start_run(&mut self) -> Option<Run<R>> {
        let lease = self.set_phase(*self.ready.front()?, Phase::Running)?;
        lease.has_started = true;
        Some(Run {
            grant: lease.grant.clone(),
            job: lease.job.clone()?,
            inputs: lease.inputs.clone()?,
        })
    }

    /// Makes a lease fetch its blobs again.
    pub(super) fn requeue(&mut self, replica: ReplicaId) {
        self.set_phase(replica, Phase::Waiting);
    }

    /// Makes the ready leases of a job fetch their blobs again.
    pub(super) fn fetch_again(&mut self, job: JobId) {
        for replica in self.select(|id, lease| id.unit.job == job && lease.phase == Phase::Ready) {
            self.requeue(replica);
        }
    }

    fn enter(&mut self, replica: ReplicaId, phase: Phase) {
        match phase {
            Phase::Waiting => self.waiting.entry(replica.unit.job).or_default().push_back(replica),
            Phase::Ready => self.ready.push_back(replica),
            Phase::Ended => self.ended += 1,
            Phase::Fetching | Phase::Running => {}
        }
    }

    fn leave(&mut self, replica: ReplicaId, phase: Phase) {
        let dequeue = |queue: &mut VecDeque<ReplicaId>| {
            let removed =
                queue.iter().position(|it| *it == replica).and_then(|at| queue.remove(at));
            debug_assert!(removed.is_some(), "{replica} is not queued as {phase:?}");
        };
        match phase {
            Phase::Waiting => {
                dequeue(self.waiting.entry(replica.unit.job).or_default());
                self.waiting.retain(|_, queue| !queue.is_empty());
            }
            Phase::Ready => dequeue(&mut self.ready),
            Phase::Ended => self.ended -= 1,
            Phase::Fetching | Phase::Running => {}
        }
    }
}

/// A lease without terms, for a replica that no message has granted to this process.
pub(super) fn local_grant(replica: ReplicaId) -> Grant {
    let lease = LeaseGrant {
        replica,
        deadline_at: Timestamp(u64::MAX),
        hard_deadline_at: Timestamp(u64::MAX),
        resume_from: None,
        replay: None,
        raised: RaisedLimits::default(),
        inputs: None,
    };
    Grant { lease, keys: Vec::new(), inputs: None }
}
