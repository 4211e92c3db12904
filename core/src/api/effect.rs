//! Side effects that the engine's driver performs after a commit.

use crate::base::id::{HostId, JobId, ReplicaId, UnitId};
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// An idempotent action to perform after the commit. An effect that is lost in a crash is either
/// only a hint, or is derived again by [`Engine::recover`](crate::engine::Engine::recover).
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Effect {
    /// Hint: a job has new work for waiting hosts.
    WorkReady {
        /// The job that has work.
        job: JobId,
        /// The approximate number of leases available.
        count: u32,
    },
    /// Hint: a host should request work even if it is busy, usually because an audit or a dispute
    /// question is assigned to it.
    Turn {
        /// The host to prompt.
        host: HostId,
    },
    /// Hint: a host whose last request was cut short may now get more leases.
    Refill {
        /// The host whose request should be repeated.
        host: HostId,
    },
    /// Give the canonical outputs of these units to their job, then send `Command::Assimilate`.
    Assimilate {
        /// At most [`BATCH_MAX`](crate::base::limits::BATCH_MAX) units.
        units: Vec<UnitId>,
    },
    /// Hint: a host should stop these replicas. Otherwise it finds out at its next renewal.
    Abort {
        /// The host that held the leases.
        host: HostId,
        /// The replicas whose leases have ended.
        replicas: Vec<ReplicaId>,
    },
    /// Hint: a host should return any of these replicas that it has not started.
    CallBack {
        /// The host that holds the leases.
        host: HostId,
        /// The recalled replicas.
        replicas: Vec<ReplicaId>,
    },
    /// Close the stream of a host whose data was erased. Its further commands are refused anyway.
    Dismiss {
        /// The erased host.
        host: HostId,
    },
    /// Hint: a host was suspended for reporting wrong results.
    Suspended {
        /// The suspended host.
        host: HostId,
        /// The end of the suspension, or `None` if it is permanent.
        until: Option<Timestamp>,
    },
    /// Hint: a job's status has changed, so its watchers should reload it.
    JobChanged {
        /// The changed job.
        job: JobId,
    },
    /// Hint: a job has ended, so workers can stop preparing for more of its units.
    JobEnded {
        /// The job that ended.
        job: JobId,
    },
    /// Send `Command::Expire` at this time, in addition to any that is already scheduled.
    ExpireAt(Timestamp),
    /// Check the open streams of a key again, since it may have lost a permission. A crash closes
    /// them anyway.
    AccessChanged {
        /// A host's or scientist's key.
        key: Key,
    },
}
