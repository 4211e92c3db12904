//! Random programs: both counters agree on every one that returns.

use manyhands_test_support::campaign_size;

use crate::chance;
use crate::twins::twins;

#[test]
fn loops_of_every_kind() {
    let (mut returned, mut settled) = (0, 0);
    let tenths = campaign_size(2, 10);
    for seed in 0..300 * u64::from(tenths) {
        let text = chance::program(seed);
        let twins = twins(&text);
        if twins.metered.is_out_of_fuel || twins.naive.is_out_of_fuel {
            continue;
        }
        assert_eq!(twins.metered.trap, twins.naive.trap, "seed {seed}: {text}");
        if twins.metered.trap.is_none() {
            assert_eq!(twins.metered, twins.naive, "seed {seed}: {text}");
            returned += 1;
            settled += u32::from(twins.settled > 0);
        }
    }
    let counts = format!("{returned} returned, {settled} of them settled");
    // The test would say nothing if hardly any program got so far.
    assert!(returned > 100 * tenths && settled > 50 * tenths, "{counts}");
}

/// An exception takes no work along, wherever it leaves a loop or a call, and brings none back.
#[test]
fn exceptions_between_loops_and_calls() {
    let uncaught = wasmtime::Error::from(wasmtime::ThrownException).to_string();
    let (mut returned, mut threw, mut settled) = (0, 0, 0);
    let tenths = campaign_size(2, 10);
    for seed in 0..300 * u64::from(tenths) {
        let text = chance::throwing(seed);
        let twins = twins(&text);
        if twins.metered.is_out_of_fuel || twins.naive.is_out_of_fuel {
            continue;
        }
        assert_eq!(twins.metered.trap, twins.naive.trap, "seed {seed}: {text}");
        let has_thrown = twins.metered.trap.as_ref() == Some(&uncaught);
        if twins.metered.trap.is_none() || has_thrown {
            assert_eq!(twins.metered, twins.naive, "seed {seed}: {text}");
            returned += u32::from(!has_thrown);
            threw += u32::from(has_thrown);
            settled += u32::from(twins.settled > 0);
        }
    }
    let counts = format!("{returned} returned, {threw} threw, {settled} of them settled");
    assert!(returned > 50 * tenths && threw > 20 * tenths && settled > 20 * tenths, "{counts}");
}
