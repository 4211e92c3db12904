//! Accounts: the hosts that one person has linked. `engine/QUORUM.md` states the rules.

use crate::base::id::{HostId, VolunteerId};
use crate::base::time::Timestamp;
use crate::host::{Host, HostState};

/// The maximum number of hosts in an account, and of volunteers that were merged into one.
pub const LINKED_MAX: usize = 200;

/// The account that a host belongs to. Each of its hosts has a copy, so that scheduling reads no
/// other row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkedAccount {
    /// The volunteers that turned out to be one person. The first one identifies the account.
    pub volunteers: Vec<VolunteerId>,
    /// The account's hosts that are banned permanently. While there is one, no host gets work.
    pub banned: Vec<HostId>,
    /// No host can be linked before this time, because a suspended or revoked one was erased.
    pub locked_until: Timestamp,
}

impl LinkedAccount {
    pub(crate) fn of(volunteers: Vec<VolunteerId>) -> Box<Self> {
        Box::new(Self { volunteers, banned: Vec::new(), locked_until: Timestamp(0) })
    }
}

impl Host {
    /// The volunteer who owns the host now. [`volunteer`](Self::volunteer) is the one that it
    /// enrolled under, which the ledger keeps using.
    #[must_use]
    pub fn owner(&self) -> VolunteerId {
        self.linked.as_ref().and_then(|it| it.volunteers.first().copied()).unwrap_or(self.volunteer)
    }

    /// Whether `volunteer` is the host's owner, or was merged with them.
    #[must_use]
    pub fn belongs_to(&self, volunteer: VolunteerId) -> bool {
        self.volunteer == volunteer
            || self.linked.as_ref().is_some_and(|it| it.volunteers.contains(&volunteer))
    }

    /// Whether both hosts belong to one person. An erased host knows nothing of later merges.
    #[must_use]
    pub fn has_same_owner(&self, other: &Self) -> bool {
        self.belongs_to(other.volunteer) || other.belongs_to(self.volunteer)
    }

    /// Whether its owner was merged from several volunteers.
    pub(crate) fn has_merged_owner(&self) -> bool {
        self.linked.as_ref().is_some_and(|it| it.volunteers.len() > 1)
    }

    /// Whether it is suspended permanently.
    pub(crate) fn is_banned(&self) -> bool {
        matches!(self.state, HostState::Suspended { until: None, .. })
    }

    /// Another host of the account whose ban extends to this one.
    #[must_use]
    pub fn banned_sibling(&self) -> Option<HostId> {
        self.linked.as_ref()?.banned.first().copied()
    }

    /// The host's account, which is created if it had none.
    pub(crate) fn linked_mut(&mut self) -> &mut LinkedAccount {
        self.linked.get_or_insert_with(|| LinkedAccount::of(vec![self.volunteer]))
    }
}
