//! `manyhands-twin`: lists the results of the corpus on one machine, and compares such lists.

mod browser;
mod segment;
mod serve;
mod unit_args;

use std::fs;
use std::io::{self, BufWriter, Write as _};
use std::ops::Range;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Args, Parser, ValueEnum};
use manyhands_twin::internal::{specification, tier};
use manyhands_twin::{Case, CaseResult, Machine, Table, corpus, run_cases, unprepared};

type Failure = Box<dyn std::error::Error>;

/// Run the same guests on several machines and compare the results
#[derive(Debug, Parser)]
enum Cli {
    /// Run the cases and print one result per line
    Answer {
        #[command(flatten)]
        selection: Selection,
        /// The code generator to use
        #[arg(long, value_enum, default_value_t = Backend::Native)]
        on: Backend,
        /// Run only the float guests, without preparation and with default engine settings
        #[arg(long)]
        unprepared: bool,
    },
    /// Write each case's module to a folder
    Write {
        #[command(flatten)]
        selection: Selection,
        /// The output folder
        #[arg(long, value_name = "DIR")]
        to: PathBuf,
    },
    /// Write the cases and their native results to a folder, for the browser tests
    Browser {
        #[command(flatten)]
        selection: Selection,
        /// The output folder
        #[arg(long, value_name = "DIR")]
        to: PathBuf,
        /// Modules to run instead of the corpus
        modules: Vec<PathBuf>,
    },
    /// Compare the optimising tier with native code, and fail if any case differs
    Tier {
        #[command(flatten)]
        selection: Selection,
        /// Scripts of WebAssembly's specification to run instead of the corpus
        scripts: Vec<PathBuf>,
    },
    /// Run a resumable program from one checkpoint to the next
    Segment(segment::Segment),
    /// Compile and run a program on request, for the speed benchmark
    Serve(serve::Serve),
    /// Compare lists of results with the first list, and fail if any case differs
    Compare {
        /// The result lists, each with a name for its machine
        #[arg(required = true, value_name = "NAME=FILE")]
        lists: Vec<String>,
        /// The maximum number of differences to print
        #[arg(long, value_name = "N", default_value_t = 20)]
        show: usize,
        /// The number of cases that may end with a host error
        #[arg(long, value_name = "N", default_value_t = 0)]
        host_errors_max: usize,
    },
}

/// Case selection
#[derive(Debug, Args)]
struct Selection {
    /// Seeds for the generated guests (LAST is excluded)
    #[arg(long, value_name = "FIRST..LAST", value_parser = parse_seeds, default_value = "0..1000")]
    seeds: Range<u64>,
    /// Select cases whose names start with this prefix, such as `floats/` or `smith/00000042`
    #[arg(long, value_name = "PREFIX", default_value = "")]
    only: String,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Backend {
    /// Native code for this CPU
    Native,
    /// wasmtime's interpreter
    Pulley,
}

impl From<Backend> for Machine {
    fn from(backend: Backend) -> Self {
        match backend {
            Backend::Native => Self::Native,
            Backend::Pulley => Self::Pulley,
        }
    }
}

fn parse_seeds(text: &str) -> Result<Range<u64>, String> {
    let (first, last) = text.split_once("..").ok_or("expected FIRST..LAST")?;
    let number =
        |text: &str| text.parse().map_err(|error| format!("invalid seed `{text}`: {error}"));
    Ok(number(first)?..number(last)?)
}

impl Selection {
    fn cases(&self) -> impl Iterator<Item = Case> + Send {
        corpus::named(&self.only, self.seeds.clone())
    }
}

fn main() -> ExitCode {
    match run(Cli::parse()) {
        Ok(code) => code,
        Err(error) => {
            // There is nowhere else to report a failure to write to standard error.
            drop(writeln!(io::stderr(), "error: {error}"));
            ExitCode::from(2)
        }
    }
}

fn run(cli: Cli) -> Result<ExitCode, Failure> {
    match cli {
        Cli::Browser { selection, to, modules } => {
            let corpus = selection.cases().take(if modules.is_empty() { usize::MAX } else { 0 });
            browser::write(corpus.chain(browser::read_modules(&modules)?), &to)?;
        }
        Cli::Answer { selection, on, unprepared } => {
            print_results(&selection, on.into(), unprepared)?;
        }
        Cli::Write { selection, to } => {
            for case in selection.cases() {
                let path = to.join(case.name.replace([' ', '/'], "_")).with_extension("wasm");
                fs::write(path, case.wasm)?;
            }
        }
        Cli::Tier { selection, scripts } => return compare_tier(&selection, &scripts),
        Cli::Segment(segment) => segment.run()?,
        Cli::Serve(serve) => serve.run()?,
        Cli::Compare { lists, show, host_errors_max } => {
            return compare(&lists, show, host_errors_max);
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn print_results(
    selection: &Selection,
    machine: Machine,
    skip_preparation: bool,
) -> Result<(), Failure> {
    let mut out = BufWriter::new(io::stdout().lock());
    if skip_preparation {
        let engine = unprepared::engine(machine)?;
        for case in selection.cases().filter(|case| case.name.starts_with("floats/")) {
            writeln!(out, "{}\t{}", case.name, unprepared::run(&engine, &case))?;
        }
    } else {
        for (name, result) in run_cases(&machine.sandbox()?, selection.cases())? {
            writeln!(out, "{name}\t{result}")?;
        }
    }
    Ok(out.flush()?)
}

fn compare(lists: &[String], show: usize, host_errors_max: usize) -> Result<ExitCode, Failure> {
    let read = |list: &String| {
        let (name, file) = list.split_once('=').ok_or("expected each list as NAME=FILE")?;
        Ok::<_, Failure>((name.to_owned(), read_list(Path::new(file))?))
    };
    let table = Table::new(lists.iter().map(read).collect::<Result<_, _>>()?);
    print_table(&table, show, host_errors_max)
}

fn compare_tier(selection: &Selection, scripts: &[PathBuf]) -> Result<ExitCode, Failure> {
    let mut cases = Vec::new();
    for path in scripts {
        let name = path.file_stem().unwrap_or_default().to_string_lossy();
        let parsed = specification::cases(&name, &fs::read_to_string(path)?);
        cases.extend(parsed.map_err(|error| format!("{}: {error}", path.display()))?);
    }
    let control_flow = selection.seeds.clone().map(corpus::control_flow);
    let corpus =
        selection.cases().chain(control_flow.filter(|it| it.name.starts_with(&selection.only)));
    let corpus = corpus.take(if scripts.is_empty() { usize::MAX } else { 0 });
    print_table(&tier::compare(corpus.chain(cases))?, 20, 0)
}

fn print_table(table: &Table, show: usize, host_errors_max: usize) -> Result<ExitCode, Failure> {
    let mut out = io::stdout().lock();
    writeln!(out, "{table}")?;
    for difference in table.differences().take(show) {
        writeln!(out, "{difference}")?;
    }
    let host_errors: Vec<&str> = table.not_compared().collect();
    for case in host_errors.iter().take(show) {
        writeln!(out, "{case} was not compared: it ended with a host error")?;
    }
    let passes = table.differences().next().is_none() && host_errors.len() <= host_errors_max;
    Ok(if passes { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

fn read_list(file: &Path) -> Result<Vec<(String, CaseResult)>, Failure> {
    let text =
        fs::read_to_string(file).map_err(|e| format!("cannot read {}: {e}", file.display()))?;
    let parse_line = |line: &str| {
        let (name, result) =
            line.split_once('\t').ok_or("invalid result list: a line has no case name")?;
        Ok::<_, Failure>((name.to_owned(), result.parse()?))
    };
    text.lines().map(parse_line).collect()
}
