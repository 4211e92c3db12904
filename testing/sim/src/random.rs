//! A small, fast, seeded random number generator, and deterministic hashes.
//!
//! SplitMix64 has eight bytes of state, so each of 100,000 hosts can have its own stream. One
//! host's draws are then independent of what others do, and two policies can be compared on the
//! same draws.

use std::convert::Infallible;

use manyhands_core::base::backoff;
use manyhands_core::base::splitmix::{STEP, mix};
use manyhands_core::base::time::Span;
use rand_core::{Rng as _, TryRng};

/// A SplitMix64 random number generator.
#[derive(Clone, Debug)]
pub struct SimRng(u64);

impl SimRng {
    /// Creates a generator from a seed.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self(mix(seed))
    }

    /// Derives a stream that is practically independent of this one and of streams with other
    /// labels. This generator is not advanced.
    #[must_use]
    pub fn stream(&self, label: u64) -> Self {
        Self(mix(self.0 ^ mix(label)))
    }

    /// Draws an integer in `0..bound`, or 0 if `bound` is 0.
    pub fn below(&mut self, bound: u64) -> u64 {
        backoff::below(bound, self)
    }

    /// Draws an index into a list of length `len`, or 0 if the list is empty.
    pub fn index(&mut self, len: usize) -> usize {
        usize::try_from(self.below(len as u64)).unwrap_or(0)
    }

    /// Draws a number in `[0, 1)`.
    pub fn fraction(&mut self) -> f64 {
        as_fraction(self.next_u64())
    }

    /// Returns `true` with the given probability.
    pub fn happens(&mut self, probability: f64) -> bool {
        probability > 0.0 && self.fraction() < probability
    }

    /// Draws an exponentially distributed duration with the given mean.
    pub fn exponential(&mut self, mean: Span) -> Span {
        let fraction = 1.0 - self.fraction();
        scaled(mean, -fraction.ln())
    }

    /// Draws a duration uniformly from zero to `longest`, inclusive.
    pub fn up_to(&mut self, longest: Span) -> Span {
        Span(self.below(longest.0.saturating_add(1)))
    }
}

impl TryRng for SimRng {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((self.next_u64() >> 32) as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        self.0 = self.0.wrapping_add(STEP);
        Ok(mix(self.0))
    }

    fn try_fill_bytes(&mut self, buffer: &mut [u8]) -> Result<(), Infallible> {
        for chunk in buffer.chunks_mut(8) {
            let bytes = self.next_u64().to_le_bytes();
            chunk.copy_from_slice(&bytes[..chunk.len()]);
        }
        Ok(())
    }
}

/// Hashes integers, for pseudo-random values that must be the same on every lookup, such as which
/// units of a job fail.
#[must_use]
pub fn hash(values: &[u64]) -> u64 {
    values.iter().fold(0, |hash, part| mix(hash ^ mix(*part)))
}

/// Hashes integers to a number in `[0, 1)`.
#[must_use]
pub fn hashed_fraction(values: &[u64]) -> f64 {
    as_fraction(hash(values))
}

/// Multiplies a duration by a factor. A negative factor gives zero.
#[must_use]
#[expect(
    clippy::cast_possible_truncation,
    clippy::cast_sign_loss,
    reason = "the cast saturates, which is the intended behaviour for a duration"
)]
pub fn scaled(span: Span, factor: f64) -> Span {
    Span((span.0 as f64 * factor).round() as u64)
}

fn as_fraction(bits: u64) -> f64 {
    (bits >> 11) as f64 / (1_u64 << 53) as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn streams_are_reproducible_and_differ_by_label() {
        let parent = SimRng::new(1);
        let draw = |label| parent.stream(label).next_u64();
        assert_eq!(draw(1), draw(1));
        assert_ne!(draw(1), draw(2));
        assert_ne!(SimRng::new(1).next_u64(), SimRng::new(2).next_u64());
    }

    #[test]
    fn draws_have_the_requested_mean() {
        let mut rng = SimRng::new(5);
        let draws = 20_000;
        let sum: u64 = (0..draws).map(|_| rng.exponential(Span(1_000)).0).sum();
        assert!((950..1_050).contains(&(sum / draws)), "{}", sum / draws);
        let hits = (0..draws).filter(|_| rng.happens(0.2)).count();
        assert!((3_800..4_200).contains(&hits), "{hits}");
        assert!(!rng.happens(0.0));
    }
}
