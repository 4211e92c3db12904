//! Benchmarks a worker's impact on a volunteer's machine: `foreground` (slowdown of other
//! programs), `idle` (resource use without work), `useful` (share of CPU time that guests get) and
//! `pause` (reaction to user input). Each prints a table, followed by machine-readable `figure`
//! lines.
//!
//! The scripts in the parent folder build and run them.

#![expect(clippy::print_stdout, reason = "a benchmark prints its table")]

mod boinc;
mod compile;
mod foreground;
mod idle;
mod latency;
mod neighbour;
mod pause;
mod process;
mod useful;

use std::env;
use std::error::Error;

type Failure = Box<dyn Error + Send + Sync>;

fn main() -> Result<(), Failure> {
    // Cargo passes `--bench` to every benchmark.
    let args: Vec<String> = env::args().skip(1).filter(|arg| arg != "--bench").collect();
    let args: Vec<&str> = args.iter().map(String::as_str).collect();
    let number = |text: &str| text.parse().map_err(|_error| format!("`{text}` is not a number"));
    match args[..] {
        ["unit", folder, seed] => compile::run_unit(folder.as_ref(), number(seed)?),
        ["foreground"] => foreground::measure(5, &[]),
        ["foreground", rounds, ref only @ ..] => foreground::measure(number(rounds)?, only),
        ["idle"] => idle::measure(120),
        ["idle", seconds] => idle::measure(number(seconds)?),
        ["pause"] => pause::measure(20),
        ["pause", times] => pause::measure(number(times)?),
        ["useful"] => useful::measure(),
        // A plain `cargo bench` ends up here, so print the usage instead of failing.
        _ => {
            println!("usage: foreground [ROUNDS [NAME...]] | idle [SECONDS] | pause [N] | useful");
            Ok(())
        }
    }
}

fn median(values: &[f64]) -> f64 {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let middle = sorted.len() / 2;
    if sorted.len() % 2 == 1 {
        sorted[middle]
    } else {
        sorted[middle - 1..=middle].iter().sum::<f64>() / 2.0
    }
}
