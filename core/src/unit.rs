//! Work units: the smallest pieces of a job that are replicated and validated.
//!
//! A [`WorkUnit`] owns its [`replica`]s. [`eligibility`] says which [`party`] may compute one,
//! [`validate`] chooses the accepted answer, and [`transition`] moves the unit to its next state.

mod dataflow;
pub mod dispute;
pub mod eligibility;
pub mod party;
pub mod replica;
pub mod results;
pub(crate) mod resume;
pub mod transition;
pub mod validate;

use std::collections::BTreeSet;

use crate::base::digest::Digest;
use crate::base::id::{HostId, ReplicaId, UnitId};
use crate::base::limits::{QUESTIONS_FROM, REPLICAS_MAX};
use crate::base::time::Timestamp;
use crate::job::machine_limit::MachineLimit;
use crate::job::policy::Policy;
use crate::job::raised_limits::RaisedLimits;
use crate::trust::job_stats::Test;
use crate::unit::party::Party;
use crate::unit::replica::{Failure, Replica, ReplicaState, Verdict};

/// Lost replicas that a unit keeps of one host, and of all. Attempts are unlimited, so further ones
/// reuse their numbers.
const HOST_LOST_KEPT: usize = 4;
const LOST_KEPT: usize = 128;

/// One unit and all its replicas, read and written as one row.
///
/// The row exists from the unit's first lease on, or from its release if it is dependent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkUnit {
    /// Its job and its position there.
    pub id: UnitId,
    /// The unit of another job that computed this result. The replicas are then unpaid copies,
    /// which are never compared with new answers.
    pub reused_from: Option<UnitId>,
    /// Where it is in its life.
    pub state: UnitState,
    /// From when on it wants at least one more replica; `None` if it wants none now.
    pub ready_at: Option<Timestamp>,
    /// Whose turn it is, if the next replica is not for whoever asks first.
    pub turn: Option<AuditAssignment>,
    /// How its answer is tested, in a job with a [confidence](Policy::confidence).
    pub test: Test,
    /// All replicas ever leased, in that order but for those that took the place of one that was given back; a
    /// replica's number is its position.
    pub replicas: Vec<Replica>,
    /// How often its answer was taken back, because it had rested on the word of a host that was
    /// suspended.
    pub reopened: u16,
    /// The number of the first replica that counts. Those before it are from before its scientist had it computed
    /// again: they keep their credit, have no voice, and their hosts may get the unit once more.
    pub first: u16,
    /// Limits that `retry` raised for it. Boxed, because few units have any.
    pub raised: Option<Box<RaisedLimits>>,
    /// Its inputs and its result, as far as workflows need them.
    pub dataflow: Option<Box<Dataflow>>,
}

/// Reserves a unit's next replica for a randomly drawn host, so that nobody chooses whom they
/// audit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AuditAssignment {
    /// Whose turn it is; `None` until one is drawn.
    pub host: Option<HostId>,
    /// When a host is to be drawn, anew if one was that did not come.
    pub draw_at: Timestamp,
    /// How many draws were in vain.
    pub draws: u32,
}

/// Where a work unit is in its life. Ends are left only if the unit is opened again.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnitState {
    /// A dependent unit that waits for its predecessors again. Before its first release it has no
    /// row.
    Blocked,
    /// A dependent unit whose predecessors are done, and that waits for its first host.
    Released,
    /// No quorum yet.
    Open,
    /// A quorum agrees; the outputs are not yet handed to the job.
    Validated {
        /// The replica that stands for the unit.
        canonical: u16,
    },
    /// The job has the outputs.
    Done {
        /// The replica that stands for the unit.
        canonical: u16,
    },
    /// There will be no outputs.
    Failed {
        /// Why.
        reason: FailReason,
    },
    /// The job was cancelled before there was a quorum.
    Cancelled,
}

/// Why a unit has no outputs.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FailReason {
    /// A quorum agrees that the program itself fails on this unit.
    #[error("the program failed: {message}")]
    App {
        /// What the program said.
        message: String,
    },
    /// Too few hosts can finish it within a machine-dependent limit.
    #[error("the program failed: {message}")]
    Limit {
        /// Which limit, and on how many hosts.
        message: String,
    },
    /// All tries were used up, and too few came back with an answer.
    #[error("no quorum after {replicas} replicas; the last host error: {message}")]
    TooManyTries {
        /// How many replicas were started.
        replicas: u16,
        /// What the last host that failed said, or that none did.
        message: String,
    },
    /// A predecessor failed, was cancelled, or did not write the output that it reads.
    #[error("{message}")]
    Input {
        /// Which unit, and what became of it.
        message: String,
    },
    /// All tries were used up, and the answers differ.
    #[error("{replicas} replicas gave {answers} different answers and no quorum for any")]
    NoAgreement {
        /// How many replicas were started.
        replicas: u16,
        /// How many different answers there were.
        answers: u16,
    },
}

impl WorkUnit {
    /// A unit that is about to get its first replica.
    #[must_use]
    pub fn new(id: UnitId) -> Self {
        Self {
            id,
            reused_from: None,
            state: UnitState::Open,
            ready_at: None,
            turn: None,
            test: Test::None,
            replicas: Vec::new(),
            reopened: 0,
            first: 0,
            raised: None,
            dataflow: None,
        }
    }

    /// Whether another replica may be started. The policy limits votes and [failures](Failure)
    /// separately, anew each time the unit is reopened. With a confidence it limits only failures.
    #[must_use]
    pub fn may_have_more(&self, policy: &Policy) -> bool {
        if self.replicas.len() >= usize::from(QUESTIONS_FROM) {
            return false;
        }
        let times = usize::from(self.reopened) + 1;
        let tries_max = usize::from(policy.replicas_max) * times;
        let votes_max = policy.confidence.map_or(tries_max, |_| usize::from(REPLICAS_MAX) * times);
        let failures = self.copies().filter(|replica| replica.failure.is_some()).count();
        failures < tries_max && self.voices().filter(|it| !it.is_lost()).count() < votes_max
    }

    /// The current replicas that failed in this way.
    pub fn failed_by(&self, failure: Failure) -> impl Iterator<Item = &Replica> {
        self.copies().filter(move |replica| replica.failure == Some(failure))
    }

    /// How many hosts reached a machine-dependent limit. One host may have done so twice, under an
    /// expired lease and under the next.
    #[must_use]
    pub fn hosts_over_limit(&self) -> usize {
        self.failed_by(Failure::Limit).map(|it| it.host).collect::<BTreeSet<_>>().len()
    }

    /// The limits that replace the manifest's.
    #[must_use]
    pub fn raised_limits(&self) -> RaisedLimits {
        self.raised.as_deref().copied().unwrap_or_default()
    }

    /// The replicas since the unit was begun, or begun anew.
    #[must_use]
    pub fn current(&self) -> &[Replica] {
        self.replicas.get(usize::from(self.first)..).unwrap_or_default()
    }

    /// The same, to be changed.
    pub(crate) fn current_mut(&mut self) -> &mut [Replica] {
        self.replicas.get_mut(usize::from(self.first)..).unwrap_or_default()
    }

    /// All current replicas but those that were given back before they were begun.
    pub fn copies(&self) -> impl Iterator<Item = &Replica> {
        self.current().iter().filter(|replica| !replica.is_free())
    }

    /// The replicas whose answers count, or would.
    pub fn voices(&self) -> impl Iterator<Item = &Replica> {
        self.current().iter().filter(|replica| replica.is_voice)
    }

    /// The host on whose word the answer rests first of all, if there is an answer.
    #[must_use]
    pub fn believed(&self) -> Option<HostId> {
        // A reused result was audited as part of its source job.
        self.first_valid().filter(|_| self.reused_from.is_none()).map(|replica| replica.host)
    }

    /// The first voice for the answer that stands, if there is an answer.
    #[must_use]
    pub fn first_valid(&self) -> Option<&Replica> {
        self.voices().find(|replica| replica.verdict() == Some(Verdict::Valid))
    }

    /// The id of replica `number`.
    #[must_use]
    pub fn replica_id(&self, number: u16) -> ReplicaId {
        self.id.replica(number)
    }

    /// The number that a replica will have that begins anew: one that is free, or else the next one.
    #[must_use]
    pub fn free_number(&self) -> u16 {
        let free = self.current().iter().find(|replica| replica.is_free());
        free.map_or_else(|| self.next_number(), |replica| replica.number)
    }

    /// The number for a host's next attempt: a free one, or that of the least useful lost replica
    /// once there are many.
    pub(crate) fn number_for(&self, host: HostId) -> u16 {
        let oldest = |of: &dyn Fn(&Replica) -> bool, kept| {
            let disposable = || {
                self.copies().filter(|it| {
                    let is_plain =
                        it.failure.is_none() && it.sealed.is_none() && it.lineage.is_empty();
                    of(it) && it.is_lost() && is_plain && self.continuation(it.number).is_none()
                })
            };
            disposable().nth(kept - 1)?;
            disposable().min_by_key(|it| (it.checkpoint.as_ref().map(|at| at.step), it.leased_at))
        };
        let reused =
            oldest(&|it| it.host == host, HOST_LOST_KEPT).or_else(|| oldest(&|_| true, LOST_KEPT));
        reused.map_or_else(|| self.free_number(), |replica| replica.number)
    }

    /// A number above all others, for a replica that goes on from a checkpoint.
    #[must_use]
    pub fn next_number(&self) -> u16 {
        u16::try_from(self.replicas.len()).unwrap_or(u16::MAX)
    }

    /// Upgrades an open unit that was stored by release 0.2 or earlier, where reaching a
    /// machine-dependent limit was a vote.
    pub fn discard_limit_votes(&mut self) {
        if self.state != UnitState::Open {
            return;
        }
        for replica in self.current_mut().iter_mut().filter(|replica| !replica.is_paid) {
            if let ReplicaState::AppError { error, .. } = &replica.state
                && let Some(limit) = MachineLimit::of(error)
            {
                replica.state = ReplicaState::HostError { message: limit.to_string() };
                (replica.failure, replica.signed) = (Some(Failure::Limit), None);
            }
        }
    }

    /// Takes in a new replica.
    pub(crate) fn add(&mut self, replica: Replica) {
        match self.replicas.get_mut(usize::from(replica.number)) {
            Some(free) => *free = replica,
            None => self.replicas.push(replica),
        }
    }

    /// The replica `number`, if there is one.
    #[must_use]
    pub fn replica(&self, number: u16) -> Option<&Replica> {
        self.replicas.get(usize::from(number))
    }

    /// The replica `number`, to be changed.
    pub(crate) fn replica_mut(&mut self, number: u16) -> Option<&mut Replica> {
        self.replicas.get_mut(usize::from(number))
    }

    /// The replica that stands for the unit, if one does.
    #[must_use]
    pub fn canonical(&self) -> Option<&Replica> {
        match self.state {
            UnitState::Validated { canonical } | UnitState::Done { canonical } => {
                self.replica(canonical)
            }
            UnitState::Blocked
            | UnitState::Released
            | UnitState::Open
            | UnitState::Failed { .. }
            | UnitState::Cancelled => None,
        }
    }

    /// Whether this party has or had a replica of the unit.
    #[must_use]
    pub fn knows(&self, party: Party) -> bool {
        self.copies().any(|replica| replica.party().is_one_with(party))
    }

    /// The voices that hosts are computing now.
    pub fn leased(&self) -> impl Iterator<Item = &Replica> {
        self.voices().filter(|replica| replica.state == ReplicaState::Leased)
    }

    /// The replica that continued the work of `number`, if one did.
    #[must_use]
    pub fn continuation(&self, number: u16) -> Option<&Replica> {
        let chain = self.replica(number)?.chain;
        self.replicas.iter().find(|r| r.chain == chain && r.number > number)
    }

    /// The lost replicas that left a checkpoint.
    pub fn checkpointed(&self) -> impl Iterator<Item = &Replica> {
        self.copies().filter(|replica| replica.is_lost() && replica.checkpoint.is_some())
    }

    /// The hosts of all replicas, in the order of leasing.
    pub fn hosts(&self) -> impl Iterator<Item = HostId> {
        self.replicas.iter().map(|replica| replica.host)
    }

    /// Gives the canonical replica the bytes of small outputs back that were forgotten when another
    /// one that said the same was canonical.
    pub(crate) fn keep_inline_outputs(&mut self, canonical: u16) {
        let Some(replica) = self.replica(canonical) else { return };
        let Some(class) = replica.class() else { return };
        if replica.outputs().iter().all(|output| output.inline.is_some()) {
            return;
        }
        let equal = self.replicas.iter().filter(|replica| replica.class() == Some(class));
        let inline = |replica: &&Replica| {
            replica.outputs().iter().filter(|output| output.inline.is_some()).count()
        };
        let kept = equal.max_by_key(inline).map(|replica| replica.outputs().to_vec());
        if let Some(kept) = kept
            && let Some(replica) = self.replica_mut(canonical)
            && let ReplicaState::Success { outputs, .. } = &mut replica.state
        {
            *outputs = kept;
        }
    }

    /// Replaces damaged canonical outputs by those of a replica with the same answer.
    pub(crate) fn restore_outputs(&mut self, from: &Replica) {
        // A small output may be a blob in one replica and inline in the other.
        let inline = |it: &Replica| it.outputs().iter().filter(|it| it.inline.is_some()).count();
        let is_restored = |it: &&Replica| {
            it.class() == from.class() && (inline(it) < inline(from) || !it.has_intact_outputs())
        };
        let Some(number) = self.canonical().filter(is_restored).map(|it| it.number) else { return };
        if let Some(replica) = self.replica_mut(number)
            && let ReplicaState::Success { outputs, .. } = &mut replica.state
        {
            *outputs = from.outputs().to_vec();
        }
    }

    /// Whether it has the bytes of any output.
    pub(crate) fn has_inline_outputs(&self) -> bool {
        let mut outputs = self.replicas.iter().flat_map(Replica::outputs);
        outputs.any(|output| output.inline.is_some())
    }

    /// Forgets the bytes of all outputs. Their digests stay.
    pub(crate) fn forget_inline_outputs(&mut self) {
        self.drop_inline(None);
    }

    /// Forgets the bytes of small outputs, except the canonical ones. Their digests stay.
    pub(crate) fn drop_inline_outputs(&mut self) {
        self.drop_inline(self.canonical().map(|replica| replica.number));
    }

    fn drop_inline(&mut self, except: Option<u16>) {
        for replica in self.replicas.iter_mut().filter(|r| Some(r.number) != except) {
            if let ReplicaState::Success { outputs, .. } = &mut replica.state {
                outputs.iter_mut().for_each(|output| output.inline = None);
            }
        }
    }
}

/// The part of a unit's row that concerns workflows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dataflow {
    /// The digest of the inputs that its current replicas take from its predecessors.
    pub inputs: Option<Digest>,
    /// The canonical replica from before the unit was reopened. Its dependents rely on that result
    /// until the unit has ended again.
    pub previous: Option<u16>,
    /// The names of the temporary outputs whose bytes were discarded.
    pub discarded: Vec<String>,
}
