//! The engine's clock: the system time, except that it never runs backwards, and follows a forward
//! jump only once that has lasted.
//!
//! The engine stores deadlines and retry times as instants. If its clock were set back by a day,
//! they would all wait for a day. So after such a step this clock keeps running, a little slower
//! than real time, until the system time has caught up. For the same reason it could not return
//! from a jump that is corrected a moment later.

use crate::base::time::{Span, Timestamp};

/// Speed of the clock while it is ahead of the system time.
const SLEW_PERCENT: u64 = 90;

/// A smaller forward step is followed at once.
const JUMP_MIN: Span = Span::minutes(1);

/// How long a forward jump must last before it is followed.
const CONFIRMATION: Span = Span::minutes(5);

/// Combines the system time with a monotonic clock.
#[derive(Clone, Copy, Debug)]
pub struct SteadyClock {
    /// The last external time that it adopted, and the monotonic time of that.
    anchor: Option<(Timestamp, Span)>,
    /// The monotonic time since which the system time has been far ahead.
    jumped_at: Option<Span>,
    latest: Timestamp,
}

impl SteadyClock {
    /// A clock that adopts its first reading.
    pub const NEW: Self = Self { anchor: None, jumped_at: None, latest: Timestamp(0) };

    /// The time, given both clocks' readings.
    pub fn read(&mut self, system: Timestamp, monotonic: Span) -> Timestamp {
        let (base, since) = *self.anchor.get_or_insert((system, monotonic));
        let elapsed = monotonic.0.saturating_sub(since.0);
        let expected = base.plus(Span(elapsed));
        let slewed = base.plus(Span(elapsed.saturating_mul(SLEW_PERCENT) / 100));
        let has_jumped = system.since(expected) > JUMP_MIN;
        self.jumped_at = has_jumped.then(|| self.jumped_at.unwrap_or(monotonic));
        match self.jumped_at {
            Some(at) if monotonic < at.plus(CONFIRMATION) => {
                self.latest = self.latest.max(expected)
            }
            _ if slewed >= system => self.latest = self.latest.max(slewed),
            Some(_) | None => self.advance_to(system, monotonic),
        }
        self.latest
    }

    /// Continues from `time`, unless it has passed.
    pub fn advance_to(&mut self, time: Timestamp, monotonic: Span) {
        if time >= self.latest {
            *self = Self { anchor: Some((time, monotonic)), jumped_at: None, latest: time };
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const YEAR: u64 = 365 * 86_400_000;

    fn times<const N: usize>(readings: [(u64, u64); N]) -> [u64; N] {
        let mut clock = SteadyClock::NEW;
        readings.map(|(monotonic, system)| clock.read(Timestamp(system), Span(monotonic)).0)
    }

    #[test]
    fn follows_forward_steps_and_slews_after_backward_steps() {
        let readings = [(0, 1_000), (100, 9_000), (200, 8_100), (1_100, 9_000), (20_100, 28_000)];
        assert_eq!(times(readings), [1_000, 9_000, 9_090, 9_900, 28_000]);
    }

    #[test]
    fn short_jump_is_ignored() {
        let readings = [(0, 1_000), (10, YEAR), (5_000, YEAR + 5_000), (6_000, 7_000)];
        assert_eq!(times(readings), [1_000, 1_010, 6_000, 7_000]);
    }

    #[test]
    fn lasting_jump_is_followed() {
        let readings = [(0, 0), (1, YEAR), (300_000, YEAR + 299_999), (300_001, YEAR + 300_000)];
        assert_eq!(times(readings), [0, 1, 300_000, YEAR + 300_000]);
    }

    #[test]
    fn recovers_at_once_from_a_backward_jump() {
        let readings = [(0, YEAR), (10_000, 0), (1_000_000, YEAR + 1_000_000)];
        assert_eq!(times(readings), [YEAR, YEAR + 9_000, YEAR + 1_000_000]);
    }
}
