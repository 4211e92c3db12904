//! Limits a slot's CPU use by suspending it for part of each period.
//!
//! Periods are short so that neither fans nor other programs notice them. They are staggered across
//! slots so that the machine's load stays even.

use std::time::Duration;

use tokio::sync::watch;
use tokio::time::{Instant, sleep};

/// In each period, a slot runs for its share of the time and is then suspended.
const PERIOD: Duration = Duration::from_millis(100);

/// Offset between neighbouring slots, in percent of a period. It is close to the golden ratio,
/// which spreads any number of slots evenly.
const STAGGER_PERCENT: u32 = 62;

/// The share of the time that a slot may run, from 0 to 100 percent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DutyCycle(u8);

impl DutyCycle {
    pub(super) const FULL: Self = Self(100);
    pub(super) const STOPPED: Self = Self(0);

    pub(super) fn percent(percent: u8) -> Self {
        Self(percent.min(100))
    }

    /// Returns whether a slot runs at `elapsed` after its first period started, and how long that
    /// state lasts.
    fn state_at(self, elapsed: Duration) -> (bool, Duration) {
        let running = PERIOD * u32::from(self.0) / 100;
        // Cannot overflow: the remainder is less than one period.
        let position = u64::try_from(elapsed.as_nanos() % PERIOD.as_nanos()).unwrap_or(0);
        let position = Duration::from_nanos(position);
        match running.checked_sub(position).filter(|remaining| !remaining.is_zero()) {
            Some(remaining) => (true, remaining),
            None => (false, PERIOD.saturating_sub(position)),
        }
    }
}

/// Tells a run when to suspend and resume, according to its duty cycle.
#[derive(Debug)]
pub(super) struct Throttle {
    duty_cycle: watch::Receiver<DutyCycle>,
    /// The start of the first period.
    started_at: Instant,
    is_running: bool,
}

impl Throttle {
    pub(super) fn new(duty_cycle: watch::Receiver<DutyCycle>, slot: usize) -> Self {
        Self { duty_cycle, started_at: Instant::now() + offset(slot), is_running: true }
    }

    /// Resets the state for a new run, which starts unsuspended.
    pub(super) fn reset(&mut self) {
        self.is_running = true;
    }

    /// Waits until the run must resume (`true`) or be suspended (`false`). Cancel-safe.
    pub(super) async fn next_change(&mut self) -> bool {
        loop {
            let duty_cycle = *self.duty_cycle.borrow_and_update();
            let elapsed = Instant::now().saturating_duration_since(self.started_at);
            let (is_running, remaining) = duty_cycle.state_at(elapsed);
            if is_running != self.is_running {
                self.is_running = is_running;
                return is_running;
            }
            let is_partial = !matches!(duty_cycle, DutyCycle::FULL | DutyCycle::STOPPED);
            tokio::select! {
                changed = self.duty_cycle.changed() => if changed.is_err() {
                    // The pool was dropped, so this task is about to be aborted.
                    return std::future::pending().await;
                },
                () = sleep(remaining), if is_partial => {}
            }
        }
    }
}

/// How much later a slot's periods start than those of slot 0.
fn offset(slot: usize) -> Duration {
    let slot = u32::try_from(slot % 1_000).unwrap_or(0);
    PERIOD * (slot * STAGGER_PERCENT % 100) / 100
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slot_runs_for_its_share_of_each_period() {
        let ms = Duration::from_millis;
        let duty_cycle = DutyCycle::percent(30);
        for (elapsed, expected) in [
            (0, (true, ms(30))),
            (29, (true, ms(1))),
            (30, (false, ms(70))),
            (99, (false, ms(1))),
            (100, (true, ms(30))),
            (1_250, (false, ms(50))),
        ] {
            assert_eq!(duty_cycle.state_at(ms(elapsed)), expected, "{elapsed}");
        }
    }

    #[test]
    fn full_and_stopped_never_toggle() {
        for elapsed in (0..200).map(Duration::from_millis) {
            assert!(DutyCycle::FULL.state_at(elapsed).0);
            assert!(!DutyCycle::STOPPED.state_at(elapsed).0);
        }
    }

    #[test]
    fn neighbouring_slots_are_staggered() {
        let offsets = [0, 1, 2, 3].map(|slot| offset(slot).as_millis());
        assert_eq!(offsets, [0, 62, 24, 86]);
    }
}
