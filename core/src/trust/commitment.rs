//! Hash commitments: a host proves that it has a result before it reveals the result.

use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::trust::statement::Class;

/// Random bytes that prevent guessing a committed result.
pub type Salt = [u8; 32];

/// Binds a host to its result for a unit without revealing it: an observer cannot copy the result,
/// and the host cannot change it later. The host signs [`Commitment::digest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Commitment {
    /// The digest of the job's manifest.
    pub manifest: Digest,
    /// The unit's index in the job.
    pub unit: u32,
    /// The key of the committing host.
    pub host: Key,
    /// The hash of the result and the salt.
    pub sealed: Digest,
}

impl Commitment {
    /// Commits `host` to a result. The host keeps the salt secret until it reveals the result;
    /// otherwise an observer could try all likely results.
    #[must_use]
    pub fn new(manifest: Digest, unit: u32, host: Key, class: Class, salt: &Salt) -> Self {
        Self { manifest, unit, host, sealed: seal(&manifest, unit, &host, class, salt) }
    }

    /// Whether the commitment was created from this result and salt.
    #[must_use]
    pub fn opens_to(&self, class: Class, salt: &Salt) -> bool {
        seal(&self.manifest, self.unit, &self.host, class, salt) == self.result_hash()
    }

    /// The digest that the host signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(b"manyhands commitment v1\0").update(self.manifest.as_bytes());
        hasher.update(&self.unit.to_le_bytes()).update(self.host.as_bytes());
        hasher.update(self.result_hash().as_bytes());
        Digest(hasher.finalize().into())
    }
}

fn seal(manifest: &Digest, unit: u32, host: &Key, class: Class, salt: &Salt) -> Digest {
    let (kind, answer, work) = match class {
        Class::Outputs { answer, work } => (0_u8, answer, work),
        Class::Error { error, work } => (1, error, work),
    };
    let mut hasher = blake3::Hasher::new();
    hasher.update(b"manyhands sealed answer v1\0").update(manifest.as_bytes());
    hasher.update(&unit.to_le_bytes()).update(host.as_bytes()).update(&[kind]);
    hasher.update(answer.as_bytes()).update(&work.to_le_bytes()).update(salt);
    Digest(hasher.finalize().into())
}
