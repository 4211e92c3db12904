//! A compiler-like workload: on every core, a series of short processes that each read a file,
//! count and sort its words, and write a table.

use std::collections::HashMap;
use std::path::Path;
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};
use std::{env, fs, thread};

use super::Failure;

/// The size of each process's input. With its tables, it overflows one cache level but fits the
/// next.
const SOURCE_WORDS: usize = 60_000;

/// Runs `units` processes, `cores` at a time, and returns the elapsed time.
pub(super) fn run(folder: &Path, units: u64, cores: usize) -> Result<Duration, Failure> {
    let program = env::current_exe()?;
    let next = AtomicU64::new(0);
    let start = Instant::now();
    thread::scope(|scope| {
        let work = || -> Result<(), Failure> {
            loop {
                let seed = next.fetch_add(1, Ordering::Relaxed);
                if seed >= units {
                    return Ok(());
                }
                let mut command = Command::new(&program);
                command.arg("unit").arg(folder).arg(seed.to_string()).stdin(Stdio::null());
                if !command.status()?.success() {
                    return Err("a workload process failed".into());
                }
            }
        };
        let workers: Vec<_> = (0..cores).map(|_| scope.spawn(work)).collect();
        workers
            .into_iter()
            .try_for_each(|task| task.join().map_err(|_panic| "a thread panicked")?)
    })?;
    Ok(start.elapsed())
}

/// The body of one workload process.
pub(super) fn run_unit(folder: &Path, seed: u64) -> Result<(), Failure> {
    let path = folder.join(format!("unit-{seed}"));
    fs::write(&path, generate_source(seed))?;
    let text = fs::read_to_string(&path)?;
    let mut counts: HashMap<&str, u32> = HashMap::new();
    for word in text.split(' ') {
        *counts.entry(word).or_default() += 1;
    }
    let mut words: Vec<(&str, u32)> = counts.into_iter().collect();
    words.sort_unstable();
    let table: String = words.iter().map(|(word, count)| format!("{word} {count}\n")).collect();
    fs::write(&path, table)?;
    Ok(fs::remove_file(&path)?)
}

fn generate_source(seed: u64) -> String {
    let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
    let mut text = String::new();
    for _ in 0..SOURCE_WORDS {
        // Xorshift (Marsaglia, 2003).
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        text.push_str(&format!("name{} ", state % 20_011));
    }
    text
}
