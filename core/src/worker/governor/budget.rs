//! Tracks usage of the daily network and disk budgets.

use super::hours::{DAY, Day, LocalTime};
use crate::base::time::Span;

/// Bytes transferred and written during the current budget day.
///
/// A new day starts at midnight, or after 24 hours on the monotonic clock. So correcting a date
/// that was in the future cannot block the worker for more than a day.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Budget {
    day: Option<Day>,
    /// Monotonic time observed during this day.
    lasted: Span,
    updated_at: Option<Span>,
    pub(super) moved_bytes: u64,
    pub(super) written_bytes: u64,
}

/// A day's budget usage, stored so that a restart does not reset it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Spent {
    /// The local date at the start of the budget day.
    pub day: Day,
    /// Monotonic time observed during this day, while a worker was running.
    pub lasted: Span,
    /// Bytes sent and received.
    pub moved_bytes: u64,
    /// Bytes written to disk.
    pub written_bytes: u64,
}

impl Budget {
    /// Restores an earlier process's usage. The downtime is unknown, so only the date can show that
    /// a new day has started.
    pub(super) fn restore(spent: Spent) -> Self {
        let Spent { day, lasted, moved_bytes, written_bytes } = spent;
        Self { day: Some(day), lasted, updated_at: None, moved_bytes, written_bytes }
    }

    /// The usage to store; `None` before the first update.
    pub(super) fn spent(&self) -> Option<Spent> {
        let Self { day, lasted, moved_bytes, written_bytes, .. } = *self;
        Some(Spent { day: day?, lasted, moved_bytes, written_bytes })
    }

    pub(super) fn add_transferred(&mut self, bytes: u64) {
        self.moved_bytes = self.moved_bytes.saturating_add(bytes);
    }

    pub(super) fn add_written(&mut self, bytes: u64) {
        self.written_bytes = self.written_bytes.saturating_add(bytes);
    }

    /// Resets the counters if a new day has started.
    pub(super) fn roll_over(&mut self, uptime: Span, now: LocalTime) {
        let since = self.updated_at.replace(uptime).map_or(Span::ZERO, |at| uptime.minus(at));
        self.lasted = self.lasted.plus(since);
        let Some(day) = self.day else {
            // Bytes counted before the first update belong to this day.
            self.day = Some(now.day);
            return;
        };
        if now.day > day || self.lasted >= DAY {
            *self = Self { day: Some(now.day), updated_at: Some(uptime), ..Self::default() };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(day: i32) -> LocalTime {
        LocalTime { day: Day(day), of_day: Span::hours(1) }
    }

    #[test]
    fn budget_resets_each_day() {
        let mut budget = Budget::default();
        budget.add_transferred(5);
        budget.roll_over(Span::ZERO, day(3));
        assert_eq!(budget.moved_bytes, 5, "transferred before the first update");
        budget.add_transferred(7);
        budget.add_written(1);
        budget.roll_over(Span::hours(2), day(3));
        assert_eq!((budget.moved_bytes, budget.written_bytes), (12, 1));
        budget.roll_over(Span::hours(3), day(4));
        assert_eq!((budget.moved_bytes, budget.written_bytes), (0, 0));
    }

    #[test]
    fn setting_the_clock_back_neither_renews_nor_extends_the_budget() {
        let mut budget = Budget::default();
        budget.roll_over(Span::ZERO, day(9_000));
        budget.add_transferred(1);
        budget.roll_over(Span::hours(1), day(3));
        budget.roll_over(Span::hours(23), day(4));
        assert_eq!(budget.moved_bytes, 1);
        budget.roll_over(Span::hours(24), day(4));
        assert_eq!(budget.moved_bytes, 0);
    }

    #[test]
    fn restart_does_not_reset_the_budget() {
        let mut budget = Budget::default();
        budget.roll_over(Span::hours(500), day(7));
        budget.add_transferred(9);
        budget.roll_over(Span::hours(520), day(7));
        let spent = budget.spent().unwrap();
        let expected =
            Spent { day: Day(7), lasted: Span::hours(20), moved_bytes: 9, written_bytes: 0 };
        assert_eq!(spent, expected);

        // After a reboot, the clock is at its factory default.
        let mut budget = Budget::restore(spent);
        budget.roll_over(Span::minutes(1), day(-400));
        budget.roll_over(Span::hours(3), day(-400));
        assert_eq!(budget.moved_bytes, 9);
        budget.roll_over(Span::hours(4).plus(Span::minutes(1)), day(-400));
        assert_eq!(budget.moved_bytes, 0, "24 hours have passed in total");

        let mut budget = Budget::restore(spent);
        budget.roll_over(Span::ZERO, day(8));
        assert_eq!(budget.moved_bytes, 0, "the next morning");
    }
}
