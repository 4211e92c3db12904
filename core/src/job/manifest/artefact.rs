//! The program of a job and the blobs that the job refers to.

use crate::base::digest::Digest;
use crate::job::private::Salt;
use crate::job::requirement::Kind;

/// One immutable build of a program, and what it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppVersion {
    /// The wasm module.
    pub module: Digest,
    /// The size in bytes.
    pub module_bytes: u64,
    /// Whether the program is a command or a step program.
    pub kind: Kind,
    /// The memory limit. Hosts that cannot reserve this much get no units.
    pub memory_bytes_max: u64,
    /// The sandbox profile that it was prepared for.
    pub profile: u32,
}

/// A named blob.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Artefact {
    /// The display name, usually a file name. It also fills `{axis}` placeholders.
    pub name: String,
    /// The digest of the content.
    pub digest: Digest,
    /// The size in bytes.
    pub bytes: u64,
    /// Set for a private input, whose blob is ciphertext.
    pub salt: Option<Salt>,
}

/// One file under `/in`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    /// The file's path, relative to `/in`.
    pub path: String,
    /// The source of the file's content.
    pub source: Source,
}

/// The source of an input file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// One blob that all units read.
    Fixed(Artefact),
    /// The unit's file on the axis or in the table column of that name. An empty cell gives none.
    Axis(String),
}

impl Source {
    /// Whether all units read the same blob.
    #[must_use]
    pub const fn is_fixed(&self) -> bool {
        matches!(self, Self::Fixed(_))
    }
}
