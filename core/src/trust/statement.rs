//! Signed statements of results, which a host cannot repudiate.
//!
//! A statement records one replica's result. A host signs the root of a hash tree over a batch of
//! statements, and each replica stores the signature and its path to the root. Two statements by
//! one key with different results for one unit prove to anyone, without the coordinator, that the
//! key cannot be trusted.
//!
//! The core builds and follows paths. The caller must verify the signature of the root.

mod tree;

pub use tree::{Path, paths, root};

use crate::base::digest::Digest;
use crate::base::id::ReplicaId;
use crate::base::key::{Key, Signature};

/// The comparable form of a result. Replicas agree if their classes are equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Class {
    /// The program succeeded.
    Outputs {
        /// The digest of the outputs.
        answer: Digest,
        /// The work count.
        work: u64,
    },
    /// The program failed.
    Error {
        /// The digest of the failure.
        error: Digest,
        /// The work count.
        work: u64,
    },
}

/// A host's statement of one replica's result.
///
/// The manifest's digest and the unit's index determine the program, arguments, inputs and seed. A
/// coordinator that reuses a job id therefore cannot make an honest host contradict itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Statement {
    /// The digest of the job's manifest. For a dependent unit it also covers the inputs: see
    /// [`question`](crate::job::manifest::dependency::question).
    pub manifest: Digest,
    /// The replica's id, as assigned by the coordinator.
    pub replica: ReplicaId,
    /// The result.
    pub class: Class,
}

/// Proof that a statement is part of a signed batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Proof {
    /// The host's signature of the root.
    pub signature: Signature,
    /// From the statement to the root.
    pub path: Path,
}

/// A statement with everything that is needed to verify its author.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedStatement {
    /// The key of the claimed author.
    pub key: Key,
    /// The statement.
    pub statement: Statement,
    /// The signature and the path to the signed root.
    pub proof: Proof,
}

/// Two statements that no honest host would both make. See [`equivocation`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Equivocation {
    /// The statement that counted as the host's vote.
    pub first: SignedStatement,
    /// The later, contradicting statement.
    pub second: SignedStatement,
}

impl Statement {
    /// The statement's hash, which is a leaf of the tree.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let (tag, answer, work) = match self.class {
            Class::Outputs { answer, work } => (0, answer, work),
            Class::Error { error, work } => (1, error, work),
        };
        let mut hasher = blake3::Hasher::new();
        hasher.update(b"manyhands statement v1\0");
        hasher.update(self.manifest.as_bytes());
        hasher.update(&self.replica.unit.job.0.to_le_bytes());
        hasher.update(&self.replica.unit.index.to_le_bytes());
        hasher.update(&self.replica.number.to_le_bytes());
        hasher.update(&[tag]);
        hasher.update(answer.as_bytes());
        hasher.update(&work.to_le_bytes());
        Digest(hasher.finalize().into())
    }
}

impl SignedStatement {
    /// The root hash that the proof's signature must cover.
    #[must_use]
    pub fn root(&self) -> Digest {
        self.proof.path.root(self.statement.digest())
    }
}

/// Checks that two statements contradict each other: same key, manifest and unit, but different
/// results. The caller must verify both signatures.
///
/// # Errors
/// The statements do not contradict each other.
pub fn equivocation(a: &SignedStatement, b: &SignedStatement) -> Result<(), NoContradiction> {
    if a.key != b.key {
        return Err(NoContradiction::Keys);
    }
    let computation =
        |it: &SignedStatement| (it.statement.manifest, it.statement.replica.unit.index);
    if computation(a) != computation(b) {
        return Err(NoContradiction::Questions);
    }
    if a.statement.class == b.statement.class {
        return Err(NoContradiction::Answers);
    }
    Ok(())
}

/// Why two statements prove nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum NoContradiction {
    /// The statements have different keys.
    #[error("the statements were signed with different keys")]
    Keys,
    /// The statements are about different units.
    #[error("the statements are about different units or different jobs")]
    Questions,
    /// The statements have the same result.
    #[error("the statements report the same result")]
    Answers,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::id::JobId;

    fn statement(job: u64, unit: u32, number: u16, work: u64) -> Statement {
        let class = Class::Outputs { answer: Digest::of(b"42"), work };
        Statement {
            manifest: Digest::of(b"manifest"),
            replica: JobId(job).unit(unit).replica(number),
            class,
        }
    }

    fn signed(key: u8, statement: Statement) -> SignedStatement {
        let proof = Proof { signature: Signature([0; 64]), path: Path::default() };
        SignedStatement { key: Key([key; 32]), statement, proof }
    }

    #[test]
    fn digest_covers_every_field() {
        let original = statement(1, 2, 3, 4);
        let Class::Outputs { answer, work } = original.class else { panic!() };
        let others = [
            Statement { manifest: Digest::of(b"other"), ..original },
            statement(9, 2, 3, 4),
            statement(1, 9, 3, 4),
            statement(1, 2, 9, 4),
            statement(1, 2, 3, 9),
            Statement { class: Class::Outputs { answer: Digest::of(b"43"), work }, ..original },
            Statement { class: Class::Error { error: answer, work }, ..original },
        ];
        for other in others {
            assert_ne!(other.digest(), original.digest(), "{other:?}");
        }
    }

    /// The coordinator chooses job ids and replica numbers, so they must not affect the outcome.
    #[test]
    fn contradiction_needs_same_key_and_unit_but_different_results() {
        let original = signed(1, statement(1, 2, 3, 4));
        let check = |other: &SignedStatement| equivocation(&original, other);
        assert_eq!(check(&signed(1, statement(7, 2, 0, 5))), Ok(()));
        assert_eq!(check(&original), Err(NoContradiction::Answers));
        assert_eq!(check(&signed(1, statement(7, 2, 0, 4))), Err(NoContradiction::Answers));
        assert_eq!(check(&signed(2, statement(1, 2, 3, 5))), Err(NoContradiction::Keys));
        assert_eq!(check(&signed(1, statement(1, 3, 3, 5))), Err(NoContradiction::Questions));
        let other_manifest = Statement { manifest: Digest::of(b"x"), ..statement(1, 2, 3, 5) };
        assert_eq!(check(&signed(1, other_manifest)), Err(NoContradiction::Questions));
    }
}
