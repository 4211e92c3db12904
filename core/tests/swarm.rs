//! Tests of the swarm's invariants under arbitrary message interleavings.

mod checker;
mod hostile;
mod network;
mod origin;
mod peers;
