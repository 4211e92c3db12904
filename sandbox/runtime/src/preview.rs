//! A small picture of a running guest's state, which is shown to the machine's owner.
//!
//! A guest offers one by writing it to [`Preview::DESCRIPTOR`]. That descriptor is never open, so
//! the write fails like any other to a bad descriptor. A preview therefore cannot affect a result,
//! and a program that offers one also runs on workers that ignore it.

use bytes::Bytes;

/// The width and the height as little-endian 16-bit numbers, then the rows from the top, with three
/// bytes (red, green, blue) for each pixel.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Preview(Bytes);

impl Preview {
    /// The descriptor to which a guest writes a preview, in one buffer.
    pub const DESCRIPTOR: u32 = 0x4d48_5056;
    /// The maximum width and height, in pixels.
    pub const SIDE_MAX: usize = 256;
    pub(crate) const BYTES_MAX: usize = 4 + 3 * Self::SIDE_MAX * Self::SIDE_MAX;

    /// Returns `None` unless the size is within the limit and matches the number of pixels.
    #[must_use]
    pub fn parse(bytes: Bytes) -> Option<Self> {
        let (&[w0, w1, h0, h1], pixels) = bytes.split_first_chunk()?;
        let [width, height] = [[w0, w1], [h0, h1]].map(|it| usize::from(u16::from_le_bytes(it)));
        let is_bounded = [width, height].iter().all(|side| (1..=Self::SIDE_MAX).contains(side));
        (is_bounded && pixels.len() == 3 * width * height).then_some(Self(bytes))
    }

    /// The encoded picture.
    #[must_use]
    pub fn into_bytes(self) -> Bytes {
        self.0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn size_must_be_bounded_and_match_the_pixels() {
        let is_valid = |width: u16, height: u16, bytes: usize| {
            let head = [width.to_le_bytes(), height.to_le_bytes()].concat();
            Preview::parse([head, vec![7; bytes]].concat().into()).is_some()
        };
        assert!(is_valid(2, 1, 6) && is_valid(256, 256, Preview::BYTES_MAX - 4));
        assert!(!is_valid(2, 1, 5) && !is_valid(2, 1, 7) && !is_valid(0, 1, 0));
        assert!(!is_valid(257, 1, 771) && Preview::parse(Bytes::from_static(b"abc")).is_none());
    }
}
