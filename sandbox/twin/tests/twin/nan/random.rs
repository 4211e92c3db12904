//! Checks NaN canonicalisation on random modules from `wasm-smith`.

use manyhands_prepare::prepare;
use wasm_smith::Config;

use super::check_prepared;
use crate::smith;

/// The default number of seeds, which `MANYHANDS_NAN_SEEDS` overrides.
const SEEDS: u64 = 200;

const GLOBALS: &str = r#"
    (global (export "a") (mut f32) (f32.const 0))
    (global (export "b") (mut f64) (f64.const 0))
    (global (export "c") (mut v128) (v128.const i64x2 0 0))
    (global (export "d") (mut v128) (v128.const i64x2 0 0))
    (global (export "e") (mut i32) (i32.const 0))
    (global (export "f") (mut i64) (i64.const 0))"#;

fn module(seed: u64, throws: bool) -> Option<Vec<u8>> {
    let config = Config {
        max_instructions: 2000,
        max_funcs: 8,
        exceptions_enabled: throws,
        min_tags: usize::from(throws),
        ..smith::config(seed, GLOBALS)
    };
    smith::module(config, seed, 16 << 10, 10_000)
}

#[test]
fn random_modules_match_the_reference() {
    assert_eq!(run_all(false), 0);
}

/// An exception's operands, and the locals at its handler, must be canonical too.
#[test]
fn random_modules_with_exceptions_match_the_reference() {
    // Most modules catch their exceptions, or never reach a `throw`.
    assert!(run_all(true) > 0, "no module ended with an exception");
}

/// Returns the number of modules that ended with an uncaught exception.
fn run_all(throws: bool) -> u64 {
    let seeds = std::env::var("MANYHANDS_NAN_SEEDS").ok().and_then(|n| n.parse().ok());
    let (mut checked, mut fixups, mut returned, mut threw) = (0, 0, 0, 0);
    for seed in 0..seeds.unwrap_or(SEEDS) {
        let Some(wasm) = module(seed, throws) else { continue };
        // Some modules use features that are not allowed, which other tests cover.
        let Ok(prepared) = prepare(&wasm) else { continue };
        let state = check_prepared(&wasm, &prepared);
        checked += 1;
        returned += u64::from(state.trap.is_none());
        threw += u64::from(state.threw);
        fixups += prepared.report.nan_points;
    }
    let counts = format!("{checked} modules, {returned} without a trap, {fixups} fix-ups");
    assert!(checked > SEEDS / 4 && returned > SEEDS / 10 && fixups > 0, "{counts}");
    threw
}
