//! Compatibility tests that open the data of earlier releases; see `tests/released/README.md`.

mod people;
mod servers;
mod sheet;
mod workflow;
mod writing;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use manyhands_test_support::servers::{new_bucket, new_database};
use serde_json::Value;

use crate::colluders::is_banned;
use crate::grid::{Grid, JobNumber, files, write_files};
use crate::process::{run, stderr, stdout};

/// The placeholder for the grid's folder in fixtures.
const FOLDER: &str = "/grid/";
/// The placeholder for the coordinator's address in fixtures.
const ADDRESS: &str = "127.0.0.1:7654";
/// The files that have these placeholders, if a fixture has them.
const RELOCATED: [&str; 6] = [
    "ada.toml",
    "ada/joined-address",
    "grace.toml",
    "grace/joined-address",
    "profile/coordinator",
    RECOVERY_CODE,
];
const RECOVERY_CODE: &str = "ada-recovery-code.txt";

/// This release had no site, roles or backups.
const FIRST: &str = "d83231a";

/// Each job's file name and stored state, in order of job number.
const JOBS: [(&str, &str); 4] = [
    ("finished", "finished"),
    ("caught", "finished"),
    ("cancelled", "cancelled"),
    ("open", "open"),
];

/// The minimum progress of the worker's unit when the worker was stopped.
const PROGRESS_PPM_MIN: u64 = 15_000;

/// Two colluding hosts, which were permanently banned.
const COLLUDERS: [&str; 2] = ["mallory", "trudy"];

#[test]
fn released_coordinator_data_is_intact() {
    for release in releases() {
        let grid = open(&release);
        assert_intact(&grid, &release);
    }
}

#[test]
fn released_backup_restores_and_its_open_job_finishes() {
    for release in releases().into_iter().filter(|release| !release.ends_with(FIRST)) {
        let mut grid = open(&release);
        grid.stop_coordinator();
        let data = grid.text("coordinator");
        fs::remove_dir_all(&data).unwrap();
        grid.ok(&["coordinator", "restore", &grid.text("backup"), "--data", &data]);
        grid.start_coordinator_at("127.0.0.1");
        // The released backup is brought up to date in place, and restored again.
        grid.ok(&["coordinator", "backup", &grid.text("backup"), "--data", &data]);
        grid.stop_coordinator();
        fs::remove_dir_all(&data).unwrap();
        grid.ok(&["coordinator", "restore", &grid.text("backup"), "--data", &data]);
        grid.start_coordinator_at("127.0.0.1");
        assert_intact(&grid, &release);

        grid.restart_worker("ada");
        grid.add_worker("grace", "grace", "");
        grid.finish(JobNumber(4));
        let receipt = grid.receipt(JobNumber(4));
        assert_eq!(receipt["units"]["done"], receipt["units"]["total"], "{receipt}");
        assert_eq!(receipt["replicas"]["invalid"], 0, "{receipt}");
    }
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn released_folders_migrate_to_a_cluster_and_back() {
    for release in releases() {
        let dir = tempfile::tempdir().unwrap();
        write_files(dir.path(), &files(&release));
        let (data, database) = (dir.path().join("coordinator"), new_database());
        let migrate =
            ["coordinator", "migrate", "--data", data.to_str().unwrap(), "--database", &database];
        let moved = run(dir.path(), &[&migrate[..], &["--blobs", &new_bucket()]].concat());
        assert!(moved.status.success(), "{}", stderr(&moved));
        for name in
            ["blobs", "secrets", "coordinator.db", "coordinator.db-wal", "site.db", "site.db-wal"]
        {
            manyhands_os::disk::remove(&data.join(name)).unwrap();
        }
        let settings = fs::read_to_string(dir.path().join("coordinator.toml")).unwrap();
        fs::write(
            dir.path().join("coordinator.toml"),
            format!("database = {database:?}\n{settings}"),
        )
        .unwrap();
        let mut grid = start(dir);
        assert_intact(&grid, &release);

        grid.terminate_coordinator();
        grid.ok(&[&migrate[..], &["--to", &grid.text("back")]].concat());
        fs::remove_dir_all(&data).unwrap();
        fs::rename(grid.path("back"), &data).unwrap();
        fs::write(grid.path("coordinator.toml"), settings).unwrap();
        grid.start_coordinator();
        assert_intact(&grid, &release);
        grid.ok(&["coordinator", "scrub", "--data", &grid.text("coordinator")]);
        grid.restart_worker("ada");
        grid.add_worker("grace", "grace", "");
        grid.finish(JobNumber(4));
    }
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn released_cluster_is_intact_and_its_open_job_finishes() {
    let mut stored = releases();
    stored.retain(|release| release.join("cluster").is_dir());
    assert!(!stored.is_empty(), "no release left a cluster");
    for release in stored {
        let mut grid = servers::open(&release);
        assert_intact(&grid, &release);
        grid.restart_worker("ada");
        grid.add_worker("grace", "grace", "");
        grid.finish(JobNumber(4));
        assert_eq!(grid.receipt(JobNumber(4))["replicas"]["invalid"], 0);
    }
}

/// Checks jobs, results, receipts, the ledger, bans, roles and the site.
fn assert_intact(grid: &Grid, release: &Path) {
    for (job, (name, state)) in (1..).map(JobNumber).zip(JOBS) {
        assert_eq!(grid.job(job)["state"], state, "{name}");
        // An equivalent job file resolves to the existing job.
        let job_file = grid.text(&format!("{name}.toml"));
        if state == "cancelled" {
            let text = stderr(&grid.run(&["submit", &job_file]));
            assert!(text.contains(&format!("job {} was cancelled", job.0)), "{text}");
        } else {
            assert_eq!(grid.submit(Path::new(&job_file)).0, job.0, "{name}");
        }
    }
    let finished = JobNumber(1);
    let mut outputs = files(&release.join("results-1"));
    outputs.retain(|name, _| !name.starts_with('.'));
    assert!(grid.fetch(finished) == outputs, "other outputs in the release's folder");
    fs::remove_dir_all(grid.path("results-1")).unwrap();
    assert!(grid.fetch(finished) == outputs, "other outputs in a new folder");
    let results = grid.text("results-1");
    let stored = grid.text("receipt.json");
    let new = grid.text("new-receipt.json");
    fs::write(&new, grid.ok(&["receipt", "1", "--json"])).unwrap();
    for receipt in [stored, new] {
        grid.ok(&["verify", &receipt, "--outputs", &results]);
    }
    // Extracts the volunteers' balances and the ledger's hash.
    let balances = |ledger: &str| {
        let text = grid.ok(&["ledger", "verify", ledger]);
        text.lines().skip(1).map(str::to_owned).collect::<Vec<_>>()
    };
    let before = balances(&grid.text("ledger.jsonl"));
    let ledger = grid.text("new-ledger.jsonl");
    grid.ok(&["ledger", "export", &ledger]);
    assert_eq!(balances(&ledger), before);
    assert!(COLLUDERS.iter().all(|name| is_banned(grid, name)), "{}", grid.hosts());
    assert_units_are_listed(grid);
    if !release.ends_with(FIRST) {
        people::check(grid);
    }
}

/// These releases stored neither logs nor the times of reports.
fn assert_units_are_listed(grid: &Grid) {
    let units = grid.json(&["units", "1", "--json"]);
    let units = units.as_array().unwrap();
    assert_eq!(grid.job(JobNumber(1))["units"]["total"], units.len());
    for unit in units {
        assert!(unit["state"] != "waiting" && unit["cpu_ms"].is_u64(), "{unit}");
        assert!(unit["stderr"].is_null() && unit["ended_at_ms"].is_null(), "{unit}");
    }
    grid.ok(&["report", "1", "--to", &grid.text("report.html")]);
}

/// The worker restarts before the coordinator, long after its leases have expired.
#[test]
fn released_worker_does_not_repeat_finished_work() {
    for release in releases() {
        let mut grid = open(&release);
        grid.stop_coordinator();
        grid.restart_worker("ada").wait_for(|line| line.starts_with("waiting for the coordinator"));
        grid.wait_until(|grid| {
            let now = grid.status("ada");
            let progress = progress(&now);
            assert!(progress == 0 || progress >= PROGRESS_PPM_MIN, "the unit restarted: {now}");
            now["projects"][0]["units"] == 0
        });
        // Past the deadline, a request for work could overtake a report and lease its unit again.
        grid.ok(&["worker", "pause", "--data", &grid.text("ada")]);
        grid.start_coordinator_at("127.0.0.1");
        grid.wait_until(|grid| grid.status("ada")["held"]["reports"] == 0);
        grid.ok(&["worker", "resume", "--data", &grid.text("ada")]);

        grid.add_worker("grace", "grace", "");
        let open = JobNumber(4);
        grid.finish(open);
        let receipt = grid.receipt(open);
        let replicas = 2 * receipt["units"]["total"].as_u64().unwrap();
        assert_eq!(receipt["replicas"]["leased"], replicas, "{receipt}");
        assert_eq!(receipt["replicas"]["valid"], replicas, "{receipt}");
        assert_eq!(grid.paid(open), replicas);
    }
}

#[test]
fn released_commands_and_flags_still_exist() {
    let now = command_line();
    for release in releases() {
        let previous = fs::read_to_string(release.join("command-line")).unwrap();
        let removed: Vec<&str> = previous.lines().filter(|entry| !now.contains(*entry)).collect();
        assert!(removed.is_empty(), "of {}: {removed:?}", release.display());
    }
}

/// The folders in `tests/released`.
fn releases() -> Vec<PathBuf> {
    let entries = fs::read_dir(released()).unwrap().map(|entry| entry.unwrap().path());
    let folders: Vec<PathBuf> = entries.filter(|path| path.is_dir()).collect();
    assert!(!folders.is_empty(), "no release left a folder");
    folders
}

/// The folders of this name, of the releases that have one.
fn subfolders(name: &str) -> Vec<PathBuf> {
    let folders = releases().into_iter().map(|release| release.join(name));
    let folders: Vec<PathBuf> = folders.filter(|folder| folder.is_dir()).collect();
    assert!(!folders.is_empty(), "no release left a folder `{name}`");
    folders
}

fn released() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released"))
}

/// Copies a release's fixture to a temporary folder, and starts its coordinator.
fn open(release: &Path) -> Grid {
    let dir = tempfile::tempdir().unwrap();
    write_files(dir.path(), &files(release));
    start(dir)
}

fn start(dir: tempfile::TempDir) -> Grid {
    let grid = Grid::open(dir);
    let address = format!("127.0.0.1:{}", grid.port());
    for name in RELOCATED.into_iter().filter(|name| grid.path(name).exists()) {
        let text = fs::read_to_string(grid.path(name)).unwrap();
        let text = text.replace(FOLDER, &grid.text("")).replace(ADDRESS, &address);
        fs::write(grid.path(name), text).unwrap();
    }
    grid
}

/// The progress of the worker's most advanced unit.
fn progress(worker: &Value) -> u64 {
    let slots = worker["slots"].as_array().into_iter().flatten();
    slots.filter_map(|slot| slot["work"]["progress_ppm"].as_u64()).max().unwrap_or(0)
}

/// All visible subcommands and flags, such as `manyhands worker --join`, from the shell
/// completions.
fn command_line() -> BTreeSet<String> {
    let script = stdout(&run(released(), &["completions", "bash"]));
    let (mut command, mut entries) = (String::new(), BTreeSet::new());
    for line in script.lines().map(str::trim) {
        if let Some(name) = line.strip_suffix(')').filter(|name| name.starts_with("manyhands")) {
            command = name.replace("__subcmd__", " ");
        }
        if let Some(words) = line.strip_prefix("opts=\"") {
            let words = words.trim_end_matches('"').split_whitespace();
            entries.extend(words.map(|word| format!("{command} {word}")));
        }
    }
    let hidden = ["manyhands help", "manyhands slot", "--slot-command"];
    entries.retain(|entry| !hidden.iter().any(|hidden| entry.contains(hidden)));
    entries
}
