//! Signed documents, such as receipts and ledgers, that can be verified offline.
//!
//! A document is a [`canonical`] JSON object. Its member `coordinator` is the signer's key, and
//! `signature` is the hexadecimal Ed25519 signature of the document without that member. Each kind
//! of document has its own signature [`Context`]. The exception is a [`coordinators`] record, which
//! carries the project key's signature of its wire form.

pub mod canonical;
pub mod coordinators;
pub mod ledger;
pub mod receipt;

use std::fmt::Display;

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use self::canonical::CanonicalError;
use crate::identity::{Context, Identity, PublicKey, SIGNATURE_BYTES};

/// Maximum size of a document. A receipt that lists 10,000 hosts has about 3 MiB.
pub const DOCUMENT_BYTES_MAX: usize = 16 * 1024 * 1024;

const SIGNER: &str = "coordinator";
const SIGNATURE: &str = "signature";

/// A document whose signature has been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signed<T> {
    /// The key that signed it. The caller must decide whether to trust this key.
    pub signer: PublicKey,
    /// The document's content.
    pub body: T,
}

/// An error from signing or verifying a document.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DocumentError {
    /// The bytes are not canonical JSON.
    #[error(transparent)]
    Canonical(#[from] CanonicalError),
    /// The document is not an object, or lacks this string member.
    #[error("`{0}` is missing: this is not a complete signed document")]
    Member(&'static str),
    /// The signer's key is invalid.
    #[error("`coordinator`: {0}")]
    Signer(#[from] crate::identity::KeyError),
    /// The signature is not valid hexadecimal text.
    #[error("`signature` must have {} lower-case hexadecimal digits", 2 * SIGNATURE_BYTES)]
    SignatureText,
    /// The signature does not match the content and the signer's key.
    #[error("invalid signature for the key {signer}: the document was changed or forged")]
    Signature {
        /// The claimed signer.
        signer: PublicKey,
    },
    /// The document was written in the format of a newer release.
    #[error("unsupported document format {0:?}: update manyhands to read it")]
    Layout(String),
    /// The signature is valid, but the content is inconsistent.
    #[error(transparent)]
    Inconsistent(#[from] Inconsistent),
    /// A line is not a valid ledger row.
    #[error("invalid ledger row: {0}")]
    Row(String),
    /// The content does not match the document's schema.
    #[error("invalid content: {0}")]
    Shape(String),
}

/// A contradiction between two parts of a receipt.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the receipt is signed, but inconsistent: {0}")]
pub struct Inconsistent(String);

/// Writes and signs a document. `body` must be an object.
///
/// # Errors
/// If the body has no canonical encoding, for example because a number is too large.
pub fn sign<T: Serialize>(
    identity: &Identity,
    context: Context,
    body: &T,
) -> Result<Vec<u8>, DocumentError> {
    let mut document = serde_json::to_value(body).map_err(content_error)?;
    let members = document.as_object_mut().ok_or_else(|| content_error("not a JSON object"))?;
    members.insert(SIGNER.to_owned(), identity.public_key().to_string().into());
    let signature = identity.sign(context, &canonical::write(&document)?);
    if let Some(members) = document.as_object_mut() {
        members.insert(SIGNATURE.to_owned(), hex(&signature).into());
    }
    Ok(canonical::write(&document)?)
}

/// Parses a document and verifies its signature.
///
/// # Errors
/// If the document is malformed, or its signature is invalid.
pub fn open<T: DeserializeOwned>(
    context: Context,
    bytes: &[u8],
) -> Result<Signed<T>, DocumentError> {
    verify(context, canonical::read(bytes, DOCUMENT_BYTES_MAX)?)
}

fn verify<T: DeserializeOwned>(
    context: Context,
    mut document: Value,
) -> Result<Signed<T>, DocumentError> {
    let members = document.as_object_mut().ok_or(DocumentError::Member(SIGNATURE))?;
    let signature = match members.remove(SIGNATURE) {
        Some(Value::String(text)) => unhex(&text).ok_or(DocumentError::SignatureText)?,
        Some(_) | None => return Err(DocumentError::Member(SIGNATURE)),
    };
    let signer: PublicKey = match members.get(SIGNER) {
        Some(Value::String(text)) => text.parse()?,
        Some(_) | None => return Err(DocumentError::Member(SIGNER)),
    };
    let result = signer.verify(context, &canonical::write(&document)?, &signature);
    result.map_err(|_unspecific_by_design| DocumentError::Signature { signer })?;
    if let Some(members) = document.as_object_mut() {
        members.remove(SIGNER);
    }
    Ok(Signed { signer, body: serde_json::from_value(document).map_err(content_error)? })
}

fn content_error(error: impl Display) -> DocumentError {
    DocumentError::Shape(error.to_string())
}

fn hex(bytes: &[u8]) -> String {
    data_encoding::HEXLOWER.encode(bytes)
}

/// The inverse of [`hex`]. Rejects upper case, so that a signature has only one encoding.
fn unhex(text: &str) -> Option<[u8; SIGNATURE_BYTES]> {
    data_encoding::HEXLOWER.decode(text.as_bytes()).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests;
