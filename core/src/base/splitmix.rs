//! The `SplitMix64` mixing function (Steele, Lea and Flood, *Fast splittable pseudorandom number
//! generators*, OOPSLA 2014). Not for values that must be unpredictable.

/// The increment of the generator's state.
pub const STEP: u64 = 0x9e37_79b9_7f4a_7c15;

/// The output function: a bijection in which each input bit flips about half of the output bits.
#[must_use]
pub const fn mix(z: u64) -> u64 {
    let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The expected values are the reference implementation's output for seed 1234567.
    #[test]
    fn matches_reference_implementation() {
        let outputs = [1, 2, 3].map(|nth: u64| mix(STEP.wrapping_mul(nth).wrapping_add(1_234_567)));
        assert_eq!(
            outputs,
            [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423]
        );
    }
}
