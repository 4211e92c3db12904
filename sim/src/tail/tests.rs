//! The bound and the figures, on grids of a few hosts.

use manyhands_core::base::time::Span;

use super::*;

/// A hundred units of ten minutes, on six hosts' worth of speed.
const FEW: &str = r#"
title = "few"
jobs = [{ submit_at = "1m", units = 100, cost = "10m", spread = 0.5, quorum = 1, lease = "10m" }]
hosts = [{ name = "slow", count = 2, slots = 2 }, { name = "fast", count = 1, speed = 2.0 }]
"#;

/// The same on desktops that come and go.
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

fn few(text: &str, rule: Rule) -> Row {
    row("few", &Scenario::parse(text).unwrap(), rule, 3).unwrap()
}

#[test]
fn no_rule_is_quicker_than_the_bound_and_one_by_one_is_not_much_slower() {
    for rule in RULES {
        // Only the engine's own rule has idle hosts compute what a slow one holds.
        let again_max = if rule == Rule::Ours { 0.03 } else { 1e-6 };
        for outcome in few(FEW, rule).outcomes {
            // A hundred units of ten minutes, by six units of speed.
            assert!((9_000_000..11_000_000).contains(&outcome.bound.0), "{outcome:?}");
            assert!(outcome.over_bound() >= 1.0, "{outcome:?}");
            assert!(outcome.again < again_max && outcome.cut_off < 1e-6, "{outcome:?}");
        }
    }
    assert!(few(FEW, Rule::OneByOne).outcomes.iter().all(|it| it.over_bound() < 1.1));
}

#[test]
fn volunteers_take_longer_and_a_seed_is_a_run() {
    for rule in RULES {
        let row = few(VOLUNTEERS, rule);
        assert!(row.is_of_volunteers);
        assert!(row.outcomes.iter().all(|outcome| outcome.over_bound() >= 1.0), "{row:?}");
        // Ten machines that were always there would take seven hours.
        assert!(row.outcomes.iter().all(|outcome| outcome.bound > Span::hours(7)), "{row:?}");
        assert_eq!(row.outcomes, few(VOLUNTEERS, rule).outcomes);
    }
}

#[test]
fn a_figure_is_the_worst_of_its_workloads_and_of_each_the_median() {
    let outcome = |hours, again| Outcome {
        bound: Span::hours(10),
        took: Span::hours(hours),
        again,
        cut_off: 0.0,
    };
    let row = |is_of_volunteers, outcomes| Row {
        title: "some".to_owned(),
        rule: Rule::Ours,
        is_of_volunteers,
        outcomes,
    };
    let rows = vec![
        row(false, vec![outcome(11, 0.0), outcome(30, 0.0), outcome(12, 0.0)]),
        row(false, vec![outcome(13, 0.01), outcome(10, 0.5), outcome(14, 0.02)]),
        row(true, vec![outcome(20, 0.0), outcome(21, 0.0), outcome(10, 0.0)]),
    ];
    let shown = Table { seeds: 3, rows }.to_string();
    for figure in [
        "figure tail_over_bound_steady 1.300 ratio",
        "figure tail_over_bound_volunteers 2.000 ratio",
        "figure tail_extra_copies 0.020 ratio",
    ] {
        assert!(shown.lines().any(|line| line == figure), "{figure}\n{shown}");
    }
}

#[test]
fn a_workload_that_does_not_exist_is_named() {
    let error = table(1, Some("day")).unwrap_err().to_string();
    assert!(error.starts_with("there is no workload \"day\"; they are short-long, "), "{error}");
}
