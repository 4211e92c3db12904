//! What hosts and the coordinator say to each other: the messages of the wire, without its bytes.

use manyhands_core::api::command::{Renewal, ReplicaReport};
use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, ReplicaId, UnitId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
use manyhands_core::host::availability::AvailabilityForecast;
use manyhands_core::worker::protocol::{Hello, Inbound, Outbound};

/// A message on its way. It is lost if the coordinator dies before it arrives, and ignored if the
/// connection to which it belongs has ended.
#[derive(Clone, Debug)]
pub struct Envelope<Message> {
    /// The coordinator's life in which it was sent.
    pub boot: u32,
    /// The host from or to which it goes, by its place.
    pub host: u32,
    /// Which of the host's connections.
    pub connection: u32,
    /// The message.
    pub message: Message,
}

/// From a host to the coordinator.
#[derive(Clone, Debug)]
pub enum Uplink {
    /// Opens a connection.
    Hello {
        /// Who says so.
        key: Key,
        /// What it holds.
        hello: Hello,
    },
    /// A message of the open connection.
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

/// From the coordinator to a host.
#[derive(Clone, Debug)]
pub enum Downlink {
    /// The connection is open.
    Welcome(HostId),
    /// A message of the open connection.
    Message(Inbound),
    /// The connection has ended.
    Closed {
        /// Why.
        why: Ending,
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

/// Why a connection has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// It broke; the host may dial again.
    Lost,
    /// The host is suspended.
    Suspended {
        /// For how long; for good if `None`.
        rest: Option<Span>,
    },
}
