//! Differential tests between code generators, and between preparation and reference versions.

#![expect(clippy::unwrap_used, reason = "a panic fails the test")]

mod differential;
mod legacy_exceptions;
mod memory32;
mod metering;
mod migration;
mod nan;
mod resumable;
mod smith;
mod unprepared;
