//! The cipher for private inputs: ChaCha20 with a 64-bit counter and a single-use key.
//!
//! [`manyhands_core::job::private`] explains how keys are derived, and why a ciphertext's digest is
//! enough to authenticate it.

use std::fmt;

use chacha20::ChaCha20Legacy;
use chacha20::cipher::{KeyIvInit as _, StreamCipher as _};
use manyhands_core::job::private::InputKey;

/// Encrypts or decrypts one blob sequentially, in chunks of any size.
pub struct Cipher(pub(crate) ChaCha20Legacy);

impl Cipher {
    /// Starts at the beginning of the blob that `key` belongs to.
    #[must_use]
    pub fn new(key: &InputKey) -> Self {
        Self(ChaCha20Legacy::new(&key.0.into(), &[0; 8].into()))
    }

    /// Encrypts or decrypts the next bytes in place.
    ///
    /// # Panics
    /// After 2^70 bytes.
    pub fn apply(&mut self, bytes: &mut [u8]) {
        self.0.apply_keystream(bytes);
    }
}

impl fmt::Debug for Cipher {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Cipher(..)")
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const KEY: InputKey = InputKey([7; 32]);

    proptest! {
        #[test]
        fn chunked_encryption_round_trips(
            plain in proptest::collection::vec(any::<u8>(), 0..1000),
            split in 0..1000_usize,
        ) {
            let mut bytes = plain.clone();
            let (head, tail) = bytes.split_at_mut(split.min(plain.len()));
            let mut cipher = Cipher::new(&KEY);
            cipher.apply(head);
            cipher.apply(tail);
            if plain.len() >= 16 {
                prop_assert_ne!(&bytes, &plain);
            }
            Cipher::new(&KEY).apply(&mut bytes);
            prop_assert_eq!(bytes, plain);
        }
    }

    /// The published test vector for an all-zero key and nonce.
    #[test]
    fn keystream_matches_chacha20() {
        let mut bytes = [0; 8];
        Cipher::new(&InputKey([0; 32])).apply(&mut bytes);
        assert_eq!(bytes, [0x76, 0xb8, 0xe0, 0xad, 0xa0, 0xf1, 0x3d, 0x90]);
    }
}
