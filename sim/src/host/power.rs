//! When a machine is on, and when its owner uses it.

use manyhands_core::base::time::{Span, Timestamp};

use super::context::Context;
use crate::chance::Chance;
use crate::hours::Presence;

/// After the end of every run.
pub(super) const NEVER: Timestamp = Timestamp(u64::MAX);

/// The state of a machine.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Power {
    /// It is on and may compute.
    On {
        /// Until when.
        until: Timestamp,
    },
    /// It is on, and its owner uses it.
    Paused {
        /// Until when.
        until: Timestamp,
    },
    /// It is off, or has not joined yet.
    Off {
        /// Until when.
        until: Timestamp,
    },
    /// It never comes back.
    Gone,
}

impl Power {
    /// Whether it is on.
    #[must_use]
    pub fn is_on(self) -> bool {
        matches!(self, Self::On { .. } | Self::Paused { .. })
    }

    /// When the state changes.
    pub(super) fn until(self) -> Timestamp {
        match self {
            Self::On { until } | Self::Paused { until } | Self::Off { until } => until,
            Self::Gone => NEVER,
        }
    }

    /// The state that follows this one: by the machine's calendar, or else by chance.
    pub(super) fn next(
        self,
        leaves_at: Timestamp,
        chance: &mut Chance,
        cx: &mut Context<'_>,
    ) -> Self {
        if cx.population.hours.is_some() {
            return match cx.calendars.at(cx.place, cx.now).unwrap_or((Presence::Free, NEVER)) {
                (Presence::Off, _) if leaves_at <= cx.now => Self::Gone,
                (Presence::Off, until) => Self::Off { until },
                (Presence::Free, until) => Self::On { until },
                (Presence::Used, until) => Self::Paused { until },
            };
        }
        if !self.is_on() {
            let session = cx.population.online.map(|mean| chance.wait(mean.span()));
            let until = session.filter(|_| !cx.is_calm).map_or(NEVER, |it| cx.now.plus(it));
            Self::On { until: until.min(leaves_at) }
        } else if leaves_at <= cx.now {
            Self::Gone
        } else {
            let away = cx.population.offline.map_or(Span::ZERO, |mean| chance.wait(mean.span()));
            Self::Off { until: cx.now.plus(away) }
        }
    }
}
