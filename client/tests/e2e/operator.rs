//! An operator who has only the coordinator's data folder, and never joined as a scientist.

use crate::grid::{Grid, graphs_job};
use crate::process::{run, stderr, stdout};

/// Runs a command with `--data`, and returns its standard output and standard error.
fn operate(grid: &Grid, args: &[&str]) -> (String, String) {
    let output =
        run(&grid.path("operator"), &[args, &["--data", &grid.text("coordinator")]].concat());
    assert!(output.status.success(), "{args:?}: {}", stderr(&output));
    (stdout(&output), stderr(&output))
}

#[test]
fn operator_controls_the_job_of_a_scientist() {
    let mut grid = Grid::start();
    let job = grid.submit(&graphs_job()).0.to_string();
    let check = |grid: &Grid, args: &[&str], expected: &str| {
        let (printed, _) = operate(grid, args);
        assert!(printed.contains(expected), "{args:?}: {printed}");
    };
    check(&grid, &["hold", &job], "is on hold");
    grid.add_worker("ada", "ada", "");
    check(&grid, &["why", "host", "1"], "all open jobs are on hold");
    check(&grid, &["adjust", &job, "--priority", "9"], "has priority 9");
    check(&grid, &["release", &job], "released job");
    check(&grid, &["cancel", &job], "units done: 0 of 10");
    grid.wait_until(|grid| operate(grid, &["jobs"]).0.contains("cancelled"));
    grid.add_worker("grace", "grace", "");
    check(&grid, &["retry", &job], "retrying 10 units");
    check(&grid, &["watch", &job], "10 of 10 units done");
    check(&grid, &["receipt", &job], "grace");
    check(&grid, &["delete", &job, "--yes"], "deleted job");
}

#[test]
fn invite_states_its_limits() {
    let mut grid = Grid::start();
    let (_, notes) = operate(&grid, &["invite"]);
    assert!(notes.contains("admits 1 machine and expires in 7 d"), "{notes}");

    let (room, notes) = operate(&grid, &["invite", "--uses", "3", "--expires", "never"]);
    assert!(notes.contains("admits 3 machines and never expires"), "{notes}");
    for name in ["lab-1", "lab-2"] {
        grid.start_worker(name, room.trim(), "").wait_for(|line| line.starts_with("connected"));
    }
    let (listed, _) = operate(&grid, &["invites"]);
    let last: Vec<&str> = listed.split_whitespace().rev().take(2).collect();
    assert_eq!(last, ["never", "1"], "{listed}");
}
