//! Defines when two hosts count as independent voters.

use std::collections::BTreeSet;

use crate::base::address_block::AddressBlock;
use crate::base::id::{HostId, VolunteerId};
use crate::host::Host;
use crate::unit::replica::Replica;

/// The volunteer and address block behind a vote. Quorums, audits, disputes and comparisons never
/// count two votes from one party.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Party {
    /// The host's owner.
    pub volunteer: VolunteerId,
    /// The host's public address block; `None` on private networks, which do not link hosts.
    pub block: Option<AddressBlock>,
}

impl Party {
    /// Whether both count as one voter, because they share a volunteer or an address block.
    #[must_use]
    pub fn is_same_party(self, other: Self) -> bool {
        self.volunteer == other.volunteer || self.shares_block_with(other)
    }

    /// Whether both came from the same public block.
    #[must_use]
    pub fn shares_block_with(self, other: Self) -> bool {
        self.block.is_some() && self.block == other.block
    }
}

impl Host {
    /// The host's party at its current address.
    #[must_use]
    pub fn party(&self) -> Party {
        Party { volunteer: self.owner(), block: self.block }
    }

    /// Whether the replica's vote is this host's party's, even if it predates a merge.
    #[must_use]
    pub fn shares_party_with(&self, replica: &Replica) -> bool {
        self.belongs_to(replica.volunteer) || self.party().shares_block_with(replica.party())
    }
}

impl Replica {
    /// The host's party at lease time. It stays fixed if the host moves; otherwise one host could
    /// cast two votes by changing its address.
    #[must_use]
    pub fn party(&self) -> Party {
        Party { volunteer: self.volunteer, block: self.block }
    }
}

/// An upper bound on the number of parties among a set of hosts: the smaller of the numbers of
/// volunteers and of locations. A location is an address block, or a host without one.
///
/// Which volunteer has hosts in which block is ignored, since an attacker can choose that freely.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Parties {
    volunteers: BTreeSet<VolunteerId>,
    blocks: BTreeSet<AddressBlock>,
    private_hosts: BTreeSet<HostId>,
}

impl Parties {
    /// Adds a host.
    pub fn add(&mut self, host: &Host) {
        self.volunteers.insert(host.owner());
        match host.block {
            Some(block) => self.blocks.insert(block),
            None => self.private_hosts.insert(host.id),
        };
    }

    /// The number of parties.
    #[must_use]
    pub fn count(&self) -> usize {
        self.volunteers.len().min(self.blocks.len() + self.private_hosts.len())
    }

    /// The number of volunteers, regardless of location.
    #[must_use]
    pub fn volunteers(&self) -> usize {
        self.volunteers.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::store::conformance::rows;

    fn party(volunteer: u64, block: Option<u8>) -> Party {
        let block = block.map(|last| AddressBlock::V4([198, 51, last]));
        Party { volunteer: VolunteerId(volunteer), block }
    }

    #[test]
    fn hosts_share_party_by_volunteer_or_public_block() {
        let check = |a: Party, b: Party, is_same_party| {
            assert_eq!(a.is_same_party(b), is_same_party, "{a:?} {b:?}");
            assert_eq!(b.is_same_party(a), is_same_party, "{b:?} {a:?}");
        };
        check(party(1, Some(1)), party(1, Some(2)), true);
        check(party(1, Some(1)), party(1, None), true);
        check(party(1, Some(1)), party(2, Some(1)), true);
        check(party(1, Some(1)), party(2, Some(2)), false);
        check(party(1, Some(1)), party(2, None), false);
        check(party(1, None), party(2, None), false);
    }

    #[test]
    fn party_count_is_limited_by_volunteers_and_locations() {
        let mut parties = Parties::default();
        let mut add = |id, volunteer, block| {
            let Party { volunteer, block } = party(volunteer, block);
            parties.add(&Host { volunteer, block, ..rows::host(id, &[]) });
            (parties.count(), parties.volunteers())
        };
        assert_eq!(add(1, 1, Some(1)), (1, 1));
        assert_eq!(add(2, 2, Some(1)), (1, 2));
        assert_eq!(add(3, 3, None), (2, 3));
        assert_eq!(add(4, 4, None), (3, 4));
        assert_eq!(add(5, 1, Some(2)), (4, 4));
        assert_eq!(add(6, 1, Some(3)), (4, 4));
    }
}
