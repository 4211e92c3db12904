//! The scientist's library: describe a job, submit it, fetch what it found.
//!
//! - [`job_file`] turns a TOML file into a manifest and the blobs that it names;
//! - [`profile`] is who you are and which coordinator you joined, [`session`] the link to it, and [`following`] finds it
//!   where it is now;
//! - [`submission`] makes a job of a job file;
//! - [`upload`] and [`download`] move blobs, each verified by its digest;
//! - [`mod@fetch`] gets outputs as files, [`layout`] says which output becomes which file;
//! - [`cc`] compiles C and C++ programs for the grid, and [`interpreter`] makes Python one;
//! - [`receipt`] and [`ledger`] get what the coordinator signs, and [`fetched`] and [`ledger`] check it
//!   without a coordinator.
//!
//! The `manyhands` program is a thin shell around this, the coordinator and the worker.

mod cached;
pub mod cc;
mod direct;
pub mod download;
pub mod fetch;
pub mod fetched;
pub mod following;
pub mod interpreter;
pub mod job_file;
pub mod ledger;
pub mod local_names;
pub mod overwrite;
mod patience;
pub mod profile;
pub mod provenance;
pub mod quantity;
pub mod receipt;
#[cfg(feature = "program")]
pub mod rehearsal;
pub mod session;
pub mod submission;
pub mod upload;
pub mod workflow;

pub use manyhands_core::job::output_layout as layout;
