//! Measures the sandbox's overhead: program speed against native builds, warm start latency,
//! checkpoint pauses and exceptions. Prints tables, followed by machine-readable `figure` lines.
//!
//! Program times are CPU time, best of several rounds. Each round runs all variants of a program
//! back to back, so that noise affects them equally.
//!
//! Pass `-- table`, `-- warm-start`, `-- checkpoint` or `-- exceptions` to run only that part.

#![expect(clippy::print_stdout, reason = "a benchmark prints its table")]

mod build;
mod checkpoint;
mod exceptions;
mod machine;
mod program;
mod table;
mod variant;
mod warm_start;

use std::env;
use std::error::Error;
use std::path::Path;

use self::table::Table;
use self::variant::Variants;
use self::warm_start::WarmStart;

type Failure = Box<dyn Error + Send + Sync>;

const PARTS: [&str; 4] = ["table", "warm-start", "checkpoint", "exceptions"];

fn main() -> Result<(), Failure> {
    let parts = parse_args()?;
    let is_selected = |part| parts.is_empty() || parts.iter().any(|name| name == part);
    println!("{}", machine::describe());
    let folder = tempfile::tempdir()?;
    let table = is_selected("table").then(|| measure_table(folder.path())).transpose()?;
    let warm_start =
        is_selected("warm-start").then(|| warm_start::measure(folder.path())).transpose()?;
    let pause =
        is_selected("checkpoint").then(|| checkpoint::measure(folder.path())).transpose()?;
    let exception = is_selected("exceptions").then(exceptions::measure).transpose()?;
    if let Some(table) = table {
        table.print_figures();
    }
    if let Some(WarmStart { under_load, alone }) = warm_start {
        println!("figure warm_start_us {under_load:.1} us");
        println!("figure warm_start_alone_us {alone:.1} us");
    }
    if let Some(millis) = pause {
        println!("figure checkpoint_pause_ms {millis:.1} ms");
    }
    if let Some(ratio) = exception {
        println!("figure exception_over_plain {ratio:.2} ratio");
    }
    Ok(())
}

/// Returns the parts named on the command line. An empty list selects all parts.
fn parse_args() -> Result<Vec<String>, Failure> {
    // Cargo passes `--bench` to every benchmark.
    let parts: Vec<_> = env::args().skip(1).filter(|argument| argument != "--bench").collect();
    match parts.iter().find(|name| !PARTS.contains(&name.as_str())) {
        Some(unknown) => Err(format!("unknown part `{unknown}`; use {}", PARTS.join(", ")).into()),
        None => Ok(parts),
    }
}

fn measure_table(folder: &Path) -> Result<Table, Failure> {
    let natives = build::build_all()?;
    let cases = program::load_cases(folder)?;
    let table = Table::measure(&cases, &Variants::new(natives)?)?;
    print!("{table}");
    Ok(table)
}
