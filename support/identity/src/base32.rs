//! Encodes 32 bytes as 52 lower-case letters and digits (RFC 4648 base32 without padding).
//!
//! Unlike base64, this form is safe in URLs, file names and shells, is selected by a double click
//! and can be read aloud: it has no `-`, `_` or `+`, and case does not matter.

use data_encoding::BASE32_NOPAD;

use super::KEY_BYTES;

/// Length of an encoded key.
pub(super) const TEXT_CHARS: usize = (KEY_BYTES * 8).div_ceil(5);

pub(super) fn encode(bytes: &[u8; KEY_BYTES]) -> String {
    BASE32_NOPAD.encode(bytes).to_ascii_lowercase()
}

/// Decodes `text`, ignoring case. Returns `None` unless it is the canonical encoding of a key.
pub(super) fn decode(text: &str) -> Option<[u8; KEY_BYTES]> {
    BASE32_NOPAD.decode(text.to_ascii_uppercase().as_bytes()).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matches_reference_encoding() {
        // `printf 'manyhands manyhands manyhands 12' | base32 | tr A-Z a-z`
        let text = "nvqw46limfxgi4zanvqw46limfxgi4zanvqw46limfxgi4zageza";
        assert_eq!(encode(b"manyhands manyhands manyhands 12"), text);
        assert_eq!(decode(text).as_ref(), Some(b"manyhands manyhands manyhands 12"));
    }

    #[test]
    fn only_canonical_encoding_is_accepted() {
        let text = encode(&[0xff; KEY_BYTES]);
        assert_eq!(decode(&text.to_uppercase()), Some([0xff; KEY_BYTES]));
        assert_eq!(decode(&format!("{}7", &text[..TEXT_CHARS - 1])), None, "spare bits are set");
        assert_eq!(decode(&text.replace('7', "1")), None, "1 is not in the alphabet");
        assert_eq!(decode(&text[1..]), None, "too short");
    }
}
