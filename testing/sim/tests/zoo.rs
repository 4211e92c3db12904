//! Tests the structure of the attack table, with too few units for meaningful metrics.

use manyhands_sim::zoo::{self, Selection, Size};

/// The default size takes minutes to run.
const SIZE: Size = Size { seeds: 2, smaller: 2_000, threads: 1 };

fn table(selection: Selection, threads: usize) -> String {
    zoo::table(selection, None, Size { threads, ..SIZE }, &|_| {}).unwrap().to_string()
}

#[test]
fn every_goal_has_engine_and_model_metrics() {
    let table = table(Selection::All, 2);
    let has_metric =
        |name: &str| table.lines().any(|line| line.starts_with(&format!("figure {name} ")));
    for goal in 'A'..='G' {
        for metric in ["error", "copies", "error_model", "copies_model"] {
            assert!(has_metric(&format!("goal_{goal}_{metric}")), "{goal} {metric}");
        }
    }
    for name in ["goal_E_lies", "goal_F_left", "goal_G_gain", "boinc_adaptive_error"] {
        assert!(has_metric(name), "{name}");
    }
}

#[test]
fn table_does_not_depend_on_the_thread_count() {
    assert_eq!(table(Selection::Goal('F'), 1), table(Selection::Goal('F'), 3));
}

#[test]
fn unknown_goal_is_an_error() {
    let error = zoo::table(Selection::Goal('H'), None, SIZE, &|_| {}).unwrap_err();
    assert_eq!(error.to_string(), "unknown goal H; use A to G, or - for the rows without a goal");
}

#[test]
fn rows_can_be_filtered_by_attack_name() {
    // Column widths depend on the selected rows.
    let normalise = |line: &str| line.split_whitespace().collect::<Vec<_>>().join(" ");
    let all = table(Selection::ModelOfGoals, 2);
    let row = all.lines().find(|line| line.contains("faulty host: wrong on 1 in 4000")).unwrap();
    let filtered = zoo::table(Selection::ModelOfGoals, Some("faulty host"), SIZE, &|_| {});
    let filtered = filtered.unwrap().to_string();
    assert!(filtered.lines().any(|line| normalise(line) == normalise(row)), "{filtered}");
    assert!(filtered.lines().count() < all.lines().count());
    let error = zoo::table(Selection::All, Some("missing"), SIZE, &|_| {}).unwrap_err();
    assert!(error.to_string().contains("\"missing\""), "{error}");
}
