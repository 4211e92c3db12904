//! A set of a blob's pieces, one bit each.

const WORD_BITS: usize = 64;

/// A bitmap of a blob's pieces.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Pieces {
    /// The blob's total number of pieces.
    count: u32,
    /// The number of pieces in the set.
    len: u32,
    words: Vec<u64>,
}

/// Why a serialised bitmap is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PiecesError {
    /// Too few or too many bytes.
    #[error("a peer's list of {count} file parts has {found} bytes, not {}", .count.div_ceil(8))]
    Length {
        /// The blob's number of pieces.
        count: u32,
        /// The number of bytes received.
        found: usize,
    },
    /// Padding bits after the last piece are set.
    #[error("a peer offered a part beyond the end of a file that has {count} parts")]
    Spare {
        /// The blob's number of pieces.
        count: u32,
    },
}

impl Pieces {
    /// The empty set, for a blob of `count` pieces.
    #[must_use]
    pub fn none(count: u32) -> Self {
        Self { count, len: 0, words: vec![0; index(count).div_ceil(WORD_BITS)] }
    }

    /// The full set, for a blob of `count` pieces.
    #[must_use]
    pub fn all(count: u32) -> Self {
        let mut words = vec![u64::MAX; index(count).div_ceil(WORD_BITS)];
        let spare = words.len() * WORD_BITS - index(count);
        if let Some(last) = words.last_mut() {
            *last >>= spare;
        }
        Self { count, len: count, words }
    }

    /// Reads a set as [`to_bytes`](Self::to_bytes) writes it.
    ///
    /// # Errors
    /// If the length is wrong, or a padding bit is set.
    pub fn from_bytes(count: u32, bytes: &[u8]) -> Result<Self, PiecesError> {
        if bytes.len() != index(count).div_ceil(8) {
            return Err(PiecesError::Length { count, found: bytes.len() });
        }
        let mut words = Self::none(count).words;
        for (word, chunk) in words.iter_mut().zip(bytes.chunks(8)) {
            let mut padded = [0; 8];
            padded[..chunk.len()].copy_from_slice(chunk);
            *word = u64::from_le_bytes(padded);
        }
        let all = Self::all(count);
        if words.iter().zip(&all.words).any(|(word, valid)| word & !valid != 0) {
            return Err(PiecesError::Spare { count });
        }
        let len = words.iter().map(|word| word.count_ones()).sum();
        Ok(Self { count, len, words })
    }

    /// Piece 0 is the lowest bit of the first byte; bits after the last piece are 0.
    #[must_use]
    pub fn to_bytes(&self) -> Vec<u8> {
        let bytes = self.words.iter().flat_map(|word| word.to_le_bytes());
        bytes.take(index(self.count).div_ceil(8)).collect()
    }

    /// The blob's total number of pieces.
    #[must_use]
    pub fn count(&self) -> u32 {
        self.count
    }

    /// The number of pieces in the set.
    #[must_use]
    pub fn len(&self) -> u32 {
        self.len
    }

    /// Whether no piece is in the set.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// Whether every piece is in the set.
    #[must_use]
    pub fn is_full(&self) -> bool {
        self.len == self.count
    }

    /// Whether this piece is in the set.
    #[must_use]
    pub fn contains(&self, piece: u32) -> bool {
        let (word, bit) = bit_position(piece);
        self.words.get(word).is_some_and(|word| word & bit != 0)
    }

    /// Adds a piece. Returns `false` if it was present or is out of range.
    pub fn insert(&mut self, piece: u32) -> bool {
        let is_new = piece < self.count && !self.contains(piece);
        if is_new {
            let (word, bit) = bit_position(piece);
            self.words[word] |= bit;
            self.len += 1;
        }
        is_new
    }

    /// Removes a piece. Returns `false` if it was absent.
    pub fn remove(&mut self, piece: u32) -> bool {
        let was_present = self.contains(piece);
        if was_present {
            let (word, bit) = bit_position(piece);
            self.words[word] &= !bit;
            self.len -= 1;
        }
        was_present
    }

    /// The pieces of the set, in order.
    pub fn iter(&self) -> impl Iterator<Item = u32> {
        ones(self.words.iter().copied())
    }

    /// The pieces that are in this set and in none of the `others`, in order.
    pub fn without<'a>(&'a self, others: [&'a Self; 2]) -> impl Iterator<Item = u32> + 'a {
        let [a, b] = others;
        let words = self.words.iter().zip(&a.words).zip(&b.words);
        ones(words.map(|((word, a), b)| word & !a & !b))
    }

    /// The size of the intersection.
    #[must_use]
    pub fn in_common(&self, other: &Self) -> u32 {
        self.words.iter().zip(&other.words).map(|(a, b)| (a & b).count_ones()).sum()
    }
}

/// The indices of the set bits.
fn ones(words: impl Iterator<Item = u64>) -> impl Iterator<Item = u32> {
    (0_u32..).step_by(WORD_BITS).zip(words).flat_map(|(first, mut word)| {
        std::iter::from_fn(move || {
            let at = (word != 0).then(|| word.trailing_zeros())?;
            word &= word - 1;
            Some(first + at)
        })
    })
}

fn bit_position(piece: u32) -> (usize, u64) {
    (index(piece) / WORD_BITS, 1 << (index(piece) % WORD_BITS))
}

/// Converts a piece number to a slice index.
pub(super) fn index(piece: u32) -> usize {
    usize::try_from(piece).unwrap_or(usize::MAX)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn set(count: u32, pieces: &[u32]) -> Pieces {
        let mut set = Pieces::none(count);
        pieces.iter().for_each(|piece| _ = set.insert(*piece));
        set
    }

    proptest! {
        #[test]
        fn set_contains_inserted_pieces(count in 1_u32..300, pieces: Vec<u32>) {
            let actual = set(count, &pieces);
            let mut expected: Vec<u32> = pieces.into_iter().filter(|it| *it < count).collect();
            expected.sort_unstable();
            expected.dedup();
            prop_assert_eq!(actual.iter().collect::<Vec<_>>(), expected.clone());
            prop_assert_eq!(actual.len() as usize, expected.len());
            prop_assert_eq!(Pieces::from_bytes(count, &actual.to_bytes()), Ok(actual));
        }

        #[test]
        fn without_computes_the_difference(
            a in prop::collection::vec(0_u32..130, 0..99),
            b in prop::collection::vec(0_u32..130, 0..99),
        ) {
            let (a, b, none) = (set(130, &a), set(130, &b), Pieces::none(130));
            let left: Vec<u32> = a.without([&b, &none]).collect();
            let expected: Vec<u32> = a.iter().filter(|piece| !b.contains(*piece)).collect();
            prop_assert_eq!(left.len(), (a.len() - a.in_common(&b)) as usize);
            prop_assert_eq!(left, expected);
        }

        #[test]
        fn parsed_bytes_round_trip(count in 0_u32..90, bytes: Vec<u8>) {
            if let Ok(set) = Pieces::from_bytes(count, &bytes) {
                prop_assert_eq!(set.to_bytes(), bytes);
            }
        }
    }

    #[test]
    fn malformed_bitmap_is_rejected() {
        let length = PiecesError::Length { count: 9, found: 1 };
        assert_eq!(Pieces::from_bytes(9, &[255]), Err(length));
        assert_eq!(Pieces::from_bytes(9, &[255, 2]), Err(PiecesError::Spare { count: 9 }));
        assert_eq!(Pieces::from_bytes(9, &[255, 1]), Ok(Pieces::all(9)));
        assert_eq!(Pieces::from_bytes(0, &[]), Ok(Pieces::all(0)));
    }

    #[test]
    fn out_of_range_piece_is_never_contained() {
        let mut all = Pieces::all(64);
        assert!(!all.insert(64) && !all.contains(64) && !all.remove(u32::MAX));
        assert!(all.remove(63) && !all.remove(63) && !all.is_full());
    }
}
