//! The lease table: every lease that the worker holds, and its phase.

use std::collections::{BTreeMap, VecDeque};

use super::message::Grant;
use super::resources::Resources;
use crate::api::reply::LeaseGrant;
use crate::base::id::{JobId, ReplicaId, UnitId};
use crate::base::time::{Span, Timestamp};
use crate::job::raised_limits::RaisedLimits;

/// The phase of a lease.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    /// Waiting for the job to load, or for download capacity.
    Waiting,
    /// Downloading inputs.
    Fetching,
    /// Waiting for a slot.
    Ready,
    /// Running in a slot.
    Running,
    /// Waiting for the report to be acknowledged.
    Ended,
}

/// One lease.
#[derive(Debug)]
pub struct Lease<R: Resources> {
    /// The grant as received. The worker never compares its deadlines with its own clock.
    pub grant: Grant,
    /// The current phase.
    pub phase: Phase,
    /// The loaded job. It is held from the download until the report, even if the cache unloads it.
    pub job: Option<R::Job>,
    /// The program's progress, in millionths.
    pub progress_ppm: u32,
    /// The CPU time of the current run.
    pub cpu: Span,
    /// Whether the lease has ever run in a slot.
    pub(super) has_started: bool,
    /// Whether the coordinator confirmed the lease after its report was created.
    is_confirmed: bool,
    /// Pins the inputs until the slot has read them.
    pub(super) inputs: Option<R::Inputs>,
}

impl<R: Resources> Lease<R> {
    /// The progress in millionths that a run time of `cpu` suggests, if the program reports none. A
    /// run that takes longer than expected keeps advancing, but never reaches the end.
    #[must_use]
    pub fn estimated_ppm(&self, cpu: Span) -> Option<u32> {
        let expected = self.grant.lease.expected_cpu.filter(|_| self.progress_ppm == 0)?;
        Some(estimated_ppm(cpu, expected))
    }
}

fn estimated_ppm(cpu: Span, expected: Span) -> u32 {
    let linear = u128::from(cpu.0) * 1_000_000 / u128::from(expected.0.max(1));
    // Above 90 %, a hyperbola with the same slope approaches 99 %.
    let excess = linear.saturating_sub(900_000);
    u32::try_from(linear - excess + 90_000 * excess / (excess + 90_000)).unwrap_or(0)
}

/// A lease that is ready to run, with its job and inputs.
#[derive(Debug)]
pub struct Run<R: Resources> {
    /// The lease.
    pub grant: Grant,
    /// The loaded job.
    pub job: R::Job,
    /// The downloaded inputs.
    pub inputs: R::Inputs,
}

/// All leases of one project.
#[derive(Debug)]
pub struct LeaseTable<R: Resources> {
    /// Boxed, since a tree node allocates eleven entries and most simulated hosts hold two.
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

    /// The number of leases that are waiting for a slot.
    #[must_use]
    pub fn ready(&self) -> usize {
        self.ready.len()
    }

    /// The lease that will run next.
    #[must_use]
    pub fn next_ready(&self) -> Option<&Lease<R>> {
        self.get(*self.ready.front()?)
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

    pub(super) fn confirm(&mut self, replica: ReplicaId) {
        if let Some(lease) = self.get_mut(replica) {
            lease.is_confirmed = lease.phase == Phase::Ended;
        }
    }

    pub(super) fn leases_of_job(&self, job: JobId) -> impl Iterator<Item = (ReplicaId, &Lease<R>)> {
        let range = job.unit(0).replica(0)..=job.unit(u32::MAX).replica(u16::MAX);
        self.leases.range(range).map(|(replica, lease)| (*replica, lease.as_ref()))
    }

    pub(super) fn replicas_of_unit(&self, unit: UnitId) -> Vec<ReplicaId> {
        self.leases.range(unit.replica(0)..=unit.replica(u16::MAX)).map(|(id, _)| *id).collect()
    }

    pub(super) fn select(&self, matches: impl Fn(ReplicaId, &Lease<R>) -> bool) -> Vec<ReplicaId> {
        self.iter().filter(|(replica, lease)| matches(*replica, lease)).map(|it| it.0).collect()
    }

    /// Each job that has waiting leases, and those leases.
    pub(super) fn waiting(&self) -> &BTreeMap<JobId, VecDeque<ReplicaId>> {
        &self.waiting
    }

    /// Whether any lease has finished downloading, and so will eventually unpin its blobs.
    pub(super) fn any_fetched(&self) -> bool {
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

    /// Adds a lease that has already ended, to track its report.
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
    /// lease stays ended: it may have been returned while one of its tasks was running.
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

    /// The first ready lease whose number of cores `admits` accepts. Only a narrower lease
    /// overtakes one that has to wait, because that one can displace it later.
    pub(crate) fn next_admitted(&self, admits: impl Fn(u32) -> bool) -> Option<&Lease<R>> {
        let mut narrowest = u32::MAX;
        for lease in self.ready.iter().filter_map(|replica| self.get(*replica)) {
            let cores = lease.cores();
            if cores < narrowest && admits(cores) {
                return Some(lease);
            }
            narrowest = narrowest.min(cores);
            if narrowest == 1 {
                break;
            }
        }
        None
    }

    /// The ready leases that need more than `cores`.
    pub(super) fn ready_wider_than(&self, cores: u32) -> Vec<ReplicaId> {
        let is_wider =
            |replica: &ReplicaId| self.get(*replica).is_some_and(|it| it.cores() > cores);
        self.ready.iter().copied().filter(is_wider).collect()
    }

    /// Takes the next ready lease.
    pub(super) fn start_run(&mut self) -> Option<Run<R>> {
        self.start(*self.ready.front()?)
    }

    /// Takes a ready lease.
    pub(crate) fn start(&mut self, replica: ReplicaId) -> Option<Run<R>> {
        let lease = self.set_phase(replica, Phase::Running)?;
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
    pub(super) fn requeue_ready(&mut self, job: JobId) {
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
            debug_assert!(
                removed.is_some(),
                "bug in Manyhands: {replica} is not queued as {phase:?}"
            );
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

/// A placeholder grant without deadlines, for a self-assigned replica or a recovered report.
pub(super) fn local_grant(replica: ReplicaId) -> Grant {
    let lease = LeaseGrant {
        replica,
        deadline_at: Timestamp(u64::MAX),
        hard_deadline_at: Timestamp(u64::MAX),
        resume_from: None,
        replay: None,
        raised: RaisedLimits::default(),
        inputs: None,
        expected_cpu: None,
        allows_tier: false,
    };
    Grant { lease, keys: Vec::new(), inputs: None }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn estimated_progress_is_linear_and_never_complete() {
        let at = |ms| estimated_ppm(Span(ms), Span(1_000));
        assert_eq!([0, 500, 900, 990].map(at), [0, 500_000, 900_000, 945_000]);
        assert!(at(2_000) < at(9_000) && at(u64::MAX) < 990_000);
    }
}
