//! Replicas: one host's attempt at a unit, and its outcome. A *chain* is a sequence of replicas
//! that each resume from the previous one's checkpoint.

use crate::base::address_block::AddressBlock;
use crate::base::digest::Digest;
use crate::base::id::{HostId, VolunteerId};
use crate::base::limits::INLINE_BYTES_MAX;
use crate::base::path;
use crate::base::time::Timestamp;
use crate::trust::statement::{Class, Proof};
use crate::unit::logs::Logs;

/// One host's attempt at a unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replica {
    /// Its position among the unit's replicas.
    pub number: u16,
    /// The host that computes it.
    pub host: HostId,
    /// The host's owner.
    pub volunteer: VolunteerId,
    /// The host's public address block at lease time; `None` on private networks.
    pub block: Option<AddressBlock>,
    /// The host's [epoch](crate::host::Standing::life) at lease time.
    pub life: u32,
    /// Whether the result counts as a vote. Late results and those on probation are only compared.
    pub is_voice: bool,
    /// Whether the unit stopped waiting for it: the host is slow or silent, or a result was
    /// accepted.
    pub is_overtaken: bool,
    /// The number of the first replica in this replica's chain.
    pub chain: u16,
    /// The volunteers of the other hosts whose checkpoints this replica continues, oldest first.
    /// Empty if its own host did all the work.
    pub lineage: Vec<VolunteerId>,
    /// When the replica was leased.
    pub leased_at: Timestamp,
    /// When its host reported it, which is never before `leased_at`. `None` if it did not, and in
    /// rows of earlier releases.
    pub reported_at: Option<Timestamp>,
    /// What it printed. Boxed, because few replicas have any.
    pub logs: Option<Box<Logs>>,
    /// What it had used when it reached a [machine-dependent limit](crate::job::machine_limit).
    pub usage_at_limit: Option<Box<Usage>>,
    /// The checkpoint from which it started. Boxed, because few replicas have one.
    pub resumed_from: Option<Box<CheckpointRef>>,
    /// The furthest checkpoint of its chain that is known to the coordinator.
    pub checkpoint: Option<Box<CheckpointRef>>,
    /// For a self-assigned unit, the host's [`Commitment`](crate::trust::commitment::Commitment) to
    /// its result, created before the coordinator saw it. Boxed, because few replicas have one.
    pub sealed: Option<Box<Digest>>,
    /// Whether the replica has an unrevoked grant of credit.
    pub is_paid: bool,
    /// Proof that the host signed the result.
    pub signed: Option<Box<Proof>>,
    /// Set if the replica was lost in a way that counts against the unit's replica limit.
    pub failure: Option<Failure>,
    /// The replica's state or outcome.
    pub state: ReplicaState,
}

/// A loss that may be the unit's fault. This excludes shutdowns, outages, and errors of a host that
/// was already failing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Failure {
    /// A party's first host error on the unit, from a host that worked until then.
    HostError,
    /// The program reached a [machine-dependent limit](crate::job::machine_limit).
    Limit,
    /// The host was still computing at the hard deadline.
    Deadline,
}

/// A replica's state. All states are final except `Leased`, `Returned` and, after a late report or
/// renewal, `Expired`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReplicaState {
    /// The host is computing it. The deadline is in the host's row.
    Leased,
    /// The program succeeded.
    Success {
        /// The outputs, sorted by name.
        outputs: Vec<Output>,
        /// The digest of the outputs. Votes compare this and the work count.
        answer: Digest,
        /// The resources used.
        usage: Usage,
        /// Whether the result matches the accepted one.
        verdict: Verdict,
    },
    /// The program failed, and would fail anywhere.
    AppError {
        /// The digest of the failure. Votes compare this and the work count.
        error: Digest,
        /// The program's error message.
        message: String,
        /// The resources used.
        usage: Usage,
        /// Whether the result matches the accepted one.
        verdict: Verdict,
    },
    /// The host failed; another host may succeed.
    HostError {
        /// The host's error message.
        message: String,
    },
    /// Abandoned by the host, or cancelled by the coordinator.
    Aborted,
    /// Not reported and not renewed in time.
    Expired,
    /// Returned unstarted, as if it was never leased. The next replica can reuse its number.
    Returned,
}

/// How a result compares with the accepted one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Verdict {
    /// Not compared yet, or the unit ended without it.
    Inconclusive,
    /// It agrees with the quorum.
    Valid,
    /// It differs from the quorum.
    Invalid,
}

/// The resources that a replica used.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Usage {
    /// CPU time.
    pub cpu_ms: u64,
    /// Wall-clock time, including pauses.
    pub wall_ms: u64,
    /// Peak memory use.
    pub memory_bytes_peak: u64,
    /// The work count. It is the only field that depends on the unit alone, so replicas with
    /// different counts disagree.
    pub work: u64,
    /// Completed steps, at most [`STEPS_MAX`](crate::base::limits::STEPS_MAX); 0 for a command.
    /// Only a [dispute](crate::unit::dispute) verifies this number.
    pub steps: u64,
    /// Whether the program drew no random bytes, and read neither the clock nor a file's times.
    /// False if that is unknown.
    pub ignored_seed: bool,
    /// Whether the memory limit refused no allocation. False if that is unknown.
    pub had_enough_memory: bool,
    /// The peak total size of the program's files. `None` if the run resumed a checkpoint, or the
    /// worker is older than 0.4.0. `ignored_seed` may then overlook file times.
    pub file_bytes_peak: Option<u64>,
    /// Whether the optimising tier may have computed a part of the run.
    pub is_optimised: bool,
}

/// The resumable state of a replica of a step program, as a blob.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CheckpointRef {
    /// The blob's digest.
    pub digest: Digest,
    /// How many steps were taken.
    pub step: u64,
    /// The blob's size.
    pub bytes: u64,
    /// The hash of the program's state, which is equal on all machines after the same steps.
    pub state_hash: Digest,
}

/// A named blob that a replica wrote.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Output {
    /// Its path under `/out`, or `stdout`.
    pub name: String,
    /// The digest of the content.
    pub digest: Digest,
    /// The size in bytes.
    pub bytes: u64,
    /// The content of a small output. Larger outputs are stored as blobs.
    pub inline: Option<Vec<u8>>,
}

impl Replica {
    fn result(&self) -> Option<(Class, Usage, Verdict)> {
        match self.state {
            ReplicaState::Success { answer, usage, verdict, .. } => {
                Some((Class::Outputs { answer, work: usage.work }, usage, verdict))
            }
            ReplicaState::AppError { error, usage, verdict, .. } => {
                Some((Class::Error { error, work: usage.work }, usage, verdict))
            }
            ReplicaState::Leased
            | ReplicaState::HostError { .. }
            | ReplicaState::Aborted
            | ReplicaState::Expired
            | ReplicaState::Returned => None,
        }
    }

    /// The comparable form of the result, if there is one.
    #[must_use]
    pub fn class(&self) -> Option<Class> {
        self.result().map(|(class, ..)| class)
    }

    /// The verdict on the result, if there is one.
    #[must_use]
    pub fn verdict(&self) -> Option<Verdict> {
        self.result().map(|(.., verdict)| verdict)
    }

    /// The resources used, if the replica has a result.
    #[must_use]
    pub fn usage(&self) -> Option<Usage> {
        self.result().map(|(_, usage, _)| usage)
    }

    /// Whether it has a result to which the optimising tier may have contributed.
    pub(crate) fn is_optimised(&self) -> bool {
        self.usage().is_some_and(|usage| usage.is_optimised)
    }

    /// The outputs; empty unless the program succeeded.
    #[must_use]
    pub fn outputs(&self) -> &[Output] {
        if let ReplicaState::Success { outputs, .. } = &self.state { outputs } else { &[] }
    }

    /// Whether its stored outputs still match its result, and inline bytes their digests.
    #[must_use]
    pub fn has_intact_outputs(&self) -> bool {
        let ReplicaState::Success { outputs, answer: recorded, .. } = &self.state else {
            return true;
        };
        answer(outputs) == *recorded && outputs.iter().all(|output| output.check().is_ok())
    }

    /// The program's error message, if it failed.
    #[must_use]
    pub fn app_error(&self) -> Option<&str> {
        if let ReplicaState::AppError { message, .. } = &self.state { Some(message) } else { None }
    }

    /// The host's error message, if it failed.
    #[must_use]
    pub fn host_error(&self) -> Option<&str> {
        if let ReplicaState::HostError { message } = &self.state { Some(message) } else { None }
    }

    /// Whether the replica ended without a result: it failed on the host, was aborted or expired.
    #[must_use]
    pub fn is_lost(&self) -> bool {
        match &self.state {
            ReplicaState::HostError { .. } | ReplicaState::Aborted | ReplicaState::Expired => true,
            ReplicaState::Leased
            | ReplicaState::Success { .. }
            | ReplicaState::AppError { .. }
            | ReplicaState::Returned => false,
        }
    }

    /// Marks the replica as returned unstarted, which frees its number.
    pub(crate) fn return_unstarted(&mut self) {
        self.state = ReplicaState::Returned;
        self.set_has_vote(false);
        self.is_overtaken = false;
        (self.chain, self.lineage) = (self.number, Vec::new());
        (self.resumed_from, self.checkpoint) = (None, None);
    }

    /// Removes the replica's vote. Its result will only be compared.
    pub(crate) fn remove_vote(&mut self) {
        self.set_has_vote(false);
        self.is_overtaken = true;
    }

    /// Whether its number is free for the next replica.
    #[must_use]
    pub fn is_free(&self) -> bool {
        self.state == ReplicaState::Returned
    }

    /// Sets the verdict, if the replica has a result.
    pub(crate) fn set_verdict(&mut self, new: Verdict) {
        match &mut self.state {
            ReplicaState::Success { verdict, .. } | ReplicaState::AppError { verdict, .. } => {
                *verdict = new;
            }
            ReplicaState::Leased
            | ReplicaState::HostError { .. }
            | ReplicaState::Aborted
            | ReplicaState::Expired
            | ReplicaState::Returned => {}
        }
    }
}

impl Output {
    /// An output that is sent inline in its report.
    #[must_use]
    pub fn inline(name: &str, content: Vec<u8>) -> Self {
        let bytes = content.len() as u64;
        Self { name: name.to_owned(), digest: Digest::of(&content), bytes, inline: Some(content) }
    }

    /// An output that is a blob.
    #[must_use]
    pub fn blob(name: &str, digest: Digest, bytes: u64) -> Self {
        Self { name: name.to_owned(), digest, bytes, inline: None }
    }

    /// Checks that the name is a safe path, and that inline bytes match their digest and size.
    ///
    /// # Errors
    /// The name is unsafe, or the inline bytes are too large or do not match.
    pub fn check(&self) -> Result<(), OutputError> {
        path::check(&self.name)?;
        let Some(content) = &self.inline else { return Ok(()) };
        if content.len() > INLINE_BYTES_MAX {
            return Err(OutputError::Inline { bytes: content.len() });
        }
        if content.len() as u64 != self.bytes || Digest::of(content) != self.digest {
            return Err(OutputError::Digest);
        }
        Ok(())
    }
}

/// Why an output is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OutputError {
    /// The name is not a safe relative path.
    #[error(transparent)]
    Name(#[from] path::PathError),
    /// The output is too large to be sent inline.
    #[error("an output of {bytes} bytes is too large for a report (limit: {INLINE_BYTES_MAX})")]
    Inline {
        /// The number of bytes.
        bytes: usize,
    },
    /// The bytes do not match the digest and size.
    #[error("the output in the report is damaged: its checksum or size is wrong")]
    Digest,
}

/// The result of a successful replica: the BLAKE3 hash of its sorted outputs' names, digests and
/// sizes. Inline outputs and blobs hash the same.
#[must_use]
pub fn answer(outputs: &[Output]) -> Digest {
    let mut sorted: Vec<&Output> = outputs.iter().collect();
    sorted.sort_by(|a, b| a.name.cmp(&b.name));
    let mut hasher = blake3::Hasher::new_derive_key("manyhands 2026 answer of a replica v1");
    for output in sorted {
        hasher.update(&(output.name.len() as u64).to_le_bytes());
        hasher.update(output.name.as_bytes());
        hasher.update(output.digest.as_bytes());
        hasher.update(&output.bytes.to_le_bytes());
    }
    Digest(hasher.finalize().into())
}
