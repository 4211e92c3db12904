//! The program of a job and the blobs that it names.

use crate::base::digest::Digest;
use crate::job::private::Salt;
use crate::job::requirement::Kind;

/// One immutable build of a program, and what it needs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AppVersion {
    /// The wasm module.
    pub module: Digest,
    /// Its size.
    pub module_bytes: u64,
    /// How it is run.
    pub kind: Kind,
    /// The most memory that it may use; a host that cannot reserve it does not get a unit.
    pub memory_bytes_max: u64,
    /// The determinism profile that it was prepared for.
    pub profile: u32,
}

/// A named blob.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Artefact {
    /// Its name for people and for `{axis}` placeholders, such as a file's.
    pub name: String,
    /// Its name by content.
    pub digest: Digest,
    /// Its size.
    pub bytes: u64,
    /// If it is private: then these bytes are ciphertext.
    pub salt: Option<Salt>,
}

/// One file under `/in`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Input {
    /// Where the program finds it, relative to `/in`.
    pub path: String,
    /// Which blob it is.
    pub source: Source,
}

/// Which blob a unit reads.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    /// The same for every unit.
    Fixed(Artefact),
    /// The unit's value on the axis of that name, whose values are artefacts.
    Axis(String),
}

impl Source {
    /// Whether all units have the same bytes from it.
    #[must_use]
    pub const fn is_fixed(&self) -> bool {
        matches!(self, Self::Fixed(_))
    }
}
