//! 32 bytes as 52 lower-case letters and digits (RFC 4648 base32 without padding).
//!
//! Chosen over base64 because a key in this form survives URLs, file names, shells, a double
//! click and being read aloud: no `-`, `_` or `+`, and case does not matter.

use data_encoding::BASE32_NOPAD;

use super::KEY_BYTES;

/// Characters of an encoded key.
pub(super) const TEXT_CHARS: usize = (KEY_BYTES * 8).div_ceil(5);

/// Text of `bytes`.
pub(super) fn encode(bytes: &[u8; KEY_BYTES]) -> String {
    BASE32_NOPAD.encode(bytes).to_ascii_lowercase()
}

/// Bytes of `text`, or nothing if it is not the one way to write them (case aside).
pub(super) fn decode(text: &str) -> Option<[u8; KEY_BYTES]> {
    BASE32_NOPAD.decode(text.to_ascii_uppercase().as_bytes()).ok()?.try_into().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_answer() {
        // `printf 'manyhands manyhands manyhands 12' | base32 | tr A-Z a-z`
        let text = "nvqw46limfxgi4zanvqw46limfxgi4zanvqw46limfxgi4zageza";
        assert_eq!(encode(b"manyhands manyhands manyhands 12"), text);
        assert_eq!(decode(text).as_ref(), Some(b"manyhands manyhands manyhands 12"));
    }

    #[test]
    fn one_text_for_one_key() {
        let text = encode(&[0xff; KEY_BYTES]);
        assert_eq!(decode(&text.to_uppercase()), Some([0xff; KEY_BYTES]));
        assert_eq!(decode(&format!("{}7", &text[..TEXT_CHARS - 1])), None, "spare bits are set");
        assert_eq!(decode(&text.replace('7', "1")), None, "1 is not in the alphabet");
        assert_eq!(decode(&text[1..]), None, "too short");
    }
}
