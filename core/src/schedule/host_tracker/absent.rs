//! Workers that are not connected, ordered by how likely they are to return.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use crate::base::id::HostId;
use crate::base::time::Timestamp;
use crate::host::Host;

/// A worker that was a member for some time is expected back within that much time. So a lab
/// machine that is off for the weekend outranks any number of one-hour cluster pilot jobs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Absent {
    expected_until: BTreeMap<HostId, Timestamp>,
    ranked: BTreeSet<(Reverse<Timestamp>, HostId)>,
}

impl Absent {
    /// Adds or updates a host. Browser tabs are skipped, as no decision waits for a closed tab.
    pub(super) fn insert(&mut self, host: &Host) {
        self.remove(host.id);
        if !host.capabilities.is_browser() {
            let until = host.seen_at.plus(host.seen_at.since(host.enrolled_at));
            self.expected_until.insert(host.id, until);
            self.ranked.insert((Reverse(until), host.id));
        }
    }

    pub(super) fn remove(&mut self, host: HostId) {
        if let Some(until) = self.expected_until.remove(&host) {
            self.ranked.remove(&(Reverse(until), host));
        }
    }

    pub(super) fn iter(&self) -> impl ExactSizeIterator<Item = HostId> {
        self.ranked.iter().map(|(_, host)| *host)
    }
}
