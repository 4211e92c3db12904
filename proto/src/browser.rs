//! How a browser tab proves its key, and the limits of its socket.

use bytes::Bytes;
use manyhands_identity::{Context, Identity, PublicKey};
use prost::Message as _;

use crate::v1;

/// The most bytes of a blob in one message.
pub const PART_BYTES_MAX: usize = 1 << 20;

const PROOF: Context = Context::new("manyhands browser proof v1");

/// Answers a challenge that came from the site at `origin`.
#[must_use]
pub fn prove(identity: &Identity, challenge: &v1::TabChallenge, origin: &str) -> v1::TabProof {
    v1::TabProof {
        key: Bytes::copy_from_slice(identity.public_key().as_bytes()),
        signature: Bytes::copy_from_slice(&identity.sign(PROOF, &signed(challenge, origin))),
    }
}

/// The key that `proof` proves. The origin keeps another site from relaying the challenge.
#[must_use]
pub fn verify(
    proof: &v1::TabProof,
    challenge: &v1::TabChallenge,
    origin: &str,
) -> Option<PublicKey> {
    let key = PublicKey::from_bytes(&proof.key).ok()?;
    key.verify(PROOF, &signed(challenge, origin), &proof.signature).is_ok().then_some(key)
}

fn signed(challenge: &v1::TabChallenge, origin: &str) -> Vec<u8> {
    [&challenge.encode_length_delimited_to_vec(), origin.as_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proof_holds_only_for_its_nonce_coordinator_and_origin() {
        let challenge = |nonce, coordinator| v1::TabChallenge {
            nonce: vec![nonce; 32].into(),
            coordinator: vec![coordinator; 32].into(),
        };
        let (identity, origin) = (Identity::from_seed(&[7; 32]), "https://a.example");
        let proof = prove(&identity, &challenge(1, 1), origin);
        assert_eq!(verify(&proof, &challenge(1, 1), origin), Some(identity.public_key()));
        assert_eq!(verify(&proof, &challenge(2, 1), origin), None);
        assert_eq!(verify(&proof, &challenge(1, 2), origin), None);
        assert_eq!(verify(&proof, &challenge(1, 1), "https://b.example"), None);
    }
}
