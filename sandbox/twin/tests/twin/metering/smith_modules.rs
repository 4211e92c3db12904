//! Tests that the prepared module's work count equals a naive per-instruction count, for random
//! `wasm-smith` modules that return.

use manyhands_prepare::prepare;
use manyhands_test_support::campaign_size;
use wasm_smith::Config;

use super::comparison::compare_wasm;
use crate::smith;

const GLOBALS: &str = r#"
    (global (export "a") (mut i32) (i32.const 0))
    (global (export "b") (mut i64) (i64.const 0))"#;

/// Floats are disabled: preparation also counts its NaN fix-ups, which the naive run lacks.
fn module(seed: u64) -> Option<Vec<u8>> {
    let config = Config {
        allow_floats: false,
        simd_enabled: false,
        max_instructions: 600,
        max_funcs: 6,
        ..smith::config(seed, GLOBALS)
    };
    smith::module(config, seed, 8 << 10, 5_000)
}

#[test]
fn wasm_smith_modules_have_equal_counts() {
    let (mut prepared, mut returned, mut looping) = (0, 0, 0);
    let hundreds = campaign_size(3, 16);
    for seed in 0..u64::from(hundreds) * 100 {
        let Some(wasm) = module(seed) else { continue };
        // Some modules use features that are not allowed, which other tests cover.
        let Ok(report) = prepare(&wasm).map(|prepared| prepared.report) else { continue };
        assert_eq!(report.nan_points, 0, "seed {seed}");
        // This also checks that preparation is idempotent.
        let runs = compare_wasm(&wasm);
        prepared += 1;
        if runs.metered.is_out_of_fuel || runs.naive.is_out_of_fuel {
            continue;
        }
        let is_stack_overflow = |trap: &Option<String>| {
            trap.as_deref() == Some(&*wasmtime::Trap::StackOverflow.to_string())
        };
        if is_stack_overflow(&runs.metered.trap) || is_stack_overflow(&runs.naive.trap) {
            // The depth at which the stack overflows depends on the machine.
            continue;
        }
        assert_eq!(runs.metered.trap, runs.naive.trap, "seed {seed}");
        if runs.metered.trap.is_none() {
            assert_eq!(runs.metered, runs.naive, "seed {seed}");
            returned += 1;
            looping += u32::from(report.loops > 0);
        }
    }
    let counts = format!("{prepared} prepared, {returned} returned, {looping} of them with loops");
    assert!(
        prepared >= 50 * hundreds && returned >= 500 * hundreds / 16 && looping >= 25 * hundreds,
        "{counts}"
    );
}
