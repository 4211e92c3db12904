//! Commands that write or remove files must not destroy unrelated files of the user.

use std::fs;
use std::os::unix::fs::symlink;

use crate::grid::{Grid, files, write_files};

#[test]
fn fetch_and_check_back_up_the_files_that_they_replace() {
    let grid = Grid::with_workers(&["ada"]);
    let job_file = grid.dice(2, "");
    let job = grid.submit(&job_file);
    let user_files =
        ["results.csv", "0-stdout", "stdout"].map(|name| (name.into(), b"mine".to_vec()));
    write_files(&grid.path("results-1"), &user_files.into());
    fs::write(grid.path("thesis"), "years").unwrap();
    symlink(grid.path("thesis"), grid.path("results-1/1-stdout")).unwrap();
    symlink(grid.path("thesis"), grid.path("results-1/stderr")).unwrap();
    for _ in 0..2 {
        assert_eq!(grid.finish(job)["0-stdout"].len(), 20_008);
        grid.ok(&["check", &job_file.to_string_lossy(), "--keep", &grid.text("results-1")]);
    }
    let mut backups = files(&grid.path("results-1"));
    backups.retain(|name, _| name.ends_with('~'));
    let names =
        [".0-stdout.~1~", ".1-stdout.~1~", ".results.csv.~1~", ".stderr.~1~", ".stdout.~1~"];
    assert!(backups.keys().eq(names), "{:?}", backups.keys());
    assert!(backups.values().all(|bytes| bytes == b"mine" || bytes == b"years"));
    assert_eq!(fs::read(grid.path("thesis")).unwrap(), b"years");
}

#[test]
fn exports_and_keys_replace_no_other_file() {
    let grid = Grid::with_workers(&["ada"]);
    let (ledger, key) = (grid.text("ledger"), grid.text("project.key"));
    grid.finish(grid.submit(&grid.dice(1, "")));
    grid.ok(&["ledger", "export", &ledger]);
    grid.finish(grid.submit(&grid.dice(2, "")));
    grid.ok(&["ledger", "export", &ledger]);
    assert!(!grid.path(".ledger.~1~").exists(), "a longer ledger simply replaces it");
    let longer = fs::read(&ledger).unwrap();
    Grid::start().ok(&["ledger", "export", &ledger]);
    assert_eq!(fs::read(grid.path(".ledger.~1~")).unwrap(), longer);
    symlink(&ledger, grid.path("latest")).unwrap();
    grid.ok(&["ledger", "export", &grid.text("latest")]);
    assert!(grid.path("latest").is_symlink());
    let lines = |bytes: &[u8]| bytes.split(|it| *it == b'\n').count();
    assert!(lines(&fs::read(&ledger).unwrap()) >= lines(&longer));

    assert_eq!(grid.ok(&["project", "key", &key]), grid.ok(&["project", "key", &key]));
    symlink(&key, grid.path("link")).unwrap();
    let invite = grid.invite(&[]);
    for target in [key.clone(), grid.text("link"), grid.text("dice.toml")] {
        let before = fs::read(&target).unwrap();
        assert!(grid.fails(2, &["ledger", "export", &target]).contains("not an exported ledger"));
        grid.fails(2, &["project", "sign", "--key", &key, "--coordinator", &invite, &target]);
        grid.run(&["project", "key", &target]);
        assert_eq!(fs::read(&target).unwrap(), before);
    }
}

#[test]
fn erase_removes_only_the_workers_files() {
    let mut grid = Grid::start();
    let names = ["projects/thesis/main.tex", "modules/solver.py", "slots/plan.txt", "blobs/a.bin"];
    let user_files = names.map(|name| (name.to_owned(), b"mine".to_vec())).into();
    let erase =
        |grid: &Grid, name| grid.run(&["worker", "erase", "--yes", "--data", &grid.text(name)]);
    write_files(&grid.path("home"), &user_files);
    fs::write(grid.path("home/key"), "of the front door").unwrap();
    assert_eq!(erase(&grid, "home").status.code(), Some(2));
    fs::remove_file(grid.path("home/key")).unwrap();
    assert!(files(&grid.path("home")) == user_files);

    grid.add_worker("home", "ada", "");
    grid.finish(grid.submit(&grid.dice(1, "")));
    grid.stop_worker("home");
    fs::copy(grid.path("home/key"), grid.path("coordinator/key")).unwrap();
    assert_eq!(erase(&grid, "coordinator").status.code(), Some(2));
    symlink(grid.path("home"), grid.path("link")).unwrap();
    assert!(erase(&grid, "link").status.success());
    assert_eq!(files(&grid.path("home")), user_files);
}
