//! Names for variants without fields. A constant works in patterns too, but matches a reference
//! only as `&Type::NAME`.

use crate::api::command::Command;
use crate::api::reply::{Idle, Reply};
use crate::credit::ledger::Kind;
use crate::internal::{AdminRole, CheckKind};
use crate::peer::address::Reach;
use crate::peer::table::Rejection;
use crate::peer::tracker::Unregistered;
use crate::swarm::{Effect, Fault};
use crate::trust::bisect::Finding;
use crate::worker::governor::reason::Reason;
use crate::worker::governor::{Memory, Stop};

impl Command {
    /// Lists the connected hosts and those that are likely to return.
    pub const LIST_HOSTS: Self = Self::Roster;
}

impl Reply {
    /// Acknowledges a command that has no result.
    pub const ACK: Self = Self::Noted;
}

impl Idle {
    /// The scientists have reached their quota of units in progress.
    pub const AT_QUOTA: Self = Self::Bounded;

    /// Every open job is paused.
    pub const JOBS_ON_HOLD: Self = Self::Held;

    /// The host has enough work queued for the next few seconds.
    pub const QUEUE_FULL: Self = Self::Served;

    /// The search stopped early, and continues with the next request.
    pub const SEARCH_INCOMPLETE: Self = Self::NotAllSeen;
}

impl AdminRole {
    /// May view hosts, scientists, invites and the audit log.
    pub const VIEWER: Self = Self::Look;

    /// May also manage hosts, scientists, invites and all jobs.
    pub const OPERATOR: Self = Self::Operate;

    /// May also assign roles and read all results.
    pub const OWNER: Self = Self::Own;
}

impl Kind {
    /// The host's grant for this replica is revoked.
    pub const REVOCATION: Self = Self::TakeBack;
}

impl CheckKind {
    /// A second host recomputes the unit, because a host on probation contradicted the result, a
    /// vote was lost, or the unit was self-assigned.
    pub const RECHECK: Self = Self::Second;
}

impl Finding {
    /// The party was not proved wrong.
    pub const NOT_REFUTED: Self = Self::Stands;

    /// The party did not respond in time.
    pub const TIMED_OUT: Self = Self::Silent;
}

impl Reach {
    /// A private network or carrier-grade NAT.
    pub const PRIVATE: Self = Self::Site;

    /// The internet.
    pub const PUBLIC: Self = Self::World;
}

impl Rejection {
    pub(crate) const LOCAL_ADDRESS: Self = Self::TooNear;
}

impl Unregistered {
    /// A remote host tried to register a private or loopback address.
    pub const LOCAL_ADDRESS: Self = Self::TooNear;
}

impl Effect {
    /// Look for more neighbours.
    pub const FIND_PEERS: Self = Self::Seek;
}

impl Fault {
    /// The peer sent an invalid message.
    pub const PROTOCOL_VIOLATION: Self = Self::Nonsense;
}

impl Reason {
    /// User activity cannot be detected, so the machine counts as in use.
    pub const ACTIVITY_UNKNOWN: Self = Self::Untold;

    /// The coordinator cannot be reached.
    pub const COORDINATOR_UNREACHABLE: Self = Self::Away;
}

impl Stop {
    /// Allow a few seconds for a checkpoint first.
    pub const AFTER_CHECKPOINT: Self = Self::Saved;
}

impl Memory {
    /// After a long pause, programs with a checkpoint release their memory.
    pub const RELEASE_CHECKPOINTED: Self = Self::OfSaved;

    /// Under memory pressure, all programs release their memory, even if they must then restart.
    pub const RELEASE_ALL: Self = Self::OfAll;

    /// Programs stay in memory, and can resume immediately.
    pub const KEEP_ALL: Self = Self::Kept;
}
