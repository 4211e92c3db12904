//! Workers and scientists find a coordinator that has moved or was replaced by one with another
//! key. They use the coordinator record: a list of coordinators, signed with the project's key.

use std::fs;

use crate::examples::{SHORT_UNITS, short_mersenne, undisturbed};
use crate::grid::Grid;
use crate::process::stderr;
use crate::sharing::{add_known_peer, is_reachable, peers};

const WORKERS: [&str; 2] = ["ada", "grace"];

/// The second coordinator's address, which the first one never used.
const NEW_ADDRESS: &str = "127.0.0.2";

#[test]
fn successor_takes_over_without_lost_or_duplicate_credit() {
    let mut grid = Grid::start();
    register_successor(&mut grid);
    for name in WORKERS {
        grid.add_worker(name, name, "");
    }
    let job = grid.submit(&short_mersenne(&grid));
    grid.wait_until_ended(job, 30);

    let killed_at_ms = grid.stop_coordinator();
    // The workers finish their leases, and spool the reports.
    for name in WORKERS {
        grid.worker(name).wait_for(|line| line.starts_with("the coordinator is unreachable"));
    }
    fs::rename(grid.path("successor.key"), grid.path("coordinator/coordinator.key")).unwrap();
    grid.start_coordinator_at(NEW_ADDRESS);
    for name in WORKERS {
        let connected = format!("connected to {NEW_ADDRESS}:");
        grid.worker(name).wait_for(|line| line.starts_with(&connected));
    }
    // The scientist's client has the record too, and does not need to join again.
    let output = grid.run(&["jobs"]);
    let moved = format!("the coordinator has moved to {NEW_ADDRESS}:");
    assert!(stderr(&output).contains(&moved), "{}", stderr(&output));
    assert!(!stderr(&grid.run(&["jobs"])).contains(&moved), "the new address is stored");

    let outputs = grid.finish(job);
    grid.assert_ended_after(job, killed_at_ms);
    assert!(outputs == undisturbed()["mersenne"], "other outputs");
    assert_eq!(grid.receipt(job)["units"]["done"], SHORT_UNITS);
    assert_eq!(grid.paid(job), 2 * SHORT_UNITS);
}

/// The record is introduced after the first worker's first session. LAN discovery is off.
#[test]
fn worker_learns_the_new_address_from_a_peer() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "lan = false\n");
    let (project, record) = (grid.text("project.key"), grid.text("record"));
    let key = grid.ok(&["project", "key", &project]);
    let first = fs::read_to_string(grid.path("coordinator/address")).unwrap();
    let (_, coordinator) = first.trim().split_once('#').unwrap();
    grid.ok(&["project", "sign", "--key", &project, "--coordinator", first.trim(), &record]);
    let second = format!("manyhands://{NEW_ADDRESS}:{}/#{coordinator}", grid.port());
    grid.set(&format!("record = {record:?}\n"));
    grid.crash_coordinator();
    let stored_record = |grid: &Grid, worker: &str| {
        fs::read_to_string(grid.path(worker).join("coordinators")).unwrap_or_default()
    };
    grid.wait_until(|grid| {
        stored_record(grid, "ada").contains(key.trim()) && is_reachable(grid, "ada")
    });
    add_known_peer(&grid, "grace", "ada");
    grid.add_worker("grace", "grace", "lan = false\n");

    grid.stop_coordinator();
    grid.ok(&["project", "sign", "--key", &project, "--coordinator", &second, &record]);
    grid.start_coordinator_at(NEW_ADDRESS);
    fs::copy(&record, grid.path("ada/coordinators")).unwrap();
    for name in WORKERS {
        let connected = format!("connected to {NEW_ADDRESS}:");
        grid.worker(name).wait_for(|line| line.starts_with(&connected));
    }
    assert_eq!(stored_record(&grid, "grace"), fs::read_to_string(&record).unwrap());
    let peer = &peers(&grid, "grace")["peers"][0];
    assert_eq!((&peer["known_from"], &peer["failures"]), (&"disk".into(), &0.into()), "{peer}");
}

/// The invite has only a key, which is not announced on the network. The worker connects once its
/// owner installs the record.
#[test]
fn worker_waits_until_it_can_find_its_coordinator() {
    let mut grid = Grid::start();
    let (project, record) = (grid.text("project.key"), grid.text("record"));
    grid.ok(&["project", "key", &project]);
    let address = fs::read_to_string(grid.path("coordinator/address")).unwrap();
    grid.ok(&["project", "sign", "--key", &project, "--coordinator", address.trim(), &record]);
    grid.set(&format!("record = {record:?}\n"));
    grid.crash_coordinator();
    let invite = grid.invite(&["--role", "worker", "--volunteer", "ada"]);
    let (_, credentials) = invite.split_once('#').unwrap();
    let worker = grid.start_worker("ada", &format!("lan#{credentials}"), "always = true\n");
    worker.wait_for(|line| line.starts_with("waiting for the coordinator"));
    let status = grid.ok(&["worker", "status", "--data", &grid.text("ada")]);
    assert!(
        status.contains("the coordinator is unreachable (cannot find the invite's"),
        "{status}"
    );
    fs::copy(&record, grid.path("ada/coordinators")).unwrap();
    grid.worker("ada").wait_for(|line| line.starts_with("connected to 127.0.0.1:"));
}

/// Creates keys for the project and a successor, and gives the first coordinator a record that
/// lists both coordinators.
fn register_successor(grid: &mut Grid) {
    let [project, successor, record] =
        ["project.key", "successor.key", "record"].map(|name| grid.text(name));
    grid.ok(&["project", "key", &project]);
    let key = grid.ok(&["project", "key", &successor]);
    let first = fs::read_to_string(grid.path("coordinator/address")).unwrap();
    let second = format!("manyhands://{NEW_ADDRESS}:{}/#{}", grid.port(), key.trim());
    let coordinators = ["--coordinator", first.trim(), "--coordinator", &second];
    let sign = ["project", "sign", "--key", &project];
    let args: Vec<&str> = sign.into_iter().chain(coordinators).chain([record.as_str()]).collect();
    let printed = grid.ok(&args);
    assert!(printed.contains("valid for 90 d") && printed.contains(NEW_ADDRESS), "{printed}");
    grid.set(&format!("record = {record:?}\n"));
    grid.crash_coordinator();
}
