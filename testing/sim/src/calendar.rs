//! Models when volunteers' desktops are available, by hour of the day and day of the week.
//!
//! A run starts on a Monday at midnight. A machine's calendar depends only on its seed, so
//! scheduling policies can be compared under identical availability.
//!
//! Availability mostly follows daily routines: in traces of 230,000 SETI@home hosts, only a fifth
//! come and go at random (Javadi, Kondo, Vincent and Anderson, *Discovering statistical models of
//! availability in large distributed systems*, 2011). Machines are either switched off regularly or
//! left on (Douceur, *Is remote host availability governed by a universal law?*, 2003). In offices,
//! 44 % are off at night (Webber and others, *Field surveys of office equipment operating
//! patterns*, 2001). Home desktops are on for a mean of 7.3 hours a day and a median of 4.2
//! (*Computer usage and national energy consumption*, Berkeley Lab, 2012 data), which suggests that
//! one in seven is left on.
//!
//! The intervals between interruptions are hyperexponential, which fits better than an exponential
//! distribution (Nurmi, Brevik and Wolski, *Modeling machine availability in enterprise and
//! wide-area distributed computing environments*, 2005). Their lengths are our estimate. Overall,
//! such a machine does about half the work of a dedicated one, as measured in classrooms
//! (Domingues, Marques and Silva, *Resource usage of Windows computer laboratories*, 2005).

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use manyhands_core::base::time::{Span, Timestamp};
use serde::Deserialize;

use crate::random::SimRng;

const DAY: Span = Span::hours(24);

/// The number of working days at the start of each week.
const WORKDAYS: u64 = 5;

/// A worker considers its machine in use for this long after the last input.
const IDLE_AFTER: Span = Span::minutes(3);

/// The usage pattern of a desktop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Hours {
    /// Used during office hours.
    Work,
    /// Used in the evening and at weekends.
    Home,
}

/// The state of a desktop at one moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// Switched off.
    Off,
    /// In use by its owner, so the worker is paused.
    Used,
    /// Switched on and idle, so the worker computes.
    Free,
}

/// The distribution of the time that an owner spends at the machine on one day.
struct Session {
    /// The probability that the owner uses the machine at all.
    probability: f64,
    /// The start time, in minutes after midnight.
    start: Range<u32>,
    /// The length in minutes. A session always ends before the next one starts.
    length: Range<u32>,
}

impl Hours {
    /// The share of machines that stay on while their owner is away.
    fn always_on(self) -> f64 {
        match self {
            Self::Work => 0.56,
            Self::Home => 0.15,
        }
    }

    fn session(self, day: u64) -> Session {
        let (probability, start, length) = match (self, day % 7 < WORKDAYS) {
            (Self::Work, true) => (0.9, 450..600, 450..600),
            (Self::Work, false) => (0.0, 0..1, 0..1),
            (Self::Home, true) => (1.0, 990..1_200, 120..384),
            (Self::Home, false) => (1.0, 540..1_080, 120..384),
        };
        Session { probability, start, length }
    }
}

/// One machine's sequence of states, generated lazily day by day.
#[derive(Clone, Debug)]
pub struct Calendar {
    hours: Hours,
    rng: SimRng,
    /// The machine's state outside its owner's sessions.
    unattended: Presence,
    /// The next day to generate.
    day: u64,
    /// Each state with its start time. The front entry is the current state.
    transitions: VecDeque<(Timestamp, Presence)>,
}

impl Calendar {
    /// Creates a random calendar with the given usage pattern.
    #[must_use]
    pub fn new(hours: Hours, mut rng: SimRng) -> Self {
        let unattended =
            if rng.happens(hours.always_on()) { Presence::Free } else { Presence::Off };
        let transitions = VecDeque::from([(Timestamp(0), unattended)]);
        Self { hours, rng, unattended, day: 0, transitions }
    }

    /// Returns the state at `now`, and the next time at which it may change. `now` must not
    /// decrease.
    pub fn at(&mut self, now: Timestamp) -> (Presence, Timestamp) {
        loop {
            match (self.transitions.front(), self.transitions.get(1)) {
                (Some((_, presence)), Some((until, _))) if now < *until => {
                    return (*presence, *until);
                }
                (Some(_), Some(_)) => drop(self.transitions.pop_front()),
                (_, None) | (None, _) => self.generate_day(),
            }
        }
    }

    fn generate_day(&mut self) {
        let midnight = Timestamp(self.day * DAY.0);
        let Session { probability, start, length } = self.hours.session(self.day);
        self.day += 1;
        if !self.rng.happens(probability) {
            return;
        }
        let mut at = midnight.plus(self.draw_minutes(&start));
        let end = at.plus(self.draw_minutes(&length));
        while at < end {
            self.transitions.push_back((at, Presence::Used));
            at = at.plus(IDLE_AFTER).plus(self.draw_duration(Span::minutes(4), Span::minutes(20)));
            self.transitions.push_back((at.min(end), Presence::Free));
            at = at.plus(self.draw_duration(Span::minutes(10), Span::minutes(60)));
        }
        self.transitions.push_back((end, self.unattended));
    }

    fn draw_minutes(&mut self, range: &Range<u32>) -> Span {
        let length = Span::minutes(range.end - range.start);
        Span::minutes(range.start).plus(self.rng.up_to(length))
    }

    /// Draws a hyperexponential duration, with the mean `short` three times out of four.
    fn draw_duration(&mut self, short: Span, long: Span) -> Span {
        let mean = if self.rng.happens(0.75) { short } else { long };
        self.rng.exponential(mean)
    }
}

/// Calendars by host index. They are stored outside `Host` because few scenarios use them.
#[derive(Clone, Debug, Default)]
pub struct Calendars(BTreeMap<u32, Calendar>);

impl Calendars {
    /// Assigns a calendar to a host.
    pub fn insert(&mut self, host: u32, calendar: Calendar) {
        self.0.insert(host, calendar);
    }

    /// Removes a host's calendar.
    pub fn remove(&mut self, host: u32) {
        self.0.remove(&host);
    }

    /// Calls [`Calendar::at`] for a host, or returns `None` if the host has no calendar.
    pub fn at(&mut self, host: u32, now: Timestamp) -> Option<(Presence, Timestamp)> {
        self.0.get_mut(&host).map(|calendar| calendar.at(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Span = Span::minutes(1);

    /// The share of machines that are in `state`, for each hour of a week.
    fn by_hour(hours: Hours, state: Presence) -> Vec<f64> {
        let machines = 200;
        let mut counts = vec![0.0; 7 * 24];
        for seed in 0..machines {
            let mut calendar = Calendar::new(hours, SimRng::new(seed));
            for minute in 0..7 * 24 * 60_u32 {
                let (presence, until) = calendar.at(Timestamp(MINUTE.0 * u64::from(minute)));
                assert!(until > Timestamp(MINUTE.0 * u64::from(minute)));
                let is_match = f64::from(u8::from(presence == state));
                counts[minute as usize / 60] += is_match / 60.0 / machines as f64;
            }
        }
        counts
    }

    fn mean(shares: &[f64]) -> f64 {
        shares.iter().sum::<f64>() / shares.len() as f64
    }

    #[test]
    fn offices_are_unused_at_night_and_at_weekends() {
        let off = by_hour(Hours::Work, Presence::Off);
        assert!((0.38..0.50).contains(&off[3]), "expected 44 % off at night: {}", off[3]);
        assert!(off[11] < 0.1, "{}", off[11]);
        assert!((off[5 * 24 + 11] - off[3]).abs() < 1e-9);
        let used = by_hour(Hours::Work, Presence::Used);
        assert!((0.2..0.4).contains(&used[11]) && used[3] < 1e-9, "{}", used[11]);
    }

    #[test]
    fn desktops_at_home_are_on_for_seven_hours_a_day() {
        let hours = 24.0 * (1.0 - mean(&by_hour(Hours::Home, Presence::Off)));
        assert!((6.3..8.3).contains(&hours), "{hours}");
    }

    #[test]
    fn desktops_are_free_about_half_of_the_time() {
        let free = [Hours::Work, Hours::Home].map(|hours| mean(&by_hour(hours, Presence::Free)));
        let share = (free[0] + free[1]) / 2.0;
        assert!((0.35..0.55).contains(&share), "{free:?}");
    }
}
