//! Native jobs: a Linux command in an image, which only hosts that opt in run.

use std::collections::BTreeSet;

use crate::base::key::Key;

/// The profile of every native job, which no sandbox profile may reuse. No host offers it, so even
/// a coordinator that does not know such jobs would lease none.
pub const NATIVE_PROFILE: u32 = 8;

/// The most cores of one unit.
pub const CORES_MAX: u16 = 1_024;
/// The largest compressed image.
pub const IMAGE_BYTES_MAX: u64 = 16 << 30;
/// The most memory of one native unit.
pub(crate) const NATIVE_MEMORY_BYTES_MAX: u64 = 4 << 40;
/// The most keys whose native jobs a host accepts in one project.
pub const SIGNERS_MAX: usize = 256;

/// The instruction set of an image.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Isa {
    /// 64-bit Intel and AMD.
    X86_64,
    /// 64-bit Arm.
    Aarch64,
}

/// What a native program needs besides its image and memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct NativeApp {
    /// The number of slots that a unit holds, 1 to [`CORES_MAX`].
    pub cores: u16,
    /// The instruction set of its image.
    pub isa: Isa,
    /// Whether libraries are told to use one CPU level, so that hosts can agree: x86-64-v3 on x86.
    pub is_pinned: bool,
}

/// The native work that a host's owner allows in one project.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct NativeOffer {
    /// The keys of the scientists whose native jobs it runs.
    pub signers: BTreeSet<Key>,
    /// The most cores of one unit.
    pub cores: u16,
    /// The most memory of one unit.
    pub memory_bytes: u64,
    /// The instruction set.
    pub isa: Isa,
    /// Whether the CPU has the level of [pinned](NativeApp::is_pinned) programs.
    pub has_pinned_level: bool,
}

impl Isa {
    /// The instruction set with this name, as `uname -m` prints it.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::X86_64, Self::Aarch64].into_iter().find(|isa| isa.name() == name)
    }

    /// Its name, as `uname -m` prints it.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::X86_64 => "x86_64",
            Self::Aarch64 => "aarch64",
        }
    }
}
