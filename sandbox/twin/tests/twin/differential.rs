//! Tests that native code and wasmtime's interpreter agree on the entire corpus.

use manyhands_test_support::campaign_size;
use manyhands_twin::{Case, Machine, Status, Table, corpus, run_cases};

fn compare<C: Iterator<Item = Case> + Send>(cases: impl Fn() -> C) -> Table {
    let list = |machine: Machine| run_cases(&machine.sandbox().unwrap(), cases()).unwrap();
    let lists = [("native", Machine::Native), ("pulley", Machine::Pulley)];
    Table::new(lists.map(|(name, machine)| (name.to_owned(), list(machine))).into())
}

#[track_caller]
fn assert_equal(table: &Table) {
    let diffs: Vec<String> = table.differences().take(10).map(|diff| diff.to_string()).collect();
    assert!(diffs.is_empty(), "{table}\n{}", diffs.join("\n"));
}

#[test]
fn real_programs_agree() {
    let table = compare(|| corpus::programs().into_iter());
    assert_equal(&table);
    // Two programs fail for lack of an argument or an input.
    assert_eq!(table.count("programs", Status::Success), corpus::programs().len() - 3, "{table}");
    assert_eq!(table.count("programs", Status::Failure), 2, "{table}");
    // One program ends with an uncaught exception.
    assert_eq!(table.count("programs", Status::Trap), 1, "{table}");
}

#[test]
fn float_instructions_agree() {
    // The stride is prime, so that it does not align with the number of guests per instruction.
    let cases: Vec<_> = corpus::floats("").into_iter().step_by(campaign_size(7, 1)).collect();
    let table = compare(|| cases.iter().cloned());
    assert_equal(&table);
    let traps = table.count("floats", Status::Trap);
    assert!(traps > campaign_size(14, 100), "too few conversions trapped\n{table}");
    assert_eq!(table.count("floats", Status::Success) + traps, cases.len(), "{table}");
}

/// Only native code is tuned.
#[test]
fn tuned_idioms_agree() {
    let seeds = campaign_size(100, 2_000);
    let table = compare(|| corpus::named("idioms/", 0..seeds));
    assert_equal(&table);
    assert_eq!(table.count("idioms", Status::Success) as u64, seeds, "{table}");
}

fn check_generated_guests(seeds: usize) {
    let table = compare(|| (0..seeds as u64).map(corpus::smith));
    assert_equal(&table);
    let (success, trap) =
        (table.count("smith", Status::Success), table.count("smith", Status::Trap));
    assert!(success > seeds / 5 && success + trap > seeds * 9 / 10, "too few guests ran\n{table}");
}

fn check_throwing_guests(seeds: usize) {
    let table = compare(|| (0..seeds as u64).map(corpus::throwing));
    assert_equal(&table);
    let [success, trap] = [Status::Success, Status::Trap].map(|s| table.count("throwing", s));
    assert!(success > seeds / 40 && success + trap > seeds / 4, "too few guests ran\n{table}");
}

#[test]
fn generated_guests_agree() {
    check_generated_guests(campaign_size(300, 1_000));
}

#[test]
fn throwing_guests_agree() {
    check_throwing_guests(400);
}

#[test]
#[ignore = "a long campaign: run .ci/full campaigns"]
fn campaign_of_generated_guests() {
    check_generated_guests(10_000);
}

#[test]
#[ignore = "a long campaign: run .ci/full campaigns"]
fn campaign_of_throwing_guests() {
    check_throwing_guests(4_000);
}
