//! How much work hosts ask for that go by a rule of their own.

use manyhands_core::base::time::Span;
use manyhands_core::worker::fetch::HELD_MAX;
use serde::Deserialize;

use super::quantity::Time;

/// A store that a host fills itself, as BOINC's client does. Without one it asks as workers do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stores {
    /// It asks when it has work for less than this, or an idle slot.
    pub least: Time,
    /// Then it asks for so much more than that.
    pub more: Time,
    /// Units that it asks for at once, for each slot.
    pub at_once: u16,
}

impl Stores {
    /// For how many units to ask with so many slots and units, if each takes `each`; 0 for not asking.
    #[must_use]
    pub fn wanted(self, slots: u16, held: usize, each: Span) -> u16 {
        let (slots, held, each_ms) = (u64::from(slots), held as u64, each.0.max(1));
        let is_idle = held < slots;
        let has_ms = held.saturating_mul(each_ms) / slots.max(1);
        if has_ms >= self.least.span().0 && !is_idle {
            return 0;
        }
        let goal_ms = self.least.span().plus(self.more.span()).0;
        let goal = goal_ms.div_ceil(each_ms).max(1).saturating_mul(slots);
        let missing = goal.min(HELD_MAX as u64).saturating_sub(held);
        let at_once = slots.saturating_mul(self.at_once.into());
        u16::try_from(missing.min(at_once)).unwrap_or(u16::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_stores_nothing_fills_idle_slots() {
        let stores = Stores { least: Time::ms(0), more: Time::ms(0), at_once: 1 };
        let wanted = [0, 3, 4, 9].map(|held| stores.wanted(4, held, Span::minutes(5)));
        assert_eq!(wanted, [4, 1, 0, 0]);
    }

    #[test]
    fn a_store_is_filled_when_it_has_run_low() {
        let stores = Stores { least: Time::ms(3_600_000), more: Time::ms(7_200_000), at_once: 10 };
        let wanted = |held, minutes| stores.wanted(2, held, Span::minutes(minutes));
        assert_eq!(wanted(0, 30), 12, "three hours for each slot");
        assert_eq!(wanted(3, 30), 9);
        assert_eq!(wanted(4, 30), 0, "an hour for each slot");
        assert_eq!(wanted(0, 1), 20, "at once");
        assert_eq!(wanted(0, 600), 2, "a slot is filled whatever it takes");
        assert_eq!(stores.wanted(2, HELD_MAX, Span(1)), 0);
    }
}
