//! How a host was admitted, its group, and the changes to its account that can still be undone.

use crate::base::digest::Digest;
use crate::base::group::HostGroup;
use crate::base::id::{HostId, VolunteerId};
use crate::base::time::{Span, Timestamp};

/// How long a change to an account can be undone, if no recovery code confirmed it.
pub const UNDO_PERIOD: Span = Span::hours(7 * 24);

/// The part of a host's row that most hosts of an open grid do not need.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Membership {
    /// The group that its invite or the operator put it in.
    pub group: Option<HostGroup>,
    /// Who let it join.
    pub admission: Admission,
    /// A change that takes effect unless it is undone.
    pub pending: Option<PendingChange>,
}

/// Who let a host join.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Admission {
    /// Open enrolment or the operator did, or an earlier release that kept no record.
    #[default]
    Direct,
    /// It spent a use of the invite with this digest.
    Invite(Digest),
    /// This host vouched for it, as a copy of its data folder.
    Copy(HostId),
    /// Nobody has yet. It gets no work and no data until the operator approves it.
    Awaited,
}

/// A change to an account that can be undone until it is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PendingChange {
    /// When it takes effect.
    pub due_at: Timestamp,
    /// The account that this host's account is merged into. `None` if the host is removed instead:
    /// it then gets no work already, and is erased when the change is due.
    pub merge_into: Option<VolunteerId>,
}

/// An account's first recovery code, while it may be a thief's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FirstCode {
    /// The host that created it. Hosts that joined before this one need not enter the code.
    pub by: HostId,
    /// Until then, the code makes no change final.
    pub until: Timestamp,
}

impl Membership {
    /// The value to store, which is `None` for the default.
    #[must_use]
    pub fn boxed(self) -> Option<Box<Self>> {
        (self != Self::default()).then(|| Box::new(self))
    }
}
