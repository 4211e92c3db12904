//! A worker's side of the protocol with one coordinator, as a state machine without I/O.
//!
//! The worker drives it with tokio, and the simulator drives it in virtual time. After each
//! [`Protocol::handle`], a driver does the following, and then waits for the next event or for
//! [`Protocol::next_timeout`]:
//!
//! 1. It calls `set_conditions` and `choose_units`.
//! 2. It performs what `poll_action` returns, until that is `None`.
//! 3. It calls `start_run` for each free slot.
//! 4. It sends what `poll_message` returns, while the stream has capacity.
//!
//! The process may die between any two actions; [`Protocol::new`] continues from the spool.

mod action;
mod backoff;
mod checkpoints;
mod event;
mod fetcher;
mod jobs;
mod leases;
mod machine;
mod message;
mod offline;
mod outbox;
mod pipeline;
mod reports;
mod resources;
mod session;
#[cfg(test)]
mod tests;

pub use self::action::{Action, Change, Fetch, Task, TaskId};
pub use self::checkpoints::CheckpointTable;
pub use self::event::{
    Conditions, Config, Event, Failure, FailureKind, Network, Recovered, RunEvent, TaskOutput,
};
pub use self::jobs::JobCache;
pub use self::leases::{Lease, LeaseTable, Phase, Run};
pub use self::machine::Protocol;
pub use self::message::{
    Claim, Grant, Hello, Inbound, JobDescription, Outbound, Report, Want, Welcome, message_tail,
};
pub use self::offline::Peers;
pub use self::resources::Resources;
