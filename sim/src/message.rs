//! What hosts and the coordinator say to each other: the messages of the wire, without its bytes.

use manyhands_core::base::id::HostId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Span;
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
