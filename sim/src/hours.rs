//! When the desktops of volunteers compute: by the hour of the day and the day of the week.
//!
//! A run begins on a Monday at midnight. Each machine has a calendar that follows from its seed alone, whatever is
//! asked of it, so that rules can be compared under the same days.
//!
//! That people's habits make the days, and not chance alone, is what traces of 230,000 hosts of SETI@home show: only a fifth
//! of them come and go at random (Javadi, Kondo, Vincent and Anderson, *Discovering statistical models of availability in
//! large distributed systems*, 2011). Machines are either switched on and off in turn or left on (Douceur, *Is remote host
//! availability governed by a universal law?*, 2003). At work 44 % are switched off at night (Webber and others, *Field
//! surveys of office equipment operating patterns*, 2001). At home a desktop is on for 7.3 hours a day on average, and half of
//! them for less than 4.2 (*Computer usage and national energy consumption*, Berkeley Lab, of 2012): as if one in seven were
//! left on. Stretches between interruptions are hyperexponential, many short and a few long ones, which fits
//! machines better than an exponential law (Nurmi, Brevik and Wolski, *Modeling machine availability in enterprise and
//! wide-area distributed computing environments*, 2005). How long these last is our guess. All in all such a machine is worth about half
//! of one that is always there, as was measured in classrooms (Domingues, Marques and Silva, *Resource usage of Windows
//! computer laboratories*, 2005).

use std::collections::{BTreeMap, VecDeque};
use std::ops::Range;

use manyhands_core::base::time::{Span, Timestamp};
use serde::Deserialize;

use crate::chance::Chance;

const DAY: Span = Span::hours(24);

/// Days of a week on which people work; the first ones.
const WORKDAYS: u64 = 5;

/// Somebody is taken to use a machine for so long after they last touched it, as workers do.
const IDLE_AFTER: Span = Span::minutes(3);

/// Where a desktop stands.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Hours {
    /// In an office.
    Work,
    /// In somebody's home.
    Home,
}

/// What a machine is there for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Presence {
    /// It is switched off.
    Off,
    /// It is on, and its owner uses it: nothing is computed.
    Used,
    /// It is on and free.
    Free,
}

/// The time that an owner spends at the machine on one day.
struct Sitting {
    /// How likely there is any.
    comes: f64,
    /// When it begins, in minutes from midnight.
    begins: Range<u32>,
    /// How many minutes it lasts. No sitting lasts until the next one begins.
    lasts: Range<u32>,
}

impl Hours {
    /// The share of machines that are left on when nobody is there.
    fn left_on(self) -> f64 {
        match self {
            Self::Work => 0.56,
            Self::Home => 0.15,
        }
    }

    fn sitting(self, day: u64) -> Sitting {
        match (self, day % 7 < WORKDAYS) {
            (Self::Work, true) => Sitting { comes: 0.9, begins: 450..600, lasts: 450..600 },
            (Self::Work, false) => Sitting { comes: 0.0, begins: 0..1, lasts: 0..1 },
            (Self::Home, true) => Sitting { comes: 1.0, begins: 990..1_200, lasts: 120..384 },
            (Self::Home, false) => Sitting { comes: 1.0, begins: 540..1_080, lasts: 120..384 },
        }
    }
}

/// The days of one machine, told one after the other.
#[derive(Clone, Debug)]
pub struct Calendar {
    hours: Hours,
    chance: Chance,
    /// What it is there for when its owner is not.
    alone: Presence,
    /// The first day that was not told yet.
    day: u64,
    /// From when on it is there for what; the first one holds now.
    told: VecDeque<(Timestamp, Presence)>,
}

impl Calendar {
    /// The calendar of a machine.
    #[must_use]
    pub fn new(hours: Hours, mut chance: Chance) -> Self {
        let alone = if chance.happens(hours.left_on()) { Presence::Free } else { Presence::Off };
        let told = VecDeque::from([(Timestamp(0), alone)]);
        Self { hours, chance, alone, day: 0, told }
    }

    /// What the machine is there for, and until when at least. Nobody asks for the past.
    pub fn at(&mut self, now: Timestamp) -> (Presence, Timestamp) {
        loop {
            match (self.told.front(), self.told.get(1)) {
                (Some((_, presence)), Some((until, _))) if now < *until => {
                    return (*presence, *until);
                }
                (Some(_), Some(_)) => drop(self.told.pop_front()),
                (_, None) | (None, _) => self.tell_day(),
            }
        }
    }

    fn tell_day(&mut self) {
        let midnight = Timestamp(self.day * DAY.0);
        let Sitting { comes, begins, lasts } = self.hours.sitting(self.day);
        self.day += 1;
        if !self.chance.happens(comes) {
            return;
        }
        let mut at = midnight.plus(self.minutes(&begins));
        let end = at.plus(self.minutes(&lasts));
        while at < end {
            self.told.push_back((at, Presence::Used));
            at = at.plus(IDLE_AFTER).plus(self.stretch(Span::minutes(4), Span::minutes(20)));
            self.told.push_back((at.min(end), Presence::Free));
            at = at.plus(self.stretch(Span::minutes(10), Span::minutes(60)));
        }
        self.told.push_back((end, self.alone));
    }

    fn minutes(&mut self, range: &Range<u32>) -> Span {
        let length = Span::minutes(range.end - range.start);
        Span::minutes(range.start).plus(self.chance.up_to(length))
    }

    /// Three of four stretches are short.
    fn stretch(&mut self, short: Span, long: Span) -> Span {
        let mean = if self.chance.happens(0.75) { short } else { long };
        self.chance.wait(mean)
    }
}

/// The calendars of those hosts that have one, by place. Beside the hosts, because few runs have any.
#[derive(Clone, Debug, Default)]
pub struct Calendars(BTreeMap<u32, Calendar>);

impl Calendars {
    /// The host at this place lives by this calendar.
    pub fn put(&mut self, place: u32, calendar: Calendar) {
        self.0.insert(place, calendar);
    }

    /// From now on the host is always there.
    pub fn forget(&mut self, place: u32) {
        self.0.remove(&place);
    }

    /// What the host is there for, and until when at least; nothing if it has no calendar.
    pub fn at(&mut self, place: u32, now: Timestamp) -> Option<(Presence, Timestamp)> {
        self.0.get_mut(&place).map(|calendar| calendar.at(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: Span = Span::minutes(1);

    /// The share of so many machines that are there for this, in each hour of a week.
    fn week(hours: Hours, wanted: Presence) -> Vec<f64> {
        let machines = 200;
        let mut counts = vec![0.0; 7 * 24];
        for seed in 0..machines {
            let mut calendar = Calendar::new(hours, Chance::new(seed));
            for minute in 0..7 * 24 * 60_u32 {
                let (presence, until) = calendar.at(Timestamp(MINUTE.0 * u64::from(minute)));
                assert!(until > Timestamp(MINUTE.0 * u64::from(minute)));
                let is_wanted = f64::from(u8::from(presence == wanted));
                counts[minute as usize / 60] += is_wanted / 60.0 / machines as f64;
            }
        }
        counts
    }

    fn mean(shares: &[f64]) -> f64 {
        shares.iter().sum::<f64>() / shares.len() as f64
    }

    #[test]
    fn offices_are_left_at_night_and_at_weekends() {
        let off = week(Hours::Work, Presence::Off);
        assert!((0.38..0.50).contains(&off[3]), "44 % are switched off at night: {}", off[3]);
        assert!(off[11] < 0.1, "{}", off[11]);
        assert!((off[5 * 24 + 11] - off[3]).abs() < 1e-9);
        let used = week(Hours::Work, Presence::Used);
        assert!((0.2..0.4).contains(&used[11]) && used[3] < 1e-9, "{}", used[11]);
    }

    #[test]
    fn desktops_at_home_are_on_for_seven_hours_a_day() {
        let hours = 24.0 * (1.0 - mean(&week(Hours::Home, Presence::Off)));
        assert!((6.3..8.3).contains(&hours), "{hours}");
    }

    #[test]
    fn all_together_are_worth_about_half_of_as_many_that_are_always_there() {
        let free = [Hours::Work, Hours::Home].map(|hours| mean(&week(hours, Presence::Free)));
        let share = (free[0] + free[1]) / 2.0;
        assert!((0.35..0.55).contains(&share), "{free:?}");
    }
}
