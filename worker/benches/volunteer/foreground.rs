//! Measures how a background program (a *neighbour*) affects a foreground workload on all cores and
//! a latency-sensitive thread.
//!
//! The neighbours are a worker, `nice 19` loops and the BOINC client, and each uses all cores when
//! the workload starts. A default worker then yields the cores; the others, and a worker with
//! `always`, keep computing. Linux shares the CPU among sessions first, so the loops and BOINC run
//! both in the workload's session and in a separate session, as a service or the worker does.
//!
//! Each round runs the neighbours one at a time, with the others stopped, and compares them with a
//! baseline from the same round. Rounds with unrelated load are discarded; the table shows medians.

use std::fs;
use std::path::Path;
use std::thread::available_parallelism;
use std::time::{Duration, Instant};

use super::boinc::Boinc;
use super::latency::Latency;
use super::neighbour::Neighbour;
use super::{Failure, compile, latency, median, process};

/// Workload processes per core.
const UNITS: u64 = 1_000;

/// How long latency is measured without the workload.
const QUIET_DURATION: Duration = Duration::from_millis(1_000);

/// A sample is valid only if unrelated programs used at most this many cores.
const UNRELATED_CORES_MAX: f64 = 0.06;

/// The maximum number of attempts per requested round.
const ATTEMPTS: u64 = 6;

/// Selects one value from a sample.
type Metric = fn(&Sample) -> f64;

/// A row of the table.
struct Row {
    name: &'static str,
    /// The prefix of this row's `figure` lines.
    figure: &'static str,
    neighbour: Neighbour,
}

/// The measurements for one neighbour in one round.
struct Sample {
    /// The workload's duration, in seconds.
    load: f64,
    /// The wake-up latency during the workload.
    busy: Latency,
    /// The wake-up latency without the workload.
    quiet: Latency,
    /// The cores that the neighbour used, which shows that it was actually computing.
    neighbour_cores: f64,
    /// The cores that unrelated programs used.
    other_cores: f64,
}

pub(super) fn measure(rounds: u64, only: &[&str]) -> Result<(), Failure> {
    let folder = tempfile::tempdir()?;
    let cores = available_parallelism()?.get();
    let rows = start_neighbours(folder.path(), cores, only)?;
    let scratch = folder.path().join("load");
    fs::create_dir(&scratch)?;
    let take_sample = |neighbour: &Neighbour| -> Result<Sample, Failure> {
        let units = UNITS * cores as u64;
        let (start, before) = (Instant::now(), unrelated_cpu_seconds(neighbour)?);
        let cpu_before = neighbour.cpu_time();
        let (load, busy) = latency::measure_during(|| compile::run(&scratch, units, cores))?;
        let quiet = latency::measure_idle(QUIET_DURATION)?;
        let seconds = start.elapsed().as_secs_f64();
        let other_cores = (unrelated_cpu_seconds(neighbour)? - before) / seconds;
        let neighbour_cores =
            neighbour.cpu_time().saturating_sub(cpu_before).as_secs_f64() / seconds;
        Ok(Sample { load: load.as_secs_f64(), busy, quiet, neighbour_cores, other_cores })
    };
    let mut samples: Vec<Vec<Sample>> = rows.iter().map(|_| Vec::new()).collect();
    take_sample(&rows[0].neighbour)?;
    let mut attempts = 0;
    while (samples[0].len() as u64) < rounds && attempts < ATTEMPTS * rounds {
        attempts += 1;
        let round = rows.iter().map(|row| row.neighbour.run_during(|| take_sample(&row.neighbour)));
        let round = round.collect::<Result<Vec<_>, _>>()?;
        let column = |metric: Metric| {
            round.iter().map(|s| format!("{:.2}", metric(s))).collect::<Vec<_>>().join(", ")
        };
        println!("round {attempts}: workload {} s", column(|s| s.load));
        let (neighbour, other) = (column(|s| s.neighbour_cores), column(|s| s.other_cores));
        println!("  cores: neighbour {neighbour}; other {other}");
        if round.iter().all(|sample| sample.other_cores <= UNRELATED_CORES_MAX) {
            samples.iter_mut().zip(round).for_each(|(samples, sample)| samples.push(sample));
        }
    }
    let valid = samples[0].len();
    if valid == 0 {
        return Err("every round had unrelated CPU load; use an idle machine".into());
    }
    println!("{valid} of {attempts} rounds count; any others had unrelated CPU load");
    print_results(&rows, &samples)
}

/// Starts the neighbours named in `only`, or all if it is empty. The first row is the baseline.
fn start_neighbours(folder: &Path, cores: usize, only: &[&str]) -> Result<Vec<Row>, Failure> {
    let mut rows = vec![Row { name: "none", figure: "", neighbour: Neighbour::default() }];
    let mut add = |name, figure: &'static str, start: &dyn Fn() -> Result<Neighbour, Failure>| {
        if only.is_empty() || only.contains(&figure) {
            rows.push(Row { name, figure, neighbour: start()? });
        }
        Ok::<_, Failure>(())
    };
    add("worker", "foreground", &|| Neighbour::default_worker(&folder.join("default"), cores))?;
    add("worker, always", "always", &|| Neighbour::always_worker(&folder.join("grid"), cores))?;
    add("nice 19, this session", "nice19", &|| Neighbour::loops(cores, 19, false))?;
    add("nice 19, another session", "nice19_session", &|| Neighbour::loops(cores, 19, true))?;
    let Some(boinc) = Boinc::find()? else {
        println!("skipping BOINC: `boinc` is not in PATH");
        return Ok(rows);
    };
    println!("BOINC client version {}", boinc.version);
    let start = |name, is_service| Neighbour::boinc(&boinc, &folder.join(name), cores, is_service);
    add("BOINC, another session", "boinc", &|| start("boinc", true))?;
    add("BOINC, this session", "boinc_this_session", &|| start("boinc_this_session", false))?;
    Ok(rows)
}

/// Returns the machine's CPU seconds, excluding this process, its workload and the neighbour.
fn unrelated_cpu_seconds(neighbour: &Neighbour) -> Result<f64, Failure> {
    let related = process::own_cpu_time()? + neighbour.cpu_time();
    Ok(process::machine_cpu_time()?.as_secs_f64() - related.as_secs_f64())
}

/// Prints the table and the `figure` lines.
fn print_results(rows: &[Row], samples: &[Vec<Sample>]) -> Result<(), Failure> {
    let autogroup = fs::read_to_string("/proc/sys/kernel/sched_autogroup_enabled");
    let autogroup = autogroup.as_deref().map_or("unknown", str::trim);
    let cores = available_parallelism()?;
    println!("{cores} cores, sched_autogroup_enabled {autogroup}; wake-up latency in µs");
    let headers = ["slower %", "busy p50", "busy p99", "quiet p50", "quiet p99", "cores"];
    println!("{:26} {:>8}{}", "neighbour", "load s", headers.map(|h| format!(" {h:>9}")).concat());
    let [baseline, rest @ ..] = samples else { return Ok(()) };
    for (Row { name, .. }, samples) in rows.iter().zip(samples) {
        let column = |metric: Metric| median(&samples.iter().map(metric).collect::<Vec<_>>());
        println!(
            "{name:26} {:>8.2} {:>9.2} {:>9.1} {:>9.1} {:>9.1} {:>9.1} {:>9.2}",
            column(|s| s.load),
            increase_percent(samples, baseline, |s| s.load),
            column(|s| s.busy.p50),
            column(|s| s.busy.p99),
            column(|s| s.quiet.p50),
            column(|s| s.quiet.p99),
            column(|s| s.neighbour_cores),
        );
    }
    for (Row { figure, .. }, samples) in rows[1..].iter().zip(rest) {
        let figures: [(&str, Metric); 3] = [
            ("slowdown_percent", |s| s.load),
            ("wakeup_p99_percent", |s| s.busy.p99),
            ("quiet_wakeup_p99_percent", |s| s.quiet.p99),
        ];
        for (name, metric) in figures {
            let increase = increase_percent(samples, baseline, metric);
            println!("figure {figure}_{name} {increase:.1} percent");
        }
    }
    Ok(())
}

/// Returns the median increase over the baseline, in percent.
fn increase_percent(samples: &[Sample], baseline: &[Sample], metric: Metric) -> f64 {
    let ratios = samples.iter().zip(baseline).map(|(sample, base)| metric(sample) / metric(base));
    median(&ratios.map(|ratio| (ratio - 1.0) * 100.0).collect::<Vec<_>>())
}
