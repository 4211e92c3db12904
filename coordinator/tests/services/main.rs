//! Integration tests of the coordinator's services, over real sockets with TLS and SQLite.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod access;
mod administrators;
mod bad_input;
mod confidential;
mod discovery;
mod erasure;
mod grid;
mod lifecycle;
mod maintenance;
mod metrics;
mod private;
mod quotas;
mod restart;
mod self_assigned;
mod signed_in;
mod site;
mod statistics;
mod swarm;
mod tab;
mod untrusted;
mod visitor;
mod worker;
