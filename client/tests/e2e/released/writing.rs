//! Leaves the folder of a release, for all later ones to open:
//!
//! ```text
//! RELEASE=1.2 deploy/cluster/check.sh cargo test --workspace --test e2e -- --ignored leaves_the
//! ```
//!
//! The program is this build's. What lies beside this file is what it is given: settings, job files, a guest.

use std::path::Path;
use std::{env, fs};

use manyhands_coordinator::store::sqlite::SqliteStore;

use super::{FOLDER, HALF_PPM, JOBS, LIARS, PLACE, command_line, people, progress, released};
use super::{servers, workflow};
use crate::colluders::is_out_for_good;
use crate::grid::{Grid, JobNumber, files};

/// With ada as many as it takes to outvote the liars, who answer first.
const OTHERS: [&str; 2] = ["grace", "emmy"];

/// Steps of each unit of the open job. The coordinator goes away while the worker computes both
/// long ones, and the worker is stopped when it has finished one of them.
const STEPS: [usize; 5] = [1, 200, 2, 450, 3];

/// More steps than anybody waits for.
const WITHOUT_END: usize = 9_999;

/// What a machine makes anew for itself, or only while it runs.
const PASSING: [&str; 5] = ["/lock", "/modules/", "/slots/", "-shm", ".log"];

#[test]
#[ignore = "leaves a folder in tests/released"]
fn leaves_the_folder_of_a_release() {
    let release = env::var("RELEASE").expect("RELEASE says what the release is called");
    let kept = released().join(release);
    assert!(!kept.exists(), "what a release left is never changed");
    let mut grid = Grid::start_with(include_str!("coordinator.toml"));
    name_the_coordinator(&mut grid);
    describe(&grid);
    catch_two_liars(&mut grid);
    people::write(&grid);
    fs::write(grid.path("receipt.json"), grid.ok(&["receipt", "1", "--json"])).unwrap();
    grid.ok(&["ledger", "export", &grid.text("ledger.jsonl")]);
    let said: Vec<String> = command_line().into_iter().collect();
    fs::write(grid.path("command-line"), said.join("\n") + "\n").unwrap();
    stop_in_the_middle(&mut grid);
    keep(&grid, &kept);
    servers::write(&kept);
    keep(&workflow::write(), &kept.join("workflow"));
    servers::write(&kept.join("workflow"));
}

/// Gives the project a key of its own. Its record names a place where nobody ever is, since workers dial that too while their
/// coordinator is away.
fn name_the_coordinator(grid: &mut Grid) {
    let [project, record] = ["project.key", "record"].map(|name| grid.text(name));
    grid.ok(&["project", "key", &project]);
    let address = fs::read_to_string(grid.path("coordinator/address")).unwrap();
    let (_, key) = address.trim().split_once('#').unwrap();
    let nowhere = format!("manyhands://127.0.0.1:1/#{key}");
    grid.ok(&["project", "sign", "--key", &project, "--coordinator", &nowhere, &record]);
    let settings = fs::read(grid.path("coordinator.toml")).unwrap();
    grid.set(&format!("record = {record:?}\n"));
    grid.crash_coordinator();
    // It has its own copy now, which counts for longer than the file.
    fs::write(grid.path("coordinator.toml"), settings).unwrap();
}

/// Writes job files, and what they name.
fn describe(grid: &Grid) {
    let text = |steps| "Many hands make light work. ".repeat(steps)[..steps].to_owned();
    let write = |name: &str, bytes: &[u8]| fs::write(grid.path(name), bytes).unwrap();
    write("finished.toml", include_bytes!("finished.toml"));
    write("caught.toml", include_bytes!("caught.toml"));
    write("cancelled.toml", include_bytes!("cancelled.toml"));
    write("open.toml", include_bytes!("open.toml"));
    write("steps.wasm", &wat::parse_str(include_str!("steps.wat")).unwrap());
    write("points.csv", b"mass;place\n1.200,5;Ulm, Au\n");
    write("short.txt", text(1).as_bytes());
    write("without-end.txt", text(WITHOUT_END).as_bytes());
    fs::create_dir(grid.path("open")).unwrap();
    for (unit, steps) in STEPS.into_iter().enumerate() {
        write(&format!("open/{unit}.txt"), text(steps).as_bytes());
    }
}

fn submit(grid: &Grid, number: usize) -> JobNumber {
    let job = grid.submit(&grid.path(&format!("{}.toml", JOBS[number - 1].0)));
    assert_eq!(job.0, number as u64);
    job
}

/// One job believes them. The next one they have answered before anybody else does, and are out for good when the others have;
/// then the first job is computed again.
fn catch_two_liars(grid: &mut Grid) {
    for name in LIARS {
        grid.add_worker(name, name, "fault = \"lie\"");
    }
    let finished = submit(grid, 1);
    grid.finish(finished);
    let caught = submit(grid, 2);
    grid.wait_until(|grid| {
        let leased = &grid.receipt(caught)["replicas"]["leased"];
        *leased == LIARS.len() && grid.job(caught)["replicas_leased"] == 0
    });
    grid.add_worker("ada", "ada", include_str!("worker.toml"));
    for name in OTHERS {
        grid.add_worker(name, name, "");
    }
    grid.wait_until(|grid| LIARS.iter().all(|name| is_out_for_good(grid, name)));
    grid.wait_until(|grid| grid.receipt(finished)["units"]["reopened"] == 2);
    grid.finish(finished);
    let cancelled = submit(grid, 3);
    grid.wait_until(|grid| grid.job(cancelled)["replicas_leased"] == 2);
    grid.ok(&["cancel", "3"]);
    grid.wait_until(|grid| grid.job(cancelled)["state"] == "cancelled");
    for name in LIARS.iter().chain(&OTHERS) {
        grid.crash_worker(name);
        fs::remove_dir_all(grid.path(name)).unwrap();
        fs::remove_file(grid.path(&format!("{name}.toml"))).unwrap();
    }
}

/// First the coordinator goes away, and then the worker is stopped.
fn stop_in_the_middle(grid: &mut Grid) {
    grid.stop_worker("ada");
    let settings = fs::read_to_string(grid.path("ada.toml")).unwrap();
    fs::write(grid.path("ada.toml"), settings.replace("slots = 1", "slots = 2")).unwrap();
    grid.restart_worker("ada").wait_for(|line| line.starts_with("connected"));
    submit(grid, 4);
    grid.wait_until(|grid| {
        let slots = &grid.status("ada")["slots"];
        (0..2).all(|slot| slots[slot]["work"]["progress_ppm"].as_u64() > Some(0))
    });
    grid.ok(&["coordinator", "backup", &grid.text("backup"), "--data", &grid.text("coordinator")]);
    grid.stop_coordinator();
    grid.wait_until(|grid| {
        let now = grid.status("ada");
        now["held"]["reports"].as_u64() > Some(0) && progress(&now) >= HALF_PPM
    });
    grid.stop_worker("ada");
}

/// Copies what lasts, as if the grid had been where all of them are said to have been.
fn keep(grid: &Grid, kept: &Path) {
    // A socket cannot be copied.
    fs::remove_file(grid.path("ada/control")).unwrap();
    // Folds the log into the database: it would be larger than all the rest.
    drop(SqliteStore::open(&grid.path("coordinator/coordinator.db")).unwrap());
    let place = format!("127.0.0.1:{}", grid.port());
    for (name, bytes) in files(&grid.path("")) {
        if PASSING.iter().any(|part| name.contains(part)) {
            continue;
        }
        let path = kept.join(&name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        if name.ends_with(".toml") || name == "profile/coordinator" {
            let text = String::from_utf8(bytes).unwrap();
            let text = text.replace(&grid.text(""), FOLDER).replace(&place, PLACE);
            fs::write(path, text).unwrap();
        } else {
            fs::write(path, bytes).unwrap();
        }
    }
}
