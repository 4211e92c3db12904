//! Backups that are killed, damaged, or pointed at the wrong folder.

use std::collections::BTreeMap;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::Instant;
use std::{fs, thread};

use manyhands_coordinator::store::sqlite::SqliteStore;
use manyhands_core::store::Store as _;

use crate::grid::{Grid, files, write_files};
use crate::process::{Process, stderr};
use crate::random::Random;

type Files = BTreeMap<String, Vec<u8>>;

/// A grid with every kind of file, and a backup of it.
fn backed_up() -> Grid {
    let mut grid = Grid::start_with("site.listen = '127.0.0.1:0'");
    grid.add_worker("ada", "ada", "");
    fs::write(grid.path("input"), "private ".repeat(100)).unwrap();
    grid.finish(grid.submit(&grid.dice(3, "private = true\nstdin.file = 'input'")));
    grid.stop_worker("ada");
    fs::write(grid.path("coordinator/site/about.md"), "About").unwrap();
    fs::create_dir(grid.path("coordinator/acme")).unwrap();
    fs::write(grid.path("coordinator/acme/account.json"), "{}").unwrap();
    assert_eq!(run(&grid, "backup", "backup", "coordinator"), (0, String::new()));
    grid
}

fn args(grid: &Grid, action: &str, folder: &str, data: &str) -> [String; 5] {
    ["coordinator".into(), action.into(), grid.text(folder), "--data".into(), grid.text(data)]
}

/// Runs `backup` or `restore`, and returns its exit code and stderr.
fn run(grid: &Grid, action: &str, folder: &str, data: &str) -> (i32, String) {
    let output = grid.run(&args(grid, action, folder, data).each_ref().map(String::as_str));
    (output.status.code().unwrap(), stderr(&output))
}

/// Restores `backup` into an empty folder, which must succeed.
fn restored(grid: &Grid) -> Files {
    drop(fs::remove_dir_all(grid.path("restored")));
    assert_eq!(run(grid, "restore", "backup", "restored"), (0, String::new()));
    files(&grid.path("restored"))
}

#[test]
fn killed_backup_leaves_the_old_or_the_new_state() {
    let grid = backed_up();
    let (mut random, mut state, mut interrupted) = (Random(1), 1, 0);
    let advance = |job: u64| {
        fs::write(grid.path("input"), job.to_string().repeat(10_000)).unwrap();
        assert_eq!(grid.submit(&grid.dice(1, "private = true\nstdin.file = 'input'")).0, job);
        fs::write(grid.path("coordinator/site/about.md"), job.to_string()).unwrap();
    };
    let mut job = 1;
    while interrupted < manyhands_test_support::campaign_size(10, 50) {
        job += 1;
        assert!(job < 500, "only {interrupted} backups were interrupted");
        advance(job);
        let started_at = Instant::now();
        assert_eq!(run(&grid, "backup", "timed", "coordinator").0, 0);
        let delay = started_at.elapsed().mul_f64(random.below(1_000) as f64 / 1_000.0);
        let backup = Process::start(&args(&grid, "backup", "backup", "coordinator"));
        thread::sleep(delay);
        nix::sys::signal::kill(backup.id(), nix::sys::signal::SIGKILL).unwrap();
        let exit = backup.end();
        interrupted += u32::from(exit.is_none());

        let about = restored(&grid).remove("site/about.md").unwrap();
        let store = SqliteStore::open_reader(&grid.path("restored/coordinator.db")).unwrap();
        let last = store.last_ids().unwrap().job;
        assert!(
            last == job || (last == state && exit.is_none()),
            "{last}, after {state} and {job}"
        );
        assert!(last == 1 || about == last.to_string().as_bytes(), "two states are mixed");
        grid.ok(&["coordinator", "scrub", "--data", &grid.text("restored")]);
        state = last;
    }
}

/// Damages each file in each way, one at a time. A database loses a whole page, because SQLite has
/// no checksums.
fn for_each_damage(folder: &Path, names: &[&String], mut check: impl FnMut(&str, &str)) {
    let (intact, mut random) = (files(folder), Random(7));
    for name in names {
        let bytes = &intact[*name];
        let mut corrupt = bytes.clone();
        match random.index(bytes.len()) {
            _ if name.ends_with(".db") => corrupt[4_096..8_192].fill(0xa5),
            // Damage to a key file's comment would be harmless.
            at if name.ends_with(".key") => corrupt[bytes.len() - 3 - at % 40] ^= 1,
            at => corrupt[at] ^= 1,
        }
        let cut = bytes[..random.index(bytes.len() / 2 + 1)].to_vec();
        let damages = [("corrupt", Some(corrupt)), ("cut", Some(cut)), ("empty", Some(vec![]))];
        for (damage, damaged) in damages.into_iter().chain([("removed", None)]) {
            let mut all = intact.clone();
            all.remove(*name);
            all.extend(damaged.map(|bytes| ((*name).clone(), bytes)));
            write_files(folder, &all);
            check(name, damage);
        }
    }
    write_files(folder, &intact);
}

#[test]
fn restore_reports_damage_and_the_next_backup_repairs_it() {
    let grid = backed_up();
    let (intact, state) = (files(&grid.path("backup")), restored(&grid));
    assert!(state.contains_key("acme/account.json") && state.contains_key("site.db"));
    let names: Vec<_> = intact.keys().filter(|name| *name != "backup.lock").collect();
    for_each_damage(&grid.path("backup"), &names, |name, damage| {
        drop(fs::remove_dir_all(grid.path("restored")));
        let (code, error) = run(&grid, "restore", "backup", "restored");
        assert!(code != 0 && error.contains(name), "{name} {damage}: {code} {error}");
        if !["coordinator.db", "coordinator.key", "backup.json"].contains(&name) {
            let mut rest = state.clone();
            rest.remove(name);
            assert!(files(&grid.path("restored")) == rest, "{name} {damage}: the rest is restored");
        }
        fs::write(grid.path("backup/coordinator.db-wal"), "left by another program").unwrap();
        let (code, error) = run(&grid, "backup", "backup", "coordinator");
        assert_eq!(code, 0, "{name} {damage}: {error}");
        let again = restored(&grid);
        assert!(again.keys().eq(state.keys()), "{name} {damage}: {:?}", again.keys());
    });
}

#[test]
fn scrub_reports_damage_and_the_backup_stays_intact() {
    let mut grid = backed_up();
    grid.terminate_coordinator();
    let data = grid.text("coordinator");
    // A restored folder has no write-ahead logs, which could mask damaged pages.
    let (state, mut intact) = (restored(&grid), files(&grid.path("restored")));
    intact.insert("uploads/part".to_owned(), Vec::new());
    write_files(Path::new(&data), &intact);
    let is_needed = |name: &&String| {
        ["blobs/", "secrets/"].iter().any(|folder| name.starts_with(folder))
            || [".db", ".key"].iter().any(|ending| name.ends_with(ending))
    };
    let names: Vec<_> = intact.keys().filter(is_needed).collect();
    assert_eq!(names.len(), 10, "{names:?}");
    for_each_damage(Path::new(&data), &names, |name, damage| {
        run(&grid, "backup", "backup", "coordinator");
        let contents = restored(&grid);
        let is_preserved = name.ends_with(".db") || contents.get(name) == state.get(name);
        assert!(
            is_preserved && contents.keys().eq(state.keys()),
            "{name} {damage}: the backup has lost it"
        );
        let (code, error) = run(&grid, "backup", "fresh", "coordinator");
        // A changed letter yields another valid key, which only `scrub` compares with the database.
        let is_reported =
            (code != 0 && error.contains(name)) || (name, damage) == ("coordinator.key", "corrupt");
        assert!(is_reported, "{name} {damage}: {code} {error}");
        drop(fs::remove_dir_all(grid.path("fresh")));
        let error = grid.fails(1, &["coordinator", "scrub", "--data", &data]);
        assert!(error.contains(name), "{name} {damage}: {error}");
    });
    // The coordinator recreates these files.
    for name in ["starts", "address", "lock", "scrub-cursor", "watermark"] {
        fs::write(Path::new(&data).join(name), [0xff, 0]).unwrap();
    }
    grid.start_coordinator();
    grid.ok(&["coordinator", "scrub", "--data", &data]);
}

#[test]
fn damaged_write_ahead_log_is_reported_after_a_crash() {
    let mut grid = backed_up();
    grid.submit(&grid.dice(1, ""));
    let watermark = |grid: &Grid| fs::read_to_string(grid.path("coordinator/watermark"));
    grid.wait_until(|grid| watermark(grid).is_ok_and(|it| it.starts_with("[2,")));
    grid.stop_coordinator();
    let (data, log) = (grid.text("coordinator"), "coordinator.db-wal".to_owned());
    // SQLite rebuilds this index from the log.
    fs::remove_file(grid.path("coordinator/coordinator.db-shm")).unwrap();
    let crashed = files(Path::new(&data));
    grid.ok(&["coordinator", "scrub", "--data", &data]);
    write_files(Path::new(&data), &crashed);
    let backup = files(&grid.path("backup"));
    for_each_damage(Path::new(&data), &[&log], |name, damage| {
        let (code, error) = run(&grid, "backup", "backup", "coordinator");
        assert!(code == 1 && error.contains("coordinator.db"), "{name} {damage}: {code} {error}");
        assert!(files(&grid.path("backup")) == backup, "{name} {damage}");
        let error = grid.fails(1, &["coordinator", "scrub", "--data", &data]);
        assert!(error.contains("coordinator.db"), "{name} {damage}: {error}");
    });
    let truncated_len = crashed[&log].len() as u64 * 9 / 10;
    fs::File::options()
        .write(true)
        .open(Path::new(&data).join(&log))
        .unwrap()
        .set_len(truncated_len)
        .unwrap();
    for _ in 0..2 {
        let error = grid.fails(1, &["coordinator", "--listen", "127.0.0.1:0", "--data", &data]);
        assert!(error.contains("coordinator.db-wal was removed or damaged"), "{error}");
    }
    fs::remove_file(grid.path("coordinator/watermark")).unwrap();
    grid.start_coordinator();
}

#[test]
fn older_state_does_not_replace_a_newer_one() {
    let grid = backed_up();
    restored(&grid);
    grid.submit(&grid.dice(1, ""));
    assert_eq!(run(&grid, "backup", "backup", "coordinator").0, 0);
    // Without these files it looks like a backup of release 0.2.
    let mut bare = files(&grid.path("backup"));
    bare.retain(|name, _| !name.starts_with("backup."));
    write_files(&grid.path("bare"), &bare);
    for target in ["backup", "bare"] {
        let (code, error) = run(&grid, "backup", target, "restored");
        assert!(code == 2 && error.contains("has 2 job"), "{target}: {code} {error}");
        let mut remaining = files(&grid.path(target));
        remaining.retain(|name, _| !name.starts_with("backup."));
        assert!(remaining == bare, "{target}");
    }
}

#[test]
fn swapped_equal_nested_and_linked_folders_are_refused() {
    let mut grid = backed_up();
    assert_eq!(run(&grid, "backup", "older", "backup").0, 0, "a backup can be copied");
    assert_eq!(run(&grid, "backup", "backup", "coordinator").0, 0);
    restored(&grid);
    grid.terminate_coordinator();
    symlink(grid.path("coordinator"), grid.path("link")).unwrap();
    write_files(&grid.path("linked"), &files(&grid.path("older")));
    fs::remove_dir_all(grid.path("linked/blobs")).unwrap();
    symlink(grid.path("restored/blobs"), grid.path("linked/blobs")).unwrap();
    write_files(&grid.path("shard"), &files(&grid.path("older")));
    let shard = fs::read_dir(grid.path("restored/blobs")).unwrap().next().unwrap().unwrap();
    let link = grid.path("shard/blobs").join(shard.file_name());
    drop(fs::remove_dir_all(&link));
    symlink(shard.path(), link).unwrap();
    let everything = || ["coordinator", "backup", "restored"].map(|name| files(&grid.path(name)));
    let before = everything();
    for (action, folder, data, message) in [
        ("backup", "coordinator", "backup", "is the data folder"),
        ("backup", "restored", "backup", "is the data folder"),
        ("backup", "restored/inner", "coordinator", "is the data folder"),
        ("backup", "linked", "coordinator", "is the data folder"),
        ("backup", "link", "backup", "is the data folder"),
        ("backup", "backup", "older", "newer backup"),
        ("backup", "shard", "coordinator", "is a symbolic link"),
        ("restore", "backup", "coordinator/blobs/zz", "overlap"),
        ("backup", "coordinator", "coordinator", "overlap"),
        ("backup", "link", "coordinator", "overlap"),
        ("backup", "new/../link/blobs/x", "coordinator", "overlap"),
        ("backup", "", "coordinator", "overlap"),
        ("backup", "ada", "coordinator", "not empty"),
        ("restore", "coordinator", "backup", "not empty"),
        ("restore", "backup", "link", "not empty"),
        ("restore", "backup", "new/../coordinator", "not empty"),
        ("restore", "backup", "backup", "overlap"),
        ("restore", "backup", "backup/inner", "overlap"),
    ] {
        let (code, error) = run(&grid, action, folder, data);
        assert!(code == 2 && error.contains(message), "{action} {folder} {data}: {code} {error}");
    }
    assert!(everything() == before);

    let lock = fs::File::open(grid.path("backup/backup.lock")).unwrap();
    lock.lock().unwrap();
    assert!(run(&grid, "backup", "backup", "coordinator").1.contains("another backup"));
    assert!(run(&grid, "restore", "backup", "other").1.contains("another backup"));
}

#[test]
fn interrupted_restore_does_not_start_and_can_be_repeated() {
    let grid = backed_up();
    let state = restored(&grid);
    fs::write(grid.path("restored/restore-incomplete"), "").unwrap();
    fs::write(grid.path("restored/coordinator.db"), "half").unwrap();
    let data = grid.text("restored");
    let error = grid.fails(1, &["coordinator", "--listen", "127.0.0.1:0", "--data", &data]);
    assert!(error.contains("was interrupted"), "{error}");
    assert_eq!(run(&grid, "restore", "backup", "restored").0, 0);
    assert!(files(&grid.path("restored")) == state);
}
