//! Signs and verifies commitments to the results of self-assigned units.
//!
//! During a coordinator outage, workers choose units themselves, and exchange commitments (salted
//! hashes of their results) so that they do not choose the same ones. The signature binds a host to
//! its commitment.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::{Key, Signature};
use manyhands_core::worker::self_assign::{CHOSEN_MAX, Commitment};

use crate::convert::{WireError, digest, signature};
use crate::identity::{Context, Identity, PublicKey};
use crate::v1;

const CONTEXT: Context = Context::new("manyhands commitment v1");

/// Maximum message size, with headroom for future fields.
pub const CHOSEN_BYTES_MAX: usize = 16 * 1_024;

/// Why a message with commitments was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ChosenError {
    /// A field is invalid.
    #[error(transparent)]
    Wire(#[from] WireError),
    /// The message has more commitments than a host may make.
    #[error("a host announced {0} units that it started while offline; the limit is {CHOSEN_MAX}")]
    TooMany(usize),
    /// The commitment at this index was not signed by the sender.
    #[error("commitments[{0}].signature: invalid signature")]
    Signature(usize),
}

/// A commitment and its host's signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SignedCommitment {
    /// The commitment.
    pub commitment: Commitment,
    /// The host's signature of the commitment's digest.
    pub signature: Signature,
}

/// Signs a commitment, whose host must be `identity`.
#[must_use]
pub fn sign(identity: &Identity, commitment: Commitment) -> SignedCommitment {
    let signature = identity.sign(CONTEXT, commitment.digest().as_bytes());
    SignedCommitment { commitment, signature: Signature(signature) }
}

/// Builds a message with the first [`CHOSEN_MAX`] commitments for a job.
#[must_use]
pub fn message(manifest: &Digest, commitments: &[SignedCommitment]) -> v1::ChosenUnits {
    let encoded = commitments.iter().take(CHOSEN_MAX).map(|signed| v1::Commitment {
        unit: signed.commitment.unit,
        sealed: signed.commitment.result_hash().0.to_vec().into(),
        signature: signed.signature.0.to_vec().into(),
    });
    v1::ChosenUnits { manifest: manifest.0.to_vec().into(), commitments: encoded.collect() }
}

/// Verifies a message from `host`, and returns the job's manifest digest and the commitments.
///
/// # Errors
/// A [`ChosenError`] that names the invalid field.
pub fn open(
    message: &v1::ChosenUnits,
    host: &PublicKey,
) -> Result<(Digest, Vec<Commitment>), ChosenError> {
    let manifest = digest("manifest", &message.manifest)?;
    if message.commitments.len() > CHOSEN_MAX {
        return Err(ChosenError::TooMany(message.commitments.len()));
    }
    let decode = |(index, wire): (usize, &v1::Commitment)| {
        let sealed = digest(&format!("commitments[{index}].sealed"), &wire.sealed)?;
        let bytes = signature(&format!("commitments[{index}].signature"), &wire.signature)?;
        let unit = wire.unit;
        let commitment = Commitment { manifest, unit, host: Key(*host.as_bytes()), sealed };
        let result = host.verify(CONTEXT, commitment.digest().as_bytes(), &bytes.0);
        result.map_err(|_invalid| ChosenError::Signature(index))?;
        Ok(commitment)
    };
    let commitments = message.commitments.iter().enumerate().map(decode);
    Ok((manifest, commitments.collect::<Result<_, ChosenError>>()?))
}

#[cfg(test)]
mod tests {
    use manyhands_core::trust::statement::Class;
    use prost::Message as _;

    use super::*;

    fn identity(number: u8) -> Identity {
        Identity::from_seed(&[number; 32])
    }

    fn signed(unit: u32) -> SignedCommitment {
        let manifest = Digest([7; 32]);
        let answer = Digest([unit.to_le_bytes()[0]; 32]);
        let host = Key(*identity(1).public_key().as_bytes());
        let class = Class::Outputs { answer, work: 5 };
        sign(&identity(1), Commitment::new(manifest, unit, host, class, &[9; 32]))
    }

    #[test]
    fn largest_message_round_trips_within_the_size_limit() {
        let commitments: Vec<SignedCommitment> = (0..70).map(|n| signed(u32::MAX - n)).collect();
        let message = message(&Digest([7; 32]), &commitments);
        assert!(message.encoded_len() < CHOSEN_BYTES_MAX, "{}", message.encoded_len());
        let (manifest, decoded) = open(&message, &identity(1).public_key()).unwrap();
        let expected: Vec<Commitment> = commitments.iter().take(64).map(|s| s.commitment).collect();
        assert_eq!((manifest, decoded), (Digest([7; 32]), expected));
    }

    #[test]
    fn invalid_message_returns_an_error_that_names_the_field() {
        let valid = message(&Digest([7; 32]), &[signed(1), signed(2)]);
        let check = |change: fn(&mut v1::ChosenUnits), host: u8, expected: &str| {
            let mut changed = valid.clone();
            change(&mut changed);
            let error = open(&changed, &identity(host).public_key()).unwrap_err().to_string();
            assert!(error.starts_with(expected), "{error}");
        };
        check(|_unchanged| {}, 2, "commitments[0].signature: invalid");
        check(|wire| wire.commitments[1].unit = 3, 1, "commitments[1].signature: invalid");
        check(|wire| wire.manifest = vec![8; 32].into(), 1, "commitments[0].signature: ");
        check(|wire| wire.manifest = vec![7; 31].into(), 1, "manifest: ");
        check(|wire| wire.commitments[1].sealed = vec![].into(), 1, "commitments[1].sealed: ");
        let too_many = "a host announced 65 units";
        check(|wire| wire.commitments = vec![v1::Commitment::default(); 65], 1, too_many);
    }
}
