//! Tests that the prepared module's work count equals a naive per-instruction count, for generated
//! programs that end without a trap.

use manyhands_test_support::campaign_size;

use super::comparison::compare_wat;
use super::generator;

/// The numbers of programs that were compared, which show that a test is not vacuous.
#[derive(Debug, Default)]
struct Coverage {
    returned: u32,
    threw: u32,
    /// Programs with a loop whose work is added at its exits instead of in each iteration.
    with_settled_loops: u32,
}

fn compare_programs(count: u32, throws: bool) -> Coverage {
    let uncaught = wasmtime::Error::from(wasmtime::ThrownException).to_string();
    let mut coverage = Coverage::default();
    for seed in 0..u64::from(count) {
        let text = generator::program(seed, throws);
        let runs = compare_wat(&text);
        if runs.metered.is_out_of_fuel || runs.naive.is_out_of_fuel {
            continue;
        }
        assert_eq!(runs.metered.trap, runs.naive.trap, "seed {seed}: {text}");
        let has_thrown = runs.metered.trap.as_ref() == Some(&uncaught);
        if runs.metered.trap.is_none() || has_thrown {
            assert_eq!(runs.metered, runs.naive, "seed {seed}: {text}");
            coverage.returned += u32::from(!has_thrown);
            coverage.threw += u32::from(has_thrown);
            coverage.with_settled_loops += u32::from(runs.settled > 0);
        }
    }
    coverage
}

#[test]
fn random_loops_have_equal_counts() {
    let scale = campaign_size(2, 10);
    let counts = compare_programs(300 * scale, false);
    assert!(counts.returned > 100 * scale && counts.with_settled_loops > 50 * scale, "{counts:?}");
}

/// An exception that leaves a loop or a call neither loses work nor counts it twice.
#[test]
fn random_loops_with_exceptions_have_equal_counts() {
    let scale = campaign_size(2, 10);
    let counts = compare_programs(300 * scale, true);
    assert!(counts.returned > 50 * scale && counts.threw > 20 * scale, "{counts:?}");
    assert!(counts.with_settled_loops > 20 * scale, "{counts:?}");
}
