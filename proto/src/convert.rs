//! All conversions between protobuf messages and the domain types of `manyhands_core`.
//!
//! Incoming messages are validated here, so that a domain value is always valid. An invalid message
//! becomes a [`WireError`] that names the field and the limit. Outgoing values are copied field by
//! field, so that equal values have equal encodings.

mod error;
mod evidence;
mod field;
mod host;
mod ids;
mod job;
mod ledger;
mod list_limits;
mod manifest;
mod native;
mod peer;
mod scientist;
mod slot_note;
pub(crate) mod units;
mod work;

#[cfg(test)]
mod tests;

pub use self::error::{Fault, WireError};
pub use self::evidence::{contradiction, evidence};
pub(crate) use self::field::digest_bytes;
pub use self::field::{digest, key, signature};
pub use self::host::{outlook, role};
pub use self::job::{canonical, canonical_outputs};
pub use self::ledger::ledger_rows;
pub use self::manifest::{
    MANIFEST_BYTES_MAX, MANIFEST_SIGNATURE, decode_manifest, encode_manifest,
};
pub(crate) use self::peer::{coordinator_record, peer_record};
pub use self::scientist::act;
pub use self::slot_note::slot_note;
pub use self::work::{claim, claim_message, inbound, input_keys, renewals, renewed, reports};
