//! Limits that a program may reach on one machine and not on another: CPU time depends on the
//! machine's speed, and call depth on the size of its native stack frames.
//!
//! Workers of every release report them as app errors with fixed digests. The engine recognises
//! these digests and never counts such a report as a vote.

use crate::base::digest::Digest;

/// A machine-dependent limit. Never change the `Display` texts: they are hashed into
/// [`digest`](Self::digest), stored as host errors, and compared across releases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum MachineLimit {
    /// The job's `limits.cpu`.
    #[error("the program exceeded its limit of CPU time")]
    CpuTime,
    /// The native stack.
    #[error("the program exceeded its limit of nested calls")]
    CallDepth,
}

impl MachineLimit {
    /// The limit that an app error with this digest stands for, if any.
    #[must_use]
    pub fn of(error: &Digest) -> Option<Self> {
        [Self::CpuTime, Self::CallDepth].into_iter().find(|limit| limit.digest() == *error)
    }

    /// The digest under which workers report it.
    #[must_use]
    pub fn digest(self) -> Digest {
        Digest(blake3::derive_key("manyhands app error v1", format!("{self}\n").as_bytes()))
    }
}
