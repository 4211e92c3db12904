//! Backups of a grid on PostgreSQL and S3, copies of it, and reconciliation.

use std::collections::BTreeMap;
use std::process::Command;
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use manyhands_test_support::servers::{new_bucket, new_database, psql, s3};

use super::chaos::servers::Servers;
use super::submit_copies;
use crate::grid::{Grid, files, write_files};
use crate::process::Process;
use crate::random::Random;

fn start(database: &str, bucket: &str) -> Grid {
    Grid::start_with(&format!(
        "database = {database:?}\nblobs.bucket = {bucket:?}\nblobs.sweep = '1 s'"
    ))
}

/// Runs a subcommand of `coordinator` on the grid's own storage.
fn maintain(grid: &Grid, args: &[&str], code: i32) -> String {
    let (config, data) = (grid.text("coordinator.toml"), grid.text("coordinator"));
    let output =
        grid.run(&[&["coordinator"], args, &["--config", &config, "--data", &data]].concat());
    assert_eq!(output.status.code(), Some(code), "{output:?}");
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

/// Creates a stopped grid with `settings` and the selected files of `grid`'s coordinator.
fn copy_of(grid: &Grid, settings: &str, is_copied: impl Fn(&str) -> bool) -> Grid {
    let (copy, mut contents) = (Grid::stopped(settings), files(&grid.path("coordinator")));
    contents.retain(|name, _| is_copied(name));
    write_files(&copy.path("coordinator"), &contents);
    copy
}

fn dump(from: &str, to: &str) {
    let script = r#"set -o pipefail; pg_dump "$0" | psql -q "$1""#;
    assert!(Command::new("bash").args(["-c", script, from, to]).output().unwrap().status.success());
}

fn objects(database: &str, bucket: &str) -> BTreeMap<String, Vec<u8>> {
    let names = psql(database, "select name from object where state = 1");
    names.lines().map(|name| (name.to_owned(), s3("GET", bucket, name, b""))).collect()
}

/// Starts a copied grid, and asserts that it is read-only and reports `reason`.
fn assert_read_only(copy: &mut Grid, reason: &str) {
    copy.set_environment("coordinator", vec![("MANYHANDS_LOG", "info".into())]);
    copy.start_coordinator();
    let log = |grid: &Grid| fs::read_to_string(grid.path("coordinator.log")).unwrap();
    copy.wait_until(|copy| log(copy).contains("reconcile --take-over"));
    assert!(log(copy).contains(reason), "{}", log(copy));
    assert!(!log(copy).contains("following"), "it follows the original's leader");
    copy.join_as_scientist();
    let file = copy.dice(7, "").display().to_string();
    assert!(copy.fails(1, &["submit", &file]).contains(reason));
    assert!(maintain(copy, &["reconcile", "--delete-orphans"], 1).contains(reason));
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn backup_under_load_restores_after_any_kill() {
    let mut grid = start(&new_database(), &new_bucket());
    ["ada", "grace"].iter().for_each(|name| grid.add_worker(name, name, ""));
    let private = submit_copies(&grid, "private");
    let results = grid.finish(private);
    let mut load = private;
    let (backup, config) = (grid.text("backup"), grid.text("coordinator.toml"));
    let data = grid.text("coordinator");
    let args = ["coordinator", "backup", &backup, "--config", &config, "--data", &data];
    let (mut random, mut backup_time) = (Random(1), Duration::ZERO);
    for round in 0..=env::var("BACKUP_KILLS").map_or(3, |text| text.parse().unwrap()) {
        if round % 4 == 0 {
            // The load is replaced and paused, or each round would make the next one longer.
            if round > 0 {
                grid.ok(&["cancel", &load.0.to_string()]);
                grid.eventually(&["delete", &load.0.to_string(), "--yes"]);
            }
            load = grid.submit(&grid.dice(1_000_000 + round, ""));
            grid.wait_until(|grid| grid.job(load)["units"]["done"].as_u64() >= Some(20));
            let started_at = Instant::now();
            grid.ok(&args);
            backup_time = started_at.elapsed();
        } else {
            let before = grid.paid(load);
            grid.ok(&["release", &load.0.to_string()]);
            grid.wait_until(|grid| grid.paid(load) > before);
        }
        let killed = Process::start(&args);
        thread::sleep(backup_time * u32::try_from(random.below(1_100)).unwrap() / 1_000);
        killed.kill();
        grid.ok(&["hold", &load.0.to_string()]);

        // Restores into a folder, or in even rounds into PostgreSQL and S3, with an interruption.
        let (database, bucket) = (new_database(), new_bucket());
        let is_shared = round % 2 == 0;
        let mut copy = Grid::stopped(&if is_shared {
            format!("database = {database:?}")
        } else {
            String::new()
        });
        let data = copy.text("coordinator");
        let mut restore = vec!["coordinator", "restore", &backup, "--data", &data];
        if is_shared {
            restore.extend(["--database", &database, "--blobs", &bucket]);
            let killed = Process::start(&restore);
            copy.wait_until(|copy| copy.path("coordinator/coordinator.key").exists());
            killed.kill();
        }
        if !is_shared || copy.path("coordinator/restore-incomplete").exists() {
            copy.ok(&restore);
        }
        maintain(&copy, &["scrub"], 0);
        copy.start_coordinator();
        write_files(&copy.path("profile"), &files(&grid.path("profile")));
        copy.join_as_scientist();
        assert!(copy.fetch(private) == results && copy.paid(load) >= 20);
        let receipt = copy.text("receipt.json");
        fs::write(&receipt, copy.ok(&["receipt", &private.0.to_string(), "--json"])).unwrap();
        copy.ok(&["verify", &receipt, "--outputs", &copy.text(&format!("results-{}", private.0))]);
    }
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn restored_dump_is_read_only_until_it_takes_over() {
    let (database, bucket, restored_database) = (new_database(), new_bucket(), new_database());
    let mut grid = start(&database, &bucket);
    grid.add_worker("ada", "ada", "");
    let job = grid.submit(&grid.dice(2, ""));
    let results = grid.finish(job);
    dump(&database, &restored_database);
    grid.finish(grid.submit(&grid.dice(3, "")));
    let mut copy =
        copy_of(&grid, &format!("database = {restored_database:?}"), |it| it == "coordinator.key");
    write_files(&copy.path("profile"), &files(&grid.path("profile")));
    assert_read_only(&mut copy, "is a copy");
    assert!(copy.fetch(job) == results);

    // Its backup would lack the later job. The live grid's next sweep records that.
    let (config, data) = (copy.text("coordinator.toml"), copy.text("coordinator"));
    let scrub = ["coordinator", "scrub", "--config", &config, "--data", &data];
    copy.wait_until(|copy| !copy.run(&scrub).status.success());
    assert!(maintain(&copy, &["backup", &copy.text("backup")], 1).contains("an outdated copy"));

    // Restoring a backup into the same prefix also requires a takeover.
    maintain(&grid, &["backup", &grid.text("backup")], 0);
    let (backup, data) = (grid.text("backup"), grid.text("restored"));
    let restore = ["coordinator", "restore", &backup, "--data", &data, "--blobs", &bucket];
    assert!(grid.fails(1, &restore).contains("--take-over"));

    // The later job's manifest and three outputs are orphans.
    assert!(maintain(&copy, &["reconcile", "--take-over"], 0).contains("0 missing, 4 orphaned"));
    maintain(&grid, &["scrub"], 0);
    let file = copy.dice(7, "").display().to_string();
    copy.eventually(&["submit", &file]);
    let file = grid.dice(8, "").display().to_string();
    grid.wait_until(|grid| grid.ok(&["why", "job", "1"]).contains("cannot store files"));
    assert!(grid.fails(1, &["submit", &file]).contains("is a copy"));
    assert!(maintain(&copy, &["reconcile", "--delete-orphans"], 0).contains("4 of them deleted"));
    maintain(&copy, &["scrub"], 0);
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn copied_folder_and_promoted_clone_are_read_only() {
    let mut grid = Grid::start_with(&format!("blobs.bucket = {:?}", new_bucket()));
    grid.submit(&grid.dice(2, ""));
    grid.terminate_coordinator();
    assert_read_only(&mut copy_of(&grid, "", |_| true), "is a copy");
    grid.start_coordinator();
    grid.submit(&grid.dice(3, ""));

    let servers = Servers::start();
    let data = grid.text("pooled");
    let pooled = ["coordinator", "--data", &data, "--database", &servers.transaction_pooler()];
    assert!(grid.fails(1, &pooled).contains("pooler in transaction mode"));
    let grid = start(&servers.url_of(0), &new_bucket());
    grid.submit(&grid.dice(2, ""));
    servers.promote(1);
    let settings = format!("database = {:?}", servers.url_of(1));
    assert_read_only(&mut copy_of(&grid, &settings, |it| it == "coordinator.key"), "is a copy");
}

#[test]
#[ignore = "needs servers: run deploy/cluster/check.sh"]
fn objects_are_restored_from_versions_and_from_a_replica() {
    let (database, bucket, replica) = (new_database(), new_bucket(), new_bucket());
    let mut grid = start(&database, &bucket);
    grid.add_worker("ada", "ada", "");
    let job = grid.submit(&grid.dice(2, ""));
    let results = grid.finish(job);
    grid.stop_worker("ada");
    grid.terminate_coordinator();
    let all = objects(&database, &bucket);
    let put_all = |to: &str| all.iter().for_each(|(name, bytes)| drop(s3("PUT", to, name, bytes)));
    let delete_all =
        || objects(&database, &bucket).keys().for_each(|it| drop(s3("DELETE", &bucket, it, b"")));
    put_all(&replica);
    s3("PUT", &replica, "grid", &s3("GET", &bucket, "grid", b""));
    s3("PUT", &bucket, "blobs/notes.txt", b"not ours");

    delete_all();
    assert!(
        maintain(&grid, &["reconcile"], 1).contains("description of job 1 is damaged or missing")
    );
    put_all(&bucket);
    assert!(maintain(&grid, &["reconcile"], 0).contains("4 adopted, 0 missing, 0 orphaned"));
    delete_all();
    assert!(maintain(&grid, &["reconcile", "--replica", &replica], 0).contains("4 copied"));

    assert!(maintain(&grid, &["reconcile", "--blobs", &replica], 2).contains("--take-over"));
    assert!(
        maintain(&grid, &["reconcile", "--blobs", &replica, "--take-over"], 0)
            .contains("4 adopted")
    );
    let settings = fs::read_to_string(grid.path("coordinator.toml")).unwrap();
    fs::write(grid.path("coordinator.toml"), settings.replace(&bucket, &replica)).unwrap();
    fs::remove_dir_all(grid.path("results-1")).unwrap();
    grid.start_coordinator();
    grid.wait_until(|grid| grid.run(&["jobs"]).status.success());
    assert!(grid.fetch(job) == results);
}
