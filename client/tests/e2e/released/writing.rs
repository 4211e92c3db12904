//! Writes a release's fixture, which all later releases must be able to open:
//!
//! ```text
//! RELEASE=1.2 deploy/cluster/check.sh cargo test --workspace --test e2e -- --ignored write_release
//! ```
//!
//! It runs this build with the settings, job files and guests in this folder.

use std::path::Path;
use std::{env, fs};

use manyhands_coordinator::store::sqlite::SqliteStore;

use super::{
    ADDRESS, COLLUDERS, FOLDER, JOBS, PROGRESS_PPM_MIN, RELOCATED, command_line, people, progress,
    released, servers, sheet, workflow,
};
use crate::colluders::is_banned;
use crate::grid::{Grid, JobNumber, files};

/// Together with ada, enough honest hosts to outvote the colluders, who report first.
const OTHERS: [&str; 2] = ["grace", "emmy"];

/// Steps of each unit of the open job. The coordinator goes away while the worker computes both
/// long ones, and the worker is stopped when it has finished one of them.
const STEPS: [usize; 5] = [1, 200, 2, 450, 3];

/// Enough steps that the unit outlasts the test.
const ENDLESS_STEPS: usize = 9_999;

/// Parts of the paths of temporary and regenerated files, which a fixture omits.
const TRANSIENT: [&str; 5] = ["/lock", "/modules/", "/slots/", "-shm", ".log"];

#[test]
#[ignore = "writes a fixture to tests/released"]
fn write_release_fixture() {
    let release = env::var("RELEASE").expect("RELEASE must name the release");
    let fixture = released().join(release);
    assert!(!fixture.exists(), "an existing fixture must not change");
    let mut grid = Grid::start_with(include_str!("coordinator.toml"));
    install_record(&mut grid);
    write_job_files(&grid);
    catch_colluders(&mut grid);
    people::write(&grid);
    fs::write(grid.path("receipt.json"), grid.ok(&["receipt", "1", "--json"])).unwrap();
    grid.ok(&["ledger", "export", &grid.text("ledger.jsonl")]);
    let entries: Vec<String> = command_line().into_iter().collect();
    fs::write(grid.path("command-line"), entries.join("\n") + "\n").unwrap();
    stop_in_the_middle(&mut grid);
    save_fixture(&grid, &fixture);
    servers::write(&fixture);
    for (name, grid) in [("workflow", workflow::write()), ("sheet", sheet::write())] {
        save_fixture(&grid, &fixture.join(name));
        servers::write(&fixture.join(name));
    }
}

/// Creates a project key and a coordinator record. The record lists an unused address, because
/// workers dial it during an outage.
fn install_record(grid: &mut Grid) {
    let [project, record] = ["project.key", "record"].map(|name| grid.text(name));
    grid.ok(&["project", "key", &project]);
    let address = fs::read_to_string(grid.path("coordinator/address")).unwrap();
    let (_, key) = address.trim().split_once('#').unwrap();
    let nowhere = format!("manyhands://127.0.0.1:1/#{key}");
    grid.ok(&["project", "sign", "--key", &project, "--coordinator", &nowhere, &record]);
    let settings = fs::read(grid.path("coordinator.toml")).unwrap();
    grid.set(&format!("record = {record:?}\n"));
    grid.crash_coordinator();
    // The coordinator has stored the record, and no longer needs the setting.
    fs::write(grid.path("coordinator.toml"), settings).unwrap();
}

/// Writes the job files, their program and their inputs.
fn write_job_files(grid: &Grid) {
    let text = |steps| "Many hands make light work. ".repeat(steps)[..steps].to_owned();
    let write = |name: &str, bytes: &[u8]| fs::write(grid.path(name), bytes).unwrap();
    write("finished.toml", include_bytes!("finished.toml"));
    write("caught.toml", include_bytes!("caught.toml"));
    write("cancelled.toml", include_bytes!("cancelled.toml"));
    write("open.toml", include_bytes!("open.toml"));
    write("steps.wasm", &wat::parse_str(include_str!("steps.wat")).unwrap());
    write("points.csv", b"mass;place\n1.200,5;Ulm, Au\n");
    write("short.txt", text(1).as_bytes());
    write("without-end.txt", text(ENDLESS_STEPS).as_bytes());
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

/// The first job accepts the colluders' results. They also compute the second job first, and are
/// banned once the honest hosts report. The first job is then recomputed.
fn catch_colluders(grid: &mut Grid) {
    for name in COLLUDERS {
        grid.add_worker(name, name, "fault = \"lie\"");
    }
    let finished = submit(grid, 1);
    grid.finish(finished);
    let caught = submit(grid, 2);
    grid.wait_until(|grid| {
        let leased = &grid.receipt(caught)["replicas"]["leased"];
        *leased == COLLUDERS.len() && grid.job(caught)["replicas_leased"] == 0
    });
    grid.add_worker("ada", "ada", include_str!("worker.toml"));
    for name in OTHERS {
        grid.add_worker(name, name, "");
    }
    grid.wait_until(|grid| COLLUDERS.iter().all(|name| is_banned(grid, name)));
    grid.wait_until(|grid| grid.receipt(finished)["units"]["reopened"] == 2);
    grid.finish(finished);
    let cancelled = submit(grid, 3);
    grid.wait_until(|grid| grid.job(cancelled)["replicas_leased"] == 2);
    grid.ok(&["cancel", "3"]);
    grid.wait_until(|grid| grid.job(cancelled)["state"] == "cancelled");
    for name in COLLUDERS.iter().chain(&OTHERS) {
        grid.crash_worker(name);
        fs::remove_dir_all(grid.path(name)).unwrap();
        fs::remove_file(grid.path(&format!("{name}.toml"))).unwrap();
    }
}

/// Stops the coordinator and then the worker, in the middle of the open job.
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
        now["held"]["reports"].as_u64() > Some(0) && progress(&now) >= PROGRESS_PPM_MIN
    });
    grid.stop_worker("ada");
}

/// Copies the persistent files to `fixture`, with placeholders for the folder and the address.
fn save_fixture(grid: &Grid, fixture: &Path) {
    // A socket cannot be copied.
    for socket in ["ada/control", "grace/control"] {
        manyhands_os::disk::remove(&grid.path(socket)).unwrap();
    }
    // Checkpoints the write-ahead log, which would be larger than all other files together.
    drop(SqliteStore::open(&grid.path("coordinator/coordinator.db")).unwrap());
    let address = format!("127.0.0.1:{}", grid.port());
    for (name, bytes) in files(&grid.path("")) {
        if TRANSIENT.iter().any(|part| name.contains(part)) {
            continue;
        }
        let path = fixture.join(&name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        if name.ends_with(".toml") || RELOCATED.contains(&name.as_str()) {
            let text = String::from_utf8(bytes).unwrap();
            let text = text.replace(&grid.text(""), FOLDER).replace(&address, ADDRESS);
            fs::write(path, text).unwrap();
        } else {
            fs::write(path, bytes).unwrap();
        }
    }
}
