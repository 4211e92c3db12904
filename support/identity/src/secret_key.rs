//! The secret half of an identity: signing, and deriving secrets from the key.

use std::fmt;

use ed25519_dalek::{Signer, SigningKey};
use manyhands_core::base::digest::Digest;
use manyhands_core::job::private::JobSecret;
use manyhands_core::worker::self_assign::Salt;

use crate::{Context, KEY_BYTES, PublicKey, SIGNATURE_BYTES};

/// An Ed25519 key pair. Its `Debug` output shows only the public key.
#[derive(Clone)]
pub struct Identity {
    signing: SigningKey,
}

impl Identity {
    /// Creates a key pair from a secret seed.
    #[must_use]
    pub fn from_seed(seed: &[u8; KEY_BYTES]) -> Self {
        Self { signing: SigningKey::from_bytes(seed) }
    }

    /// Returns the public key.
    #[must_use]
    pub fn public_key(&self) -> PublicKey {
        PublicKey::from_signing_key(&self.signing)
    }

    /// Signs `message` for the purpose named by `context`; [`PublicKey::verify`] checks it.
    #[must_use]
    pub fn sign(&self, context: Context, message: &[u8]) -> [u8; SIGNATURE_BYTES] {
        self.signing.sign(&context.frame(message)).to_bytes()
    }

    /// Derives the secret that encrypts the private inputs of this user's jobs. It is
    /// deterministic, so that a resubmitted job has the same manifest, and it differs for each
    /// coordinator.
    #[must_use]
    pub fn job_secret(&self, coordinator: Option<&PublicKey>) -> JobSecret {
        let coordinator = coordinator.map_or([0; KEY_BYTES], |key| *key.as_bytes());
        let context = "manyhands 2026 a submitter's secret of private inputs v1";
        JobSecret(blake3::derive_key(context, &[*self.seed(), coordinator].concat()))
    }

    /// Derives the salt for this host's commitment to the result of a self-assigned unit. Others
    /// cannot guess it, and the host does not need to store it.
    #[must_use]
    pub fn seal_salt(&self, manifest: &Digest, unit: u32) -> Salt {
        let context = "manyhands 2026 salts of sealed answers v1";
        let input = [self.seed().as_slice(), manifest.as_bytes(), &unit.to_le_bytes()].concat();
        blake3::derive_key(context, &input)
    }

    /// The secret key in PKCS #8 DER (RFC 8410), for the TLS stack.
    #[must_use]
    pub fn secret_pkcs8(&self) -> Vec<u8> {
        let prefix = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";
        [prefix.as_slice(), self.seed()].concat()
    }

    pub(crate) fn seed(&self) -> &[u8; KEY_BYTES] {
        self.signing.as_bytes()
    }
}

impl fmt::Debug for Identity {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Identity").field(&self.public_key()).finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{BadSignature, base32};

    const CONTEXT: Context = Context::new("test 1");

    #[test]
    fn signature_is_valid_only_for_its_key_message_and_context() {
        let alice = Identity::from_seed(&[1; KEY_BYTES]);
        let bob = Identity::from_seed(&[2; KEY_BYTES]);
        let signature = alice.sign(CONTEXT, b"unit 7");

        assert_eq!(alice.public_key().verify(CONTEXT, b"unit 7", &signature), Ok(()));
        assert_eq!(bob.public_key().verify(CONTEXT, b"unit 7", &signature), Err(BadSignature));
        assert_eq!(alice.public_key().verify(CONTEXT, b"unit 8", &signature), Err(BadSignature));
        // The same bytes, with a different boundary between context and message.
        let shifted = Context::new("test 1u");
        assert_eq!(alice.public_key().verify(shifted, b"nit 7", &signature), Err(BadSignature));
        assert_eq!(alice.public_key().verify(CONTEXT, b"unit 7", &[0; 3]), Err(BadSignature));
    }

    #[test]
    fn debug_hides_the_secret() {
        let identity = Identity::from_seed(&[7; KEY_BYTES]);
        let debug = format!("{identity:?}");
        assert_eq!(debug, format!("Identity(PublicKey({}))", identity.public_key()));
        assert!(!debug.contains(&base32::encode(identity.seed())));
    }
}
