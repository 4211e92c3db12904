//! The daily history in a snapshot.

use manyhands_core::worker::energy::Energy;
use manyhands_core::worker::governor::hours::Day;
use manyhands_core::worker::governor::tally::{DayTally, Tally, Use};
use serde::{Deserialize, Serialize};

use super::reason::ReasonSummary;
use crate::state_files;

/// The length of the history in days, including today.
pub const HISTORY_DAYS: i32 = 30;

/// The maximum number of waits listed for a day. The shortest are merged into one.
const WAITS_MAX: usize = 8;

/// How one day was spent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DaySummary {
    /// The date, such as `2026-11-26`.
    pub date: String,
    /// Time in which at least one program ran.
    pub donated_ms: u64,
    /// Computing time summed over all cores.
    pub core_ms: u64,
    /// The energy used, in millijoules; 3,600,000,000 are one kilowatt-hour.
    pub energy_mj: u64,
    /// Bytes sent and received.
    pub moved_bytes: u64,
    /// Time spent not computing, by reason, longest first.
    pub waits: Vec<Wait>,
    /// The day summarised in a sentence.
    pub sentence: String,
}

/// Time spent waiting for one reason.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wait {
    /// The reason.
    #[serde(flatten)]
    pub why: ReasonSummary,
    /// The duration.
    pub ms: u64,
}

impl DaySummary {
    pub(crate) fn new(day: Day, tally: &DayTally) -> Self {
        let mut waits: Vec<Wait> = tally
            .spans()
            .filter_map(|(usage, span)| match usage {
                Use::Waited(reason) => Some(Wait { why: reason.into(), ms: span.0 }),
                Use::Donated => None,
            })
            .collect();
        waits.sort_by_key(|wait| std::cmp::Reverse(wait.ms));
        if waits.len() > WAITS_MAX {
            let ms = waits.drain(WAITS_MAX - 1..).map(|wait| wait.ms).sum();
            let reason =
                ReasonSummary { code: "others".to_owned(), words: "other reasons".to_owned() };
            waits.push(Wait { why: reason, ms });
        }
        Self {
            date: state_files::date(day).map_or_else(String::new, |date| date.to_string()),
            donated_ms: tally.donated().0,
            core_ms: tally.core_time().0,
            energy_mj: tally.energy().0,
            moved_bytes: tally.moved_bytes(),
            waits,
            sentence: Self::sentence(tally),
        }
    }

    /// The last [`HISTORY_DAYS`] days up to `today`.
    pub(crate) fn history(tally: &Tally, today: Day) -> Vec<Self> {
        let first = Day(today.0.saturating_sub(HISTORY_DAYS - 1));
        let days = tally.days().filter(|(day, _)| (first..=today).contains(day));
        days.map(|(day, tally)| Self::new(day, tally)).collect()
    }

    /// For example: `you donated 5 h 12 min; waited 3 h for work; about 310 Wh`.
    pub(crate) fn sentence(tally: &DayTally) -> String {
        match tally.energy() {
            Energy(0) => tally.sentence(),
            energy => format!("{}; about {energy}", tally.sentence()),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use manyhands_core::base::time::Span;
    use manyhands_core::worker::governor::reason::Reason;

    use super::*;

    #[test]
    fn longest_waits_are_listed_and_the_rest_merged() {
        let mut tally = DayTally::default();
        for number in 1..=20 {
            let rule = Reason::Rule(Arc::from(format!("r{number:02}")));
            tally.add(Use::Waited(rule), Span(number));
        }
        let day = DaySummary::new(Day(20_783), &tally);
        assert_eq!((day.date.as_str(), day.waits.len()), ("2026-11-26", WAITS_MAX));
        assert_eq!((day.waits[0].why.code.as_str(), day.waits[0].ms), ("rule:r20", 20));
        assert_eq!(day.waits.iter().map(|wait| wait.ms).sum::<u64>(), 210);
        assert_eq!(day.waits[7].why.words, "other reasons");
    }

    #[test]
    fn sentence_includes_the_energy_used() {
        let mut tally = DayTally::default();
        tally.add(Use::Donated, Span::hours(2));
        assert_eq!(DaySummary::new(Day(0), &tally).sentence, "you donated 2 h");
        tally.add_cost(Energy(36_000_000), 0);
        assert_eq!(DaySummary::new(Day(0), &tally).sentence, "you donated 2 h; about 10 Wh");
    }

    #[test]
    fn history_is_limited_and_ends_today() {
        let mut tally = Tally::default();
        for day in 0..100 {
            tally.recall(Day(day), DayTally::default()); // restores a saved day
        }
        let days = DaySummary::history(&tally, Day(50));
        assert_eq!(days.len(), 30);
        assert_eq!(days.last().unwrap().date, "1970-02-20");
    }
}
