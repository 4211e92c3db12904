//! Encryption of private inputs, which only the hosts that compute with them can read.
//!
//! A private blob is transferred and stored only as ciphertext, and its digest covers the
//! ciphertext, so peers can verify it but not read it. Each blob has its own key, which is sent
//! with the lease of a unit that reads it.
//!
//! Invariant: only the submitter and the coordinator know a job's secret. A blob's key is also
//! known to hosts that leased a unit that reads it. The manifest contains only the salts, and a
//! commitment with which the coordinator verifies the secret.
//!
//! ```text
//! salt       = first 16 bytes of keyed-BLAKE3(derive(secret, "salt"), digest of the plaintext)
//! key        = keyed-BLAKE3(derive(secret, "key"), salt)
//! ciphertext = plaintext xor ChaCha20(key, nonce 0)            RFC 8439, 64-bit counter
//! ```
//!
//! Each key encrypts one plaintext, so the fixed nonce is safe. A ciphertext is authenticated only
//! by its digest, which the submitter signed. The same file in two jobs of one submitter has the
//! same ciphertext: observers can see that they are equal, and caches store it once.

use std::fmt;

use crate::base::digest::Digest;

/// A public value that distinguishes the plaintexts under one secret.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Salt(pub [u8; 16]);

/// The secret from which the keys of a job's private inputs are derived.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct JobSecret(pub [u8; 32]);

/// The key of one private blob.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct InputKey(pub [u8; 32]);

impl JobSecret {
    /// The hash of the secret that the manifest carries, so that a wrong secret is detected.
    #[must_use]
    pub fn commitment(&self) -> Digest {
        Digest(blake3::derive_key("manyhands 2026 commitment to a job's secret v1", &self.0))
    }

    /// The salt for a plaintext of that digest.
    #[must_use]
    pub fn salt(&self, plaintext: &Digest) -> Salt {
        let key = blake3::derive_key("manyhands 2026 salts of private inputs v1", &self.0);
        let mut salt = Salt([0; 16]);
        let hash = blake3::keyed_hash(&key, plaintext.as_bytes());
        salt.0.copy_from_slice(&hash.as_bytes()[..16]);
        salt
    }

    /// The key of the blob with that salt.
    #[must_use]
    pub fn key(&self, salt: &Salt) -> InputKey {
        let key = blake3::derive_key("manyhands 2026 keys of private inputs v1", &self.0);
        InputKey(blake3::keyed_hash(&key, &salt.0).into())
    }
}

impl fmt::Debug for JobSecret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JobSecret(..)")
    }
}

impl fmt::Debug for InputKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("InputKey(..)")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECRET: JobSecret = JobSecret([7; 32]);

    #[test]
    fn each_plaintext_and_each_secret_has_its_own_key() {
        let (one, two) = (Digest::of(b"one"), Digest::of(b"two"));
        let keys = [
            SECRET.key(&SECRET.salt(&one)),
            SECRET.key(&SECRET.salt(&two)),
            JobSecret([8; 32]).key(&SECRET.salt(&one)),
        ];
        assert!(keys[0] != keys[1] && keys[0] != keys[2]);
        assert_ne!(SECRET.commitment(), JobSecret([8; 32]).commitment());
    }

    #[test]
    fn debug_hides_secrets() {
        let text = format!("{SECRET:?} {:?}", InputKey([7; 32]));
        assert_eq!(text, "JobSecret(..) InputKey(..)");
    }
}
