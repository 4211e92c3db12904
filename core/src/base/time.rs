//! Timestamps and durations. The core has no clock: `now` is always an argument.

use std::fmt;

/// An instant: milliseconds since 1970-01-01T00:00:00Z.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timestamp(pub u64);

/// A length of time in milliseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Span(pub u64);

impl Timestamp {
    /// Adds `span`, saturating on overflow.
    #[must_use]
    pub fn plus(self, span: Span) -> Self {
        Self(self.0.saturating_add(span.0))
    }

    /// Subtracts `span`, saturating at the epoch.
    #[must_use]
    pub fn minus(self, span: Span) -> Self {
        Self(self.0.saturating_sub(span.0))
    }

    /// The time since `earlier`, or zero if `earlier` is later.
    #[must_use]
    pub fn since(self, earlier: Self) -> Span {
        Span(self.0.saturating_sub(earlier.0))
    }
}

impl Span {
    /// The zero duration.
    pub const ZERO: Self = Self(0);

    /// Formats as `5 h 12 min`, `3 h`, `40 min` or `12 s`, rounded down.
    #[must_use]
    pub fn in_words(self) -> String {
        let seconds = self.0 / 1_000;
        let (hours, minutes) = (seconds / 3_600, seconds % 3_600 / 60);
        match (hours, minutes) {
            (0, 0) => format!("{seconds} s"),
            (0, minutes) => format!("{minutes} min"),
            (hours, 0) => format!("{hours} h"),
            (hours, minutes) => format!("{hours} h {minutes} min"),
        }
    }

    /// A span of `n` seconds.
    #[must_use]
    pub const fn seconds(n: u32) -> Self {
        Self(n as u64 * 1_000)
    }

    /// A span of `n` minutes.
    #[must_use]
    pub const fn minutes(n: u32) -> Self {
        Self(n as u64 * 60_000)
    }

    /// A span of `n` hours.
    #[must_use]
    pub const fn hours(n: u32) -> Self {
        Self(n as u64 * 3_600_000)
    }

    /// Adds `other`, saturating on overflow.
    #[must_use]
    pub const fn plus(self, other: Self) -> Self {
        Self(self.0.saturating_add(other.0))
    }

    /// Subtracts `other`, saturating at zero.
    #[must_use]
    pub const fn minus(self, other: Self) -> Self {
        Self(self.0.saturating_sub(other.0))
    }

    /// Multiplies by `n`; `None` on overflow.
    #[must_use]
    pub fn checked_mul(self, n: u64) -> Option<Self> {
        self.0.checked_mul(n).map(Self)
    }

    /// This span doubled `n` times, but not longer than `cap`.
    #[must_use]
    pub fn doubled(self, n: u32, cap: Self) -> Self {
        let factor = 1_u64.checked_shl(n).unwrap_or(u64::MAX);
        Self(self.0.saturating_mul(factor)).min(cap)
    }
}

impl fmt::Display for Span {
    /// Uses a single, coarse unit: `850 ms`, `42 s`, `7 min`, `30 h`, `9 d`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const SECOND: u64 = 1_000;
        const MINUTE: u64 = 60 * SECOND;
        const HOUR: u64 = 60 * MINUTE;
        const DAY: u64 = 24 * HOUR;
        match self.0 {
            ms if ms < SECOND => write!(f, "{ms} ms"),
            ms if ms < 2 * MINUTE => write!(f, "{} s", ms / SECOND),
            ms if ms < 2 * HOUR => write!(f, "{} min", ms / MINUTE),
            ms if ms < 2 * DAY => write!(f, "{} h", ms / HOUR),
            ms => write!(f, "{} d", ms / DAY),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn arithmetic_saturates() {
        assert_eq!(Timestamp(u64::MAX).plus(Span(1)), Timestamp(u64::MAX));
        assert_eq!(Timestamp(1).since(Timestamp(2)), Span::ZERO);
        assert_eq!(Span(u64::MAX).checked_mul(2), None);
        assert_eq!(Span(u64::MAX).plus(Span(1)), Span(u64::MAX));
        assert_eq!(Span(1).minus(Span(2)), Span::ZERO);
        assert_eq!(Span::seconds(1).doubled(3, Span::minutes(5)), Span::seconds(8));
        assert_eq!(Span::seconds(1).doubled(64, Span::minutes(5)), Span::minutes(5));
    }

    #[test]
    fn spans_display_in_readable_units() {
        let texts =
            [850, 42_000, 420_000, 7_200_000, 9 * 86_400_000].map(|ms| Span(ms).to_string());
        assert_eq!(texts, ["850 ms", "42 s", "7 min", "2 h", "9 d"]);
    }
}
