//! Decides how many leases to request: enough that no slot waits for the network, but not so many
//! that units queue here while other hosts are idle.

use crate::base::time::Span;
use crate::host::availability::{ALWAYS_PPM, AvailabilityForecast};

/// Maximum leases that a worker holds, however short its units are.
pub const HELD_MAX: usize = 512;

/// Run time to keep queued behind each slot.
pub const BUFFER_MS: Span = Span::seconds(10);

/// An intermittently available machine queues no unit that would wait longer than this.
pub const STORED_MS_MAX: Span = Span::minutes(30);

/// The worker state from which [`wanted`] computes the size of a lease request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Situation {
    /// Replicas that may run concurrently now; 0 while the worker is paused.
    pub slots: usize,
    /// Leases held, running or queued.
    pub held: usize,
    /// Average run time of a replica on this host.
    pub run_time: RunTime,
    /// Round-trip time of a request.
    pub round_trip: Span,
    /// The forecast from [`Availability`](super::availability::Availability).
    pub outlook: AvailabilityForecast,
}

/// How long a replica takes on this host: a moving average of the last few.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunTime {
    average_ms: Option<u64>,
}

impl RunTime {
    /// The average; none until the first replica has ended.
    #[must_use]
    pub fn average(&self) -> Option<Span> {
        self.average_ms.map(Span)
    }

    /// Records a replica's run time.
    pub fn note(&mut self, span: Span) {
        let average = self.average_ms.map_or(span.0, |old| old - old / 4 + span.0 / 4);
        self.average_ms = Some(average);
    }
}

/// The number of leases to request now, possibly 0.
///
/// The target is one running replica per slot, plus [`BUFFER_MS`] or two round trips of queued
/// work, whichever is more. Until a run time is known, one unit is queued per slot. An intermittent
/// machine queues nothing that would wait over half an hour or past its expected shutdown, since
/// another host could compute it meanwhile. Batches are cheaper for the coordinator, so a request
/// is made only if a quarter of the target is missing or a slot is about to idle.
#[must_use]
pub fn wanted(situation: &Situation) -> u16 {
    let Situation { slots, held, .. } = *situation;
    let target = target(situation);
    let missing = target.saturating_sub(held);
    let is_urgent = held < slots.saturating_mul(2).min(target);
    if missing == 0 || (missing < target / 4 && !is_urgent) {
        return 0;
    }
    u16::try_from(missing).unwrap_or(u16::MAX)
}

/// Whether the worker holds far more leases than its slots need, and should return its queue.
#[must_use]
pub(crate) fn has_surplus(situation: &Situation) -> bool {
    situation.held > target(situation).saturating_mul(2)
}

fn target(situation: &Situation) -> usize {
    let Situation { slots, run_time, round_trip, outlook: forecast, .. } = *situation;
    let buffer_ms = BUFFER_MS.0.max(round_trip.0.saturating_mul(2));
    let queued_per_slot = match run_time.average_ms {
        None => 1,
        Some(average_ms) if waits_too_long(average_ms, forecast.available_ppm) => 0,
        Some(average_ms) => {
            let average_ms = average_ms.max(1);
            let fits_in = |session: Span| (session.0 / average_ms).saturating_sub(1);
            buffer_ms.div_ceil(average_ms).min(forecast.median_session().map_or(u64::MAX, fits_in))
        }
    };
    let queued_per_slot = usize::try_from(queued_per_slot).unwrap_or(HELD_MAX);
    slots.saturating_mul(queued_per_slot.saturating_add(1)).min(HELD_MAX)
}

/// Whether a unit queued behind one of average length would wait too long, given the machine's
/// downtime.
fn waits_too_long(average_ms: u64, available_ppm: u32) -> bool {
    let is_mostly_available = available_ppm > ALWAYS_PPM / 10 * 9;
    let wall_ms =
        u128::from(average_ms) * u128::from(ALWAYS_PPM) / u128::from(available_ppm.max(1));
    !is_mostly_available && wall_ms > u128::from(STORED_MS_MAX.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(slots: usize, held: usize, run_ms: Option<u64>, expected: u16) {
        let run_time = RunTime { average_ms: run_ms };
        let round_trip = Span(50);
        let availability = AvailabilityForecast::ALWAYS;
        let situation = Situation { slots, held, run_time, round_trip, outlook: availability };
        assert_eq!(wanted(&situation), expected, "{situation:?}");
    }

    #[test]
    fn queues_one_per_slot_without_a_run_time() {
        check(4, 0, None, 8);
        check(4, 8, None, 0);
    }

    #[test]
    fn more_than_twice_the_target_is_a_surplus() {
        let is_surplus = |held, average_ms| {
            let run_time = RunTime { average_ms };
            let availability = AvailabilityForecast::ALWAYS;
            has_surplus(&Situation {
                slots: 2,
                held,
                run_time,
                round_trip: Span::ZERO,
                outlook: availability,
            })
        };
        assert_eq!([is_surplus(8, None), is_surplus(9, None)], [false, true]);
        assert!(!is_surplus(32, Some(1_000)), "short units need a long queue");
    }

    #[test]
    fn long_units_are_not_hoarded() {
        check(4, 0, Some(3_600_000), 8);
        check(4, 7, Some(3_600_000), 1);
        check(4, 8, Some(3_600_000), 0);
    }

    #[test]
    fn short_units_are_fetched_in_batches() {
        check(2, 0, Some(1_000), 22);
        check(2, 20, Some(1_000), 0);
        check(2, 17, Some(1_000), 5);
        check(2, 0, Some(0), 512);
        check(2, 400, Some(0), 0);
        check(2, 384, Some(0), 128);
    }

    #[test]
    fn without_slots_nothing_is_fetched() {
        check(0, 0, Some(1_000), 0);
        check(0, 9, None, 0);
    }

    #[test]
    fn slow_network_needs_a_larger_buffer() {
        let run_time = RunTime { average_ms: Some(Span::seconds(10).0) };
        let round_trip = Span::seconds(20);
        let availability = AvailabilityForecast::ALWAYS;
        assert_eq!(
            wanted(&Situation { slots: 1, held: 0, run_time, round_trip, outlook: availability }),
            5
        );
    }

    #[test]
    fn intermittent_host_queues_no_long_units() {
        let request_size = |minutes, available_ppm| {
            let run_time = RunTime { average_ms: Some(Span::minutes(minutes).0) };
            let round_trip = Span::ZERO;
            let availability = AvailabilityForecast { available_ppm, stretch: None };
            wanted(&Situation { slots: 4, held: 0, run_time, round_trip, outlook: availability })
        };
        assert_eq!(request_size(240, ALWAYS_PPM), 8);
        assert_eq!(request_size(240, 950_000), 8, "almost always available");
        assert_eq!(request_size(240, 500_000), 4);
        assert_eq!(request_size(16, 500_000), 4, "16 minutes at 50 % take 32");
        assert_eq!(request_size(15, 500_000), 8);
        assert_eq!(request_size(1, 0), 4, "never available");
    }

    #[test]
    fn queue_is_limited_by_the_expected_uptime() {
        let request_size = |minutes| {
            let run_time = RunTime { average_ms: Some(Span::seconds(2).0) };
            let availability =
                AvailabilityForecast { stretch: Some(minutes), ..AvailabilityForecast::ALWAYS };
            wanted(&Situation {
                slots: 1,
                held: 0,
                run_time,
                round_trip: Span::ZERO,
                outlook: availability,
            })
        };
        assert_eq!(request_size(Span::minutes(5)), 6);
        assert_eq!(request_size(Span::seconds(7)), 3);
        assert_eq!(request_size(Span::seconds(1)), 1, "a slot is always filled");
    }

    #[test]
    fn average_follows_recent_runs() {
        let mut run_time = RunTime::default();
        run_time.note(Span(1_000));
        for _ in 0..30 {
            run_time.note(Span(100));
        }
        let average_ms = run_time.average_ms.unwrap();
        assert!((100..110).contains(&average_ms), "{average_ms}");
    }
}
