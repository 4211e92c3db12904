//! The simulator's command-line interface.

use std::error::Error;
use std::fs;
use std::io::{self, IsTerminal as _};
use std::path::{Path, PathBuf};
use std::process::ExitCode;

use clap::{Parser, Subcommand};
use manyhands_sim::scenario::Scenario;
use manyhands_sim::world::World;
use manyhands_sim::zoo::{Progress, Selection, Size, ZooError};
use manyhands_sim::{catalogue, gossip, intermittent, liveness, scale, storm, swarm, tail, zoo};

/// The engine clones and drops small rows with every command, and mimalloc is faster at that.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// Deterministic simulator for a Manyhands grid.
#[derive(Debug, Parser)]
struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Run a scenario and print its report.
    Run {
        /// Name of a built-in scenario, such as `talkers`, or path to a scenario file.
        scenario: PathBuf,
        /// Random seed.
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Inject random faults, stop them, and check that every job finishes.
    Liveness {
        /// Number of seeds to check.
        #[arg(long, default_value_t = 10_000)]
        seeds: u64,
        /// First seed to check.
        #[arg(long, default_value_t = 1)]
        from: u64,
        /// Print the first seed's scenario instead of checking it, for use with `run`.
        #[arg(long)]
        print: bool,
    },
    /// Run every attack against every verification rule, and print error rates and costs.
    Zoo {
        /// Run only the rows of one security goal: A to G, or - for rows without a goal.
        #[arg(long)]
        goal: Option<char>,
        /// Run only the rows whose attack column contains this text.
        #[arg(long, value_name = "TEXT")]
        attack: Option<String>,
        /// Number of runs per row, each with its own seed.
        #[arg(long, default_value_t = Size::default().seeds)]
        seeds: u32,
        /// Divide the number of units by this factor, for a faster but less precise table.
        #[arg(long, default_value_t = Size::default().smaller)]
        smaller: u32,
        /// Number of runs to execute in parallel.
        #[arg(long, default_value_t = Size::default().threads)]
        threads: usize,
    },
    /// Test the security goals with a model instead of the real engine (takes about a minute).
    Goals {
        /// Number of runs per row, each with its own seed.
        #[arg(long, default_value_t = Size::default().seeds)]
        seeds: u32,
    },
    /// Measure how fast a coordinator's new address spreads among workers that lost contact with
    /// it.
    Gossip {
        /// Number of workers.
        #[arg(long, default_value_t = 500)]
        peers: usize,
        /// Random seed.
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Measure the load from reconnecting hosts after a coordinator outage.
    Storm {
        /// Number of hosts.
        #[arg(long, default_value_t = 10_000)]
        hosts: u32,
        /// Random seed.
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Measure the time and coordinator bandwidth needed to distribute a blob between peers.
    Swarm {
        /// Skip swarms with more peers than this.
        #[arg(long, default_value_t = 10_000)]
        peers_max: u32,
        /// Run only the swarm with this name, such as `100_churn`.
        #[arg(long)]
        only: Option<String>,
        /// Random seed.
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Compare a grid of intermittently available hosts with and without availability forecasts.
    Seldom {
        /// Number of intermittently available hosts.
        #[arg(long, default_value_t = 100)]
        hosts: u32,
        /// Random seed.
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Compare scheduling policies by job completion time, relative to the lower bound.
    Tail {
        /// Number of runs per workload and policy, each with its own seed.
        #[arg(long, default_value_t = 3)]
        seeds: u32,
        /// Run only the workload with this name, such as `night`.
        #[arg(long)]
        only: Option<String>,
    },
    /// Measure how often a job's estimated remaining time is within a factor of two.
    Estimates {
        /// Number of runs per workload, each with its own seed.
        #[arg(long, default_value_t = 3)]
        seeds: u32,
    },
    /// Compare the completion time of chains of dependent units, submitted as one job or as one job
    /// per generation.
    Generations {
        /// Number of independent chains of units.
        #[arg(long, default_value_t = 1_000)]
        trajectories: u32,
        /// Number of units in each chain.
        #[arg(long, default_value_t = 100)]
        generations: u32,
        /// Number of hosts, each with one slot.
        #[arg(long, default_value_t = 500)]
        hosts: u32,
        /// Random seed.
        #[arg(long, default_value_t = 1)]
        seed: u64,
    },
    /// Measure the simulator's CPU time and memory use on a large grid.
    Scale {
        /// Number of hosts.
        #[arg(long, default_value_t = 100_000)]
        hosts: u32,
        /// Number of days to simulate.
        #[arg(long, default_value_t = 30)]
        days: u32,
    },
}

#[expect(clippy::print_stdout, clippy::print_stderr, reason = "this is the command's output")]
fn main() -> ExitCode {
    match execute(Arguments::parse().command) {
        Ok(output) => print!("{output}"),
        Err(error) => {
            eprintln!("{error}");
            return ExitCode::FAILURE;
        }
    }
    ExitCode::SUCCESS
}

/// Runs a subcommand and returns its output.
fn execute(command: Command) -> Result<String, Box<dyn Error>> {
    Ok(match command {
        Command::Run { scenario, seed } => run(&scenario, seed)?,
        Command::Liveness { from, print: true, .. } => liveness::scenario(from),
        Command::Liveness { seeds, from, print: false } => {
            let summary = liveness::check_all(from..from.saturating_add(seeds));
            if !summary.violations.is_empty() {
                return Err(summary.to_string().into());
            }
            summary.to_string()
        }
        Command::Zoo { goal, attack, seeds, smaller, threads } => {
            let selection = goal.map_or(Selection::All, Selection::Goal);
            run_zoo(selection, attack.as_deref(), Size { seeds, smaller, threads })?
        }
        Command::Goals { seeds } => {
            run_zoo(Selection::ModelOfGoals, None, Size { seeds, ..Size::default() })?
        }
        Command::Gossip { peers, seed } => gossip::table(peers, seed).to_string(),
        Command::Storm { hosts, seed } => storm::table(hosts, seed).to_string(),
        Command::Seldom { hosts, seed } => intermittent::table(hosts, seed)?.to_string(),
        Command::Swarm { peers_max, only, seed } => {
            swarm::table(peers_max, only.as_deref(), seed)?.to_string()
        }
        Command::Tail { seeds, only } => tail::table(seeds, only.as_deref())?.to_string(),
        Command::Estimates { seeds } => tail::estimates::figures(seeds)?,
        Command::Generations { trajectories, generations, hosts, seed } => {
            tail::generations::Study { trajectories, generations, hosts }.figures(seed)?
        }
        Command::Scale { hosts, days } => scale::measure(hosts, days)?.to_string(),
    })
}

#[expect(clippy::print_stderr, reason = "ends the progress line")]
fn run_zoo(selection: Selection, attack: Option<&str>, size: Size) -> Result<String, ZooError> {
    let table = zoo::table(selection, attack, size, &print_progress);
    if io::stderr().is_terminal() {
        eprintln!();
    }
    Ok(table?.to_string())
}

/// Prints each finished row, so that an interrupted run still yields results. Also shows the
/// current run: on one updating line in a terminal, and otherwise for every hundredth run.
#[expect(clippy::print_stderr, reason = "progress goes to standard error")]
fn print_progress(progress: Progress<'_>) {
    let is_terminal = io::stderr().is_terminal();
    match progress {
        Progress::Begun { begun: started, total, rule, attack } => {
            let line = format!("run {started} of {total}: {rule}, {attack}");
            if is_terminal {
                eprint!("\r{line:<78.78}");
            } else if started % 100 == 1 {
                eprintln!("{line}");
            }
        }
        Progress::Ended { row } if is_terminal => eprintln!("\r{row:<78}"),
        Progress::Ended { row } => eprintln!("{row}"),
    }
}

fn run(path: &Path, seed: u64) -> Result<String, String> {
    let name = path.display();
    let text = match path.to_str().and_then(catalogue::find) {
        Some(entry) => entry.text.to_owned(),
        None => fs::read_to_string(path)
            .map_err(|error| format!("cannot read scenario {name}: {error}"))?,
    };
    let scenario =
        Scenario::parse(&text).map_err(|error| format!("invalid scenario {name}: {error}"))?;
    let report = World::new(&scenario, seed).and_then(World::run);
    report.map(|report| report.to_string()).map_err(|failure| {
        let command = format!("cargo run --release -p manyhands-sim -- run {name} --seed {seed}");
        format!("{name}, seed {seed}: {failure}\nto reproduce: {command}")
    })
}
