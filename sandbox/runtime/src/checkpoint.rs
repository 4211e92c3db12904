//! The checkpoint format of step programs.
//!
//! A checkpoint is a fixed-size header followed by a zstd frame with the *canonical state*, an
//! encoding in which equal states have equal bytes on every machine. The *state hash* is the BLAKE3
//! hash of that encoding. Audits and disputes compare it, so it covers the uncompressed bytes.
//!
//! The slot process writes the file itself, because only it has the state. Passing gigabytes to the
//! worker through a pipe would double both memory use and time.

#[cfg(not(target_family = "wasm"))]
pub(crate) mod file;
mod format;
pub(crate) mod frame;
pub(crate) mod memory;

use std::io;
use std::path::PathBuf;

use thiserror::Error;

#[cfg(not(target_family = "wasm"))]
pub use self::file::inspect;
pub use self::format::VERSION;

/// An error while writing or restoring a checkpoint.
#[derive(Debug, Error)]
pub enum CheckpointError {
    /// The file cannot be read or written.
    #[error("cannot read or write checkpoint {}: {error}", .path.display())]
    File {
        /// The checkpoint file or its folder.
        path: PathBuf,
        /// The underlying I/O error.
        error: io::Error,
    },
    /// The file does not start with a checkpoint header.
    #[error("the file is not a checkpoint, so the unit cannot resume from it")]
    NotACheckpoint,
    /// The checkpoint was written by an incompatible version.
    #[error("cannot resume: the checkpoint has {what} version {found}, not {expected}")]
    Version {
        /// The header field that differs: `format` or `profile`.
        what: &'static str,
        /// The value in the file.
        found: u32,
        /// The value that this build supports.
        expected: u32,
    },
    /// The checkpoint belongs to another program or unit.
    #[error("the checkpoint belongs to another {what}, so the unit cannot resume from it")]
    Foreign {
        /// `module` or `work unit`.
        what: &'static str,
    },
    /// The checkpoint is inconsistent, or does not match its hash.
    #[error("the checkpoint is corrupt, so the unit cannot resume from it: {what}")]
    Damaged {
        /// A description of the defect.
        what: String,
    },
}

/// A checkpoint file on disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checkpointed {
    /// The path of the file.
    pub path: PathBuf,
    /// The number of completed steps.
    pub step: u64,
    /// The BLAKE3 hash of the canonical state.
    pub state_hash: [u8; 32],
    /// The size of the file.
    pub size_bytes: u64,
}

/// Identifies the program and the unit that a saved state belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Identity {
    /// The digest of the prepared module.
    pub(crate) module: [u8; 32],
    /// The unit's [binding](crate::Unit::binding).
    pub(crate) unit: [u8; 32],
}
