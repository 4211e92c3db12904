//! The power state of a simulated machine, and its transitions.

use manyhands_core::base::time::{Span, Timestamp};

use super::context::Context;
use crate::calendar::Presence;
use crate::random::SimRng;

/// A time after the end of every run.
pub(super) const NEVER: Timestamp = Timestamp(u64::MAX);

/// The state of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Power {
    /// Switched on and free to compute.
    On {
        /// The time of the next transition.
        until: Timestamp,
    },
    /// Switched on, but in use by its owner.
    Paused {
        /// The time of the next transition.
        until: Timestamp,
    },
    /// Switched off, or not yet joined.
    Off {
        /// The time of the next transition.
        until: Timestamp,
    },
    /// The host has left the grid permanently.
    Gone,
}

impl Power {
    /// Whether the machine is switched on.
    #[must_use]
    pub fn is_on(self) -> bool {
        matches!(self, Self::On { .. } | Self::Paused { .. })
    }

    /// The time of the next transition.
    pub(super) fn until(self) -> Timestamp {
        match self {
            Self::On { until } | Self::Paused { until } | Self::Off { until } => until,
            Self::Gone => NEVER,
        }
    }

    /// The next state, taken from the machine's calendar if it has one, or else drawn at random.
    pub(super) fn next(self, leaves_at: Timestamp, rng: &mut SimRng, cx: &mut Context<'_>) -> Self {
        if cx.population.hours.is_some() {
            return match cx.calendars.at(cx.host_index(), cx.now).unwrap_or((Presence::Free, NEVER))
            {
                (Presence::Off, _) if leaves_at <= cx.now => Self::Gone,
                (Presence::Off, until) => Self::Off { until },
                (Presence::Free, until) => Self::On { until },
                (Presence::Used, until) => Self::Paused { until },
            };
        }
        if !self.is_on() {
            let uptime = cx.population.online.map(|mean| rng.exponential(mean.span()));
            let until =
                uptime.filter(|_| cx.faults_enabled()).map_or(NEVER, |span| cx.now.plus(span));
            Self::On { until: until.min(leaves_at) }
        } else if leaves_at <= cx.now {
            Self::Gone
        } else {
            let off_for = cx.population.offline.map_or(Span::ZERO, |it| rng.exponential(it.span()));
            Self::Off { until: cx.now.plus(off_for) }
        }
    }
}
