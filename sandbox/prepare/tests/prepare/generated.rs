//! Random modules from `wasm-smith`, and the check that preparation is idempotent.

use arbitrary::Unstructured;
use manyhands_prepare::{Prepared, Refusal, prepare};
use wasm_smith::{Config, Module};

/// Prepares `wasm`, and asserts that preparing the result again changes nothing.
#[track_caller]
pub(crate) fn prepare_twice(wasm: &[u8]) -> Prepared {
    let once = prepare(wasm).unwrap();
    let twice = prepare(&once.bytes).unwrap();
    assert!(twice.bytes == once.bytes, "preparation is not idempotent");
    assert_eq!(twice.report.nan_points, once.report.nan_points);
    assert_eq!(twice.report.profile_min, once.report.profile_min);
    once
}

/// A configuration for commands that export `globals` and use only allowed proposals.
pub(crate) fn config(globals: &str) -> Config {
    let wat =
        format!(r#"(module (memory (export "memory") 1) (func (export "_start")) {globals})"#);
    Config {
        exports: Some(wat::parse_str(wat).unwrap()),
        max_imports: 0,
        max_memories: 0,
        max_instructions: 1_000,
        max_memory32_bytes: 1 << 20,
        exceptions_enabled: false,
        extended_const_enabled: false,
        gc_enabled: false,
        memory64_enabled: false,
        relaxed_simd_enabled: false,
        tail_call_enabled: false,
        threads_enabled: false,
        // This would also generate `externref`, which is refused.
        reference_types_enabled: false,
        wide_arithmetic_enabled: false,
        ..Config::default()
    }
}

/// Runs [`prepare_twice`] on each seed's module. Skips seeds that produce no module or use a
/// refused proposal.
pub(crate) fn prepare_all(config: &Config, context: &str, seeds: u64) -> Vec<Prepared> {
    let prepare_seed = |seed: u64| {
        let mut bytes = vec![0; 8 << 10];
        let mut hasher = blake3::Hasher::new_derive_key(context);
        hasher.update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
        let input = Module::new(config.clone(), &mut Unstructured::new(&bytes)).ok()?.to_bytes();
        match prepare(&input) {
            Err(Refusal::Proposal { .. }) => None,
            Err(refusal) => panic!("seed {seed}: {refusal}"),
            Ok(_) => Some(prepare_twice(&input)),
        }
    };
    (0..seeds).filter_map(prepare_seed).collect()
}
