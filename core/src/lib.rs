//! The domain types and decision logic of Manyhands, without I/O.
//!
//! Scheduling, result validation, lease expiry and credit are deterministic functions of plain
//! values:
//!
//! ```text
//! Command ──► Engine::handle(store, command, now) ──► Reply    to the caller
//!                                                └──► Effect   applied after the commit
//! Query   ──► query::ask(store, query, now)       ──► Answer
//! ```
//!
//! Each module uses only those listed before it:
//!
//! - [`base`]: identifiers, time, digests, keys and bounds.
//! - [`trust`] and [`credit`]: the arithmetic of audits and of credit.
//! - [`job`], [`host`] and [`unit`](mod@unit): the stored rows and the rules about them.
//! - [`schedule`]: in-memory state that decides who gets work next.
//! - [`account`]: scientists, quotas and invites.
//! - [`api`]: commands, replies and effects.
//! - [`store`]: the storage trait, an in-memory store, and the invariants of a store.
//! - [`query`]: read-only queries on a store.
//! - [`engine`]: the only writer, with one file for each [`Command`](api::command::Command).
//! - [`peer`] and [`swarm`]: peer discovery, and blob exchange between hosts.
//! - [`worker`]: the decisions of a worker.
//! - [`uploads`]: upload budgets for untrusted hosts.
//! - [`internal`]: names for our own crates, which are not stable.
//!
//! ```
//! use manyhands_core::api::command::{Command, Request};
//! use manyhands_core::engine::Engine;
//! use manyhands_core::base::id::HostId;
//! use manyhands_core::host::availability::AvailabilityForecast;
//! use manyhands_core::api::refusal::Refusal;
//! use manyhands_core::api::reply::Reply;
//! use manyhands_core::api::settings::Settings;
//! use manyhands_core::store::memory::MemoryStore;
//! use manyhands_core::base::time::Timestamp;
//!
//! let mut store = MemoryStore::new();
//! let mut engine = Engine::new(Settings::default(), [0; 32]);
//! let outlook = AvailabilityForecast::ALWAYS; // The host is always online.
//! let request = Command::Request(Request { host: HostId(1), count: 4, block: None, outlook });
//!
//! let (reply, effects) = engine.handle(&mut store, request, Timestamp(0))?;
//! assert_eq!(reply, Reply::Refused(Refusal::UnknownHost(HostId(1))));
//! assert_eq!(effects, []);
//! # Ok::<(), manyhands_core::store::StoreError>(())
//! ```
//!
//! # Excluded by design
//!
//! - **I/O**: no clock, thread, file, socket or environment is touched. The time is an argument.
//! - **Nondeterminism**: the same seed, store, commands and times give the same replies, effects
//!   and rows. All maps are ordered, and no stored value is a float.
//! - **Wire formats**: values here are already validated, and have no serialisation.
//! - **Refusals as errors**: a refused command is a reply. An error means that the store failed,
//!   and that the command had no effect.
#![forbid(unsafe_code)]
#![deny(clippy::wildcard_enum_match_arm)]

pub mod account;
pub mod api;
pub mod base;
#[doc(hidden)]
mod compat;
pub mod credit;
pub mod engine;
pub mod host;
pub mod internal;
pub mod job;
pub mod peer;
pub mod query;
pub mod schedule;
pub mod store;
pub mod swarm;
pub mod trust;
pub mod unit;
#[doc(hidden)]
pub mod uploads;
pub mod worker;

#[doc(hidden)]
pub use self::compat::*;
