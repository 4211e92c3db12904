//! Measures the latency from submitting a unit to its guest's first instruction, in a slot that has
//! already run the program.

use std::path::Path;
use std::sync::mpsc;
use std::time::{Duration, Instant};
use std::{fs, thread};

use manyhands_test_support::slots::{command, run_spec};
use manyhands_worker::sandbox::{
    Control, GUEST_THREAD_STACK_BYTES, Outcome, Program, RunEvent, Sandbox, Unit, run_here,
};
use manyhands_worker::slots::{RunSpec, Slot, SlotEvent};
use tokio::sync::oneshot;
use tokio::task::JoinSet;

use super::{Failure, build};

/// The number of initial runs that are not measured.
const WARM_UP: usize = 50;
const RUNS: usize = 1_000;
/// The round with the lowest median counts, which filters out noise from other programs.
const ROUNDS: usize = 5;
/// The exponent of a Mersenne prime whose test outlasts any round.
const LONG_EXPONENT: &str = "216091";

/// Median latencies in µs, including the order to the slot and its `Started` reply.
pub(super) struct WarmStart {
    /// With all other cores running slots, which is the normal case between two units.
    pub(super) under_load: f64,
    /// On an idle machine, where each message has to wake a sleeping core.
    pub(super) alone: f64,
}

pub(super) fn measure(folder: &Path) -> Result<WarmStart, Failure> {
    let spec = spec(folder, "31")?;
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (mut alone, mut under_load) = (Vec::new(), Vec::new());
    for _ in 0..ROUNDS {
        alone.push(runtime.block_on(measure_round(folder, &spec))?);
        let busy_slots = runtime.block_on(start_busy_slots(folder))?;
        under_load.push(runtime.block_on(measure_round(folder, &spec))?);
        drop(busy_slots);
    }
    print_best("sandbox only", vec![Stats::new(measure_sandbox(&spec)?)]);
    Ok(WarmStart {
        under_load: print_best("round trip, other slots busy", under_load),
        alone: print_best("round trip, idle machine", alone),
    })
}

/// Starts a computing slot on every core but one. Dropping the result kills the slots.
async fn start_busy_slots(folder: &Path) -> Result<JoinSet<()>, Failure> {
    let mut tasks = JoinSet::new();
    for _ in 1..thread::available_parallelism().map_or(1, std::num::NonZero::get) {
        let (started_tx, started_rx) = oneshot::channel();
        let (mut slot, spec) = (Slot::new(command(folder)), spec(folder, LONG_EXPONENT)?);
        tasks.spawn(async move {
            let Ok(mut run) = slot.start(&spec).await else { return };
            // The first event is `Started`. Sending fails only if the benchmark has failed.
            if run.next().await.is_some() && started_tx.send(()).is_ok() {
                while run.next().await.is_some() {}
            }
        });
        started_rx.await.map_err(|_closed| "a background slot failed to start")?;
    }
    Ok(tasks)
}

/// Measures consecutive starts in one slot.
async fn measure_round(folder: &Path, spec: &RunSpec) -> Result<Stats, Failure> {
    let mut slot = Slot::new(command(folder));
    let mut times = Vec::with_capacity(WARM_UP + RUNS);
    for _ in 0..WARM_UP + RUNS {
        times.push(time_start(&mut slot, spec).await?);
    }
    Ok(Stats::new(times.split_off(WARM_UP)))
}

/// The latency statistics of one round, in µs.
struct Stats {
    best: f64,
    median: f64,
    p99: f64,
}

impl Stats {
    fn new(mut times: Vec<Duration>) -> Self {
        times.sort_unstable();
        let micros = |index: usize| times[index].as_secs_f64() * 1e6;
        Self { best: micros(0), median: micros(RUNS / 2), p99: micros(RUNS * 99 / 100) }
    }
}

/// Prints the best round's statistics, and returns its median.
fn print_best(name: &str, mut rounds: Vec<Stats>) -> f64 {
    rounds.sort_unstable_by(|a, b| a.median.total_cmp(&b.median));
    let (Stats { best, median, p99 }, worst) = (&rounds[0], &rounds[rounds.len() - 1].median);
    println!(
        "warm start (µs), {name}: best {best:.1}, median {median:.1} (worst round {worst:.1}), \
         p99 {p99:.1}"
    );
    *median
}

/// Measures only the time inside the slot process, after it has received the unit.
fn measure_sandbox(spec: &RunSpec) -> Result<Vec<Duration>, Failure> {
    let sandbox = Sandbox::new(None)?;
    let program = sandbox.load(&spec.module_digest, || fs::read(&spec.module_path))?;
    let unit =
        Unit { args: spec.args.clone(), seed: spec.seed, limits: spec.limits, ..Unit::default() };
    let work = move || -> Vec<Duration> {
        (0..WARM_UP + RUNS)
            .filter_map(|_| time_start_in_process(&program, unit.clone()))
            .skip(WARM_UP)
            .collect()
    };
    let thread = thread::Builder::new().stack_size(GUEST_THREAD_STACK_BYTES).spawn(work)?;
    let times = thread.join().map_err(|_panic| "the guest's thread panicked")?;
    if times.len() < RUNS { Err("a run did not start".into()) } else { Ok(times) }
}

fn time_start_in_process(program: &Program, unit: Unit) -> Option<Duration> {
    let (sender, receiver) = mpsc::channel();
    let start = Instant::now();
    let on_event = move |event| {
        if let RunEvent::Started { .. } = event {
            assert!(sender.send(start.elapsed()).is_ok(), "the receiver outlives the run");
        }
    };
    let control = Control { on_event: Some(Box::new(on_event)), ..Control::default() };
    drop(run_here(program, unit, control));
    receiver.recv().ok()
}

async fn time_start(slot: &mut Slot, spec: &RunSpec) -> Result<Duration, Failure> {
    let start = Instant::now();
    let mut run = slot.start(spec).await?;
    let mut latency = None;
    loop {
        match run.next().await {
            Some(SlotEvent::Started { .. }) => latency = Some(start.elapsed()),
            Some(SlotEvent::Ended(report)) => {
                if !matches!(report.outcome, Outcome::Success(_)) {
                    return Err(format!("a run failed: {:?}", report.outcome).into());
                }
                return latency.ok_or_else(|| "a run ended without starting".into());
            }
            Some(SlotEvent::Killed) | None => return Err("the run ended without a report".into()),
            Some(_) => {}
        }
    }
}

/// A Lucas-Lehmer test of 2^`p` − 1, whose run time grows with `p`.
fn spec(folder: &Path, p: &str) -> Result<RunSpec, Failure> {
    let wasm = fs::read(build::tasks_folder().join("wasm/mersenne.wasm"))?;
    Ok(RunSpec { args: vec!["mersenne".to_owned(), p.to_owned()], ..run_spec(folder, &wasm) })
}
