//! Status and control of a running worker.
//!
//! Clients connect to a socket in the data folder that only the machine's owner can open. A client
//! sends a one-line [`Request`] and reads a text response until the connection closes. A `watch`
//! request instead yields one [`Snapshot`] per line, once a second.

mod handle;
mod request;
pub mod snapshot;
mod socket;

use std::path::Path;

use crate::state_files::{RemoteState, StateFiles};
use manyhands_core::base::id::ReplicaId;
use manyhands_core::worker::governor::reason::Reason;
#[doc(hidden)]
pub use {GovernorStatus as Governed, SnapshotStream as Watched, socket::call as ask};

pub(crate) use self::handle::{AgentCall, AgentHandle, AgentRequest, Media, Snapshots};
pub use self::request::{DAYS_MAX, Request, RequestError, SNOOZE_MAX};
pub use self::snapshot::Snapshot;
pub(crate) use self::socket::Socket;
pub use self::socket::{ControlError, SnapshotStream, call, watch};

/// Allows or forbids remote control for the worker that next starts in this data folder. A running
/// worker needs [`Request::Remote`] instead.
pub fn allow_remote(folder: &Path, is_allowed: bool) {
    let state = if is_allowed { RemoteState::On } else { RemoteState::Off };
    StateFiles::new(folder.to_owned()).write_remote(state);
}

/// A worker's current state, as published to the process that runs it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// The projects' coordinators: those of the settings in their order, and then any others.
    pub coordinators: Vec<CoordinatorStatus>,
    /// The replica in each slot, if any.
    pub slots: Vec<Option<Running>>,
    /// The number of leases that wait for a slot.
    pub waiting: usize,
    /// Reports that coordinators have acknowledged since the start.
    pub reported: u64,
    /// Credit that was granted since the start, in millionths.
    pub credit_micro: u64,
    /// Whether the worker is shutting down.
    pub draining: bool,
    /// The governor's current decision.
    pub governed: GovernorStatus,
}

/// The connection to one project's coordinator.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CoordinatorStatus {
    /// Whether the stream is open.
    pub connected: bool,
    /// The address of the last connection; empty before the first.
    pub place: String,
    /// The coordinator's reason for temporarily refusing work to this host.
    pub refused: Option<String>,
    /// Any other reason why the worker is not connected.
    pub away: Option<String>,
    /// The project's name for display.
    pub name: String,
    /// Whether the machine works for the project.
    pub state: snapshot::ProjectState,
    /// The operator's message, if the project has ended.
    pub farewell: Option<String>,
}

/// The governor's current decision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct GovernorStatus {
    /// How many programs may run concurrently; 0 means paused.
    pub slots: u32,
    /// Why no more may run.
    pub reason: Option<Reason>,
    /// The decision as a sentence, from when `slots` or `reason` last changed.
    pub sentence: String,
}

/// The replica that occupies a slot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Running {
    /// The project's index in the settings.
    pub project: usize,
    /// The replica's id.
    pub replica: ReplicaId,
    /// The job's name.
    pub job: String,
    /// Progress in millionths.
    pub progress_ppm: u32,
    /// Whether it is suspended, or checkpointing before a suspension.
    pub stopped: bool,
}
