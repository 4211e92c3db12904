//! The coordinator: gRPC services over the core engine, a database and a blob store.
//!
//! Decisions are made in `manyhands-core`; here is only what it takes to have them made durably
//! and to tell the outside.
//!
//! ```text
//! socket ─► layer ─► rpc ─► mailbox ─► engine + store ─► commit ─► answer
//!                     ▲                                     └────► effects ─► hub
//!                     └────────── offers, aborts, changes ◄─────────────────────┘
//! ```
//!
//! - `serve` goes from a configuration to a running server and back to rest.
//! - `layer` bounds calls, `rpc` decodes and encodes them, `engine` decides them in batches.
//! - `hub` brings effects to those who wait for them; `ticker` says when something is due.
//! - `cluster` elects a leader among coordinators that share PostgreSQL, and forwards to it.
//! - `storage` opens the database and the blobs where they are, and [`migrate`] moves them.
//! - `outages` says what the grid waits for, and [`reconcile`] repairs a bucket's catalogue.
//! - `peers` dials back to hosts that say where they take calls, and signs what it saw.
//! - `origin` deals large blobs out in pieces, which workers pass on.
//! - `project` keeps the project's word on where its coordinators are.
//! - `metrics` counts what happens, and `monitor` tells it.
//! - `site` are the project's pages, `sessions` signs people in, `community` stores their data.
//! - `notices` broadcasts the site's notices to workers.
//! - `secrets` keeps what the keys of private inputs follow from.
//! - [`Allocator`] gives its process memory.
//! - [`backup`] copies a data folder while it is used.
//! - [`scrub`] verifies a data folder, `references` finds what is lost, and `repair` restores it.
//! - [`store`] keeps rows, [`blobs`] keeps bytes, `sweeper` forgets bytes.
#![cfg_attr(
    windows,
    expect(clippy::result_large_err, reason = "paths in released error types are larger there")
)]

mod allocator;
mod async_sql;
pub mod backup;
pub mod blobs;
mod clock;
mod cluster;
mod community;
pub mod config;
mod damage;
mod database;
mod engine;
mod folder;
mod hub;
mod layer;
mod metrics;
pub mod migrate;
mod monitor;
mod notices;
mod open_files;
mod origin;
mod outages;
mod peers;
pub mod progress;
mod project;
pub mod reconcile;
mod references;
mod repair;
mod rpc;
pub mod scrub;
mod secrets;
mod serve;
mod sessions;
mod site;
mod starts;
mod storage;
pub mod store;
mod sweeper;
mod ticker;
mod watermark;

pub use allocator::Allocator;
pub use config::{Config, ConfigError, Downloads, Network, NetworkError, SiteConfig};
#[doc(hidden)]
pub use engine::OpenEngineError as OpenDeskError;
pub use engine::OpenEngineError;
pub use folder::FolderError;
pub use project::ProjectError;
pub use serve::{Coordinator, RunError, run};
pub use site::{JobReader, SiteError, UploadedJob, UploadedStage};
pub use storage::StorageError;
