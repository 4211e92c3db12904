//! Lengths and speeds as logarithms: units of one job may differ ten thousandfold, and what is learned of them are
//! ratios.

/// A binary logarithm in parts of [`DOUBLE`]. Between two powers of two it is a straight line, so that it is the same on
/// every machine, and [`number`](Self::number) leads back.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Log(pub(super) i32);

const BITS: u32 = 8;

/// What is added to the logarithm of a number that doubles.
pub(super) const DOUBLE: i32 = 1 << BITS;

impl Log {
    /// The logarithm of a number; 0 is taken for 1.
    #[must_use]
    pub(super) fn of(number: u64) -> Self {
        let number = number.max(1);
        let power = number.ilog2();
        let rest = number - (1 << power);
        let part = if power >= BITS { rest >> (power - BITS) } else { rest << (BITS - power) };
        Self(i32::try_from((u64::from(power) << BITS) | part).unwrap_or(i32::MAX))
    }

    /// The number whose logarithm this is; 0 if it is less than 1, and the largest there is if it is more.
    #[must_use]
    pub(super) fn number(self) -> u64 {
        let Ok(log) = u32::try_from(self.0) else { return 0 };
        let (power, part) = (log >> BITS, u64::from(log & (DOUBLE.unsigned_abs() - 1)));
        let scaled = u64::from(DOUBLE.unsigned_abs()) + part;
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
    fn numbers_come_back_to_within_half_a_percent() {
        for number in [1, 2, 3, 5, 255, 256, 257, 1_000, 4_999, 1 << 20, 987_654_321, 1 << 62] {
            let back = Log::of(number).number();
            assert!(back <= number && number - back <= number / 200, "{number} became {back}");
        }
        assert_eq!((Log::of(0), Log(-1).number()), (Log(0), 0));
        assert_eq!(Log(i32::MAX).number(), u64::MAX);
    }

    #[test]
    fn products_are_sums() {
        let product = Log::of(1 << 20).times(Log::of(8)).over(Log::of(2));
        assert_eq!(product, Log::of(1 << 22));
        assert_eq!(Log::of(6).over(Log::of(3)).0, DOUBLE);
    }
}
