//! Kills a worker repeatedly at random times: during a step, a checkpoint or a report, or before it
//! connects. No result may be lost or counted twice.
//!
//! ```text
//! MANYHANDS_TEST_FULL=1 cargo test --workspace --test e2e -- --ignored --nocapture \
//!     killed_two_hundred_times
//! ```

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime};
use std::{fs, thread};

use manyhands_test_support::job::mersenne_sweep;
use nix::sys::signal::{Signal, kill};
use nix::time::ClockId;
use nix::unistd::Pid;

use crate::grid::{Grid, JobNumber, example};
use crate::process::children;
use crate::random::Random;

/// Seeds the kill times, so that a failure can be reproduced.
const SEED: u64 = 0x6d61_6e79_6861_6e64;

/// The longest time from a worker's start to its kill.
const UPTIME_MS_MAX: u64 = 2_500;

/// The interval between samples of the worker's progress.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

#[test]
fn killed_worker_loses_and_duplicates_no_results() {
    kill_repeatedly(4, &[20_011, 21_701]);
}

#[test]
#[ignore = "takes ten minutes; a shorter version runs by default"]
#[expect(clippy::print_stdout, reason = "prints measurements")]
fn killed_two_hundred_times() {
    let lost = kill_repeatedly(200, &[20_011, 21_701, 23_209, 26_627, 30_011, 44_497]);
    let ms = |lost: Duration| lost.as_secs_f64() * 1_000.0;
    let mean = lost.iter().sum::<Duration>() / u32::try_from(lost.len()).unwrap();
    println!("figure kill9_kills {} kills", lost.len());
    println!("figure kill9_lost_ms_mean {:.0} ms", ms(mean));
    println!("figure kill9_lost_ms_max {:.0} ms", ms(lost.iter().copied().max().unwrap()));
}

/// Kills a worker `kills` times while it computes, and checks the results. Returns the CPU time
/// lost in each kill: the time since the last checkpoint.
fn kill_repeatedly(kills: usize, exponents: &[u32]) -> Vec<Duration> {
    let mut grid = Grid::start();
    grid.add_worker("ada", "ada", "checkpoint_interval = \"1 s\"");
    let mut random = Random(SEED);
    let (mut lost, mut jobs) = (Vec::new(), vec![submit(&grid, 0, exponents)]);
    while lost.len() < kills {
        lost.push(run_and_kill(&mut grid, Duration::from_millis(random.below(UPTIME_MS_MAX))));
        grid.restart_worker("ada");
        let last = *jobs.last().unwrap();
        if grid.job(last)["state"] == "finished" {
            jobs.push(submit(&grid, jobs.len(), exponents));
        }
    }
    for job in jobs {
        check(&grid, job, exponents);
    }
    lost
}

/// Submits a job for exponents with known results. Each unit takes several seconds.
pub(crate) fn submit(grid: &Grid, number: usize, exponents: &[u32]) -> JobNumber {
    grid.submit_text(&mersenne_sweep(&format!("job {number}"), exponents))
}

/// Asserts that every unit has the correct result, and was leased and reported exactly once.
fn check(grid: &Grid, job: JobNumber, exponents: &[u32]) {
    // Waits for each unit separately, so that each gets the full timeout.
    (1..=exponents.len() as u64).for_each(|units| grid.wait_until_ended(job, units));
    let outputs = grid.finish(job);
    let lines = |text: &str| text.lines().map(str::to_owned).collect::<BTreeSet<_>>();
    let prefixes: Vec<String> = exponents.iter().map(|p| format!("p={p} ")).collect();
    let mut expected = lines(&fs::read_to_string(example("mersenne/expected-large.txt")).unwrap());
    expected.retain(|line| prefixes.iter().any(|p| line.starts_with(p)));
    let results = outputs.iter().filter(|(name, _)| name.ends_with("-result.txt"));
    let actual = results.map(|(_, text)| String::from_utf8_lossy(text).trim().to_owned());
    assert_eq!(actual.collect::<BTreeSet<_>>(), expected);
    let (receipt, units) = (grid.receipt(job), exponents.len());
    assert_eq!(receipt["units"]["done"], units, "{receipt}");
    for count in ["leased", "valid"] {
        assert_eq!(receipt["replicas"][count], units, "{count}: {receipt}");
    }
}

/// Lets the worker run for `span`, kills it, and returns the CPU time lost.
fn run_and_kill(grid: &mut Grid, span: Duration) -> Duration {
    let (worker, data) = (grid.worker("ada").id(), grid.path("ada"));
    let end = Instant::now() + span;
    let (mut spooled, mut slot, mut saved) = (spool_state(&data), None, Duration::ZERO);
    while Instant::now() < end {
        let before: Option<Slot> = slot;
        slot = Slot::sample(worker);
        let spooled_now = spool_state(&data);
        if slot.map(|slot| slot.id) != before.map(|slot| slot.id) {
            saved = Duration::ZERO;
        } else if spooled_now != spooled {
            // A checkpoint or report was saved, covering the work up to the previous sample.
            saved = before.map_or(Duration::ZERO, |before| before.cpu_time);
        }
        spooled = spooled_now;
        thread::sleep(POLL_INTERVAL);
    }
    // Stops the worker and its slot first, so that nothing runs between measuring and killing.
    stop(worker);
    let slot = Slot::sample(worker);
    let total = slot.map_or(Duration::ZERO, |slot| {
        stop(slot.id);
        cpu_time(slot.id)
    });
    grid.crash_worker("ada");
    total.saturating_sub(saved)
}

/// A slot process, and its CPU time when it was sampled.
#[derive(Clone, Copy)]
struct Slot {
    id: Pid,
    cpu_time: Duration,
}

impl Slot {
    fn sample(worker: Pid) -> Option<Self> {
        let id = *children(worker).first()?;
        Some(Self { id, cpu_time: cpu_time(id) })
    }
}

/// The CPU time of a process, or zero if it has exited.
fn cpu_time(id: Pid) -> Duration {
    let clock = ClockId::pid_cpu_clock_id(id).and_then(ClockId::now);
    clock.map(Duration::from).unwrap_or_default()
}

fn stop(id: Pid) {
    match kill(id, Signal::SIGSTOP) {
        // The process may have exited already.
        Ok(()) | Err(_) => {}
    }
}

/// The path, size and modification time of each spool file. These change with every save.
fn spool_state(data: &Path) -> BTreeSet<(PathBuf, u64, SystemTime)> {
    let entries = fs::read_dir(data).into_iter().flatten().filter_map(Result::ok);
    let is_spool = |path: &PathBuf| path.to_string_lossy().contains("spool");
    let paths = entries.map(|entry| entry.path()).filter(is_spool);
    let file = |path: PathBuf| {
        let metadata = path.metadata().ok()?;
        Some((path, metadata.len(), metadata.modified().ok()?))
    };
    paths.filter_map(file).collect()
}
