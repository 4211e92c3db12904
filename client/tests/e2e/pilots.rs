//! Pilots: short-lived workers that a batch scheduler starts with a temporary data folder.

use std::fs;

use crate::grid::Grid;
use crate::process::Process;
use crate::resumption::blobs;

/// Takes several seconds to test, with a checkpoint every second.
const EXPONENT: u32 = 40_009;

#[test]
fn pilot_exits_when_the_job_is_done() {
    let grid = Grid::start();
    let job = grid.submit(&grid.mersenne(3_217));
    let pilot = pilot(&grid, "ada", &["--until-idle", "5s"]);
    let results = grid.finish(job);
    assert_eq!(results["0-result.txt"].trim_ascii(), b"p=3217 prime");
    assert_eq!(pilot.end(), Some(0));
    assert_eq!(grid.job(job)["replicas_leased"], 0);
}

#[test]
fn pilot_stays_while_its_result_waits_for_disk_space() {
    let mut grid = Grid::start();
    let job = grid.submit(&grid.dice(1, ""));
    grid.terminate_coordinator();
    grid.set("blobs.reserve = '1000 TiB'\n");
    grid.start_coordinator();
    let waiting = pilot(&grid, "ada", &["--until-idle", "2s", "--grace", "1s"]);
    grid.wait_until(|grid| grid.job(job)["replicas_leased"] == 1);
    assert_eq!(pilot(&grid, "grace", &["--until-idle", "8s"]).end(), Some(0));
    assert_eq!(grid.hosts()[0]["connected"], true);
    assert!(grid.ok(&["why", "job", "1"]).contains("frees disk space"));
    drop(waiting);
}

#[test]
fn preempted_pilot_hands_over_its_unit() {
    let grid = Grid::start();
    let job = grid.submit(&grid.mersenne(EXPONENT));
    let before = blobs(&grid);
    let first = pilot(&grid, "ada", &["--until-idle", "10m", "--grace", "25s"]);
    // Waits for the first checkpoint.
    grid.wait_until(|grid| blobs(grid) > before);
    assert_eq!(first.terminate(), Some(0));
    fs::remove_dir_all(grid.path("ada")).unwrap();
    assert_eq!(grid.job(job)["replicas_leased"], 0, "the lease was handed back");

    let invite = grid.invite(&["--role", "worker", "--volunteer", "peek"]);
    let step = crate::resumption::offered_step(&invite);
    assert!(step > 0, "the unit restarted from the beginning");
    let second = pilot(&grid, "grace", &["--until-idle", "5s"]);
    let results = grid.finish(job);
    let text = String::from_utf8_lossy(&results["0-result.txt"]);
    assert!(text.starts_with("p=40009 composite residue=0x"), "{text}");
    assert_eq!(second.end(), Some(0));
}

#[test]
fn pilot_fails_if_it_never_reaches_the_coordinator() {
    let mut grid = Grid::start();
    let invite = grid.invite(&["--role", "worker"]);
    grid.stop_coordinator();
    let data = grid.text("ada");
    let args = [
        "worker",
        "--yes",
        "--slots",
        "1",
        "--until-idle",
        "1s",
        "--join",
        &invite,
        "--data",
        &data,
    ];
    let printed = grid.fails(1, &args);
    assert!(printed.contains("the coordinator was never reached"), "{printed}");
}

/// Starts a worker with a new folder, which checkpoints every second.
fn pilot(grid: &Grid, name: &str, extra_args: &[&str]) -> Process {
    let invite = grid.invite(&["--role", "worker", "--volunteer", name]);
    let (data, config) = (grid.text(name), grid.text("pilot.toml"));
    fs::write(&config, "checkpoint_interval = \"1 s\"\nslot_memory = \"256 MiB\"\n").unwrap();
    let args = ["worker", "--yes", "--slots", "1", "--config", &config];
    let args = [&args[..], &["--join", &invite, "--data", &data]].concat();
    let pilot = Process::start(&[&args[..], extra_args].concat());
    pilot.wait_for(|line| line.starts_with("connected"));
    pilot
}
