//! Deterministic noise that is identical on every machine.

/// A noise source based on Sebastiano Vigna's SplitMix64. Not suitable for other uses.
#[derive(Debug)]
pub(crate) struct Noise(u64);

impl Noise {
    pub(crate) fn new(seed: u64) -> Self {
        Self(seed)
    }

    /// Returns a nearly Gaussian value (mean 0, standard deviation 1): a sum of 12 uniform numbers.
    pub(crate) fn next(&mut self) -> f64 {
        // Three draws give four 16-bit numbers each.
        let sum: u32 = (0..3).map(|_| sum_of_quarters(self.draw())).sum();
        // Each is uniform over 0..=65535 with variance (65536² − 1)/12, so the sum has 65536².
        (f64::from(sum) - 12.0 * 32_767.5) / 65_536.0
    }

    fn draw(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let z = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        z ^ (z >> 31)
    }
}

fn sum_of_quarters(draw: u64) -> u32 {
    draw.to_le_bytes().as_chunks().0.iter().map(|&pair| u32::from(u16::from_le_bytes(pair))).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn noise_has_zero_mean_and_unit_variance() {
        let mut noise = Noise::new(7);
        let numbers: Vec<f64> = (0..100_000).map(|_| noise.next()).collect();
        let mean = numbers.iter().sum::<f64>() / 1e5;
        let variance = numbers.iter().map(|n| (n - mean) * (n - mean)).sum::<f64>() / 1e5;
        assert!(mean.abs() < 0.02, "{mean}");
        assert!((variance - 1.0).abs() < 0.03, "{variance}");
    }
}
