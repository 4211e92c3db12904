//! The `SplitMix64` mixing function (Steele, Lea and Flood, *Fast splittable pseudorandom number
//! generators*, OOPSLA 2014). Not for values that must be unpredictable.

/// What its state grows by from each number to the next.
pub const STEP: u64 = 0x9e37_79b9_7f4a_7c15;

/// What it makes of its state: each bit of `z` changes about half of those of the result, and no two have the same.
#[must_use]
pub const fn mix(z: u64) -> u64 {
    let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first numbers of the seed 1234567, as its authors' program writes them.
    #[test]
    fn it_is_the_known_generator() {
        let drawn = [1, 2, 3].map(|nth: u64| mix(STEP.wrapping_mul(nth).wrapping_add(1_234_567)));
        assert_eq!(
            drawn,
            [6_457_827_717_110_365_317, 3_203_168_211_198_807_973, 9_817_491_932_198_370_423]
        );
    }
}
