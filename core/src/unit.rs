//! Work units: the smallest pieces of a job that are replicated and validated.
//!
//! A [`WorkUnit`] owns its [`replica`]s. [`eligibility`] decides which [`party`] may compute one,
//! [`validate`] chooses the accepted result, and [`transition`] moves the unit to its next state.

mod dataflow;
pub mod dispute;
pub mod eligibility;
mod log_source;
pub(crate) mod logs;
pub(crate) mod mismatch;
pub mod party;
pub mod replica;
pub(crate) mod restoration;
pub mod results;
pub(crate) mod resume;
mod reuse;
pub mod supply;
pub mod transition;
pub mod validate;

use std::collections::BTreeSet;

use crate::base::digest::Digest;
use crate::base::id::{HostId, ReplicaId, UnitId};
use crate::base::limits::{QUESTIONS_FROM, REPLICAS_MAX};
use crate::base::time::Timestamp;
use crate::internal::CheckKind;
use crate::job::machine_limit::MachineLimit;
use crate::job::policy::Policy;
use crate::job::raised_limits::RaisedLimits;
use crate::unit::party::Party;
use crate::unit::replica::{Failure, Replica, ReplicaState, Verdict};

/// The number of lost replicas that a unit retains per host, and in total. Attempts are unlimited,
/// so further attempts reuse the numbers of lost replicas.
const LOST_PER_HOST_MAX: usize = 4;
const LOST_MAX: usize = 128;

/// One unit and all its replicas, read and written as one row.
///
/// The row exists from the unit's first lease on, or from its release if it is dependent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkUnit {
    /// The unit's job and index.
    pub id: UnitId,
    /// The unit of another job that computed this result. The replicas are then unpaid copies,
    /// which are never compared with new results.
    pub reused_from: Option<UnitId>,
    /// The lifecycle state.
    pub state: UnitState,
    /// The time from which the unit needs another replica; `None` if it needs none.
    pub ready_at: Option<Timestamp>,
    /// The audit assignment, if the next replica is reserved for a randomly drawn host.
    pub turn: Option<AuditAssignment>,
    /// The kind of check that the result gets, in a job with a [confidence](Policy::confidence).
    pub test: CheckKind,
    /// All replicas, indexed by number. They are in lease order, except where a number was reused.
    pub replicas: Vec<Replica>,
    /// How often the result was withdrawn because it depended on a suspended host.
    pub reopened: u16,
    /// The number of the first current replica. Earlier ones predate a retry: they keep their
    /// credit but have no vote, and their hosts may get the unit again.
    pub first: u16,
    /// Limits that `retry` raised for it. Boxed, because few units have any.
    pub raised: Option<Box<RaisedLimits>>,
    /// The inputs and result that workflows track.
    pub dataflow: Option<Box<Dataflow>>,
}

/// Reserves a unit's next replica for a randomly drawn host, so that hosts cannot choose whom they
/// audit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AuditAssignment {
    /// The assigned host; `None` until one is drawn.
    pub host: Option<HostId>,
    /// When to draw a host, or to replace one that has not requested the unit.
    pub draw_at: Timestamp,
    /// The number of unsuccessful draws.
    pub draws: u32,
}

/// A unit's lifecycle state. Final states change only if the unit is reopened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum UnitState {
    /// A dependent unit that waits for its predecessors again. Before its first release it has no
    /// row.
    Blocked,
    /// A dependent unit whose predecessors are done, and that waits for its first host.
    Released,
    /// No quorum yet.
    Open,
    /// A quorum agrees; the outputs are not yet stored with the job.
    Validated {
        /// The number of the canonical replica.
        canonical: u16,
    },
    /// The job has the outputs.
    Done {
        /// The number of the canonical replica.
        canonical: u16,
    },
    /// There will be no outputs.
    Failed {
        /// The cause of the failure.
        reason: FailReason,
    },
    /// The job was cancelled before there was a quorum.
    Cancelled,
    /// The unit is not needed: its job or trajectory has stopped, or it has nothing to read.
    Skipped {
        /// In a trajectory that has stopped: the index of its last unit that ran.
        last: Option<u32>,
    },
}

/// Why a unit has no outputs.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FailReason {
    /// A quorum agrees that the program itself fails on this unit.
    #[error("{}", without_repeated_subject(&self.stored_text()))]
    App {
        /// The program's error message.
        message: String,
    },
    /// Too few hosts can finish it within a machine-dependent limit.
    #[error("{}", without_repeated_subject(&self.stored_text()))]
    Limit {
        /// Which limit, and on how many hosts.
        message: String,
    },
    /// The replica limit was reached with too few results.
    #[error("no quorum after {replicas} replicas; the last host error: {message}")]
    TooManyTries {
        /// How many replicas were started.
        replicas: u16,
        /// The last host error, or `none`.
        message: String,
    },
    /// A predecessor failed, was cancelled, or did not write the output that it reads.
    #[error("{}", without_repeated_subject(.message))]
    Input {
        /// Names the predecessor and its outcome.
        message: String,
    },
    /// The replica limit was reached, and the results differ.
    #[error("no quorum: {replicas} replicas produced {answers} different results")]
    NoAgreement {
        /// How many replicas were started.
        replicas: u16,
        /// The number of different results.
        answers: u16,
    },
    /// Two hosts got different results for a native unit.
    #[error("{message}")]
    Mismatch {
        /// Names the hosts and the files.
        message: String,
    },
}

impl FailReason {
    /// The text that is stored in dependent units. Unlike `Display`, it must not change.
    pub(crate) fn stored_text(&self) -> String {
        match self {
            Self::App { message } | Self::Limit { message } => {
                format!("the program failed: {message}")
            }
            Self::NoAgreement { replicas, answers } => format!(
                "{replicas} replicas gave {answers} different answers and no quorum for any"
            ),
            Self::Input { message } | Self::Mismatch { message } => message.clone(),
            Self::TooManyTries { .. } => self.to_string(),
        }
    }
}

/// Drops the prefix "the program failed" if the message itself starts with "the program". Such
/// messages are hashed into votes, so they cannot be reworded.
fn without_repeated_subject(text: &str) -> String {
    text.replacen("the program failed: the program ", "the program ", 1)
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
            test: CheckKind::None,
            replicas: Vec::new(),
            reopened: 0,
            first: 0,
            raised: None,
            dataflow: None,
        }
    }

    /// Whether another replica may be started. The policy limits votes and [failures](Failure)
    /// separately, and each reopening extends both limits. With a confidence it limits only
    /// failures.
    #[must_use]
    pub fn may_have_more(&self, policy: &Policy) -> bool {
        if self.replicas.len() >= usize::from(QUESTIONS_FROM) {
            return false;
        }
        let times = usize::from(self.reopened) + 1;
        let tries_max = usize::from(policy.replicas_max) * times;
        let votes_max = policy.confidence.map_or(tries_max, |_| usize::from(REPLICAS_MAX) * times);
        let failures = self.attempts().filter(|replica| replica.failure.is_some()).count();
        failures < tries_max && self.voters().filter(|it| !it.is_lost()).count() < votes_max
    }

    /// The current replicas that failed in this way.
    pub fn failed_by(&self, failure: Failure) -> impl Iterator<Item = &Replica> {
        self.attempts().filter(move |replica| replica.failure == Some(failure))
    }

    /// The number of distinct hosts that reached a machine-dependent limit. One host can reach it
    /// twice: under an expired lease, and under its next lease.
    #[must_use]
    pub fn hosts_over_limit(&self) -> usize {
        self.failed_by(Failure::Limit).map(|it| it.host).collect::<BTreeSet<_>>().len()
    }

    /// The limits that replace the manifest's.
    #[must_use]
    pub fn raised_limits(&self) -> RaisedLimits {
        self.raised.as_deref().copied().unwrap_or_default()
    }

    /// The replicas since the unit's last retry.
    #[must_use]
    pub fn current(&self) -> &[Replica] {
        self.replicas.get(usize::from(self.first)..).unwrap_or_default()
    }

    pub(crate) fn current_mut(&mut self) -> &mut [Replica] {
        self.replicas.get_mut(usize::from(self.first)..).unwrap_or_default()
    }

    /// The current replicas, except those that were returned unstarted.
    pub fn attempts(&self) -> impl Iterator<Item = &Replica> {
        self.current().iter().filter(|replica| !replica.is_free())
    }

    /// The current replicas that have a vote, or will have one when they report.
    pub fn voters(&self) -> impl Iterator<Item = &Replica> {
        self.current().iter().filter(|replica| replica.has_vote())
    }

    /// The host to which the accepted result is attributed: the first valid voter.
    #[must_use]
    pub fn attributed_host(&self) -> Option<HostId> {
        // A reused result was audited as part of its source job.
        self.first_valid().filter(|_| self.reused_from.is_none()).map(|replica| replica.host)
    }

    /// The first replica that voted for the accepted result, if any.
    #[must_use]
    pub fn first_valid(&self) -> Option<&Replica> {
        self.voters().find(|replica| replica.verdict() == Some(Verdict::Valid))
    }

    /// The id of replica `number`.
    #[must_use]
    pub fn replica_id(&self, number: u16) -> ReplicaId {
        self.id.replica(number)
    }

    /// The number for a replica that starts a new chain: a free number, or else the next one.
    #[must_use]
    pub fn free_number(&self) -> u16 {
        let free = self.current().iter().find(|replica| replica.is_free());
        free.map_or_else(|| self.next_number(), |replica| replica.number)
    }

    /// The replica number for a host's next attempt. If too many replicas are lost, this reuses the
    /// number of the least useful one.
    pub(crate) fn number_for(&self, host: HostId) -> u16 {
        let oldest = |filter: &dyn Fn(&Replica) -> bool, retained| {
            let disposable = || {
                self.attempts().filter(|it| {
                    let is_plain =
                        it.failure.is_none() && it.commitment().is_none() && it.lineage.is_empty();
                    filter(it) && it.is_lost() && is_plain && self.continuation(it.number).is_none()
                })
            };
            disposable().nth(retained - 1)?;
            disposable().min_by_key(|it| (it.checkpoint.as_ref().map(|at| at.step), it.leased_at))
        };
        let reused = oldest(&|it| it.host == host, LOST_PER_HOST_MAX)
            .or_else(|| oldest(&|_| true, LOST_MAX));
        reused.map_or_else(|| self.free_number(), |replica| replica.number)
    }

    /// The next unused number, as required for a replica that continues a chain.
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

    /// Adds a replica, replacing any with the same number.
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

    pub(crate) fn replica_mut(&mut self, number: u16) -> Option<&mut Replica> {
        self.replicas.get_mut(usize::from(number))
    }

    /// The canonical replica, if any.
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
            | UnitState::Cancelled
            | UnitState::Skipped { .. } => None,
        }
    }

    /// Whether this party has or had a replica of the unit.
    #[must_use]
    pub fn knows(&self, party: Party) -> bool {
        self.attempts().any(|replica| replica.party().is_same_party(party))
    }

    /// The voting replicas that are currently leased.
    pub fn leased(&self) -> impl Iterator<Item = &Replica> {
        self.voters().filter(|replica| replica.state == ReplicaState::Leased)
    }

    /// The replica that continued the work of `number`, if one did.
    #[must_use]
    pub fn continuation(&self, number: u16) -> Option<&Replica> {
        let chain = self.replica(number)?.chain;
        self.replicas.iter().find(|r| r.chain == chain && r.number > number)
    }

    /// The lost replicas that left a checkpoint.
    pub fn checkpointed(&self) -> impl Iterator<Item = &Replica> {
        self.attempts().filter(|replica| replica.is_lost() && replica.checkpoint.is_some())
    }

    /// The hosts of all replicas, in the order of leasing.
    pub fn hosts(&self) -> impl Iterator<Item = HostId> {
        self.replicas.iter().map(|replica| replica.host)
    }

    /// Restores the canonical replica's inline outputs from an equal replica that was canonical
    /// earlier.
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
        let retained = equal.max_by_key(inline).map(|replica| replica.outputs().to_vec());
        if let Some(retained) = retained
            && let Some(replica) = self.replica_mut(canonical)
            && let ReplicaState::Success { outputs, .. } = &mut replica.state
        {
            *outputs = retained;
        }
    }

    /// Replaces damaged canonical outputs by those of a replica with the same result.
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

    /// Whether any replica stores an output inline, or has logs.
    pub(crate) fn has_content(&self) -> bool {
        let mut outputs = self.replicas.iter().flat_map(Replica::outputs);
        outputs.any(|output| output.inline.is_some())
            || self.replicas.iter().any(|replica| replica.logs.is_some())
    }

    /// Drops all logs and inline outputs, keeping the outputs' digests.
    pub(crate) fn forget_content(&mut self) {
        self.replicas.iter_mut().for_each(|replica| replica.logs = None);
        self.drop_inline(None);
    }

    /// Drops the inline outputs of all but the canonical replica, keeping their digests.
    pub(crate) fn drop_inline_outputs(&mut self) {
        self.drop_inline(self.canonical().map(|replica| replica.number));
    }

    pub(crate) fn drop_inline(&mut self, except: Option<u16>) {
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
    /// How its job's [`StopState`](crate::job::workflow::StopState) counts it.
    pub trigger: Option<Trigger>,
    /// Set if it is recomputed only for its outputs' bytes, or if that has failed.
    pub restoration: Option<Restoration>,
}

/// The progress of restoring a unit's outputs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Restoration {
    /// It is being recomputed. The fields have the values to return to.
    Running {
        /// See [`WorkUnit::first`].
        first: u16,
        /// See [`WorkUnit::reused_from`].
        reused_from: Option<UnitId>,
        /// See [`Dataflow::inputs`].
        inputs: Option<Digest>,
    },
    /// It gave other bytes, so the unit has kept its result without those outputs.
    Failed,
    /// The same, because restoring one of its inputs has failed.
    LacksInput,
}

/// An outcome that counts towards stopping a job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trigger {
    /// The unit wrote the output that the job looks for.
    Hit,
    /// The unit failed, but not for lack of an input.
    Failure,
}
