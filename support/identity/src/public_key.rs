//! Public keys: their binary and text encodings, and signature verification.

use std::fmt;
use std::str::FromStr;

use data_encoding::HEXLOWER_PERMISSIVE;
use ed25519_dalek::{Signature, SigningKey, VerifyingKey};

use super::{Context, KEY_BYTES, base32};

/// A valid Ed25519 public key, which identifies a host, a coordinator or a project.
///
/// `Display` writes 52 base32 characters, and `{:x}` 64 hexadecimal digits. `FromStr` accepts both.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PublicKey([u8; KEY_BYTES]);

/// An error from parsing a [`PublicKey`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum KeyError {
    /// The text has the length of neither encoding.
    #[error("a key must have 52 characters (or 64 hexadecimal digits), but this one has {0}")]
    TextLength(usize),
    /// The text contains an invalid character, or its unused trailing bits are set.
    #[error("a key must consist of a-z and 2-7, or of hexadecimal digits: copy it again")]
    Text,
    /// The key is not 32 bytes long.
    #[error("a key must be 32 bytes long, but this one is {0} bytes long")]
    Length(usize),
    /// The bytes are not a curve point, or are a weak key whose signatures anyone can forge.
    #[error("not a valid Ed25519 public key: copy it again")]
    Point,
}

/// The signature is invalid for this key, context and message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("invalid signature: the data was modified, or was signed with a different key")]
pub struct BadSignature;

impl PublicKey {
    /// Parses and validates a key.
    ///
    /// # Errors
    /// [`KeyError::Length`], or [`KeyError::Point`] for an invalid or weak key.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, KeyError> {
        let bytes = bytes.try_into().map_err(|_wrong_length| KeyError::Length(bytes.len()))?;
        match VerifyingKey::from_bytes(&bytes) {
            // Anyone can forge signatures for a weak key.
            Ok(key) if !key.is_weak() => Ok(Self(bytes)),
            _ => Err(KeyError::Point),
        }
    }

    /// Returns the key's wire encoding.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; KEY_BYTES] {
        &self.0
    }

    /// Verifies a signature of `message` in `context`.
    ///
    /// # Errors
    /// [`BadSignature`] if the signature is malformed or does not match.
    pub fn verify(
        &self,
        context: Context,
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), BadSignature> {
        let check = || {
            let signature = Signature::from_slice(signature)?;
            VerifyingKey::from_bytes(&self.0)?.verify_strict(&context.frame(message), &signature)
        };
        check().map_err(|_unspecific_by_design| BadSignature)
    }

    pub(super) fn from_signing_key(signing: &SigningKey) -> Self {
        Self(signing.verifying_key().to_bytes())
    }
}

impl FromStr for PublicKey {
    type Err = KeyError;

    fn from_str(text: &str) -> Result<Self, KeyError> {
        let bytes = match text.len() {
            base32::TEXT_CHARS => base32::decode(text),
            length if length == 2 * KEY_BYTES => decode_hex(text),
            length => return Err(KeyError::TextLength(length)),
        };
        Self::from_bytes(&bytes.ok_or(KeyError::Text)?)
    }
}

fn decode_hex(text: &str) -> Option<[u8; KEY_BYTES]> {
    HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()?.try_into().ok()
}

impl fmt::Display for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&base32::encode(&self.0))
    }
}

impl fmt::LowerHex for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.iter().try_for_each(|byte| write!(f, "{byte:02x}"))
    }
}

impl fmt::Debug for PublicKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PublicKey({self})")
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::Identity;

    proptest! {
        #[test]
        fn all_encodings_round_trip(seed: [u8; KEY_BYTES]) {
            let key = Identity::from_seed(&seed).public_key();
            prop_assert_eq!(key.to_string().parse(), Ok(key));
            prop_assert_eq!(format!("{key:x}").parse(), Ok(key));
            prop_assert_eq!(PublicKey::from_bytes(key.as_bytes()), Ok(key));
        }

        #[test]
        fn parsing_arbitrary_text_does_not_panic(text in ".{0,70}") {
            if let Ok(key) = text.parse::<PublicKey>() {
                prop_assert_eq!(key.to_string().parse(), Ok(key));
            }
        }
    }

    /// The first key of RFC 8032, section 7.1.
    #[test]
    fn matches_rfc_test_vector() {
        let hex = "d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a";
        let key: PublicKey = hex.parse().unwrap();
        assert_eq!(key.to_string(), "25njqamcweflpvkl73j4szahhihoc4xt3ktcgjnpaingr5yhkena");
        assert_eq!(format!("{key:x}"), hex);
    }

    #[test]
    fn invalid_keys_return_specific_errors() {
        let check = |text: &str, error| assert_eq!(text.parse::<PublicKey>(), Err(error), "{text}");
        check("", KeyError::TextLength(0));
        check(&"a".repeat(51), KeyError::TextLength(51));
        check(&"!".repeat(52), KeyError::Text);
        check(&"g".repeat(64), KeyError::Text);
        // y = 0 and y = 1 are points of small order, whose signatures can be forged.
        check(&"0".repeat(64), KeyError::Point);
        check(&format!("01{}", "0".repeat(62)), KeyError::Point);
        assert_eq!(PublicKey::from_bytes(&[1; 31]), Err(KeyError::Length(31)));
    }
}
