//! Fixed-point logarithms for lengths and speeds. The units of one job may differ by a factor of
//! ten thousand, and the estimator works with ratios.

/// A base-2 logarithm, scaled by [`DOUBLE`]. It interpolates linearly between powers of two, so it
/// is identical on every machine and [`value`](Self::value) can invert it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Log(pub(super) i32);

/// The number of fractional bits.
const BITS: u32 = 8;

/// The logarithm of 2.
pub(super) const DOUBLE: i32 = 1 << BITS;

impl Log {
    /// The logarithm of `number`, treating 0 as 1.
    #[must_use]
    pub(super) fn new(number: u64) -> Self {
        let number = number.max(1);
        let power = number.ilog2();
        let rest = number - (1 << power);
        let fraction = if power >= BITS { rest >> (power - BITS) } else { rest << (BITS - power) };
        Self(i32::try_from((u64::from(power) << BITS) | fraction).unwrap_or(i32::MAX))
    }

    /// The inverse of [`new`](Self::new). Saturates at 0 and `u64::MAX`.
    #[must_use]
    pub(super) fn value(self) -> u64 {
        let Ok(log) = u32::try_from(self.0) else { return 0 };
        let (power, fraction) = (log >> BITS, u64::from(log & (DOUBLE.unsigned_abs() - 1)));
        let scaled = u64::from(DOUBLE.unsigned_abs()) + fraction;
        match power {
            0..BITS => scaled >> (BITS - power),
            BITS..64 => scaled << (power - BITS),
            _ => u64::MAX,
        }
    }

    /// The logarithm of the product.
    #[must_use]
    pub(super) fn times(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }

    /// The logarithm of the ratio.
    #[must_use]
    pub(super) fn over(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn round_trip_is_within_half_a_percent() {
        for number in [1, 2, 3, 5, 255, 256, 257, 1_000, 4_999, 1 << 20, 987_654_321, 1 << 62] {
            let value = Log::new(number).value();
            assert!(value <= number && number - value <= number / 200, "{number} became {value}");
        }
        assert_eq!((Log::new(0), Log(-1).value()), (Log(0), 0));
        assert_eq!(Log(i32::MAX).value(), u64::MAX);
    }

    #[test]
    fn times_and_over_multiply_and_divide() {
        let product = Log::new(1 << 20).times(Log::new(8)).over(Log::new(2));
        assert_eq!(product, Log::new(1 << 22));
        assert_eq!(Log::new(6).over(Log::new(3)).0, DOUBLE);
    }
}
