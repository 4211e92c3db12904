//! A host's connection to the coordinator: dialling, timeouts and retries.

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::retry::Retry;

use crate::random::SimRng;

/// How long a host waits for a `Welcome`.
const DIAL_TIMEOUT: Span = Span::seconds(30);

/// The state of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Link {
    /// Disconnected.
    None {
        /// The time of the next connection attempt.
        dial_at: Timestamp,
    },
    /// The host has sent `Hello` and is waiting for `Welcome`.
    Dialing {
        /// The time at which the attempt times out.
        until: Timestamp,
    },
    /// Connected.
    Up,
}

#[derive(Debug)]
pub(super) struct Dialer {
    pub(super) link: Link,
    /// The number of the latest connection, starting at 1.
    pub(super) connection: u32,
    retry: Retry,
}

impl Dialer {
    pub(super) fn new(dial_at: Timestamp) -> Self {
        Self { link: Link::None { dial_at }, connection: 0, retry: Retry::default() }
    }

    /// The time of the next connection attempt or timeout.
    pub(super) fn due_at(&self) -> Option<Timestamp> {
        match self.link {
            Link::None { dial_at: at } | Link::Dialing { until: at } => Some(at),
            Link::Up => None,
        }
    }

    pub(super) fn is_closed(&self) -> bool {
        matches!(self.link, Link::None { .. })
    }

    pub(super) fn dial(&mut self, now: Timestamp) {
        self.connection += 1;
        self.link = Link::Dialing { until: now.plus(DIAL_TIMEOUT) };
    }

    pub(super) fn on_welcome(&mut self) {
        self.link = Link::Up;
        self.retry.worked();
    }

    pub(super) fn on_failure(&mut self, rng: &mut SimRng, now: Timestamp) {
        self.link = Link::None { dial_at: now.plus(self.retry.failed(rng)) };
    }
}
