//! Measures the CPU time and RSS of a worker and its slots, both without work and while paused in
//! the middle of a unit. Both workers have computed before the measurement.

use std::time::{Duration, Instant};
use std::{fs, thread};

use manyhands_test_support::bench_grid::Grid;

use super::neighbour::{self, LONG_EXPONENTS, wait_for_busy_children};
use super::{Failure, process};

/// Long enough for slot processes to exit: after a minute without work, or after `memory_after`.
const SETTLE_TIME: Duration = Duration::from_secs(75);

/// The inherited priority keeps other load from delaying the setup. The sensors are real.
const SETTINGS: &str = "slots = 1\nalways = true\npriority = \"inherited\"\n\
                        checkpoint_interval = \"2 s\"\n[limits]\nmemory_after = \"5 s\"";

/// Exponents whose tests finish almost immediately.
const SHORT_EXPONENTS: &[u32] = &[2203, 2281, 3217, 4253, 4423];

pub(super) fn measure(seconds: u64) -> Result<(), Failure> {
    let folder = tempfile::tempdir()?;
    let start = |name: &str| -> Result<(Grid, u32), Failure> {
        let folder = folder.path().join(name);
        fs::create_dir(&folder)?;
        let (grid, [_coordinator, worker]) = Grid::start(&folder, SETTINGS)?;
        Ok((grid, worker))
    };
    let (idle_grid, idle_pid) = start("idle")?;
    neighbour::submit(&idle_grid, SHORT_EXPONENTS, &["--watch"])?;
    let (paused_grid, paused_pid) = start("paused")?;
    neighbour::submit(&paused_grid, LONG_EXPONENTS, &[])?;
    // After this much CPU time, a checkpoint exists.
    wait_for_busy_children(paused_pid, 1, Duration::from_secs(4))?;
    paused_grid.run(&["worker", "pause", "--data", &paused_grid.text("worker")])?;
    thread::sleep(SETTLE_TIME);
    let workers = [("no work", idle_pid), ("paused", paused_pid)];
    let before =
        workers.iter().map(|(_, pid)| total_cpu_time(*pid)).collect::<Result<Vec<_>, _>>()?;
    let started_at = Instant::now();
    thread::sleep(Duration::from_secs(seconds));
    println!("{:10} {:>8} {:>10} {:>10}", "", "cpu %", "RSS MB", "processes");
    let (mut cpu_max, mut rss_max) = (0_f64, 0_f64);
    for ((name, pid), before) in workers.iter().zip(before) {
        let cpu_time = total_cpu_time(*pid)?.saturating_sub(before);
        let cpu = cpu_time.as_secs_f64() / started_at.elapsed().as_secs_f64() * 100.0;
        let (rss, count) = total_rss(*pid)?;
        println!("{name:10} {cpu:>8.3} {rss:>10.1} {count:>10}");
        (cpu_max, rss_max) = (cpu_max.max(cpu), rss_max.max(rss));
    }
    println!("figure idle_rss_mb {rss_max:.1} MB");
    println!("figure idle_cpu_percent {cpu_max:.3} percent");
    Ok(())
}

/// Returns the CPU time of a worker and its slots, including slots that have exited.
fn total_cpu_time(worker: u32) -> Result<Duration, Failure> {
    let slots = process::children(worker)?;
    // A slot may have exited since it was listed.
    let slot_time: Duration = slots.iter().filter_map(|pid| process::cpu_time(*pid).ok()).sum();
    Ok(process::cpu_time(worker)? + process::child_cpu_time(worker)? + slot_time)
}

/// Returns the total RSS in megabytes, and the number of processes.
fn total_rss(worker: u32) -> Result<(f64, usize), Failure> {
    let mut processes = process::children(worker)?;
    processes.push(worker);
    let bytes =
        processes.iter().map(|pid| process::resident_bytes(*pid)).sum::<Result<u64, _>>()?;
    Ok((bytes as f64 / 1e6, processes.len()))
}
