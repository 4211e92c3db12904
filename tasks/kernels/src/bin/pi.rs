//! Monte Carlo benchmark: counts the random points of the unit square inside the unit circle.

use kernels::{SplitMix64, checksum};

const POINTS: u32 = 100_000_000;

fn main() {
    println!("pi {:016x}", checksum([hits(POINTS, 1)]));
}

fn hits(points: u32, seed: u64) -> u64 {
    let mut random = SplitMix64::new(seed);
    (0..points).map(|_| u64::from(is_hit(random.unit(), random.unit()))).sum()
}

fn is_hit(x: f64, y: f64) -> bool {
    x * x + y * y < 1.0
}

#[cfg(test)]
mod tests {
    use super::hits;

    /// The standard deviation of the estimate is 0.0016 at this number of points.
    #[test]
    fn hit_fraction_approximates_quarter_pi() {
        let hits = u32::try_from(hits(1_000_000, 1)).expect("no more hits than points");
        let estimate = 4.0 * f64::from(hits) / 1e6;
        assert!((estimate - std::f64::consts::PI).abs() < 0.008, "{estimate}");
    }
}
