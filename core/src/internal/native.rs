//! Accessors for native jobs.

use crate::base::limits::MEMORY_BYTES_MAX;
use crate::job::manifest::Draft;
use crate::job::manifest::output_pattern::STDOUT;
use crate::job::native::{NATIVE_MEMORY_BYTES_MAX, NativeApp};
use crate::job::requirement::Kind;
use crate::query::Assurance;
use crate::worker::memory::MemoryBudget;

impl Kind {
    /// What the program needs, if it is native.
    pub const fn native(self) -> Option<NativeApp> {
        match self {
            Self::Native(app) => Some(app),
            Self::Command | Self::Step => None,
        }
    }

    /// Whether it is a command in an image, and not a WebAssembly module.
    pub const fn is_native(self) -> bool {
        self.native().is_some()
    }

    /// The number of slots that a unit holds.
    pub fn cores(self) -> u16 {
        self.native().map_or(1, |app| app.cores)
    }

    /// The highest memory limit of a unit.
    pub const fn memory_bytes_max(self) -> u64 {
        if self.is_native() { NATIVE_MEMORY_BYTES_MAX } else { MEMORY_BYTES_MAX }
    }
}

impl Assurance {
    /// Says what was checked of a native job.
    #[must_use]
    pub const fn native_clause(quorum: u8) -> &'static str {
        match quorum {
            0 | 1 => "the program ran natively, and no second host repeated it",
            _ => "the program ran natively, and only its declared outputs were compared",
        }
    }

    /// The guarantee for a program of this kind.
    #[must_use]
    pub fn for_kind(self, kind: Kind) -> Self {
        if kind.is_native() { self.for_native() } else { self }
    }
}

impl MemoryBudget {
    /// The largest native program that can run.
    pub fn native_bytes_max(&self) -> u64 {
        self.total_bytes().min(NATIVE_MEMORY_BYTES_MAX)
    }
}

impl Draft {
    /// Whether standard output is one of a unit's outputs. Native programs print times and process
    /// ids, so a quorum compares only the declared outputs, if there are any.
    pub fn returns_stdout(&self) -> bool {
        let is_pinned = self.app.kind.native().is_some_and(|app| app.is_pinned);
        !is_pinned || self.outputs.is_empty() || self.outputs.iter().any(|it| it == STDOUT)
    }
}
