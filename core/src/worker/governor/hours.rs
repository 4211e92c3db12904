//! Local time, and weekly time windows such as `mon-fri 22:00-06:00, sat`.
//!
//! The driver supplies the local time, so time zones are not handled here. Windows are stateless,
//! so a clock change or a repeated hour needs no special case.

use std::fmt;

use crate::base::time::Span;

/// The length of a day without a clock change.
pub(super) const DAY: Span = Span::hours(24);

/// A day of the local calendar: days since 1970-01-01.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Day(pub i32);

/// Local wall-clock time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct LocalTime {
    /// The date.
    pub day: Day,
    /// Time since midnight.
    pub of_day: Span,
}

/// A minute of a day, 0 to 1440; the last is the midnight at its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Minute(pub u16);

/// Weekday names as written in rules.
pub(super) const DAYS: [&str; 7] = ["mon", "tue", "wed", "thu", "fri", "sat", "sun"];

/// A set of days of the week.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Days(u8);

/// A daily time window. If `to` is earlier than `from`, it extends into the next day.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Window {
    /// The days on which the window starts.
    pub days: Days,
    /// The start, inclusive.
    pub from: Minute,
    /// The end, exclusive.
    pub to: Minute,
}

/// A non-empty list of weekly windows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hours(pub Vec<Window>);

impl Day {
    /// The weekday, 0 for Monday.
    #[must_use]
    pub fn of_week(self) -> usize {
        // 1970-01-01 was a Thursday.
        usize::try_from((i64::from(self.0) + 3).rem_euclid(7)).unwrap_or(0)
    }
}

impl Days {
    /// No day.
    pub const NONE: Self = Self(0);
    /// Every day.
    pub const ALL: Self = Self(0b111_1111);

    /// Adds the weekdays from `from` to `to` inclusive, wrapping around the week.
    #[must_use]
    pub fn with(self, from: usize, to: usize) -> Self {
        let length = (to + 7 - from) % 7;
        (0..=length).fold(self, |days, step| Self(days.0 | 1 << ((from + step) % 7)))
    }

    /// Whether the set contains a weekday, 0 for Monday.
    #[must_use]
    pub const fn has(self, of_week: usize) -> bool {
        self.0 >> (of_week % 7) & 1 == 1
    }
}

impl Window {
    /// Whether the window contains `now`.
    #[must_use]
    pub fn has(&self, now: LocalTime) -> bool {
        let minute = Minute(u16::try_from(now.of_day.0 / 60_000).unwrap_or(u16::MAX));
        let today = now.day.of_week();
        let has_started = minute >= self.from && self.days.has(today);
        if self.from < self.to {
            return has_started && minute < self.to;
        }
        has_started || (minute < self.to && self.days.has(today + 6))
    }
}

impl Hours {
    /// Whether any window contains `now`.
    #[must_use]
    pub fn have(&self, now: LocalTime) -> bool {
        self.0.iter().any(|window| window.has(now))
    }
}

impl fmt::Display for Minute {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:02}:{:02}", self.0 / 60, self.0 % 60)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WHOLE_DAY: (Minute, Minute) = (Minute(0), Minute(1440));

    /// 1970-01-05 was a Monday.
    fn at(of_week: i32, hour: u32, minute: u32) -> LocalTime {
        let of_day = Span::minutes(hour * 60 + minute);
        LocalTime { day: Day(4 + of_week), of_day }
    }

    #[test]
    fn weeks_begin_on_mondays_also_before_1970() {
        assert_eq!(Day(0).of_week(), 3);
        assert_eq!(Day(4).of_week(), 0);
        assert_eq!(Day(-1).of_week(), 2);
        // 2026-11-26, a Thursday.
        assert_eq!(Day(20_783).of_week(), 3);
    }

    #[test]
    fn overnight_window_belongs_to_its_start_day() {
        let nights =
            Window { days: Days::NONE.with(0, 4), from: Minute(22 * 60), to: Minute(6 * 60) };
        assert!(!nights.has(at(0, 5, 59)), "Sunday night is not included");
        assert!(!nights.has(at(0, 21, 59)));
        assert!(nights.has(at(0, 22, 0)));
        assert!(nights.has(at(5, 5, 59)), "friday's night lasts into saturday");
        assert!(!nights.has(at(5, 6, 0)));
        assert!(!nights.has(at(5, 23, 0)));
    }

    #[test]
    fn day_range_wraps_around_the_week() {
        let days = Days::NONE.with(5, 0);
        assert_eq!([4, 5, 6, 0, 1].map(|day| days.has(day)), [false, true, true, true, false]);
        let (from, to) = WHOLE_DAY;
        let window = Window { days, from, to };
        assert!(window.has(at(5, 0, 0)) && window.has(at(7, 23, 59)) && !window.has(at(8, 0, 0)));
    }

    #[test]
    fn complementary_windows_partition_the_week() {
        let day = Window { days: Days::ALL, from: Minute(8 * 60), to: Minute(22 * 60) };
        let night = Window { days: Days::ALL, from: Minute(22 * 60), to: Minute(8 * 60) };
        for minute in 0..7 * 1440 {
            let now = at(0, 0, 0);
            let day_of = i32::try_from(minute / 1440).unwrap();
            let now =
                LocalTime { day: Day(now.day.0 + day_of), of_day: Span::minutes(minute % 1440) };
            assert!(day.has(now) != night.has(now), "{now:?}");
        }
    }
}
