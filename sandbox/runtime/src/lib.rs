//! Runs guest programs deterministically: equal inputs give equal bytes on every machine.
//!
//! A [`Sandbox`] owns the WebAssembly engine and compiles a module into a [`Program`]. [`run`]
//! executes that program on a [`Unit`] and returns a [`RunReport`]. This crate starts no process;
//! a worker runs it inside a slot. `DETERMINISM.md` explains why the results are reproducible.
//!
//! Two drivers share the WASI implementation (`wasi`), the state that it acts on (`host`) and the
//! [`checkpoint`] format: `native` runs guests in wasmtime, and [`embedded`] in a browser's engine.
//! On wasm32, everything that needs wasmtime or a file system is left out.

#![cfg_attr(target_family = "wasm", expect(dead_code, reason = "some code is only for wasmtime"))]

pub mod checkpoint;
mod codec;
mod descriptors;
mod diagnostics;
#[cfg(not(target_family = "wasm"))]
mod disk_space;
pub mod embedded;
mod errno;
#[cfg(not(target_family = "wasm"))]
pub mod eviction;
mod failure;
#[cfg(not(target_family = "wasm"))]
mod file_access;
mod files;
pub mod guest;
mod host;
pub mod internal;
mod log;
mod monitor;
#[cfg(not(target_family = "wasm"))]
mod native;
mod outcome;
mod preview;
mod random;
#[cfg(not(target_family = "wasm"))]
pub mod sealed;
mod termination;
mod unit;
mod wasi;

pub use self::diagnostics::{Diagnostics, LibraryMessage};
pub use self::failure::{AppError, AppErrorKind, HostError, HostErrorKind, Limit, Trap};
#[cfg(not(target_family = "wasm"))]
pub use self::native::{
    BenchmarkSandbox, CheckReport, CheckpointPlan, CompiledError, Control,
    GUEST_THREAD_STACK_BYTES, Halt, Program, Requests, RunEvent, Sandbox, SandboxError,
    WASM_STACK_BYTES, WarmError, WarmImage, check, check_with_diagnostics, check_with_interruption,
    run, run_here, run_with_diagnostics, warm_image_id,
};
#[doc(hidden)]
#[cfg(not(target_family = "wasm"))]
pub use self::native::{
    BenchmarkSandbox as Yardstick, WarmImage as Warm, describe_stack, profile,
    warm_image_id as identify,
};
pub use self::outcome::{Content, Halted, Outcome, Output, RunReport, Usage};
pub use self::preview::Preview;
pub use self::unit::{
    ARGS_BYTES_MAX, ARGS_MAX, FILE_BYTES_MAX, FILES_MAX, GuestEnvironment, INPUTS_MAX, Input,
    LOG_BYTES_MAX, Limits, MEMORY_BYTES_MAX, Unit, UnitError, environment,
};

#[doc(hidden)]
pub type Furniture = GuestEnvironment;
