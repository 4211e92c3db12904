//! Hash commitments: a host proves that it has an answer before it reveals the answer.

use crate::base::digest::Digest;
use crate::base::key::Key;
use crate::trust::statement::Class;

/// What keeps a sealed answer from being guessed: random bytes.
pub type Salt = [u8; 32];

/// That a host has an answer to a unit, without the answer: whoever sees it can neither take the answer over nor
/// be told another one later. The host signs [`Commitment::digest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Commitment {
    /// The job, by its manifest.
    pub manifest: Digest,
    /// The unit's index there.
    pub unit: u32,
    /// Who has the answer.
    pub host: Key,
    /// The answer and the salt, hashed.
    pub sealed: Digest,
}

impl Commitment {
    /// Commits `host` to an answer. The salt is the host's secret until it shows the answer; without it, whoever has
    /// few answers to choose from could try them all.
    #[must_use]
    pub fn new(manifest: Digest, unit: u32, host: Key, class: Class, salt: &Salt) -> Self {
        Self { manifest, unit, host, sealed: seal(&manifest, unit, &host, class, salt) }
    }

    /// Whether this is the answer that it was made for.
    #[must_use]
    pub fn opens_to(&self, class: Class, salt: &Salt) -> bool {
        seal(&self.manifest, self.unit, &self.host, class, salt) == self.sealed
    }

    /// What the host signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(b"manyhands commitment v1\0").update(self.manifest.as_bytes());
        hasher.update(&self.unit.to_le_bytes()).update(self.host.as_bytes());
        hasher.update(self.sealed.as_bytes());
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
