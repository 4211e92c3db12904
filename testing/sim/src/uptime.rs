//! Records when each host was able to compute during a run.

use manyhands_core::base::time::Timestamp;

/// The uptime of each host. It is disabled by default, since a run may have a million hosts.
#[derive(Clone, Debug, Default)]
pub struct UptimeLog {
    is_enabled: bool,
    /// For each host index, the times at which it alternately became available and unavailable.
    transitions: Vec<Vec<Timestamp>>,
}

/// An interval in which a host could compute.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct UptimeInterval {
    /// The host's index.
    pub place: u32,
    /// The start of the interval.
    pub from: Timestamp,
    /// The end of the interval, or the maximum timestamp if the host is still available.
    pub until: Timestamp,
}

impl UptimeLog {
    /// Starts recording.
    pub fn enable(&mut self) {
        self.is_enabled = true;
    }

    /// Records whether a host can compute from `now` on.
    pub(crate) fn record(&mut self, host: u32, can_compute: bool, now: Timestamp) {
        if !self.is_enabled {
            return;
        }
        let index = host as usize;
        if self.transitions.len() <= index {
            self.transitions.resize(index + 1, Vec::new());
        }
        let could_compute = self.transitions[index].len() % 2 == 1;
        if could_compute != can_compute {
            self.transitions[index].push(now);
        }
    }

    /// All intervals, ordered by host and then by time.
    pub fn intervals(&self) -> impl Iterator<Item = UptimeInterval> {
        (0..).zip(&self.transitions).flat_map(|(host, transitions)| {
            transitions.chunks(2).map(move |pair| {
                let until = pair.get(1).copied().unwrap_or(Timestamp(u64::MAX));
                UptimeInterval { place: host, from: pair[0], until }
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn interval_lasts_from_one_transition_to_the_next() {
        let mut log = UptimeLog::default();
        log.record(0, true, Timestamp(1));
        assert_eq!(log.intervals().count(), 0, "the log is disabled");
        log.enable();
        for (time, can_compute) in [(2, false), (3, true), (4, true), (5, false), (6, true)] {
            log.record(1, can_compute, Timestamp(time));
        }
        let intervals: Vec<_> =
            log.intervals().map(|uptime| (uptime.place, uptime.from.0, uptime.until.0)).collect();
        assert_eq!(intervals, [(1, 3, 5), (1, 6, u64::MAX)]);
    }
}
