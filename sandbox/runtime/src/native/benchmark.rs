//! Sandboxes with other engine settings, used only to benchmark the cost of determinism.

use std::sync::Arc;

use super::engine::{self, Sandbox, SandboxError};
use super::program::Program;
use crate::failure::HostError;

/// A sandbox that runs modules without preparing them, so results may differ between machines.
#[derive(Debug)]
pub struct BenchmarkSandbox {
    sandbox: Sandbox,
    uses_fuel: bool,
}

impl BenchmarkSandbox {
    /// Disables everything related to determinism. This is the fastest mode, and the CPU chooses
    /// the bits of NaNs.
    ///
    /// # Errors
    /// If the engine cannot start on this machine.
    pub fn plain() -> Result<Self, SandboxError> {
        let mut config = engine::config();
        config.cranelift_nan_canonicalization(false);
        Ok(Self { sandbox: Sandbox::from_config(&config, None)?, uses_fuel: false })
    }

    /// Enables wasmtime's own features for determinism: fuel, and NaN canonicalisation after every
    /// operation.
    ///
    /// # Errors
    /// If the engine cannot start on this machine.
    pub fn stock() -> Result<Self, SandboxError> {
        let mut config = engine::config();
        config.cranelift_nan_canonicalization(true).consume_fuel(true);
        Ok(Self { sandbox: Sandbox::from_config(&config, None)?, uses_fuel: true })
    }

    /// Compiles a module without preparing it.
    ///
    /// # Errors
    /// If the module does not compile, or has an unknown import.
    pub fn load(&self, wasm: &[u8]) -> Result<Program, HostError> {
        let mut program = self.sandbox.load_unchecked(wasm)?;
        if self.uses_fuel {
            program.set_up_store = Some(Arc::new(|store| store.set_fuel(u64::MAX)));
        }
        Ok(program)
    }
}
