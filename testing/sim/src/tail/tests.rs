//! Tests the comparison of scheduling policies on small grids.

use manyhands_core::base::time::Span;

use super::*;

/// A hundred units of ten minutes, on hosts with a total speed of 6.
const ALWAYS_ON: &str = r#"
title = "few"
jobs = [{ submit_at = "1m", units = 100, cost = "10m", spread = 0.5, quorum = 1, lease = "10m" }]
hosts = [{ name = "slow", count = 2, slots = 2 }, { name = "fast", count = 1, speed = 2.0 }]
"#;

/// Similar units, on desktops that are only available part of the time.
const VOLUNTEERS: &str = r#"
title = "few volunteers"

[[jobs]]
submit_at = "345h"
units = 400
cost = "10m"
spread = 0.5
quorum = 1
replicas_max = 60
lease = "10m"

[[hosts]]
name = "at work"
count = 5
join_at = "344h"
hours = "work"
tells_outlook = true

[[hosts]]
name = "at home"
count = 5
join_at = "344h"
hours = "home"
tells_outlook = true
"#;

fn run_three_seeds(text: &str, rule: Rule) -> Row {
    row("few", &Scenario::parse(text).unwrap(), rule, 3).unwrap()
}

#[test]
fn no_policy_beats_the_bound_and_one_by_one_stays_near_it() {
    for rule in RULES {
        // Only the Manyhands policy lets idle hosts duplicate a slow host's units.
        let recomputed_max = if rule == Rule::Ours { 0.03 } else { 1e-6 };
        for outcome in run_three_seeds(ALWAYS_ON, rule).outcomes {
            // 1,000 minutes of work at a total speed of 6 take about 10,000 seconds.
            assert!((9_000_000..11_000_000).contains(&outcome.bound.0), "{outcome:?}");
            assert!(outcome.over_bound() >= 1.0, "{outcome:?}");
            assert!(outcome.again < recomputed_max && outcome.cut_off < 1e-6, "{outcome:?}");
        }
    }
    let one_by_one = run_three_seeds(ALWAYS_ON, Rule::OneByOne);
    assert!(one_by_one.outcomes.iter().all(|run| run.over_bound() < 1.1));
}

#[test]
fn volunteer_hosts_take_longer_and_runs_are_reproducible() {
    for rule in RULES {
        let row = run_three_seeds(VOLUNTEERS, rule);
        assert!(row.has_volunteers);
        assert!(row.outcomes.iter().all(|outcome| outcome.over_bound() >= 1.0), "{row:?}");
        // Ten always-on hosts would take seven hours.
        assert!(row.outcomes.iter().all(|outcome| outcome.bound > Span::hours(7)), "{row:?}");
        assert_eq!(row.outcomes, run_three_seeds(VOLUNTEERS, rule).outcomes);
    }
}

#[test]
fn metric_is_the_worst_median_among_the_workloads() {
    let outcome = |hours, recomputed| Outcome {
        bound: Span::hours(10),
        took: Span::hours(hours),
        again: recomputed,
        cut_off: 0.0,
    };
    let row = |has_volunteers, outcomes| Row {
        title: "example".to_owned(),
        rule: Rule::Ours,
        has_volunteers,
        outcomes,
    };
    let rows = vec![
        row(false, vec![outcome(11, 0.0), outcome(30, 0.0), outcome(12, 0.0)]),
        row(false, vec![outcome(13, 0.01), outcome(10, 0.5), outcome(14, 0.02)]),
        row(true, vec![outcome(20, 0.0), outcome(21, 0.0), outcome(10, 0.0)]),
    ];
    let output = Table { seeds: 3, rows }.to_string();
    for metric in [
        "figure tail_over_bound_steady 1.300 ratio",
        "figure tail_over_bound_volunteers 2.000 ratio",
        "figure tail_extra_copies 0.020 ratio",
    ] {
        assert!(output.lines().any(|line| line == metric), "{metric}\n{output}");
    }
}

#[test]
fn unknown_workload_is_an_error() {
    let error = table(1, Some("day")).unwrap_err().to_string();
    let expected = "unknown workload \"day\"; valid workloads: short-long, ";
    assert!(error.starts_with(expected), "{error}");
}
