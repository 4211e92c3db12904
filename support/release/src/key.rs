//! The public key that releases are signed with.

use std::fmt;
use std::str::FromStr;

use minisign_verify::{PublicKey, Signature};

use crate::error::ReleaseError;

/// A minisign public key.
#[derive(Clone, Debug)]
pub struct Key {
    key: PublicKey,
    text: String,
}

impl Key {
    /// The signature's trusted comment, if this key has signed `text`.
    pub(crate) fn verify(&self, text: &[u8], signature: &[u8]) -> Option<String> {
        let signature = Signature::decode(str::from_utf8(signature).ok()?).ok()?;
        self.key.verify(text, &signature, false).ok()?;
        Some(signature.trusted_comment().to_owned())
    }
}

impl FromStr for Key {
    type Err = ReleaseError;

    fn from_str(text: &str) -> Result<Self, ReleaseError> {
        let text = text.trim().to_owned();
        let key = PublicKey::from_base64(&text).map_err(|_invalid| ReleaseError::Key)?;
        Ok(Self { key, text })
    }
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}
