//! The hosts of each group, so that a decision about a group's job reads no other host.

use std::collections::{BTreeMap, BTreeSet};

use crate::base::group::HostGroup;
use crate::base::id::HostId;
use crate::host::Host;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Groups {
    members: BTreeMap<HostGroup, BTreeSet<HostId>>,
    group_of: BTreeMap<HostId, HostGroup>,
}

impl Groups {
    /// Updates the index from a host's row.
    pub(super) fn sync(&mut self, host: &Host) {
        if self.group_of.get(&host.id) == host.group() {
            return;
        }
        if let Some(old) = self.group_of.remove(&host.id)
            && let Some(members) = self.members.get_mut(&old)
        {
            members.remove(&host.id);
            if members.is_empty() {
                self.members.remove(&old);
            }
        }
        if let Some(group) = host.group() {
            self.members.entry(group.clone()).or_default().insert(host.id);
            self.group_of.insert(host.id, group.clone());
        }
    }

    pub(super) fn members(&self, group: &HostGroup) -> impl Iterator<Item = HostId> + Clone {
        self.members.get(group).into_iter().flatten().copied()
    }
}
