//! The owner's limits on traffic, disk space and memory hold, as seen from outside the worker.

use std::fs;
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use crate::grid::{Grid, JobNumber};
use crate::line::Line;
use crate::random::Random;

const MIB: u64 = 1 << 20;

/// Starts a worker whose traffic the result counts.
fn add_metered_worker(grid: &mut Grid, limits: &str) -> Line {
    let line = Line::to(grid.port(), u64::MAX);
    let invite = line.redirect(&grid.invite(&["--role", "worker", "--volunteer", "ada"]));
    let worker = grid.start_worker("ada", &invite, &format!("always = true\n[limits]\n{limits}"));
    worker.wait_for(|line| line.starts_with("connected"));
    line
}

/// Submits a job with an input of `mib` for each of its units.
fn submit_inputs(grid: &Grid, name: &str, (units, mib): (u64, u64)) -> JobNumber {
    let mut random = Random(mib);
    fs::create_dir(grid.path(name)).unwrap();
    for unit in 0..units {
        let words = (0..mib * MIB / 8).flat_map(|_| random.below(u64::MAX).to_le_bytes());
        fs::write(grid.path(&format!("{name}/{unit}")), words.collect::<Vec<u8>>()).unwrap();
    }
    fs::write(grid.path("empty.wasm"), wat::parse_str(EMPTY).unwrap()).unwrap();
    grid.submit_text(&format!(
        "name = {name:?}\nmodule = 'empty.wasm'\nmemory = '64 MiB'\nquorum.size = 1\n\
         input = [{{ path = 'data', axis = 'file' }}]\n\
         axis = [{{ name = 'file', files = '{name}/*' }}]"
    ))
}

const EMPTY: &str = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;

fn disk_usage(path: &Path) -> u64 {
    let entries = path.read_dir().into_iter().flatten().flatten();
    let inside: u64 = entries.map(|entry| disk_usage(&entry.path())).sum();
    inside + path.symlink_metadata().map_or(0, |it| it.blocks() * 512)
}

#[test]
fn unit_beyond_the_traffic_limit_is_declined_and_goes_elsewhere() {
    let mut grid = Grid::start();
    let line = add_metered_worker(&mut grid, "network_per_month = '5 MiB'");
    let large = submit_inputs(&grid, "large", (1, 6));
    let why = |grid: &Grid| grid.ok(&["why", &large.0.to_string()]);
    grid.wait_until(|grid| {
        why(grid).contains("declined: the unit needs 6.4 MiB of network traffic")
    });
    assert!(line.sent() < MIB / 4, "{} bytes were moved", line.sent());

    grid.finish(submit_inputs(&grid, "small", (2, 1)));
    assert_eq!(grid.host("ada")["errors"], 0, "declining is no fault");
    grid.add_worker("bob", "bob", "");
    grid.finish(large);
}

#[test]
fn downloads_and_uploads_stop_at_the_daily_limit_across_a_restart() {
    let mut grid = Grid::start();
    let line = add_metered_worker(&mut grid, "network_per_day = '8 MiB'");
    grid.finish(submit_inputs(&grid, "first", (3, 1)));
    grid.stop_worker("ada");
    grid.restart_worker("ada");
    grid.submit(&grid.large_results(20, 1));
    let status = |grid: &Grid| grid.eventually(&["worker", "status", "--data", &grid.text("ada")]);
    grid.wait_until(|grid| status(grid).contains("the daily limit on network traffic is reached"));
    grid.wait_until(|grid| grid.ok(&["why", "2"]).contains("network budget"));
    assert!((6 * MIB..8 * MIB).contains(&line.sent()), "{} bytes were moved", line.sent());
}

#[test]
fn data_folder_stays_within_the_disk_limit() {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "disk_max = '32 MiB'");
    let jobs = [submit_inputs(&grid, "inputs", (8, 7)), grid.submit(&grid.large_results(6, 9))];
    let is_within = |grid: &Grid| {
        // A file that moves during one measurement can count twice.
        let bytes = disk_usage(&grid.path("ada")).min(disk_usage(&grid.path("ada")));
        assert!(bytes <= 32 * MIB, "the data folder takes {bytes} bytes");
        true
    };
    grid.wait_until(|grid| {
        is_within(grid) && jobs.iter().all(|job| grid.job(*job)["state"] == "finished")
    });

    let too_large = grid.submit(&grid.large_results(1, 40)).0.to_string();
    grid.wait_until(|grid| {
        let why = grid.ok(&["why", &too_large]);
        is_within(grid) && why.contains("declined: ") && why.contains("`disk_max`")
    });
}

#[test]
fn unit_whose_files_exceed_the_memory_limit_is_declined() {
    let mut grid = Grid::start();
    let line = add_metered_worker(&mut grid, "idle.memory = '100 MiB'");
    let is_declined = |grid: &Grid, job: JobNumber| {
        grid.ok(&["why", &job.0.to_string()]).contains("this host's `memory` limit is 100 MiB")
    };
    let large_input = submit_inputs(&grid, "input", (1, 101));
    grid.wait_until(|grid| is_declined(grid, large_input));
    assert!(line.sent() < MIB / 4, "{} bytes were moved", line.sent());

    // The program declares 2 MiB, and then never ends.
    let module = include_str!("../../../testing/support/src/large.wat")
        .replace("MIB))))", "MIB)))(loop (br 0)))");
    fs::write(grid.path("hoard.wasm"), wat::parse_str(module.replace("MIB", "120")).unwrap())
        .unwrap();
    let large_output = grid.submit_text(
        "name = 'output'\nmodule = 'hoard.wasm'\nmemory = '2 MiB'\nlimits.output = '200 MiB'",
    );
    grid.wait_until(|grid| is_declined(grid, large_output));
    grid.finish(submit_inputs(&grid, "small", (2, 1)));
    assert_eq!(grid.host("ada")["errors"], 0, "declining is no fault");
}
