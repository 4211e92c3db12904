//! Daily accounting: each millisecond is recorded as donated, or as waiting for a reason.

mod exchanged;

use std::collections::BTreeMap;

pub use self::exchanged::Exchanged;
use super::hours::{DAY, Day, LocalTime};
use super::reason::Reason;
use crate::base::time::Span;
use crate::worker::energy::Energy;

/// Days of history retained.
pub const DAYS_MAX: usize = 400;

/// Maximum distinct reasons per day. It exceeds the rule limit, since rules can be renamed.
pub const REASONS_MAX: usize = 512;

/// How an interval was spent.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Use {
    /// At least one program ran.
    Donated,
    /// No program ran, for this reason.
    Waited(Reason),
}

/// The totals of one day.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DayTally {
    spans: BTreeMap<Use, Span>,
    /// Donated time, summed over cores.
    core_time: Span,
    energy: Energy,
    /// Bytes sent and received.
    moved_bytes: u64,
    /// The peer-to-peer part of `moved_bytes`.
    exchanged: Exchanged,
}

/// The totals of the last [`DAYS_MAX`] days.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    days: BTreeMap<Day, DayTally>,
}

impl Tally {
    /// Records an interval that ends at `now`, splitting it at each midnight.
    pub fn note(&mut self, now: LocalTime, elapsed: Span, used: &Use, core_time: Span) {
        let today = self.days.entry(now.day).or_default();
        today.core_time = today.core_time.plus(core_time);
        let mut day = now.day;
        let mut day_length = now.of_day;
        let mut remaining = elapsed.0;
        for _ in 1..DAYS_MAX {
            let part = remaining.min(day_length.0);
            self.days.entry(day).or_default().add(used.clone(), Span(part));
            remaining -= part;
            if remaining == 0 {
                break;
            }
            (day, day_length) = (Day(day.0.saturating_sub(1)), DAY);
        }
        // Time beyond the retained history is added to the oldest day.
        self.days.entry(day).or_default().add(used.clone(), Span(remaining));
        self.drop_old_days();
    }

    /// Records energy and network bytes for a day.
    pub fn note_cost(&mut self, day: Day, energy: Energy, moved_bytes: u64) {
        if (energy, moved_bytes) != (Energy(0), 0) {
            self.days.entry(day).or_default().add_cost(energy, moved_bytes);
            self.drop_old_days();
        }
    }

    /// Records peer-to-peer traffic for a day.
    pub fn note_exchanged(&mut self, day: Day, exchanged: Exchanged) {
        if exchanged != Exchanged::default() {
            self.days.entry(day).or_default().add_exchanged(exchanged);
            self.drop_old_days();
        }
    }

    /// Total peer-to-peer traffic of all retained days.
    #[must_use]
    pub fn exchanged(&self) -> Exchanged {
        self.days.values().fold(Exchanged::default(), |sum, day| sum.plus(day.exchanged))
    }

    fn drop_old_days(&mut self) {
        while self.days.len() > DAYS_MAX {
            self.days.pop_first();
        }
    }

    /// Restores a day that an earlier process recorded.
    pub fn recall(&mut self, day: Day, tally: DayTally) {
        self.days.insert(day, tally);
    }

    /// A day's totals, if it has any.
    #[must_use]
    pub fn day(&self, day: Day) -> Option<&DayTally> {
        self.days.get(&day)
    }

    /// All days, oldest first.
    pub fn days(&self) -> impl DoubleEndedIterator<Item = (Day, &DayTally)> {
        self.days.iter().map(|(day, tally)| (*day, tally))
    }

    /// The totals of the days from `from` to `to` inclusive.
    #[must_use]
    pub fn sum(&self, from: Day, to: Day) -> DayTally {
        let mut sum = DayTally::default();
        for (_, tally) in self.days().filter(|(day, _)| (from..=to).contains(day)) {
            for (used, span) in tally.spans() {
                sum.add(used.clone(), span);
            }
            sum.core_time = sum.core_time.plus(tally.core_time);
            sum.add_cost(tally.energy, tally.moved_bytes);
            sum.add_exchanged(tally.exchanged);
        }
        sum
    }
}

impl DayTally {
    /// Records `span` under `used`.
    pub fn add(&mut self, used: Use, span: Span) {
        // Beyond the limit, new reasons are merged into one.
        let is_full = self.spans.len() >= REASONS_MAX && !self.spans.contains_key(&used);
        let used = if is_full { Use::Waited(Reason::Limits) } else { used };
        if span > Span::ZERO {
            let sum = self.spans.entry(used).or_insert(Span::ZERO);
            *sum = sum.plus(span);
        }
    }

    /// Adds core time.
    pub fn add_core_time(&mut self, span: Span) {
        self.core_time = self.core_time.plus(span);
    }

    /// Adds energy and network bytes.
    pub fn add_cost(&mut self, energy: Energy, moved_bytes: u64) {
        self.energy = self.energy.plus(energy);
        self.moved_bytes = self.moved_bytes.saturating_add(moved_bytes);
    }

    /// Adds peer-to-peer traffic.
    pub fn add_exchanged(&mut self, exchanged: Exchanged) {
        self.exchanged = self.exchanged.plus(exchanged);
    }

    /// The time recorded under each use, donated time first.
    pub fn spans(&self) -> impl Iterator<Item = (&Use, Span)> {
        self.spans.iter().map(|(used, span)| (used, *span))
    }

    /// The total time recorded.
    #[must_use]
    pub fn total(&self) -> Span {
        self.spans.values().fold(Span::ZERO, |sum, span| sum.plus(*span))
    }

    /// Time in which at least one program ran.
    #[must_use]
    pub fn donated(&self) -> Span {
        self.spans.get(&Use::Donated).copied().unwrap_or(Span::ZERO)
    }

    /// Donated time, summed over cores.
    #[must_use]
    pub const fn core_time(&self) -> Span {
        self.core_time
    }

    /// Energy used for computing.
    #[must_use]
    pub const fn energy(&self) -> Energy {
        self.energy
    }

    /// Bytes sent and received.
    #[must_use]
    pub const fn moved_bytes(&self) -> u64 {
        self.moved_bytes
    }

    /// Peer-to-peer traffic.
    #[must_use]
    pub const fn exchanged(&self) -> Exchanged {
        self.exchanged
    }

    /// A one-line summary, longest wait first: `you donated 5 h; waited 3 h for work`.
    #[must_use]
    pub fn sentence(&self) -> String {
        let mut waits: Vec<(&Reason, Span)> = self
            .spans()
            .filter_map(|(used, span)| match used {
                Use::Waited(reason) => Some((reason, span)),
                Use::Donated => None,
            })
            .collect();
        waits.sort_by_key(|(_, span)| std::cmp::Reverse(*span));
        let waits = waits.iter().map(|(reason, span)| {
            let span = span.in_words();
            if let Reason::Rule(name) = reason {
                return format!("; paused {span} by rule `{name}`");
            }
            format!("; waited {span} for {}", reason.words())
        });
        format!("you donated {}{}", self.donated().in_words(), waits.collect::<String>())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use super::*;

    fn at(day: i32, of_day: Span) -> LocalTime {
        LocalTime { day: Day(day), of_day }
    }

    fn battery() -> Use {
        Use::Waited(Reason::Rule(Arc::from("battery")))
    }

    #[test]
    fn sentence_summarises_a_day() {
        let mut tally = Tally::default();
        let noon = at(1, Span::hours(12));
        let mut note = |minutes, used| tally.note(noon, Span::minutes(minutes), &used, Span::ZERO);
        note(312, Use::Donated);
        note(40, Use::Waited(Reason::InUse));
        note(180, battery());
        assert_eq!(
            tally.day(Day(1)).unwrap().sentence(),
            "you donated 5 h 12 min; paused 3 h by rule `battery`; \
             waited 40 min for the machine to become idle"
        );
        assert_eq!(DayTally::default().sentence(), "you donated 0 s");
    }

    #[test]
    fn interval_is_split_at_midnight() {
        let mut tally = Tally::default();
        tally.note(at(7, Span::hours(6)), Span::hours(40), &Use::Waited(Reason::Asleep), Span(9));
        let totals: Vec<_> = tally.days().map(|(day, it)| (day.0, it.total())).collect();
        assert_eq!(totals, [(5, Span::hours(10)), (6, Span::hours(24)), (7, Span::hours(6))]);
        assert_eq!(tally.sum(Day(0), Day(9)).core_time(), Span(9));
    }

    #[test]
    fn very_long_sleep_is_recorded_within_the_day_limit() {
        let mut tally = Tally::default();
        let years = Span(u64::from(u32::MAX) * 1_000);
        tally.note(at(50_000, Span::hours(1)), years, &battery(), Span::ZERO);
        assert_eq!(tally.days().count(), DAYS_MAX);
        let first = tally.days().next().unwrap().1.total();
        assert!(first > DAY, "{first}");
    }

    #[test]
    fn costs_are_summed_and_days_are_bounded() {
        let mut tally = Tally::default();
        tally.note_cost(Day(3), Energy(0), 0);
        assert_eq!(tally.days().count(), 0, "an empty entry creates no day");
        for day in 0..2 * i32::try_from(DAYS_MAX).unwrap() {
            tally.note_cost(Day(day), Energy(5), 7);
        }
        assert_eq!(tally.days().count(), DAYS_MAX);
        let sum = tally.sum(Day(798), Day(900));
        assert_eq!((sum.energy(), sum.moved_bytes()), (Energy(10), 14));
    }

    #[test]
    fn peer_traffic_is_summed_per_day_and_in_total() {
        let mut tally = Tally::default();
        tally.note_exchanged(Day(3), Exchanged::default());
        assert_eq!(tally.days().count(), 0, "an empty entry creates no day");
        let [small, huge] = [5, u64::MAX]
            .map(|given_bytes| Exchanged { given_bytes, taken_bytes: given_bytes / 2 });
        tally.note_exchanged(Day(3), small);
        tally.note_exchanged(Day(3), small);
        tally.note_exchanged(Day(4), small);
        assert_eq!(tally.day(Day(3)).unwrap().exchanged(), small.plus(small));
        assert_eq!(tally.exchanged(), Exchanged { given_bytes: 15, taken_bytes: 6 });
        assert_eq!(tally.sum(Day(4), Day(9)).exchanged(), small);
        tally.note_exchanged(Day(4), huge);
        assert_eq!(tally.exchanged().sent_bytes(), u64::MAX);
    }

    #[test]
    fn reasons_per_day_are_bounded() {
        let mut day = DayTally::default();
        for number in 0..2 * REASONS_MAX {
            day.add(Use::Waited(Reason::Rule(Arc::from(number.to_string()))), Span(1));
        }
        assert!(day.spans().count() <= REASONS_MAX + 1);
        assert_eq!(day.total(), Span(2 * REASONS_MAX as u64));
    }
}
