//! Nobody waits for a machine that rests, ends or is one of many from the same disk image.

use std::fs;
use std::process::Command;

use crate::grid::Grid;
use crate::killed::submit;

/// Each takes seconds of steps.
const EXPONENTS: [u32; 3] = [20_011, 21_701, 23_209];

#[test]
fn a_job_ends_although_a_machine_that_began_it_is_paused() {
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
fn a_worker_that_was_told_to_finish_does_so_after_a_power_cut() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "");
    let job = submit(&grid, 1, &EXPONENTS);
    grid.worker("ada").wait_for(|line| line.starts_with("computing"));
    grid.ok(&["worker", "finish", "--data", &grid.text("ada")]);
    grid.crash_worker("ada");
    grid.restart_worker("ada");
    assert_eq!(grid.end_of_worker("ada"), Some(0));
    let ended = grid.job(job)["units"]["done"].as_u64().unwrap();
    assert!(ended < EXPONENTS.len() as u64, "it began {ended} units");
    assert_eq!(grid.host("ada")["leases"], 0);
}

#[test]
fn machines_from_one_disk_image_all_compute_and_have_one_voice() {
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

/// Copies a worker's folder and settings, as whoever installs a room does.
fn copy(grid: &Grid, from: &str, to: &str) {
    let settings = fs::read_to_string(grid.path(&format!("{from}.toml"))).unwrap();
    let settings = settings.replace(&grid.text(from), &grid.text(to));
    fs::write(grid.path(&format!("{to}.toml")), settings).unwrap();
    let copied = Command::new("cp").arg("-r").args([grid.path(from), grid.path(to)]).status();
    assert!(copied.unwrap().success());
}
