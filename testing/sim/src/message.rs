//! The messages between simulated hosts and the coordinator, which are never serialised.

use manyhands_core::api::command::{Renewal, ReplicaReport};
use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, ReplicaId, UnitId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::worker::protocol::{Hello, Inbound, Outbound};

#[doc(hidden)]
pub use crate::compat::Ending;

/// A message in transit. It is lost if the coordinator crashes before it arrives, and ignored if
/// its connection has ended.
#[derive(Clone, Debug)]
pub struct Envelope<Message> {
    /// The coordinator's boot number when the message was sent.
    pub boot: u32,
    /// The index of the host that sends or receives the message.
    pub host: u32,
    /// The host's connection number.
    pub connection: u32,
    /// The payload.
    pub message: Message,
}

/// A message from a host to the coordinator.
#[derive(Clone, Debug)]
pub enum Uplink {
    /// Opens a connection.
    Hello {
        /// The host's identity.
        key: Key,
        /// The leases and claims that the host holds.
        hello: Hello,
    },
    /// A protocol message on an open connection.
    Message(Outbound),
    /// Closes the connection.
    Bye,
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    Want(u16, AvailabilityForecast),
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    Slots(u16),
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    Renew(Vec<Renewal>),
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    Claim { job: JobId, units: Vec<(u32, Digest)> },
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    Reports(Vec<ReplicaReport>),
}

/// A message from the coordinator to a host.
#[derive(Clone, Debug)]
pub enum Downlink {
    /// Accepts the connection, and gives the host its ID.
    Welcome(HostId),
    /// A protocol message on an open connection.
    Message(Inbound),
    /// The connection has ended.
    Closed {
        /// The reason for closing.
        why: CloseReason,
    },
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    Leases(Vec<LeaseGrant>),
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    Claimed { grants: Vec<LeaseGrant>, taken: Vec<UnitId> },
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    #[expect(deprecated, reason = "the variant is deprecated with its type")]
    Acknowledged(Vec<Acknowledged>),
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    Abort(Vec<ReplicaId>),
    #[deprecated(note = "the simulator ignores it; use `Message`")]
    #[doc(hidden)]
    CallBack(Vec<ReplicaId>),
}

#[deprecated(note = "use `Inbound::Acknowledged` of `manyhands_core::worker::protocol`")]
#[doc(hidden)]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Acknowledged {
    pub replica: ReplicaId,
    pub counts: bool,
}

/// The reason why a connection ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CloseReason {
    /// The connection broke, and the host may reconnect.
    Lost,
    /// The host is suspended.
    Suspended {
        /// The length of the suspension, or `None` if it is permanent.
        rest: Option<Span>,
    },
}
