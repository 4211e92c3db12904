//! Prevents flapping: restrictions apply immediately, but are lifted only after a delay.

use crate::base::time::Span;

/// Minimum delay between a restriction and resuming.
const DELAY_MIN: Span = Span::seconds(30);

/// The shorter delay after yielding to other programs, so that a brief burst costs little.
const LOAD_DELAY: Span = Span::seconds(2);

/// Maximum delay after the last restriction.
pub(super) const DELAY_MAX: Span = Span::minutes(8);

/// A restriction that recurs this soon after resuming counts as flapping.
const FLAP_WINDOW: Span = Span::minutes(10);

/// The flap window for other programs' load. It is short, to tolerate a burst every minute.
const LOAD_FLAP_WINDOW: Span = Span::seconds(5);

/// How long to wait before lifting a restriction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct ResumeDelay {
    minimum: Span,
    /// Whether the delay doubles on flapping. Set for restrictions that our own programs may cause,
    /// which tend to recur when they resume.
    doubles: bool,
    flap_window: Span,
}

impl ResumeDelay {
    /// The delay for all causes except other programs' load.
    pub(super) const fn standard(doubles: bool) -> Self {
        Self { minimum: DELAY_MIN, doubles, flap_window: FLAP_WINDOW }
    }

    /// The delay if other programs' load is the only cause.
    pub(super) const fn for_load() -> Self {
        Self { minimum: LOAD_DELAY, doubles: true, flap_window: LOAD_FLAP_WINDOW }
    }
}

/// An allowed amount of computing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Capacity {
    /// Concurrent programs.
    pub(super) slots: u32,
    /// Duty cycle.
    pub(super) cpu_percent: u8,
}

/// Delays increases of the granted capacity.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Debouncer {
    granted: Option<Capacity>,
    /// The uptime before which the capacity does not increase.
    until: Span,
    increased_at: Option<Span>,
    /// Consecutive times that the restriction has flapped.
    doublings: u32,
}

impl Capacity {
    /// The field-wise minimum.
    pub(super) fn min(self, other: Self) -> Self {
        Self {
            slots: self.slots.min(other.slots),
            cpu_percent: self.cpu_percent.min(other.cpu_percent),
        }
    }
}

impl Debouncer {
    /// Returns the capacity to grant now, at most `target`. A decrease starts the delay `delay`.
    pub(super) fn grant(&mut self, uptime: Span, target: Capacity, delay: ResumeDelay) -> Capacity {
        let before = self.granted.unwrap_or(target);
        let minimum = before.min(target);
        if minimum != before {
            self.start_delay(uptime, delay);
        }
        let granted = if uptime >= self.until { target } else { minimum };
        if granted.slots > before.slots || granted.cpu_percent > before.cpu_percent {
            self.increased_at = Some(uptime);
        }
        self.granted = Some(granted);
        granted
    }

    fn start_delay(
        &mut self,
        uptime: Span,
        ResumeDelay { minimum, doubles, flap_window }: ResumeDelay,
    ) {
        let delay = if doubles {
            let elapsed = self.increased_at.map(|increased_at| uptime.minus(increased_at));
            let is_flapping = elapsed.is_some_and(|elapsed| elapsed < flap_window);
            let delay = minimum.doubled(if is_flapping { self.doublings } else { 0 }, DELAY_MAX);
            self.doublings = if is_flapping { (self.doublings + 1).min(16) } else { 1 };
            delay
        } else {
            minimum
        };
        self.until = self.until.max(uptime.plus(delay));
    }

    pub(super) fn cancel(&mut self) {
        (self.until, self.doublings) = (Span::ZERO, 0);
    }

    pub(super) fn remaining(&self, uptime: Span) -> Span {
        self.until.minus(uptime)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALL: Capacity = Capacity { slots: 4, cpu_percent: 100 };
    const NONE: Capacity = Capacity { slots: 0, cpu_percent: 100 };
    const EXTERNAL: ResumeDelay = ResumeDelay::standard(false);
    const SELF_INDUCED: ResumeDelay = ResumeDelay::standard(true);
    const LOAD: ResumeDelay = ResumeDelay::for_load();

    /// Requests full capacity every second from `from` on, and returns when it was granted.
    fn resume_time(debouncer: &mut Debouncer, from: u64) -> u64 {
        let granted =
            |second: &u64| debouncer.grant(Span(second * 1_000), ALL, SELF_INDUCED) == ALL;
        (from..from + 3_600).find(granted).unwrap()
    }

    #[test]
    fn first_grant_is_immediate_and_later_ones_are_delayed() {
        let mut debouncer = Debouncer::default();
        assert_eq!(debouncer.grant(Span(5), ALL, EXTERNAL), ALL);
        assert_eq!(debouncer.grant(Span::seconds(10), NONE, EXTERNAL), NONE);
        assert_eq!(resume_time(&mut debouncer, 11), 40);
    }

    #[test]
    fn self_induced_restriction_doubles_the_delay() {
        let mut debouncer = Debouncer::default();
        debouncer.grant(Span::ZERO, ALL, SELF_INDUCED);
        let mut delays = Vec::new();
        let mut now = 3_600;
        for _ in 0..7 {
            debouncer.grant(Span(now * 1_000), NONE, SELF_INDUCED);
            let resumed_at = resume_time(&mut debouncer, now + 1);
            delays.push(resumed_at - now);
            now = resumed_at + 60;
        }
        assert_eq!(delays, [30, 60, 120, 240, 480, 480, 480]);
        now += 600;
        debouncer.grant(Span(now * 1_000), NONE, SELF_INDUCED);
        assert_eq!(resume_time(&mut debouncer, now + 1) - now, 30, "stable for ten minutes");
    }

    #[test]
    fn load_delay_starts_at_two_seconds_and_doubles() {
        let mut debouncer = Debouncer::default();
        debouncer.grant(Span::ZERO, ALL, LOAD);
        let mut delays = Vec::new();
        let mut now = 3_600;
        for run_seconds in [3, 3, 3, 30] {
            debouncer.grant(Span(now * 1_000), NONE, LOAD);
            let resumed_at = resume_time(&mut debouncer, now + 1);
            delays.push(resumed_at - now);
            now = resumed_at + run_seconds;
        }
        assert_eq!(delays, [2, 4, 8, 16]);
        debouncer.grant(Span(now * 1_000), NONE, LOAD);
        assert_eq!(resume_time(&mut debouncer, now + 1) - now, 2, "stable for half a minute");
    }

    #[test]
    fn external_restriction_does_not_double_the_delay() {
        let mut debouncer = Debouncer::default();
        debouncer.grant(Span::ZERO, ALL, EXTERNAL);
        for now in [100, 200, 300] {
            debouncer.grant(Span::seconds(now), NONE, EXTERNAL);
            assert_eq!(resume_time(&mut debouncer, u64::from(now) + 1) - u64::from(now), 30);
        }
    }

    #[test]
    fn slots_and_duty_cycle_are_restricted_independently() {
        let mut debouncer = Debouncer::default();
        debouncer.grant(Span::ZERO, ALL, EXTERNAL);
        let slow = Capacity { slots: 4, cpu_percent: 50 };
        assert_eq!(debouncer.grant(Span::seconds(1), slow, EXTERNAL), slow);
        let few = Capacity { slots: 1, cpu_percent: 100 };
        let both = Capacity { slots: 1, cpu_percent: 50 };
        assert_eq!(debouncer.grant(Span::seconds(2), few, EXTERNAL), both);
        debouncer.cancel();
        assert_eq!(debouncer.grant(Span::seconds(3), few, EXTERNAL), few);
    }
}
