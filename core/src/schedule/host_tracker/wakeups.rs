//! Timers that make a host repeat its lease request when withheld work becomes available to it.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::id::HostId;
use crate::base::time::Timestamp;

/// The earliest wakeup of each host. A restart can lose them, since all hosts then send requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Wakeups {
    by_host: BTreeMap<HostId, Timestamp>,
    by_time: BTreeSet<(Timestamp, HostId)>,
}

impl Wakeups {
    /// Schedules a wakeup, unless the host has an earlier one.
    pub(crate) fn schedule(&mut self, host: HostId, at: Timestamp) {
        let earliest = self.by_host.entry(host).or_insert(at);
        self.by_time.remove(&(*earliest, host));
        *earliest = at.min(*earliest);
        self.by_time.insert((*earliest, host));
    }

    pub(crate) fn next_at(&self) -> Option<Timestamp> {
        self.by_time.first().map(|(at, _)| *at)
    }

    /// Removes and returns a host whose wakeup is due.
    pub(crate) fn pop_due(&mut self, now: Timestamp) -> Option<HostId> {
        self.next_at().filter(|at| *at <= now)?;
        let (_, host) = self.by_time.pop_first()?;
        self.by_host.remove(&host);
        Some(host)
    }
}
