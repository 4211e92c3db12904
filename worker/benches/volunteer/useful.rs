//! Measures the share of donated CPU time that goes to guests, over the shipped examples with a
//! quorum of one. The remainder is compilation, file I/O, checkpoints and the worker itself.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_test_support::bench_grid::Grid;

use super::{Failure, process};

const EXAMPLES: [&str; 5] =
    ["mersenne/job", "mersenne/job-large", "geng/job", "geng/job-large", "dedoppler/job"];

/// Inherit the priority, so that other load on the machine cannot stall the benchmark.
const SETTINGS: &str = "slots = 2\nalways = true\npriority = \"inherited\"";

/// The text that precedes the guests' CPU time in the output of `worker status`.
const GUEST_TIME_PREFIX: &str = "processor time of programs that have ended: ";

/// The CPU time of the guests, and of the worker with all its slots.
#[derive(Clone, Copy, Default)]
struct CpuUsage {
    guests: Duration,
    total: Duration,
}

impl CpuUsage {
    fn percent(self) -> f64 {
        self.guests.as_secs_f64() / self.total.as_secs_f64() * 100.0
    }
}

pub(super) fn measure() -> Result<(), Failure> {
    let folder = tempfile::tempdir()?;
    let (grid, [_coordinator, worker]) = Grid::start(folder.path(), SETTINGS)?;
    println!("{:20} {:>10} {:>10} {:>10}", "example", "guests s", "total s", "useful %");
    let mut before = CpuUsage::default();
    for example in EXAMPLES {
        grid.run(&["submit", &write_job_file(&grid, example)?, "--watch"])?;
        let after = read_usage(&grid, worker)?;
        let guests = after.guests.saturating_sub(before.guests);
        print_row(example, CpuUsage { guests, total: after.total.saturating_sub(before.total) });
        before = after;
    }
    print_row("total", before);
    println!("figure useful_over_donated_percent {:.1} percent", before.percent());
    Ok(())
}

/// Copies an example's job file with a quorum of one, because this grid has a single volunteer. The
/// copy is in a mirror of the example's folder, because job files use relative paths.
fn write_job_file(grid: &Grid, example: &str) -> Result<String, Failure> {
    let repository = fs::canonicalize(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))?;
    let (name, _) = example.split_once('/').ok_or("the example's name has no folder")?;
    let folder = PathBuf::from(grid.text("examples")).join(name);
    if !folder.exists() {
        fs::create_dir_all(&folder)?;
        for entry in fs::read_dir(repository.join("examples").join(name))? {
            let entry = entry?;
            symlink(entry.path(), folder.join(entry.file_name()))?;
        }
    }
    let tasks = grid.text("tasks");
    if !Path::new(&tasks).exists() {
        symlink(repository.join("tasks"), tasks)?;
    }
    let text = fs::read_to_string(repository.join(format!("examples/{example}.toml")))?;
    if !text.contains("\nsize = 2\n") {
        return Err(format!("{example} does not have a quorum of 2").into());
    }
    let copy = PathBuf::from(grid.text("examples")).join(format!("{example}-once.toml"));
    fs::write(&copy, text.replace("\nsize = 2\n", "\nsize = 1\n"))?;
    Ok(copy.to_string_lossy().into_owned())
}

fn read_usage(grid: &Grid, worker: u32) -> Result<CpuUsage, Failure> {
    let status = grid.run(&["worker", "status", "--data", &grid.text("worker")])?;
    let seconds =
        status.lines().find_map(|line| line.strip_prefix(GUEST_TIME_PREFIX)?.strip_suffix(" s"));
    let guests = Duration::from_secs_f64(seconds.map_or(Ok(0.0), str::parse)?);
    let mut total = process::cpu_time(worker)? + process::child_cpu_time(worker)?;
    for slot in process::children(worker)? {
        total += process::cpu_time(slot)?;
    }
    Ok(CpuUsage { guests, total })
}

fn print_row(name: &str, usage: CpuUsage) {
    let (guests, total) = (usage.guests.as_secs_f64(), usage.total.as_secs_f64());
    println!("{name:20} {guests:>10.2} {total:>10.2} {:>10.1}", usage.percent());
}
