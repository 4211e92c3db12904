//! The whole grid, end to end: real processes, TLS sockets, SQLite, the sandbox.
//!
//! Tests wait for events (a line, a state, the end of a process), each with a generous bound, and
//! never for a time to pass.

#![expect(clippy::unwrap_used, reason = "all of this is a test, its helpers included")]

mod away;
mod backups;
mod bad_input;
mod cluster;
mod colluders;
mod consent;
mod coordinator_crash;
mod coordinator_moves;
mod damage;
mod demo;
mod disputes;
mod doctor;
mod examples;
mod failing_programs;
mod forgetting;
mod furnished;
mod handing;
mod killed;
mod mistakes;
mod overwriting;
mod owner;
mod page;
mod pages;
mod pictures;
mod pilots;
mod poison;
mod private;
mod projects;
mod proofs;
mod released;
mod resumption;
mod scientists;
mod service;
mod sharing;
mod standing;
mod updating;
mod volunteers;
mod workflows;

use manyhands_test_support::{browser, governed, grid, http, process, random};
