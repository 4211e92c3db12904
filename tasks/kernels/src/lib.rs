//! Shared code of seven benchmark kernels. Each does a fixed amount of work and prints a checksum.
//!
//! The worker's `kernels` benchmark runs the same sources natively and as guests. So the checksum
//! must depend on all of the work, and every build must print the same line. This rules out
//! operations that IEEE 754 does not fully specify, such as `sin`, `exp` and `powf` (libraries
//! differ in the last bit): kernels use only `+ − × ÷ √`, in a fixed order. They use no intrinsics,
//! so vectorisation is left to the compiler, which is the same for all builds.
//!
//! Each kernel is one file in `src/bin`.

/// Sebastiano Vigna's SplitMix64 pseudo-random number generator.
#[derive(Debug, Clone)]
pub struct SplitMix64(u64);

impl SplitMix64 {
    /// Creates a generator from a seed.
    #[must_use]
    pub const fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// The next 64 random bits.
    pub const fn word(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        mix(self.0)
    }

    /// The next number in [0, 1), a multiple of 2⁻⁵³.
    #[expect(clippy::cast_precision_loss, reason = "53 bits are what an f64 holds")]
    pub const fn unit(&mut self) -> f64 {
        (self.word() >> 11) as f64 * (1.0 / (1_u64 << 53) as f64)
    }
}

/// A bijection of words in which every bit of the result depends on every bit of `word`.
const fn mix(word: u64) -> u64 {
    let word = (word ^ (word >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let word = (word ^ (word >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    word ^ (word >> 31)
}

/// Computes an order-dependent checksum.
#[must_use]
pub fn checksum(words: impl IntoIterator<Item = u64>) -> u64 {
    words.into_iter().fold(0, |sum, word| mix(sum.rotate_left(5) ^ word))
}

/// Computes the checksum of the bit patterns of floating-point numbers.
#[must_use]
pub fn checksum_of_numbers(numbers: &[f64]) -> u64 {
    checksum(numbers.iter().map(|number| number.to_bits()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first words of seed 1234567, from the reference implementation.
    #[test]
    fn generator_matches_reference_output() {
        let mut random = SplitMix64::new(1_234_567);
        assert_eq!(random.word(), 6_457_827_717_110_365_317);
        assert_eq!(random.word(), 3_203_168_211_198_807_973);
    }

    #[test]
    fn checksum_depends_on_all_words_and_their_order() {
        assert_ne!(checksum([1, 2]), checksum([2, 1]));
        assert_ne!(checksum([1, 2, 0]), checksum([1, 2]));
    }
}
