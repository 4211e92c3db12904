//! The compiler's code for this processor and the engine's interpreter agree on the whole corpus.

use manyhands_test_support::campaign_size;
use manyhands_twin::{Case, How, Machine, Table, answers, corpus};

fn table<C: Iterator<Item = Case> + Send>(cases: impl Fn() -> C) -> Table {
    let list = |machine: Machine| answers(&machine.sandbox().unwrap(), cases()).unwrap();
    let lists = [("native", Machine::Native), ("pulley", Machine::Pulley)];
    Table::new(lists.map(|(name, machine)| (name.to_owned(), list(machine))).into())
}

#[track_caller]
fn assert_equal(table: &Table) {
    let shown: Vec<String> = table.differences().take(10).map(|found| found.to_string()).collect();
    assert!(shown.is_empty(), "{table}\n{}", shown.join("\n"));
}

#[test]
fn programs() {
    let table = table(|| corpus::programs().into_iter());
    assert_equal(&table);
    // But for those that are run without what they need.
    assert_eq!(table.count("programs", How::Success), corpus::programs().len() - 3, "{table}");
    assert_eq!(table.count("programs", How::Failure), 2, "{table}");
    // An exception that nothing catches.
    assert_eq!(table.count("programs", How::Trap), 1, "{table}");
}

#[test]
fn every_float_instruction_along_every_route() {
    // The stride is a prime, so that it does not fall in step with the routes.
    let cases: Vec<_> = corpus::floats("").into_iter().step_by(campaign_size(7, 1)).collect();
    let table = table(|| cases.iter().cloned());
    assert_equal(&table);
    let traps = table.count("floats", How::Trap);
    assert!(traps > campaign_size(14, 100), "conversions of NaNs trap\n{table}");
    assert_eq!(table.count("floats", How::Success) + traps, cases.len(), "{table}");
}

fn generated_guests_agree(seeds: usize) {
    let table = table(|| (0..seeds as u64).map(corpus::smith));
    assert_equal(&table);
    let (success, trap) = (table.count("smith", How::Success), table.count("smith", How::Trap));
    assert!(success > seeds / 5 && success + trap > seeds * 9 / 10, "guests run\n{table}");
}

fn throwing_guests_agree(seeds: usize) {
    let table = table(|| (0..seeds as u64).map(corpus::throwing));
    assert_equal(&table);
    let (success, trap) =
        (table.count("throwing", How::Success), table.count("throwing", How::Trap));
    assert!(success > seeds / 40 && success + trap > seeds / 4, "guests run\n{table}");
}

#[test]
fn guests_that_nobody_would_write() {
    generated_guests_agree(campaign_size(300, 1_000));
}

#[test]
fn guests_that_throw() {
    throwing_guests_agree(400);
}

#[test]
#[ignore = "a long campaign: run .ci/full campaigns"]
fn campaign_of_generated_guests() {
    generated_guests_agree(10_000);
}

#[test]
#[ignore = "a long campaign: run .ci/full campaigns"]
fn campaign_of_throwing_guests() {
    throwing_guests_agree(4_000);
}
