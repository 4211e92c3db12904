//! Random modules from `wasm-smith`, and the check that preparation is idempotent.

use arbitrary::Unstructured;
use manyhands_prepare::{Prepared, Refusal, prepare};
use wasm_smith::{Config, Module};

#[track_caller]
pub(crate) fn stable(wasm: &[u8]) -> Prepared {
    let once = prepare(wasm).unwrap();
    let twice = prepare(&once.bytes).unwrap();
    assert!(twice.bytes == once.bytes, "preparing twice is not preparing once");
    assert_eq!(twice.report.nan_points, once.report.nan_points);
    assert_eq!(twice.report.profile_min, once.report.profile_min);
    once
}

/// Commands that export these globals and use no proposal that preparation refuses.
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
        // Of references, those to the host are refused.
        reference_types_enabled: false,
        wide_arithmetic_enabled: false,
        ..Config::default()
    }
}

/// Prepares the module of each seed twice. Skips seeds that give no module or use a proposal.
pub(crate) fn prepared(config: &Config, context: &str, seeds: u64) -> Vec<Prepared> {
    let one = |seed: u64| {
        let mut bytes = vec![0; 8 << 10];
        let mut hasher = blake3::Hasher::new_derive_key(context);
        hasher.update(&seed.to_le_bytes()).finalize_xof().fill(&mut bytes);
        let given = Module::new(config.clone(), &mut Unstructured::new(&bytes)).ok()?.to_bytes();
        match prepare(&given) {
            Err(Refusal::Proposal { .. }) => None,
            Err(refusal) => panic!("seed {seed}: {refusal}"),
            Ok(_) => Some(stable(&given)),
        }
    };
    (0..seeds).filter_map(one).collect()
}
