//! Runs guest programs so that equal inputs give equal bytes on every machine.
//!
//! [`Sandbox`] owns the engine; [`Program`] is a compiled guest; a [`Unit`] is everything that the
//! guest may know; [`run`] brings them together and returns a [`RunReport`]. Nothing here starts a
//! process or reads a clock that the guest can see: the process around it is a worker's slot.
//! `DETERMINISM.md` argues why the bytes are equal.
//!
//! Map, outside in: `engine` (settings of wasmtime), `compiled` (cache of machine code),
//! `eviction` (bounds that cache), `program`, `unit`, `outcome` and `failure` (what goes in and comes out), `run` (drives a guest), `control`
//! (steers it), `warm` (what is done once for many units), `saving` and `checkpoint` (when and how its state becomes a file), `wasi` (what it can
//! call), `host` (what these calls act on: `files`, `descriptors`, `log`, `random`). `yardstick` is only
//! for benchmarks; `check` and `diagnostics` are only for `manyhands check`.
//!
//! On wasm32, only the parts without wasmtime and files are compiled. `embedded` then drives a guest
//! in a browser's engine.

#![cfg_attr(target_family = "wasm", expect(dead_code, reason = "some parts serve only wasmtime"))]

#[cfg(not(target_family = "wasm"))]
mod check;
pub mod checkpoint;
mod codec;
#[cfg(not(target_family = "wasm"))]
mod compiled;
#[cfg(not(target_family = "wasm"))]
mod control;
mod descriptors;
mod diagnostics;
pub mod embedded;
mod ending;
#[cfg(not(target_family = "wasm"))]
mod engine;
#[cfg(not(target_family = "wasm"))]
pub mod eviction;
mod failure;
mod files;
pub mod guest;
mod host;
#[cfg(not(target_family = "wasm"))]
mod instance;
mod log;
mod outcome;
#[cfg(not(target_family = "wasm"))]
mod program;
mod random;
#[cfg(not(target_family = "wasm"))]
mod run;
#[cfg(not(target_family = "wasm"))]
mod saving;
#[cfg(not(target_family = "wasm"))]
pub mod sealed;
mod unit;
#[cfg(not(target_family = "wasm"))]
mod warm;
mod wasi;
#[cfg(not(target_family = "wasm"))]
mod yardstick;

#[cfg(not(target_family = "wasm"))]
pub use self::check::{CheckReport, check, check_with_diagnostics, check_with_interruption};
#[cfg(not(target_family = "wasm"))]
pub use self::compiled::CompiledError;
#[cfg(not(target_family = "wasm"))]
pub use self::control::{CheckpointPlan, Control, Halt, Requests, RunEvent};
pub use self::diagnostics::{Diagnostics, LibraryMessage};
#[cfg(not(target_family = "wasm"))]
pub use self::engine::{Sandbox, SandboxError, WASM_STACK_BYTES};
pub use self::failure::{AppError, AppErrorKind, HostError, HostErrorKind, Limit, Trap};
pub use self::outcome::{Content, Halted, Outcome, Output, RunReport, Usage};
#[cfg(not(target_family = "wasm"))]
pub use self::program::Program;
#[cfg(not(target_family = "wasm"))]
pub use self::run::{GUEST_THREAD_STACK_BYTES, run, run_here, run_with_diagnostics};
pub use self::unit::{
    ARGS_BYTES_MAX, ARGS_MAX, FILE_BYTES_MAX, FILES_MAX, GuestEnvironment, INPUTS_MAX, Input,
    LOG_BYTES_MAX, Limits, MEMORY_BYTES_MAX, Unit, UnitError, environment,
};
#[cfg(not(target_family = "wasm"))]
pub use self::warm::{Warm, WarmError, identify};
#[cfg(not(target_family = "wasm"))]
pub use self::yardstick::Yardstick;

#[doc(hidden)]
pub type Furniture = GuestEnvironment;
