//! The coordinator dies during a job, and workers continue with self-assigned units.

use crate::examples::{confident_mersenne, long_mersenne, results};
use crate::grid::{Grid, JobNumber};
use crate::probation::{PROBATION_JOBS_MAX, is_past_probation};

const OTHERS: [&str; 8] = ["grace", "emmy", "sofia", "mary", "rosalind", "lise", "maria", "hedy"];

/// More units than one slot computes at a time, so the worker has self-assigned repeatedly.
const SELF_ASSIGNED_MIN: u64 = 5;

/// The other workers are stopped, or they would lease this small job within a second.
#[test]
fn self_assigned_results_count_after_an_outage() {
    let mut grid = Grid::start_with("[limits]\nbatch = 4\n");
    for name in ["ada"].iter().chain(&OTHERS) {
        grid.add_worker(name, name, "choose_after = \"1 s\"");
    }
    let mut number = 1;
    while !is_past_probation(&grid, "ada") || !has_credit(&grid) {
        assert!(number <= PROBATION_JOBS_MAX, "{}", grid.hosts());
        let job = grid.submit(&confident_mersenne(&grid, number));
        grid.finish(job);
        number += 1;
    }
    OTHERS.iter().for_each(|name| grid.crash_worker(name));
    let job = grid.submit(&long_mersenne(&grid, number));
    grid.wait_until_ended(job, 1);
    grid.stop_coordinator();
    grid.wait_until(|grid| pending_results(grid) >= SELF_ASSIGNED_MIN);
    grid.start_coordinator_at("127.0.0.1");
    grid.wait_until(|grid| pending_results(grid) == 0);
    for name in OTHERS {
        grid.restart_worker(name);
    }
    for (name, result) in results(&grid.finish(job)) {
        let result = String::from_utf8(result).unwrap();
        assert!(result.contains(" composite "), "{name}: {result}");
    }
    let units = grid.job(job)["units"].clone();
    assert_eq!(units["done"], units["total"], "{units}");
    let total = units["total"].as_u64().unwrap();
    let self_assigned = (0..total).find(|unit| is_self_assigned(&grid, job, *unit));
    assert!(self_assigned.is_some(), "no claim was granted");
    // A late replica may be validated between the two queries.
    grid.wait_until(|grid| grid.paid(job) == grid.receipt(job)["replicas"]["valid"]);
}

/// Whether ada has been notified of credit. A worker without credit does not self-assign.
fn has_credit(grid: &Grid) -> bool {
    grid.status("ada")["credit"]["total_micro"].as_u64().is_some_and(|credit| credit > 0)
}

/// The number of self-assigned results that ada has not reported yet.
fn pending_results(grid: &Grid) -> u64 {
    grid.status("ada")["held"]["chosen"].as_u64().unwrap()
}

fn is_self_assigned(grid: &Grid, JobNumber(job): JobNumber, unit: u64) -> bool {
    let why = grid.ok(&["why", &format!("unit {job}/{unit}")]);
    why.contains("chose this unit itself during a coordinator outage")
}
