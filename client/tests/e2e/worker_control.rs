//! The owner's control of a worker: pausing, status messages and control commands.

use std::fs;
use std::process::Command;

use manyhands_test_support::governed;

use crate::grid::Grid;
use crate::process::{run, stderr, stdout};

#[test]
fn worker_pauses_for_its_owner_and_reports_the_reason() {
    let mut grid = Grid::start();
    let sensors = grid.text("sensors");
    fs::write(&sensors, "idle = 600\n").expect("the sensors are written");
    grid.add_governed_worker("ada", "ada", &format!("sensors_from = {sensors:?}"));
    let control = |args: &[&str]| governed::worker(&grid, args);

    assert_eq!(stdout(&control(&["pause"])), "paused: you paused the worker\n");
    grid.worker("ada").wait_for(|line| line == "paused: you paused the worker");
    let status = stdout(&control(&["status"]));
    assert!(status.starts_with("paused: you paused the worker\n"), "{status}");
    assert!(status.contains("connected to the coordinator"), "{status}");
    assert!(stdout(&control(&["snooze", "2 h"])).starts_with("paused: snoozed for another "));
    assert_eq!(stdout(&control(&["resume"])), "computing up to 1 unit\n");
    let log = stdout(&control(&["log", "--days", "1"]));
    assert!(log.contains("you donated 0 s"), "{log}");

    fs::write(&sensors, "idle = 0\n").expect("the sensors are written");
    grid.worker("ada").wait_for(|line| line == "paused: this machine is in use");

    for args in [&["snooze", "2"][..], &["snooze", "40 days"], &["log", "--days", "0"]] {
        assert_eq!(control(args).status.code(), Some(2), "{args:?}");
    }
    assert!(stdout(&control(&["finish"])).starts_with("finishing the started units"));
    grid.worker("ada").wait_for(|line| line.starts_with("shutting down"));
}

#[test]
fn control_commands_report_that_no_worker_is_running() {
    let grid = Grid::start();
    let data = grid.text("nowhere");
    let printed = grid.fails(1, &["worker", "status", "--data", &data]);
    assert!(printed.contains("no worker is running in the data folder"), "{printed}");
    for args in [&["top"][..], &["worker", "page"], &["worker", "pause"]] {
        let output = run(&grid.path("profile"), &[args, &["--data", &data]].concat());
        assert_eq!(output.status.code(), Some(1), "{args:?}");
        assert!(stderr(&output).contains("no worker is running in the data folder"), "{args:?}");
    }
}

#[test]
fn top_without_a_terminal_suggests_status() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "");
    let output = run(&grid.path("profile"), &["top", "--data", &grid.text("ada")]);
    assert_eq!(output.status.code(), Some(2));
    assert!(stderr(&output).contains("run `manyhands worker status` for plain"), "no terminal");
    assert!(stdout(&output).is_empty(), "nothing is drawn");
}

#[test]
fn invalid_rule_is_refused_with_its_location() {
    let grid = Grid::start();
    let config = grid.text("worker.toml");
    let text = "data_dir = \"x\"\n[rules]\nheat = \"when temperature > 80 pause until < 90\"\n";
    fs::write(&config, text).expect("the settings are written");
    let printed = grid.fails(2, &["worker", "--config", &config]);
    assert!(printed.contains("worker.toml:3:43: the rule `heat`: after `> 80"), "{printed}");
}

#[test]
fn control_socket_works_with_a_long_temporary_folder() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "");
    let folder = grid.path(&"x".repeat(120));
    std::os::unix::fs::symlink(grid.path("ada"), &folder).expect("the link is made");
    let mut status = Command::new(env!("CARGO_BIN_EXE_manyhands"));
    status.args(["worker", "status", "--data"]).arg(&folder).env("TMPDIR", &folder);
    let output = status.output().expect("the command starts");
    assert!(output.status.success(), "{}", stderr(&output));
}
