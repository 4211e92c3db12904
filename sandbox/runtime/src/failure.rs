//! The two kinds of failure: app errors, caused by the program, and host errors, by the machine.
//!
//! The texts of [`AppErrorKind`], [`Trap`] and [`Limit`] are hashed into votes, so they must never
//! change.

use std::fmt;

use manyhands_core::base::limits::OUTPUTS_MAX;
use manyhands_core::base::size::Size;
use manyhands_prepare::backtrace::Frame;
use thiserror::Error;

/// The limits on files and directories, in sandbox profile 2 and in later profiles.
pub(crate) const PROFILE_2_FILES_MAX: u32 = 4_096;
pub(crate) const FILES_MAX: u32 = 200_000;

/// A failure caused by the program. It is equal on every machine, so a quorum can agree on it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AppError {
    /// The cause of the failure.
    pub kind: AppErrorKind,
    /// The tail of the program's standard error. Empty for [`Limit::CpuTime`] and [`Limit::Calls`],
    /// where the program's progress differs between machines.
    pub message: String,
    /// The memory limit, if it refused an allocation during this run. Not part of the digest: a
    /// resumed run has no record of earlier refusals, and older workers do not record them.
    pub memory_limit_bytes: Option<u64>,
    /// The active calls at a trap, innermost first. Not part of the digest: they depend on the
    /// engine, and older workers and browsers do not record them.
    #[doc(hidden)]
    pub stack: Vec<Frame>,
}

impl AppError {
    /// The digest that replicas vote on: the BLAKE3 hash of the kind and the message.
    #[must_use]
    pub fn digest(&self) -> [u8; 32] {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands app error v1");
        hasher.update(self.kind.to_string().as_bytes());
        hasher.update(b"\n");
        hasher.update(self.message.as_bytes());
        hasher.finalize().into()
    }
}

impl fmt::Display for AppError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.message.trim_end() {
            "" => write!(f, "{}", self.kind),
            message => write!(f, "{}; standard error: {message}", self.kind),
        }?;
        if let AppErrorKind::Limit(limit) = self.kind {
            limit.explain(f)?;
        }
        self.memory_limit_bytes.map_or(Ok(()), |limit| {
            write!(f, "; an allocation was refused at the memory limit of {}", Size(limit))
        })
    }
}

/// The cause of an [`AppError`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AppErrorKind {
    /// The program exited with this non-zero code.
    Exit(u32),
    /// An instruction trapped.
    Trap(Trap),
    /// The program exceeded one of its job's limits.
    Limit(Limit),
    /// `manyhands_step` returned something other than 0 and 1.
    Step(i32),
}

impl fmt::Display for AppErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Exit(code) => write!(f, "the program exited with code {code}"),
            Self::Trap(Trap::Uncaught) => f.write_str(Trap::Uncaught.name()),
            Self::Trap(trap) => write!(f, "the program trapped: {}", trap.name()),
            Self::Limit(limit) => write!(f, "the program exceeded its limit of {}", limit.name()),
            Self::Step(value) => {
                write!(f, "manyhands_step returned {value}; 0 means more, 1 means done")
            }
        }
    }
}

/// A WebAssembly trap that a prepared module can raise, or an uncaught exception.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Trap {
    /// `unreachable`, which is what abort and panic compile to.
    Unreachable,
    /// An out-of-bounds load or store.
    MemoryOutOfBounds,
    /// An out-of-bounds table access.
    TableOutOfBounds,
    /// An indirect call through a null table entry.
    NullFunction,
    /// An indirect call with a mismatched signature.
    WrongSignature,
    /// A signed division that overflows.
    IntegerOverflow,
    /// A division by zero.
    DivisionByZero,
    /// A float that cannot be converted to an integer.
    BadConversion,
    /// A null reference, thrown as an exception.
    NullException,
    /// An exception that the program did not catch.
    Uncaught,
}

impl Trap {
    /// All variants.
    pub const ALL: [Self; 10] = [
        Self::Unreachable,
        Self::MemoryOutOfBounds,
        Self::TableOutOfBounds,
        Self::NullFunction,
        Self::WrongSignature,
        Self::IntegerOverflow,
        Self::DivisionByZero,
        Self::BadConversion,
        Self::NullException,
        Self::Uncaught,
    ];

    /// The trap's description, which is the same for every engine.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Unreachable => "unreachable executed",
            Self::MemoryOutOfBounds => "memory access out of bounds",
            Self::TableOutOfBounds => "table access out of bounds",
            Self::NullFunction => "call of a null function",
            Self::WrongSignature => "call of a function of another type",
            Self::IntegerOverflow => "integer overflow",
            Self::DivisionByZero => "integer division by zero",
            Self::BadConversion => "float not representable as integer",
            Self::NullException => "throw of a null exception",
            Self::Uncaught => "the program threw an exception that nothing caught",
        }
    }

    /// The inverse of [`Self::name`].
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|trap| trap.name() == name)
    }
}

/// A resource limit that a program can exceed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Limit {
    /// Initial memory. Later growth beyond the limit only makes `memory.grow` fail.
    Memory,
    /// The total size of standard output and the output files.
    OutputBytes,
    /// The total size of standard output and all files, including `/tmp`.
    FileBytes,
    /// The number of files and directories.
    Files,
    /// CPU time.
    CpuTime,
    /// Call depth, which the stack size limits.
    Calls,
}

impl Limit {
    /// Says how large the limit is, or which key sets it. Unlike the name, this is not in the vote.
    fn explain(self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::OutputBytes => f.write_str("; `limits.output` sets that limit"),
            Self::FileBytes => f.write_str("; its files may take twice `limits.output` at a time"),
            Self::Files => write!(
                f,
                "; a unit may keep {} outputs, and have {FILES_MAX} files at a time \
                 ({PROFILE_2_FILES_MAX} in profile 2)",
                OUTPUTS_MAX - 1
            ),
            Self::Memory | Self::CpuTime | Self::Calls => Ok(()),
        }
    }

    /// All variants.
    pub const ALL: [Self; 6] =
        [Self::Memory, Self::OutputBytes, Self::FileBytes, Self::Files, Self::CpuTime, Self::Calls];

    /// The limit's name in error messages.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Memory => "memory",
            Self::OutputBytes => "output bytes",
            Self::FileBytes => "file bytes",
            Self::Files => "number of files",
            Self::CpuTime => "CPU time",
            Self::Calls => "nested calls",
        }
    }

    /// The inverse of [`Self::name`].
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|limit| limit.name() == name)
    }
}

/// A failure caused by this machine rather than by the program.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
#[error("{kind}: {message}")]
pub struct HostError {
    /// The component that failed.
    pub kind: HostErrorKind,
    /// A description of the cause.
    pub message: String,
}

impl HostError {
    /// Creates an error with `cause` as its message.
    pub fn new(kind: HostErrorKind, cause: impl fmt::Display) -> Self {
        Self { kind, message: cause.to_string() }
    }
}

/// The component that caused a [`HostError`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HostErrorKind {
    /// The module is unreadable, was not prepared, or does not compile.
    Module,
    /// An input is unreadable, does not match its digest, or has an invalid name.
    Input,
    /// The checkpoint to resume from was rejected.
    Checkpoint,
    /// Memory within the unit's limit could not be allocated.
    Memory,
    /// The engine failed.
    Engine,
    /// A file could not be written.
    Disk,
    /// The slot process died or violated its protocol.
    Slot,
}

impl HostErrorKind {
    /// All variants.
    pub const ALL: [Self; 7] = [
        Self::Module,
        Self::Input,
        Self::Checkpoint,
        Self::Memory,
        Self::Engine,
        Self::Disk,
        Self::Slot,
    ];

    /// The kind's name in error messages and in the slot protocol.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Module => "module",
            Self::Input => "input",
            Self::Checkpoint => "checkpoint",
            Self::Memory => "memory",
            Self::Engine => "engine",
            Self::Disk => "disk",
            Self::Slot => "slot",
        }
    }

    /// The inverse of [`Self::name`].
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|kind| kind.name() == name)
    }
}

impl fmt::Display for HostErrorKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}
