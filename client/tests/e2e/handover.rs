//! Work continues when a worker is paused, is told to finish, or is cloned from a disk image.

use std::fs;
use std::process::Command;

use crate::grid::Grid;
use crate::worker_crash::submit;

/// Each exponent takes several seconds to test.
const EXPONENTS: [u32; 3] = [20_011, 21_701, 23_209];

#[test]
fn job_finishes_although_the_worker_that_started_it_is_paused() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "checkpoint_interval = \"1 s\"");
    let job = submit(&grid, 1, &EXPONENTS);
    grid.worker("ada").wait_for(|line| line.starts_with("computing"));
    grid.ok(&["worker", "pause", "--data", &grid.text("ada")]);
    grid.add_worker("grace", "grace", "");
    let outputs = grid.finish(job);
    let results = outputs.keys().filter(|name| name.ends_with("-result.txt"));
    assert_eq!(results.count(), EXPONENTS.len());
}

#[test]
fn finish_command_survives_a_crash() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "");
    let job = submit(&grid, 1, &EXPONENTS);
    grid.worker("ada").wait_for(|line| line.starts_with("computing"));
    grid.ok(&["worker", "finish", "--data", &grid.text("ada")]);
    grid.crash_worker("ada");
    grid.restart_worker("ada");
    assert_eq!(grid.wait_for_worker_exit("ada"), Some(0));
    let finished = grid.job(job)["units"]["done"].as_u64().unwrap();
    assert!(finished < EXPONENTS.len() as u64, "the worker finished {finished} units");
    assert_eq!(grid.host("ada")["leases"], 0);
}

#[test]
fn cloned_machines_all_connect_as_one_volunteer() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "");
    grid.stop_worker("ada");
    copy(&grid, "ada", "twin");
    grid.restart_worker("ada").wait_for(|line| line.starts_with("connected"));
    grid.restart_worker("twin").wait_for(|line| line.starts_with("connected"));
    let hosts = grid.hosts();
    let hosts = hosts.as_array().unwrap();
    assert!(hosts.len() == 2 && hosts.iter().all(|host| host["connected"] == true), "{hosts:?}");
    assert_eq!(hosts[0]["volunteer"], hosts[1]["volunteer"]);
}

/// Copies a worker's folder and settings, as cloning a disk image does.
fn copy(grid: &Grid, from: &str, to: &str) {
    let settings = fs::read_to_string(grid.path(&format!("{from}.toml"))).unwrap();
    let settings = settings.replace(&grid.text(from), &grid.text(to));
    fs::write(grid.path(&format!("{to}.toml")), settings).unwrap();
    let copied = Command::new("cp").arg("-r").args([grid.path(from), grid.path(to)]).status();
    assert!(copied.unwrap().success());
}
