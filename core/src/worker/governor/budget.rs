//! Tracks usage of the network budgets and the disk write budget.

use super::hours::{DAY, Day, LocalTime};
use super::limits::Limits;
use super::reason::Reason;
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
    /// Bytes transferred in the calendar month of `day`.
    pub(super) month_bytes: u64,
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
    /// Bytes sent and received in the calendar month of `day`.
    pub month_bytes: u64,
}

impl Budget {
    /// Restores an earlier process's usage. The downtime is unknown, so only the date can show that
    /// a new day has started.
    pub(super) fn restore(spent: Spent) -> Self {
        let Spent { day, lasted, moved_bytes, written_bytes, month_bytes } = spent;
        Self { day: Some(day), lasted, updated_at: None, moved_bytes, written_bytes, month_bytes }
    }

    /// The usage to store; `None` before the first update.
    pub(super) fn spent(&self) -> Option<Spent> {
        let Self { day, lasted, moved_bytes, written_bytes, month_bytes, .. } = *self;
        Some(Spent { day: day?, lasted, moved_bytes, written_bytes, month_bytes })
    }

    pub(super) fn add_transferred(&mut self, bytes: u64) {
        self.moved_bytes = self.moved_bytes.saturating_add(bytes);
        self.month_bytes = self.month_bytes.saturating_add(bytes);
    }

    /// Each limit on traffic with its usage and its reason, the monthly one first.
    fn traffic(&self, limits: &Limits) -> impl Iterator<Item = (u64, u64, Reason)> {
        let month = (limits.network_month_bytes, self.month_bytes, Reason::MonthlyNetworkBudget);
        let day = (limits.network_day_bytes, self.moved_bytes, Reason::NetworkBudget);
        [month, day].into_iter().filter_map(|(limit, used, reason)| Some((limit?, used, reason)))
    }

    /// The limit that has nothing left, or less than `needed_bytes`.
    pub(super) fn exhausted(&self, limits: &Limits, needed_bytes: u64) -> Option<Reason> {
        let is_short = |limit: u64, used| limit.saturating_sub(used) < needed_bytes.max(1);
        self.traffic(limits).find(|(limit, used, _)| is_short(*limit, *used)).map(|it| it.2)
    }

    /// The bytes that all limits leave, and the smallest limit.
    pub(super) fn traffic_left(&self, limits: &Limits) -> Option<(i64, u64)> {
        let signed = |bytes| i64::try_from(bytes).unwrap_or(i64::MAX);
        let left = self.traffic(limits).map(|(limit, used, _)| signed(limit) - signed(used)).min();
        left.zip(self.traffic(limits).map(|(limit, ..)| limit).min())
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
            let month_bytes = if month(now.day) == month(day) { self.month_bytes } else { 0 };
            let (day, updated_at) = (Some(now.day), Some(uptime));
            *self = Self { day, updated_at, month_bytes, ..Self::default() };
        }
    }
}

/// A number that is the same for exactly the days of one calendar month.
fn month(day: Day) -> i64 {
    // Counted from 1 March 0000, a leap day ends its year, and five months have 153 days.
    let days = i64::from(day.0) + 719_468;
    let (century, of_century) =
        ((4 * days + 3).div_euclid(146_097), (4 * days + 3).rem_euclid(146_097) / 4);
    let (year, of_year) = ((4 * of_century + 3) / 1_461, (4 * of_century + 3) % 1_461 / 4);
    (century * 100 + year) * 12 + (5 * of_year + 2) / 153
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
    fn monthly_budget_resets_on_the_first_of_each_month() {
        let limits = Limits { network_month_bytes: Some(28), ..Limits::gentle(0) };
        let (mut budget, mut lengths) = (Budget::default(), Vec::new());
        // From 1 January 2027 to 1 April 2028.
        for number in 20_819..=21_275 {
            let before = budget.month_bytes;
            budget.roll_over(Span::ZERO, day(number));
            lengths.extend((budget.month_bytes < before).then_some(before));
            budget.add_transferred(1);
            let reason = (budget.month_bytes >= 28).then_some(Reason::MonthlyNetworkBudget);
            assert_eq!(budget.exhausted(&limits, 0), reason);
        }
        assert_eq!(lengths, [31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31, 31, 29, 31]);
    }

    #[test]
    fn result_waits_for_the_limit_that_lacks_room_for_it() {
        let (network_day_bytes, network_month_bytes) = (Some(10), Some(15));
        let limits = Limits { network_day_bytes, network_month_bytes, ..Limits::gentle(0) };
        let mut budget = Budget::default();
        budget.add_transferred(7);
        assert_eq!(budget.traffic_left(&limits), Some((3, 10)));
        let reasons = [3, 4, 9].map(|bytes| budget.exhausted(&limits, bytes));
        assert_eq!(
            reasons,
            [None, Some(Reason::NetworkBudget), Some(Reason::MonthlyNetworkBudget)]
        );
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
        let expected = Spent {
            day: Day(7),
            lasted: Span::hours(20),
            moved_bytes: 9,
            written_bytes: 0,
            month_bytes: 9,
        };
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
