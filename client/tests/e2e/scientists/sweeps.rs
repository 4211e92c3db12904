//! Seeds, holding and adjusting a job, and extending a sweep.

use std::collections::BTreeSet;
use std::fs;

use crate::grid::{Grid, JobNumber};
use crate::process::{run, stderr};

/// Writes a job file with two axes, and returns its path.
fn dice(grid: &Grid, keys: &str, inner: &str) -> String {
    fs::write(grid.path("dice.wasm"), wat::parse_str(crate::grid::DICE).unwrap()).unwrap();
    let text = format!(
        "name = 'dice'\nmodule = 'dice.wasm'\nmemory = '1 MiB'\n{keys}\n\
         axis = [{{ name = 'a', values = [1, 2] }}, {{ name = 'b', values = {inner} }}]"
    );
    fs::write(grid.path("dice.toml"), text).unwrap();
    grid.text("dice.toml")
}

fn verify(grid: &Grid, job: &str) -> String {
    fs::write(grid.path("receipt.json"), grid.ok(&["receipt", job, "--json"])).unwrap();
    let outputs = grid.text(&format!("results-{job}"));
    grid.ok(&["verify", &grid.text("receipt.json"), "--outputs", &outputs])
}

#[test]
fn extended_sweep_equals_a_full_run_and_outlives_its_source() {
    let mut grid = Grid::with_workers(&["ada", "bert"]);
    grid.ok(&["submit", &dice(&grid, "seed = 0", "[1, 3]"), "--watch"]);
    let wider = "[1, 2, 3, 3]";
    let refused = grid.run(&["submit", &dice(&grid, "seed = 1", wider), "--reuse", "1"]);
    assert!(stderr(&refused).contains("cannot reuse job 1: `seed` differs"), "{refused:?}");

    grid.stop_worker("bert");
    let printed = grid.ok(&["submit", &dice(&grid, "seed = 0", wider), "--reuse", "1"]);
    assert!(printed.contains("reused 4 of 8 units"), "{printed}");
    grid.ok(&["delete", "1", "--yes"]);
    grid.crash_coordinator();
    grid.restart_worker("bert");
    let extended = grid.finish(JobNumber(2));
    assert_eq!(grid.paid(JobNumber(2)), 8);
    assert!(verify(&grid, "2").contains("4 units reused from job 1"));
    assert!(grid.ok(&["why", "unit", "2/6"]).contains("reuses the result of unit 1/3"));
    let clocks: BTreeSet<_> = (0..8).map(|it| &extended[&format!("{it}-stdout")][..8]).collect();
    assert_eq!(clocks.len(), 8, "every unit has its own clock, replicates too");

    let full = dice(&grid, "seed = 0\npriority = 9\nlimits = { cpu = '1 h' }", wider);
    grid.ok(&["submit", &full, "--fresh"]);
    assert!(grid.finish(JobNumber(3)) == extended);
    assert_eq!(grid.paid(JobNumber(3)), 16);
    grid.ok(&["check", &full, "--set", "b=2", "--keep", &grid.text("checked")]);
    assert!(fs::read(grid.path("checked/stdout")).unwrap() == extended["1-stdout"]);
}

#[test]
fn without_a_seed_reused_units_keep_their_random_numbers() {
    let grid = Grid::with_workers(&["ada", "bert"]);
    grid.ok(&["submit", &dice(&grid, "", "[2]")]);
    let first = grid.finish(JobNumber(1));
    let submitted = grid.run(&["submit", &dice(&grid, "", "[1, 2]"), "--reuse", "1"]);
    assert!(stderr(&submitted).contains("no `seed`"), "{submitted:?}");
    assert!(grid.finish(JobNumber(2))["3-stdout"] == first["1-stdout"]);
}

#[test]
fn hold_and_adjustments_survive_a_restart() {
    let (mut grid, job) = (Grid::start(), JobNumber(1));
    grid.ok(&["submit", &dice(&grid, "priority = 1\nquorum = { size = 1 }", "[1]")]);
    grid.ok(&["hold", "1"]);
    grid.ok(&["adjust", "1", "--priority", "9", "--deadline", "2 h"]);
    grid.crash_coordinator();
    grid.add_worker("ada", "ada", "");
    // This job has the lower priority, so the worker would have taken the held one first.
    grid.finish(grid.submit(&grid.mersenne(7)));
    let held = grid.job(job);
    assert_eq!((&held["state"], &held["units"]["waiting"]), (&"held".into(), &2.into()));
    assert_eq!((&held["priority"], &held["deadline_ms"]), (&9.into(), &7_200_000.into()));
    for (kind, id) in [("job", "1"), ("unit", "1/0"), ("host", "1")] {
        assert!(grid.ok(&["why", kind, id]).contains("on hold"), "{kind}");
    }
    grid.watch(job).wait_for(|line| line.contains("manyhands release 1"));
    grid.ok(&["release", "1"]);
    grid.finish(job);
    verify(&grid, "1");
    assert!(stderr(&grid.run(&["hold", "1"])).contains("job 1 has ended"));
}

#[test]
fn other_scientists_can_neither_adjust_nor_reuse_a_job() {
    let grid = Grid::start();
    grid.ok(&["submit", &dice(&grid, "", "[1]")]);
    let other = |args: &[&str]| stderr(&run(&grid.path("other"), args));
    other(&["join", &grid.invite(&["--role", "scientist"]), "--name", "eve"]);
    let wider = dice(&grid, "", "[1, 2]");
    let reuse = ["submit", &wider, "--reuse", "1"];
    for args in [&["hold", "1"][..], &["adjust", "1", "--priority", "1"], &reuse] {
        assert!(other(args).contains("belongs to another scientist"), "{args:?}");
    }
    let data = grid.text("coordinator");
    grid.ok(&["scientist", "eve", "--role", "operate", "--data", &data]);
    other(&["hold", "1"]);
    assert!(grid.ok(&["log", "--data", &data]).contains("held job 1"));
    assert!(other(&reuse).contains("belongs to another scientist"));
}
