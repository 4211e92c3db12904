//! Generates random guest modules with `wasm-smith`.

use arbitrary::Unstructured;
use rand_chacha::ChaCha8Rng;
use rand_core::{Rng as _, SeedableRng as _};
use wasm_smith::{Config, Module};

/// A configuration for commands that export a memory and `globals`, import nothing, and use only
/// features that preparation accepts.
pub(crate) fn config(seed: u64, globals: &str) -> Config {
    let exports =
        format!(r#"(module (memory (export "memory") 1) (func (export "_start")) {globals})"#);
    Config {
        exports: Some(wat::parse_str(exports).unwrap()),
        // Most modules would trap immediately, so only one in four may trap.
        disallow_traps: !seed.is_multiple_of(4),
        max_imports: 0,
        max_memories: 0,
        // Out-of-bounds segments would make most modules fail at instantiation.
        max_data_segments: 0,
        max_element_segments: 0,
        max_memory32_bytes: 1 << 20,
        gc_enabled: false,
        exceptions_enabled: false,
        memory64_enabled: false,
        relaxed_simd_enabled: false,
        tail_call_enabled: false,
        threads_enabled: false,
        extended_const_enabled: false,
        reference_types_enabled: false,
        allow_start_export: false,
        ..Config::default()
    }
}

/// Generates the module for `seed` from `entropy_bytes` random bytes, if they suffice. The module
/// traps after `fuel` loop iterations and calls.
pub(crate) fn module(
    config: Config,
    seed: u64,
    entropy_bytes: usize,
    fuel: u32,
) -> Option<Vec<u8>> {
    let mut bytes = vec![0; entropy_bytes];
    ChaCha8Rng::seed_from_u64(seed).fill_bytes(&mut bytes);
    let mut module = Module::new(config, &mut Unstructured::new(&bytes)).ok()?;
    module.ensure_termination(fuel).ok()?;
    Some(module.to_bytes())
}
