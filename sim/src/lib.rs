//! The core of Manyhands under virtual hosts, from one seed.
//!
//! The engine and the worker's state machine are the real ones. Time, the network, disks and slots
//! are simulated. One thread handles one event after the other, so a run is a function of its
//! [`scenario`] and its seed, and a failure can be reproduced.
//!
//! ```text
//! scenario + seed ──► world ──► report
//!                       │ agenda: what happens when
//!                       ├ coordinator: drives core::engine
//!                       ├ host: drives core::worker::protocol (ring: what attackers share)
//!                       ├ network: late, lost, doubled
//!                       └ check: core::invariant all along, and that everything ends
//! ```
//!
//! The core knows nothing of this: it is driven here exactly as by the real shells.

pub mod agenda;
pub mod attendance;
pub mod catalogue;
pub mod chance;
pub mod check;
pub mod clusters;
pub mod coordinator;
pub mod gossip;
pub mod guesser;
pub mod host;
pub mod hours;
pub mod interval;
pub mod liveness;
pub mod message;
pub mod model;
pub mod network;
pub mod report;
pub mod ring;
pub mod scale;
pub mod scenario;
pub mod seldom;
pub mod storm;
pub mod swarm;
pub mod tail;
pub mod tally;
pub mod timeline;
pub mod workload;
pub mod world;
pub mod zoo;
