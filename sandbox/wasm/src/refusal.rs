//! The errors that explain why a module is refused.
//!
//! A worker that refuses a job's module hashes the error message into its vote, and workers of
//! different releases must agree. The messages must therefore never change.

use std::fmt;

use thiserror::Error;
use wasm_encoder::reencode;
use wasmparser::BinaryReaderError;

use crate::{abi, names};

/// A location in a module: a byte offset, and the function that contains it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Location {
    /// The function's index, counting imports first; `None` outside functions.
    pub function: Option<u32>,
    /// The function's name, if the module provides one.
    pub name: Option<Box<str>>,
    /// Byte offset from the beginning of the module.
    pub offset: usize,
}

impl Location {
    /// A location outside any function.
    pub const fn at(offset: usize) -> Self {
        Self { function: None, name: None, offset }
    }

    /// A location in a function. [`Refusal::with_function_name`] adds the name later.
    pub const fn inside(function: u32, offset: usize) -> Self {
        Self { function: Some(function), name: None, offset }
    }
}

impl fmt::Display for Location {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (self.function, &self.name) {
            (Some(index), Some(name)) => write!(f, "in function {index} (`{name}`) ")?,
            (Some(index), None) => write!(f, "in function {index} ")?,
            (None, _) => {}
        }
        write!(f, "at byte {:#x}", self.offset)
    }
}

/// The reason why a module cannot run in the sandbox.
#[derive(Debug, Clone, PartialEq, Eq, Error)]
pub enum Refusal {
    /// The file is not WebAssembly.
    #[error(
        "this is not a WebAssembly module; build the program for wasm32-wasip1 and pass the .wasm \
         file"
    )]
    NotWasm,
    /// The file is a component, not a core module.
    #[error(
        "this is a component, but only core modules run here; build for wasm32-wasip1, not wasip2"
    )]
    Component,
    /// The module is larger than the limit.
    #[error("the module has {bytes} bytes, the limit is {bytes_max}; strip debug information")]
    TooLarge {
        /// The module's size.
        bytes: usize,
        /// The size limit.
        bytes_max: usize,
    },
    /// The file is truncated.
    #[error("the module ends in the middle, {place}; the file is incomplete")]
    Truncated {
        /// The start of the incomplete item.
        place: Location,
    },
    /// The module is not valid WebAssembly.
    #[error("the module is not valid WebAssembly {place}: {message}")]
    Invalid {
        /// The location of the error.
        place: Location,
        /// The validator's message.
        message: String,
    },
    /// The module uses a feature outside the allow-list.
    #[error("{what} {place} needs the feature `{proposal}`, which is not allowed here: {advice}")]
    Proposal {
        /// Name of the proposal, as compilers name it.
        proposal: &'static str,
        /// The offending instruction or section.
        what: String,
        /// The location of the offending instruction or section.
        place: Location,
        /// How to build without the proposal.
        advice: &'static str,
    },
    /// The module has an import that the sandbox does not provide.
    #[error(
        "the module imports `{module}.{name}`, a {found}, {place}; only functions of `{wasi}` and \
         `{manyhands}.progress` exist here",
        wasi = abi::WASI, manyhands = abi::MANYHANDS
    )]
    Import {
        /// The import module.
        module: String,
        /// Name within the module.
        name: String,
        /// The kind of import, such as `function` or `table`.
        found: String,
        /// The location of the import.
        place: Location,
    },
    /// The module imports a known function with the wrong type.
    #[error("the module imports `{module}.{name}` as {found} {place}, but it is {expected}")]
    ImportType {
        /// The import module.
        module: String,
        /// Name within the module.
        name: String,
        /// The type that the module declares.
        found: String,
        /// The sandbox's type.
        expected: &'static abi::Signature,
        /// The location of the import.
        place: Location,
    },
    /// The module does not define and export exactly one memory.
    #[error("the module must define one memory and export it as `memory`")]
    NoMemory,
    /// No entry point is exported.
    #[error(
        "the module exports neither `_start` (a command) nor `manyhands_step` (a step program)"
    )]
    NoEntry,
    /// Both entry points are exported.
    #[error(
        "the module exports both `_start` and, {place}, `manyhands_step`; build step programs with \
         -mexec-model=reactor"
    )]
    TwoEntries {
        /// The location of the `manyhands_step` export.
        place: Location,
    },
    /// An entry point has the wrong type.
    #[error("the export `{name}` {place} is {found}, but it must be {expected}")]
    EntryType {
        /// The export name.
        name: &'static str,
        /// The actual type.
        found: String,
        /// The required type.
        expected: &'static str,
        /// The location of the export.
        place: Location,
    },
    /// An export has a name that is reserved for preparation.
    #[error(
        "the export `{name}` {place} has a reserved name; names that begin with `{prefix}` are \
         given by preparation",
        prefix = abi::RESERVED_PREFIX
    )]
    ReservedName {
        /// The export name.
        name: String,
        /// The location of the export.
        place: Location,
    },
    /// The locals that preparation adds would exceed the limit for a function.
    #[error(
        "{count} locals {place} leave no room for {added} more, which make NaNs canonical; the \
         limit is {count_max}, so split the function"
    )]
    TooManyLocals {
        /// The start of the function's body.
        place: Location,
        /// The number of locals, including parameters.
        count: u32,
        /// The number of locals that preparation adds.
        added: u32,
        /// The limit.
        count_max: u32,
    },
    /// A prepared function exceeds the size limit.
    #[error(
        "the code {place} has {bytes} bytes when it is prepared; the limit is {bytes_max}, so \
         split the function"
    )]
    FunctionTooLarge {
        /// The start of the function's body.
        place: Location,
        /// The size after preparation.
        bytes: usize,
        /// The size limit.
        bytes_max: usize,
    },
    /// A step program has state that a checkpoint cannot store.
    #[error("{what} {place} cannot be checkpointed: {advice}")]
    NotCheckpointable {
        /// The offending instruction or declaration.
        what: String,
        /// The location of the offending instruction or declaration.
        place: Location,
        /// How to avoid the problem.
        advice: &'static str,
    },
    /// Legacy exception instructions cannot be converted to the standard encoding.
    #[error(
        "`Try` {place} cannot be converted from the older encoding of exceptions: its blocks have \
         too many parameters; build with -mllvm -wasm-use-legacy-eh=false"
    )]
    NotConvertible {
        /// The location of the `try`.
        place: Location,
    },
    /// The prepared module exceeds an engine limit, or a unit's limits when adapted for a browser.
    #[error("{message}")]
    NoRoom {
        /// The complete error message.
        message: String,
    },
}

impl From<BinaryReaderError> for Refusal {
    fn from(error: BinaryReaderError) -> Self {
        Self::Invalid { place: Location::at(error.offset()), message: error.message().to_owned() }
    }
}

impl From<reencode::Error> for Refusal {
    fn from(error: reencode::Error) -> Self {
        Self::Invalid { place: Location::at(0), message: error.to_string() }
    }
}

impl Refusal {
    /// The location in the input module; `None` for module-wide errors and missing items.
    #[must_use]
    pub const fn place(&self) -> Option<&Location> {
        match self {
            Self::NotWasm
            | Self::Component
            | Self::TooLarge { .. }
            | Self::NoMemory
            | Self::NoEntry
            | Self::NoRoom { .. } => None,
            Self::Truncated { place }
            | Self::Invalid { place, .. }
            | Self::Proposal { place, .. }
            | Self::Import { place, .. }
            | Self::ImportType { place, .. }
            | Self::TwoEntries { place }
            | Self::EntryType { place, .. }
            | Self::ReservedName { place, .. }
            | Self::TooManyLocals { place, .. }
            | Self::FunctionTooLarge { place, .. }
            | Self::NotConvertible { place }
            | Self::NotCheckpointable { place, .. } => Some(place),
        }
    }

    /// Adds the function's name from `wasm` to the error's location.
    pub fn with_function_name(mut self, wasm: &[u8]) -> Self {
        let (Self::Truncated { place }
        | Self::Invalid { place, .. }
        | Self::Proposal { place, .. }
        | Self::TooManyLocals { place, .. }
        | Self::FunctionTooLarge { place, .. }
        | Self::NotConvertible { place }
        | Self::NotCheckpointable { place, .. }) = &mut self
        else {
            // The other errors are never located in a function.
            return self;
        };
        place.name = place.function.and_then(|index| names::function_name(wasm, index));
        self
    }
}
