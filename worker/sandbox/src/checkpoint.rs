//! The state of a step program as bytes, and back.
//!
//! A checkpoint is a header of fixed size and a zstd frame with the *canonical state*: equal states
//! have equal bytes, whatever machine they were reached on. Their BLAKE3 is the **state hash**; audits
//! and disputes compare it, so it covers the uncompressed bytes only.
//!
//! A run goes on while its checkpoint is written (`background`), unless it is about to stop.
//! The slot's process writes the file itself, because only it has the state: passing gigabytes through
//! a pipe would double both memory and time.

#[cfg(not(target_family = "wasm"))]
mod background;
#[cfg(not(target_family = "wasm"))]
mod file;
mod format;
pub(super) mod frame;
pub(super) mod memory;
#[cfg(not(target_family = "wasm"))]
pub(super) mod state;

use std::io;
use std::path::PathBuf;

use thiserror::Error;

#[cfg(not(target_family = "wasm"))]
pub(crate) use self::background::{Writing, copy};
#[cfg(not(target_family = "wasm"))]
pub use self::file::inspect;
#[cfg(not(target_family = "wasm"))]
pub(crate) use self::file::{resume, state_hash, write};
pub use self::format::VERSION;

/// Why a checkpoint cannot be written or resumed.
#[derive(Debug, Error)]
pub enum CheckpointError {
    /// The file cannot be read or written.
    #[error("checkpoint {}: {error}", .path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// Why.
        error: io::Error,
    },
    /// The file is something else.
    #[error("this is not a checkpoint")]
    NotACheckpoint,
    /// It was written by another version.
    #[error(
        "this checkpoint has {what} {found}, this program reads {what} {expected} only; run the unit from its beginning"
    )]
    Version {
        /// What differs: the format or the profile.
        what: &'static str,
        /// Of the file.
        found: u32,
        /// Of this program.
        expected: u32,
    },
    /// It belongs to another program or to other inputs.
    #[error("this checkpoint belongs to another {what}; run the unit from its beginning")]
    Foreign {
        /// What differs: the module or the unit.
        what: &'static str,
    },
    /// Its content contradicts itself, or is not what was written.
    #[error("this checkpoint is damaged: {what}; run the unit from its beginning")]
    Damaged {
        /// What was found.
        what: String,
    },
}

/// A checkpoint on disk.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Checkpointed {
    /// The file.
    pub path: PathBuf,
    /// Steps done.
    pub step: u64,
    /// BLAKE3 of the canonical state.
    pub state_hash: [u8; 32],
    /// Size of the file.
    pub size_bytes: u64,
}

/// To whom a state belongs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Identity {
    /// Digest of the prepared module.
    pub(crate) module: [u8; 32],
    /// Name of the unit's inputs and limits.
    pub(crate) unit: [u8; 32],
}
