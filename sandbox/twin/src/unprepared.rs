//! Runs guests without preparation, to show which results it makes deterministic.
//!
//! WebAssembly lets the CPU choose the sign and payload of a NaN that an operation produces.
//! Nothing canonicalises them here, so machines can disagree.

use wasmtime::{Config, Engine, Instance, Module, Store};

#[doc(hidden)]
pub use self::run as answer;
use crate::case::Case;
use crate::machine::Machine;
use crate::result::{CaseResult, Status, hex};

/// Creates an engine with wasmtime's default settings.
///
/// # Errors
/// If the engine cannot start.
pub fn engine(machine: Machine) -> wasmtime::Result<Engine> {
    let mut config = Config::new();
    if machine == Machine::Pulley {
        config.target("pulley64")?;
    }
    Engine::new(&config)
}

/// Calls one step of a guest that imports nothing, and hashes its memory.
#[must_use]
pub fn run(engine: &Engine, case: &Case) -> CaseResult {
    match hash_memory_after_step(engine, case) {
        Ok(hash) => CaseResult { how: Status::Success, detail: format!("memory {}", hex(&hash)) },
        Err(error) => match error.downcast_ref::<wasmtime::Trap>() {
            Some(trap) => CaseResult { how: Status::Trap, detail: trap.to_string() },
            None => CaseResult { how: Status::HostError, detail: format!("{error:#}") },
        },
    }
}

fn hash_memory_after_step(engine: &Engine, case: &Case) -> wasmtime::Result<[u8; 32]> {
    let module = Module::new(engine, &case.wasm)?;
    let mut store = Store::new(engine, ());
    let instance = Instance::new(&mut store, &module, &[])?;
    let step = instance.get_typed_func::<(), i32>(&mut store, "manyhands_step")?;
    step.call(&mut store, ())?;
    let memory = instance
        .get_memory(&mut store, "memory")
        .ok_or_else(|| wasmtime::Error::msg("the module exports no memory"))?;
    Ok(blake3::hash(memory.data(&store)).into())
}
