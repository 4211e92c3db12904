//! Reads job files, the TOML files in which scientists describe jobs.
//!
//! ```toml
//! edition = 2
//! name = "mersenne"
//! module = "mersenne.wasm"
//! args = ["{p}"]
//! outputs = ["result.txt"]
//! memory = "64 MiB"
//!
//! [quorum]
//! size = 2
//!
//! [[axis]]
//! name = "p"
//! values = [3, 5, 7, 11]
//! ```
//!
//! Instead of `[quorum]`, `confidence = "1e-3 against 20 % colluding"` sets a bound on the share of
//! wrong results, and lets the grid decide how to meet it.
//!
//! The text is first parsed into the types of `raw`, and then resolved into a manifest and the
//! blobs that it references. Errors name the line and the key. The manifest is reproducible: glob
//! matches are sorted, and it contains no local folders or timestamps.

mod axes;
mod cache;
mod confidence;
mod context;
mod dependencies;
mod edition;
mod error;
mod error_span;
mod fan_out;
mod files;
mod inputs;
mod job;
mod module;
mod native;
mod order;
mod outputs;
mod path_scope;
mod policy;
mod program_cache;
mod public;
mod raw;
mod resolve;
mod restrictions;
mod sandbox_profile;
mod sheets;
mod shell;
mod source;
mod streams;
mod table;
mod text;
mod workflow;
mod workflow_error;

#[cfg(test)]
mod tests;

pub use self::cache::FileCache;
pub use self::confidence::ConfidenceTextError;
pub use self::error::{JobFileError, Location, Problem};
pub use self::job::{JobFile, SourceJob, Stage};
pub use self::module::Module;
pub use self::table::TableError;
pub use self::workflow::{Workflow, WorkflowFile};
pub use self::workflow_error::WorkflowError;

#[doc(hidden)]
pub type Place = Location;
