//! Folders that earlier releases left, opened by this one. `tests/released/README.md` says what is in them.

mod people;
mod servers;
mod workflow;
mod writing;

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

use manyhands_test_support::servers::{new_bucket, new_database};
use serde_json::Value;

use crate::colluders::is_out_for_good;
use crate::grid::{Grid, JobNumber, files, write_files};
use crate::process::{run, stderr, stdout};

/// In kept files the grid's folder is here,
const FOLDER: &str = "/grid/";
/// and its coordinator there.
const PLACE: &str = "127.0.0.1:7654";

/// This release had no site, roles or backups.
const FIRST: &str = "d83231a";

/// The jobs in the order of their numbers: what their files are called, and how they were left.
const JOBS: [(&str, &str); 4] = [
    ("finished", "finished"),
    ("caught", "finished"),
    ("cancelled", "cancelled"),
    ("open", "open"),
];

/// How far the worker was with a unit at least when it was stopped.
const HALF_PPM: u64 = 15_000;

/// Two of the same mind, who were banned for good.
const LIARS: [&str; 2] = ["mallory", "trudy"];

#[test]
fn what_a_released_coordinator_kept_is_all_there() {
    for release in releases() {
        let grid = open(&release);
        assert_whole(&grid, &release);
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
        assert_whole(&grid, &release);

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
        assert_whole(&grid, &release);

        grid.terminate_coordinator();
        grid.ok(&[&migrate[..], &["--to", &grid.text("back")]].concat());
        fs::remove_dir_all(&data).unwrap();
        fs::rename(grid.path("back"), &data).unwrap();
        fs::write(grid.path("coordinator.toml"), settings).unwrap();
        grid.start_coordinator();
        assert_whole(&grid, &release);
        grid.ok(&["coordinator", "scrub", "--data", &grid.text("coordinator")]);
        grid.restart_worker("ada");
        grid.add_worker("grace", "grace", "");
        grid.finish(JobNumber(4));
    }
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn released_cluster_opens_whole_and_its_open_job_finishes() {
    let mut stored = releases();
    stored.retain(|release| release.join("cluster").is_dir());
    assert!(!stored.is_empty(), "no release left a cluster");
    for release in stored {
        let mut grid = servers::open(&release);
        assert_whole(&grid, &release);
        grid.restart_worker("ada");
        grid.add_worker("grace", "grace", "");
        grid.finish(JobNumber(4));
        assert_eq!(grid.receipt(JobNumber(4))["replicas"]["invalid"], 0);
    }
}

/// Checks jobs, results, receipts, the ledger, bans, roles and the site.
fn assert_whole(grid: &Grid, release: &Path) {
    for (job, (name, state)) in (1..).map(JobNumber).zip(JOBS) {
        assert_eq!(grid.job(job)["state"], state, "{name}");
        // A job file that means the same is the same job.
        let job_file = grid.text(&format!("{name}.toml"));
        if state == "cancelled" {
            let said = stderr(&grid.run(&["submit", &job_file]));
            assert!(said.contains(&format!("job {} was cancelled", job.0)), "{said}");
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
    let kept = grid.text("receipt.json");
    let new = grid.text("new-receipt.json");
    fs::write(&new, grid.ok(&["receipt", "1", "--json"])).unwrap();
    for receipt in [kept, new] {
        grid.ok(&["verify", &receipt, "--outputs", &results]);
    }
    // What each volunteer has, and the hash that names all of it.
    let booked = |ledger: &str| {
        let said = grid.ok(&["ledger", "verify", ledger]);
        said.lines().skip(1).map(str::to_owned).collect::<Vec<_>>()
    };
    let before = booked(&grid.text("ledger.jsonl"));
    let ledger = grid.text("new-ledger.jsonl");
    grid.ok(&["ledger", "export", &ledger]);
    assert_eq!(booked(&ledger), before);
    assert!(LIARS.iter().all(|name| is_out_for_good(grid, name)), "{}", grid.hosts());
    if !release.ends_with(FIRST) {
        people::check(grid);
    }
}

/// She comes back before the coordinator does, long after all leases were over.
#[test]
fn what_a_released_worker_had_done_is_not_done_again() {
    for release in releases() {
        let mut grid = open(&release);
        grid.stop_coordinator();
        grid.restart_worker("ada")
            .wait_for(|line| line.starts_with("the coordinator is not there"));
        grid.wait_until(|grid| {
            let now = grid.status("ada");
            let progress = progress(&now);
            assert!(progress == 0 || progress >= HALF_PPM, "it began anew: {now}");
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
        let copies = 2 * receipt["units"]["total"].as_u64().unwrap();
        assert_eq!(receipt["replicas"]["leased"], copies, "{receipt}");
        assert_eq!(receipt["replicas"]["valid"], copies, "{receipt}");
        assert_eq!(grid.paid(open), copies);
    }
}

#[test]
fn what_could_be_said_on_the_command_line_still_can() {
    let now = command_line();
    for release in releases() {
        let then = fs::read_to_string(release.join("command-line")).unwrap();
        let gone: Vec<&str> = then.lines().filter(|said| !now.contains(*said)).collect();
        assert!(gone.is_empty(), "of {}: {gone:?}", release.display());
    }
}

/// The folders in `tests/released`.
fn releases() -> Vec<PathBuf> {
    let entries = fs::read_dir(released()).unwrap().map(|entry| entry.unwrap().path());
    let found: Vec<PathBuf> = entries.filter(|path| path.is_dir()).collect();
    assert!(!found.is_empty(), "no release left a folder");
    found
}

fn released() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/tests/released"))
}

/// A copy of what a release left, with its coordinator running, as if all of it had been here.
fn open(release: &Path) -> Grid {
    let dir = tempfile::tempdir().unwrap();
    write_files(dir.path(), &files(release));
    start(dir)
}

fn start(dir: tempfile::TempDir) -> Grid {
    let grid = Grid::open(dir);
    let place = format!("127.0.0.1:{}", grid.port());
    for name in ["ada.toml", "profile/coordinator"] {
        let text = fs::read_to_string(grid.path(name)).unwrap();
        let text = text.replace(FOLDER, &grid.text("")).replace(PLACE, &place);
        fs::write(grid.path(name), text).unwrap();
    }
    grid
}

/// The progress of the worker's most advanced unit.
fn progress(worker: &Value) -> u64 {
    let slots = worker["slots"].as_array().into_iter().flatten();
    slots.filter_map(|slot| slot["work"]["progress_ppm"].as_u64()).max().unwrap_or(0)
}

/// All that can be said but for values, such as `manyhands worker --join`: as the shell's completions have it, without what is
/// hidden.
fn command_line() -> BTreeSet<String> {
    let script = stdout(&run(released(), &["completions", "bash"]));
    let (mut command, mut found) = (String::new(), BTreeSet::new());
    for line in script.lines().map(str::trim) {
        if let Some(name) = line.strip_suffix(')').filter(|name| name.starts_with("manyhands")) {
            command = name.replace("__subcmd__", " ");
        }
        if let Some(words) = line.strip_prefix("opts=\"") {
            let words = words.trim_end_matches('"').split_whitespace();
            found.extend(words.map(|word| format!("{command} {word}")));
        }
    }
    let hidden = ["manyhands help", "manyhands slot", "--slot-command"];
    found.retain(|said| !hidden.iter().any(|hidden| said.contains(hidden)));
    found
}
