//! Challenge-response authentication of a browser tab, and the size limit of its WebSocket.

use bytes::Bytes;
use manyhands_identity::{Context, Identity, PublicKey};
use prost::Message as _;

use crate::v1;

/// Maximum blob data in one message.
pub const PART_BYTES_MAX: usize = 1 << 20;

const CONTEXT: Context = Context::new("manyhands browser proof v1");

/// Signs a challenge received from the site at `origin`.
#[must_use]
pub fn prove(identity: &Identity, challenge: &v1::TabChallenge, origin: &str) -> v1::TabProof {
    v1::TabProof {
        key: Bytes::copy_from_slice(identity.public_key().as_bytes()),
        signature: Bytes::copy_from_slice(&identity.sign(CONTEXT, &payload(challenge, origin))),
    }
}

/// Verifies `proof` and returns the tab's key. The signature covers the origin, so that another
/// site cannot relay the challenge.
#[must_use]
pub fn verify(
    proof: &v1::TabProof,
    challenge: &v1::TabChallenge,
    origin: &str,
) -> Option<PublicKey> {
    let key = PublicKey::from_bytes(&proof.key).ok()?;
    key.verify(CONTEXT, &payload(challenge, origin), &proof.signature).is_ok().then_some(key)
}

fn payload(challenge: &v1::TabChallenge, origin: &str) -> Vec<u8> {
    [&challenge.encode_length_delimited_to_vec(), origin.as_bytes()].concat()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proof_is_valid_only_for_its_nonce_coordinator_and_origin() {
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
