//! A BOINC-style policy for requesting leases, as a baseline for the worker's policy.

use manyhands_core::base::time::Span;
use manyhands_core::worker::fetch::HELD_MAX;
use serde::Deserialize;

use super::quantity::Time;

/// A buffer of work that a host keeps filled, as the BOINC client does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WorkBuffer {
    /// The host requests work when it has less than this per slot, or has an idle slot.
    pub least: Time,
    /// The host then fills the buffer to this much above `least`.
    pub more: Time,
    /// The maximum number of units per slot in one request.
    pub at_once: u16,
}

impl WorkBuffer {
    /// The number of units to request, possibly 0, for a host that holds `held` units.
    #[must_use]
    pub fn request_size(self, slots: u16, held: usize, unit_time: Span) -> u16 {
        let (slots, held, unit_ms) = (u64::from(slots), held as u64, unit_time.0.max(1));
        let is_idle = held < slots;
        let buffered_ms = held.saturating_mul(unit_ms) / slots.max(1);
        if buffered_ms >= self.least.span().0 && !is_idle {
            return 0;
        }
        let target_ms = self.least.span().plus(self.more.span()).0;
        let target = target_ms.div_ceil(unit_ms).max(1).saturating_mul(slots);
        let missing = target.min(HELD_MAX as u64).saturating_sub(held);
        let request_max = slots.saturating_mul(self.at_once.into());
        u16::try_from(missing.min(request_max)).unwrap_or(u16::MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn empty_buffer_only_fills_idle_slots() {
        let buffer = WorkBuffer { least: Time::ms(0), more: Time::ms(0), at_once: 1 };
        let request_size = [0, 3, 4, 9].map(|held| buffer.request_size(4, held, Span::minutes(5)));
        assert_eq!(request_size, [4, 1, 0, 0]);
    }

    #[test]
    fn buffer_is_refilled_below_its_minimum() {
        let buffer =
            WorkBuffer { least: Time::ms(3_600_000), more: Time::ms(7_200_000), at_once: 10 };
        let request_size = |held, minutes| buffer.request_size(2, held, Span::minutes(minutes));
        assert_eq!(request_size(0, 30), 12, "three hours for each slot");
        assert_eq!(request_size(3, 30), 9);
        assert_eq!(request_size(4, 30), 0, "an hour for each slot");
        assert_eq!(request_size(0, 1), 20, "limited by the request size");
        assert_eq!(request_size(0, 600), 2, "every slot gets a unit, however long");
        assert_eq!(buffer.request_size(2, HELD_MAX, Span(1)), 0);
    }
}
