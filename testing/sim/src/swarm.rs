//! Simulates peer-to-peer blob distribution with the real `core::swarm` state machine. It measures
//! when the last peer has the blob, and how much the *origin* (the coordinator) uploads.
//!
//! Only the network is modelled. An uplink sends one part of a piece at a time, round-robin over
//! its uploads. A downlink receives parts in the order in which they were sent, and a control
//! message waits for the part in transmission. Packets, TCP and hash proofs are omitted, so for
//! eight hosts the network namespace benchmark is more accurate. This model scales to ten thousand.

mod access_link;
mod event;
mod node;
mod outcome;
mod plan;
mod table;
mod world;

pub use self::outcome::Outcome;
pub use self::plan::Plan;
pub use self::table::{Row, Table, table};
pub use self::world::run;
