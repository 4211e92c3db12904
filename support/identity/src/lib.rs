//! Ed25519 identities: keys, signatures, key files and the endpoints that pin a key.
//!
//! A key identifies a host, a coordinator or a project. It authenticates TLS connections and signs
//! records that third parties forward. If the key file is lost, so are the identity and its
//! reputation. Anyone with a copy of the file can impersonate its owner.

mod base32;
pub mod endpoint;
pub mod internal;
#[cfg(feature = "os")]
mod key_file;
mod public_key;
mod secret_key;

#[cfg(feature = "os")]
pub use self::key_file::KeyFileError;
pub use self::public_key::{BadSignature, KeyError, PublicKey};
pub use self::secret_key::Identity;

/// Length of a secret seed and of a public key.
pub const KEY_BYTES: usize = 32;

/// Length of a signature.
pub const SIGNATURE_BYTES: usize = 64;

/// A domain separator: a signature created in one context is invalid in every other.
///
/// Each kind of signed record declares its own context. A new record layout needs a new name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Context(&'static str);

/// Context in which a host signs the new key of a machine that has a copy of its data folder.
pub const COPIED_HOST: Context = Context::new("manyhands copied host v1");

impl Context {
    /// Creates a context with a name such as `"manifest 1"`.
    ///
    /// # Panics
    /// If the name is empty or longer than 255 bytes. In a constant, this is a compile error.
    #[must_use]
    pub const fn new(name: &'static str) -> Self {
        assert!(!name.is_empty() && name.len() <= 255, "a context name must have 1 to 255 bytes");
        Self(name)
    }

    /// Returns the bytes to sign: a fixed prefix, the name's length, the name and the message.
    ///
    /// The length makes the boundary between name and message unambiguous. TLS uses the same key,
    /// but its signed data starts with 64 spaces, so the two kinds of signature cannot be confused.
    fn frame(self, message: &[u8]) -> Vec<u8> {
        let length = u8::try_from(self.0.len()).expect("`new` limits the name's length");
        [b"manyhands signature\0", [length].as_slice(), self.0.as_bytes(), message].concat()
    }
}
