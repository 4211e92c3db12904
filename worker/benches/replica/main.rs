//! Measures the overhead of a trivial replica in a warm slot, and a small grid's throughput of
//! trivial units. Prints a table, followed by machine-readable `figure` lines.

#![expect(clippy::print_stdout, reason = "a benchmark prints its table")]

mod throughput;

use std::error::Error;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use manyhands_prepare::prepare;
use manyhands_test_support::slots::{command, run_spec};
use manyhands_worker::sandbox::{
    Control, GUEST_THREAD_STACK_BYTES, Outcome, RunReport, Sandbox, Unit, run_here,
};
use manyhands_worker::slots::{RunSpec, Slot, SlotEvent};

/// Initial runs that are not measured, during which modules are compiled and pages are mapped.
const WARM_UP: usize = 50;
const RUNS: usize = 2_000;

type Failure = Box<dyn Error + Send + Sync>;

/// A program that exits immediately.
const EMPTY_PROGRAM: &str = r#"(module (memory (export "memory") 1) (func (export "_start")))"#;

/// A real program in C that reads, sorts, writes and prints.
const TOUR: &[u8] = include_bytes!("../../../sandbox/guests/tour-c.wasm");
/// A step program in C, 200 steps.
const WALK: &[u8] = include_bytes!("../../../sandbox/guests/walk.wasm");

struct Row {
    name: &'static str,
    times: Vec<Duration>,
}

fn main() -> Result<(), Failure> {
    let folder = tempfile::tempdir()?;
    let empty = wat::parse_str(EMPTY_PROGRAM)?;
    let rows = [
        Row { name: "empty, in this process", times: measure_in_process(&empty)? },
        Row { name: "empty, warm slot", times: measure_in_slot(folder.path(), &empty)? },
        Row {
            name: "walk (C, 200 steps), warm slot",
            times: measure_in_slot(folder.path(), WALK)?,
        },
        Row { name: "tour (C, files), warm slot", times: measure_in_slot(folder.path(), TOUR)? },
    ];
    println!("{:32} {:>10} {:>10} {:>10}", "one replica, in µs", "median", "mean", "p99");
    for row in &rows {
        let (median, mean, p99) = summarize(&row.times);
        println!("{:32} {median:>10.1} {mean:>10.1} {p99:>10.1}", row.name);
    }
    let (_, mean, _) = summarize(&rows[1].times);
    let units_per_s = throughput::units_per_s(folder.path(), &empty)?;
    println!("figure replica_overhead_us {mean:.1} us");
    println!("figure trivial_units_per_s {units_per_s:.0} per_s");
    Ok(())
}

/// Measures the sandbox alone, without a slot process.
fn measure_in_process(wasm: &[u8]) -> Result<Vec<Duration>, Failure> {
    let prepared = prepare(wasm)?;
    let sandbox = Sandbox::new(None)?;
    let program = sandbox.load(&prepared.digest, || Ok(prepared.bytes))?;
    let unit = || Unit { args: vec!["program".to_owned()], seed: [1; 32], ..Unit::default() };
    let work = move || -> Result<Vec<Duration>, Failure> {
        let mut times = Vec::with_capacity(RUNS);
        for _ in 0..WARM_UP + RUNS {
            let start = Instant::now();
            check(&run_here(&program, unit(), Control::default()))?;
            times.push(start.elapsed());
        }
        Ok(times.split_off(WARM_UP))
    };
    let thread = std::thread::Builder::new().stack_size(GUEST_THREAD_STACK_BYTES).spawn(work)?;
    thread.join().map_err(|_panic| "the guest's thread panicked")?
}

fn measure_in_slot(folder: &Path, wasm: &[u8]) -> Result<Vec<Duration>, Failure> {
    let spec = spec(folder, wasm)?;
    let mut slot = Slot::new(command(folder));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    runtime.block_on(async {
        let mut times = Vec::with_capacity(RUNS);
        for _ in 0..WARM_UP + RUNS {
            let start = Instant::now();
            let mut run = slot.start(&spec).await?;
            let report = loop {
                match run.next().await {
                    Some(SlotEvent::Ended(report)) => break report,
                    Some(SlotEvent::Killed) | None => {
                        return Err("the run ended without a report".into());
                    }
                    Some(_) => {}
                }
            };
            times.push(start.elapsed());
            check(&report)?;
        }
        Ok(times.split_off(WARM_UP))
    })
}

fn spec(folder: &Path, wasm: &[u8]) -> Result<RunSpec, Failure> {
    let blob = folder.join("numbers");
    fs::write(&blob, "3 1 2")?;
    let input = manyhands_worker::slots::InputFile {
        guest_path: "numbers.txt".to_owned(),
        digest: blake3::hash(b"3 1 2").into(),
        host_path: blob,
        key: None,
        is_common: false,
    };
    Ok(RunSpec { inputs: vec![input], ..run_spec(folder, wasm) })
}

fn check(report: &RunReport) -> Result<(), Failure> {
    match &report.outcome {
        Outcome::Success(_) => Ok(()),
        other => Err(format!("a run failed: {other:?}").into()),
    }
}

/// Median, mean and 99th percentile, in microseconds.
fn summarize(times: &[Duration]) -> (f64, f64, f64) {
    let mut micros: Vec<f64> = times.iter().map(|time| time.as_secs_f64() * 1e6).collect();
    micros.sort_by(f64::total_cmp);
    let mean = micros.iter().sum::<f64>() / micros.len() as f64;
    (micros[micros.len() / 2], mean, micros[micros.len() * 99 / 100])
}
