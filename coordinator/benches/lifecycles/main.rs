//! Measures unit lifecycles per second: a lifecycle takes a unit from submission to assimilation.
//!
//! It uses gRPC over loopback, SQLite with `synchronous = full`, and 1,000 hosts of distinct
//! volunteers, with one stream each. The load generator and the coordinator share this process.
//! Hosts connect without TLS and send their keys in a header, so that their streams can share a few
//! connections.
//!
//! The baseline ("floor" in the figures' names) writes the same rows straight to the same tables,
//! one batch per transaction, without scheduling or networking.
#![expect(clippy::unwrap_used, reason = "a panic aborts the benchmark")]
#![expect(clippy::print_stdout, reason = "the benchmark prints its results")]
#![expect(clippy::cast_precision_loss, reason = "the results are approximate")]

mod backup;
mod baseline;
mod connections;
mod departed;
mod grid;
#[cfg(unix)]
mod inspection;
mod load;
mod memory;
mod postgres;
mod receipt;
mod site;
mod workflows;

use std::time::Duration;

use manyhands_coordinator::Allocator;

/// The same allocator as in the `manyhands` binary.
#[global_allocator]
static ALLOCATOR: Allocator = Allocator;

/// The units per job: more than any run finishes. Unstarted units cost nothing.
const UNITS_MAX: u32 = 10_000_000;

/// How long each run is measured.
const RUN_DURATION: Duration = Duration::from_secs(7);

/// The number of connected hosts.
const HOSTS: usize = 1_000;

fn main() {
    // `cargo bench` passes its own arguments; `cargo test --benches` only wants to see it start.
    if std::env::args().any(|argument| argument == "--test") {
        return;
    }
    if std::env::args().any(|argument| argument == "backup") {
        return runtime().block_on(backup::measure());
    }
    if std::env::args().any(|argument| argument == "departed") {
        return runtime().block_on(Box::pin(departed::measure()));
    }
    if std::env::args().any(|argument| argument == "site") {
        return runtime().block_on(Box::pin(site::measure()));
    }
    #[cfg(unix)]
    if std::env::args().any(|argument| argument == "inspection") {
        return inspection::measure();
    }
    if std::env::args().any(|argument| argument == "workflows") {
        return runtime().block_on(Box::pin(workflows::measure()));
    }
    if std::env::args().any(|argument| argument == "resubmit") {
        return runtime().block_on(Box::pin(workflows::measure_resubmission()));
    }
    if std::env::args().any(|argument| argument == "postgres") {
        return postgres::measure();
    }
    if std::env::args().any(|argument| argument == "connections") {
        return connections::measure();
    }
    receipt();
    if std::env::args().any(|argument| argument == "receipt") {
        return;
    }
    let [baseline @ .., ten, hundred] = rates();
    let per_message = [ten, hundred];
    println!("{:<44} {:>12}", "baseline, rows only", "lifecycles/s");
    for (batch, per_s) in BASELINE_BATCHES.iter().zip(baseline) {
        println!("  {batch:>4} lifecycles per transaction{per_s:>29.0}");
    }
    println!(
        "{:<24} {:>12} {:>12} {:>8} {:>8} {:>8}",
        "full lifecycles", "per second", "half rate", "p50 ms", "p99 ms", "max ms"
    );
    let mut p99_worst = 0.0_f64;
    for (replicas, rate) in PER_MESSAGE.into_iter().zip(per_message) {
        let half = runtime().block_on(load::run(replicas, Some(rate / 2.0)));
        let [p50, p99, max] = [500, 990, 1_000].map(|permille| half.quantile_ms(permille));
        println!(
            "  {replicas:>3} replicas/message   {rate:>12.0} {:>12.0} \
             {p50:>8.1} {p99:>8.1} {max:>8.1}",
            half.lifecycles_per_s,
        );
        p99_worst = p99_worst.max(p99);
    }
    let [baseline, best] =
        [baseline, per_message].map(|rates| rates.into_iter().fold(0.0, f64::max));

    let waiting = runtime().block_on(memory::waiting(1_000_000));
    println!(
        "1,000,000 waiting units: {} KiB more memory, {} KiB on disk, \
         first lease {:.3} s after the start",
        waiting.memory_bytes >> 10,
        waiting.disk_bytes >> 10,
        waiting.restart.as_secs_f64()
    );

    println!("figure lifecycles_per_s {best:.0} per_s");
    println!("figure request_p99_ms {p99_worst:.1} ms");
    println!("figure lifecycle_over_floor {:.3} ratio", best / baseline);
    println!("figure bytes_per_waiting_unit {:.2} bytes", waiting.memory_bytes as f64 / 1e6);
    println!("figure restart_s {:.3} s", waiting.restart.as_secs_f64());
}

/// The lifecycles per transaction in the baseline.
const BASELINE_BATCHES: [u32; 2] = [100, 1_000];

/// The number of replicas that a host reports and requests per message.
const PER_MESSAGE: [u32; 2] = [10, 100];

/// Returns lifecycles per second: two baseline rates, then two coordinator rates. Each is the
/// median of three interleaved rounds, because disk and CPU speed vary over time.
fn rates() -> [f64; 4] {
    let rounds = [(); 3].map(|()| {
        let full = |replicas| runtime().block_on(load::run(replicas, None)).lifecycles_per_s;
        let full = PER_MESSAGE.map(full);
        // Runs after a coordinator has started, so that it uses the same allocator.
        let baseline = BASELINE_BATCHES.map(baseline::lifecycles_per_s);
        [baseline[0], baseline[1], full[0], full[1]]
    });
    [0, 1, 2, 3].map(|column| {
        let mut rates = rounds.map(|round| round[column]);
        rates.sort_by(f64::total_cmp);
        rates[1]
    })
}

/// To run only this: `cargo bench -p manyhands-coordinator -- receipt`.
fn receipt() {
    let cost = receipt::survey(1_000_000);
    let (elapsed, alone) = (cost.elapsed.as_secs_f64(), cost.read_time.as_secs_f64());
    let page_max_ms = cost.page_max.as_secs_f64() * 1e3;
    println!(
        "receipt of 1,000,000 done units: read in {elapsed:.2} s, reads alone {alone:.2} s, \
         longest page {page_max_ms:.1} ms, {} KiB more memory",
        cost.memory_bytes >> 10
    );
    println!("figure receipt_million_units_s {elapsed:.2} s");
    println!("figure receipt_over_reads {:.3} ratio", elapsed / alone);
    println!("figure receipt_page_max_ms {page_max_ms:.1} ms");
}

fn runtime() -> tokio::runtime::Runtime {
    tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap()
}

/// The timeout for every wait; exceeding it indicates a bug.
const TIMEOUT: Duration = Duration::from_secs(120);
