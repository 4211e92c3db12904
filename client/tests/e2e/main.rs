//! End-to-end tests of the whole grid, with real processes, TLS sockets, SQLite and the sandbox.
//!
//! Tests wait for events, such as a line of output or a process's exit, with a generous timeout.
//! They do not sleep for a fixed time.

#![expect(clippy::unwrap_used, reason = "test helpers may panic")]

mod backups;
mod bad_input;
mod check;
mod clock_jumps;
mod cluster;
mod colluders;
mod confidential;
mod consent;
mod coordinator_crash;
mod coordinator_moves;
mod damage;
mod demo;
mod disputes;
mod doctor;
mod documentation;
mod examples;
mod failing_programs;
mod handover;
mod hangup;
mod inspection;
mod joining;
mod large_results;
mod large_units;
mod line;
mod malicious_peer;
mod new_grid;
mod notices;
mod operator;
mod overwriting;
mod owner_limits;
mod personal_data;
mod pilots;
mod pipelines;
mod private;
mod probation;
mod project_list;
mod projects;
mod released;
mod reopening;
mod resumption;
mod scientists;
mod screenshots;
mod self_assignment;
mod service;
mod sharing;
mod software;
mod updating;
mod user_errors;
mod verification;
mod volunteers;
mod worker_control;
mod worker_crash;
mod worker_page;
mod workflows;
mod working_folder;

use manyhands_test_support::{browser, governed, grid, http, process, random};
