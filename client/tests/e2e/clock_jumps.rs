//! A wrong system clock deletes nothing, and the dates of deletions recover with it.
#![cfg(target_os = "linux")]

use std::fs;

use manyhands_test_support::clock::Clock;

use crate::grid::{Grid, expire_grace};

const DAY_S: i64 = 86_400;

/// Waits until a whole sweep has run, by planting old files that nothing needs.
fn await_sweep(grid: &Grid) {
    for content in [b"first", b"again"] {
        let (scratch, blob) = (grid.path("unused"), grid.blob(content));
        fs::write(&scratch, content).unwrap();
        expire_grace(&scratch);
        fs::create_dir_all(blob.parent().unwrap()).unwrap();
        fs::rename(scratch, &blob).unwrap();
        grid.wait_until(|_| !blob.exists());
    }
}

#[test]
fn wrong_clock_deletes_nothing() {
    let mut grid = Grid::stopped("keep.jobs = '90 d'\nblobs.sweep = '1 s'");
    let clock = Clock::new(&grid.path("clock"));
    grid.set_environment("coordinator", clock.environment());
    grid.start_coordinator();
    grid.join_as_scientist();
    grid.add_worker("ada", "ada", "");
    let [fetched, unfetched, deleted] = [1, 2, 3].map(|units| grid.submit(&grid.dice(units, "")));
    let results = grid.finish(fetched);
    let unreferenced = grid.blob(&grid.finish(deleted)["0-stdout"]);
    grid.ok(&["delete", "3", "--yes"]);
    grid.wait_until_ended(unfetched, 2);

    for (days, restarts) in [(365, false), (0, false), (365, true), (-365, true), (0, true)] {
        clock.set(days * DAY_S);
        if restarts {
            grid.crash_coordinator();
        }
        await_sweep(&grid);
        assert!(unreferenced.exists(), "its grace period has not passed");
    }
    for job in [fetched, unfetched].map(|job| grid.job(job)) {
        let kept_ms = job["kept_until_ms"].as_i64().unwrap() - job["ended_at_ms"].as_i64().unwrap();
        assert_eq!((kept_ms / 1_000 + DAY_S / 2) / DAY_S, 90, "{job}");
    }
    assert_eq!(grid.fetch(fetched), results);
    assert_eq!(grid.fetch(unfetched).len(), 3);
}
