//! A deterministic simulator for a Manyhands grid.
//!
//! It runs the real engine and the real worker state machine, and simulates time, the network,
//! disks and slots. One thread handles one event at a time, so a run is a function of its
//! [`scenario`] and its seed, and any failure can be reproduced.
//!
//! ```text
//! scenario + seed ──► world ──► report
//!                       │ event: the queue of pending events
//!                       ├ coordinator: drives core::engine
//!                       ├ host: drives core::worker::protocol (ring: attackers' shared state)
//!                       ├ network: delays, loses and duplicates messages
//!                       └ checker: checks the store's invariants during the run
//! ```
//!
//! The core has no code for simulation: it is driven exactly as in production.

pub mod calendar;
pub mod catalogue;
pub mod checker;
pub mod clusters;
#[doc(hidden)]
mod compat;
pub mod coordinator;
pub mod event;
pub mod gossip;
pub mod guesser;
pub mod host;
pub mod intermittent;
pub mod internal;
pub mod interval;
pub mod liveness;
pub mod message;
pub mod model;
pub mod network;
pub mod pipeline;
pub mod random;
pub mod report;
pub mod ring;
pub mod scale;
pub mod scenario;
pub mod storm;
pub mod swarm;
pub mod tail;
pub mod tally;
pub mod timeline;
pub mod uptime;
pub mod workload;
pub mod world;
pub mod zoo;

#[doc(hidden)]
pub use self::compat::{agenda, attendance, chance, check, hours, seldom};
