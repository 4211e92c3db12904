//! Job files: a job as a scientist writes it, in TOML.
//!
//! ```toml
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
//! Instead of `[quorum]`, `confidence = "1e-3 against 20 % colluding"` asks for an error and leaves
//! it to the grid how it is kept.
//!
//! Reading goes in two steps: [`written`] is the file as it was written, and the rest turns that
//! into what is meant, a [`Manifest`] and the blobs that it names. Every error says the line and
//! the key. Two readings of the same files give the same bytes: globs are sorted, and neither
//! folders nor times go into a manifest.

mod axes;
mod blame;
mod cache;
mod confidence;
mod dependencies;
mod error;
mod files;
mod inputs;
mod job;
mod known;
mod meaning;
mod module;
mod need;
mod policy;
mod reach;
mod source;
mod table;
mod text;
mod workflow;
mod workflow_error;
mod written;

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
