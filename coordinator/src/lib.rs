//! The coordinator: gRPC services on top of the core engine, a database and a blob store.
//!
//! `manyhands-core` makes all decisions. This crate makes them durable and connects them to the
//! network.
//!
//! ```text
//! socket ─► middleware ─► rpc ─► mailbox ─► engine + store ─► commit ─► reply
//!                          ▲                                     └────► effects ─► hub
//!                          └────────── offers, aborts, changes ◄─────────────────────┘
//! ```
//!
//! Each group of modules uses only those listed after it:
//!
//! - `serving`: startup and shutdown, the gRPC services, and the adapter for `manyhands-site`.
//! - `maintenance`: [`backup`], [`migrate`], [`reconcile`], [`scrub`] and background tasks.
//! - `shared`: the state that services and background tasks share.
//! - `cluster`: leader election and command forwarding among coordinators on PostgreSQL.
//! - `engine`: the engine's thread, group commit, and delivery of effects.
//! - `storage`: the data folder, the database, [`blobs`] and job secrets.

#![cfg_attr(
    windows,
    expect(clippy::result_large_err, reason = "paths make error types larger on Windows")
)]

mod allocator;
mod auth;
mod clock;
mod cluster;
pub mod config;
mod engine;
pub mod internal;
mod maintenance;
mod metrics;
mod serving;
mod shared;
mod storage;
pub mod store;
mod sync;

pub use allocator::Allocator;
pub use config::{Config, ConfigError, Downloads, Network, NetworkError, SiteConfig};
#[doc(hidden)]
pub use engine::OpenEngineError as OpenDeskError;
pub use engine::OpenEngineError;
pub use maintenance::{backup, migrate, progress, reconcile, scrub};
pub use manyhands_site::{SiteError, UploadedJob, UploadedStage};
pub use serving::{Coordinator, JobReader, RunError, run};
pub use storage::folder::FolderError;
pub use storage::project::ProjectError;
pub use storage::{StorageError, blobs};
