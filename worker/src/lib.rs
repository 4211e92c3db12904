//! The volunteer's side of Manyhands: joins a coordinator, runs leased units and reports results.
//!
//! ```text
//! link ──► agent ──► slots (child processes, each with a sandbox)
//!            │
//!            ├── cache   verified blobs on disk
//!            ├── peers   other workers, and blob exchange with them
//!            └── spool   leases, reports and checkpoints that survive a restart
//! ```
//!
//! Each project has its own link, cache, peers and spool. The agent and the slots are shared.
//!
//! [`run`] runs a worker. [`slots::slot_main`] is the entry point of a slot process.

mod agent;
mod cache;
mod clock;
mod compat;
pub mod config;
pub mod consent;
pub mod control;
mod data_folder;
mod disk_quota;
pub mod doctor;
mod error;
pub mod internal;
mod introduction;
pub mod isolation;
mod link;
mod os;
mod page;
mod peers;
pub mod personal_data;
mod probe;
mod project_folders;
mod project_list;
mod projects;
pub mod slots;
mod spool;
mod startup;
mod state_files;
#[cfg(test)]
mod testing;

pub use manyhands_sandbox as sandbox;
pub use manyhands_sandbox::guest;

pub use self::agent::Stop;
pub use self::cache::CacheError;
#[doc(hidden)]
pub use self::compat::{HomeError, kept, prefer};
pub use self::config::Config;
pub use self::data_folder::DataFolderError;
pub use self::error::WorkerError;
pub use self::introduction::Introduction;
#[doc(hidden)]
pub use self::isolation as wall;
pub use self::link::SessionError;
pub use self::page::{ConsentPage, PageAction, PageView, add_project, set_preference};
pub use self::peers::{BlobView, PeerView, PeersView, UploadView};
#[cfg(windows)]
pub use self::probe::sessions::report_activity;
pub use self::project_folders::joined_projects;
pub use self::slots::{SlotError, SlotProgram};
pub use self::spool::{DatabaseError, SpoolError, SpoolStopped};
pub use self::startup::run;
