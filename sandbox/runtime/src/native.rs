//! Compiles and runs guests with wasmtime.

mod backtrace;
mod benchmark;
mod check;
mod checkpointer;
pub(crate) mod code_cache;
mod control;
mod cpu_clock;
pub(crate) mod engine;
mod events;
#[cfg(target_os = "linux")]
mod huge_pages;
mod instance;
mod linker;
mod profiler;
pub(crate) mod program;
pub(crate) mod race;
mod run;
mod state;
mod stepper;
mod store;
pub(crate) mod tier;
mod warm;

pub use self::backtrace::describe_stack;
pub use self::benchmark::BenchmarkSandbox;
pub use self::check::{CheckReport, check, check_with_diagnostics, check_with_interruption};
pub use self::code_cache::CompiledError;
pub use self::control::{CheckpointPlan, Control, Halt, Requests};
pub use self::engine::{Sandbox, SandboxError, WASM_STACK_BYTES};
pub use self::events::RunEvent;
pub use self::profiler::profile;
pub use self::program::Program;
pub use self::run::{GUEST_THREAD_STACK_BYTES, run, run_here, run_with_diagnostics};
pub use self::warm::{WarmError, WarmImage, warm_image_id};
