//! Signs and verifies the records that advertise the addresses of peers and coordinators.
//!
//! A *witness* is another host's signed statement that it reached a peer at one of its addresses.
//! [`open`] and [`open_coordinators`] are the only conversions from the wire, so every record that
//! the core receives has valid signatures.

use manyhands_core::base::key::{Key, Signature};
use manyhands_core::peer::{
    CoordinatorRecord, Record, SignedCoordinators, SignedRecord, Visit, Witness,
};

use crate::convert::{WireError, coordinator_record, peer_record};
use crate::identity::{Context, Identity, PublicKey};
use crate::v1;

/// Context of a peer's signature on its own record.
const RECORD_CONTEXT: Context = Context::new("manyhands peer record v1");
/// Context of a witness's signature.
const WITNESS_CONTEXT: Context = Context::new("manyhands peer visit v1");
/// Context of the project key's signature on a coordinator record.
const COORDINATORS_CONTEXT: Context = Context::new("manyhands coordinators v1");

/// Maximum size of an encoded record, for readers that do not have gRPC's message size limit.
pub const RECORD_BYTES_MAX: usize = 2_048;

/// Why a record was rejected.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordError {
    /// A field is invalid.
    #[error(transparent)]
    Wire(#[from] WireError),
    /// The signature does not match the key in the named field.
    #[error("the signature by `{0}` is invalid: the address record was changed or forged")]
    Signature(&'static str),
    /// The witness at this index has an invalid signature.
    #[error("confirmation {0} of a peer's address has an invalid signature: it may be forged")]
    Witness(usize),
}

/// Signs a host's own record. Returns `None` if the record has a different key.
#[must_use]
pub fn sign(identity: &Identity, record: Record) -> Option<SignedRecord> {
    let is_own_key = record.key().as_bytes() == identity.public_key().as_bytes();
    let signature = Signature(identity.sign(RECORD_CONTEXT, record.digest().as_bytes()));
    is_own_key.then(|| SignedRecord::new(record, signature, Vec::new()).ok())?
}

/// Signs a statement that `identity` has reached a peer.
#[must_use]
pub fn witness(identity: &Identity, visit: &Visit) -> Witness {
    Witness {
        by: Key(*identity.public_key().as_bytes()),
        address: visit.address,
        seen_at: visit.seen_at,
        signature: Signature(identity.sign(WITNESS_CONTEXT, visit.digest().as_bytes())),
    }
}

/// Signs a coordinator record. Returns `None` unless `identity` is the record's project key.
#[must_use]
pub fn sign_coordinators(
    identity: &Identity,
    record: CoordinatorRecord,
) -> Option<SignedCoordinators> {
    let is_own_key = record.project().as_bytes() == identity.public_key().as_bytes();
    let signature = Signature(identity.sign(COORDINATORS_CONTEXT, record.digest().as_bytes()));
    is_own_key.then_some(SignedCoordinators { record, signature })
}

/// Decodes a peer record and verifies its signatures, of which there are at most nine.
///
/// # Errors
/// If a field or signature is invalid.
pub fn open(wire: v1::PeerRecord) -> Result<SignedRecord, RecordError> {
    let signed = peer_record(wire)?;
    let record = signed.record();
    if !is_signed(record.key(), RECORD_CONTEXT, record.digest().as_bytes(), signed.signature()) {
        return Err(RecordError::Signature("key"));
    }
    for (index, witness) in signed.witnesses().iter().enumerate() {
        let visit = signed.visit(witness).digest();
        if !is_signed(&witness.by, WITNESS_CONTEXT, visit.as_bytes(), &witness.signature) {
            return Err(RecordError::Witness(index));
        }
    }
    Ok(signed)
}

/// Decodes a coordinator record and verifies its signature.
///
/// # Errors
/// If a field or signature is invalid.
pub fn open_coordinators(wire: v1::CoordinatorRecord) -> Result<SignedCoordinators, RecordError> {
    let signed = coordinator_record(wire)?;
    let SignedCoordinators { record, signature } = &signed;
    if !is_signed(record.project(), COORDINATORS_CONTEXT, record.digest().as_bytes(), signature) {
        return Err(RecordError::Signature("project"));
    }
    Ok(signed)
}

fn is_signed(key: &Key, context: Context, message: &[u8], signature: &Signature) -> bool {
    let key = PublicKey::from_bytes(key.as_bytes());
    key.is_ok_and(|key| key.verify(context, message, &signature.0).is_ok())
}

#[cfg(test)]
mod tests;
