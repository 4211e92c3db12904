//! The Manyhands client library: read a job file, submit the job, and fetch its results.
//!
//! - [`job_file`] turns a TOML file into a manifest and the blobs that it references.
//! - [`profile`] stores the user's key and coordinator, [`following`] connects to that
//!   coordinator, and [`session`] is the connection.
//! - [`submission`] submits a job.
//! - [`upload`] and [`download`] transfer blobs and verify their digests.
//! - [`mod@fetch`] downloads a job's outputs, under the file names that [`layout`] defines.
//! - [`cc`] compiles C and C++ for the grid, and [`interpreter`] adapts builds of Python.
//! - [`receipt`] and [`ledger`] download signed documents. [`fetched`] and [`ledger`] verify
//!   results and credit offline.
//!
//! The `manyhands` binary combines this library with the coordinator and the worker.

mod backoff;
mod direct;
pub mod download;
pub mod fetch;
pub mod fetched;
pub mod following;
pub mod internal;
pub mod interpreter;
pub mod job_file;
pub mod ledger;
pub mod local_names;
#[cfg(feature = "program")]
pub mod local_run;
pub mod overwrite;
pub mod profile;
pub mod provenance;
pub mod quantity;
pub mod receipt;
pub mod session;
pub mod submission;
pub mod upload;
pub mod workflow;

/// The former name of [`local_run`].
#[cfg(feature = "program")]
pub use local_run as rehearsal;
pub use manyhands_core::job::output_layout as layout;
pub use manyhands_toolchain as cc;
