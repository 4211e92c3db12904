//! Accounts: the hosts that one person has linked. `engine/QUORUM.md` states the rules.

use crate::base::id::{HostId, VolunteerId};
use crate::base::time::Timestamp;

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
    /// No host can be linked before this time, because a suspended one was erased.
    pub locked_until: Timestamp,
}

impl LinkedAccount {
    pub(crate) fn of(volunteers: Vec<VolunteerId>) -> Box<Self> {
        Box::new(Self { volunteers, banned: Vec::new(), locked_until: Timestamp(0) })
    }
}
