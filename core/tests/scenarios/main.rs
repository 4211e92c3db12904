//! Scenario tests of the engine: each sends commands and checks replies, effects and queries. The
//! store's invariants are checked after every command.
#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod address_blocks;
mod adjusting;
mod administration;
mod attempts;
mod audits;
mod availability;
mod browsers;
mod cancel;
mod chains;
mod collusion;
mod confidence;
mod credit;
mod deleting;
mod departed;
mod dispute_fixture;
mod disputes;
mod engines;
mod equivocation;
mod erasure;
mod faults;
mod grid;
mod host_errors;
mod joining;
mod lease_sizing;
mod lifecycle;
mod linking;
mod locality;
mod machine_limits;
mod pardon;
mod queries;
mod quorum;
mod random_commands;
mod refusals;
mod reopening;
mod repairing;
mod retrying;
mod reusing;
mod scientists;
mod self_assigned;
mod workflows;
