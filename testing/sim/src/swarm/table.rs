//! Runs swarms of various sizes and conditions, and prints their results as a table.

use std::fmt;

use manyhands_core::base::time::Span;
use manyhands_core::swarm::GeometryError;

use super::{Outcome, Plan, run};

/// The result of one swarm.
#[derive(Clone, Debug, PartialEq)]
pub struct Row {
    /// How the swarm differs from the default.
    pub title: String,
    /// The swarm's name, used as the suffix of its metrics (the `figure` lines of the output).
    pub figure: &'static str,
    /// The measurements.
    pub outcome: Outcome,
}

/// The results of several swarms.
#[derive(Clone, Debug, PartialEq)]
pub struct Table(pub Vec<Row>);

/// Runs the swarm named `only` if given, or else all swarms with at most `peers_max` peers.
///
/// # Errors
/// If a blob's size is invalid for a swarm, which no built-in plan causes.
pub fn table(peers_max: u32, only: Option<&str>, seed: u64) -> Result<Table, GeometryError> {
    let is_selected = |name: &str, plan: &Plan| match only {
        Some(only) => only == name,
        None => plan.peers <= peers_max,
    };
    let rows = plans().into_iter().filter(|(_, name, plan)| is_selected(name, plan));
    let rows = rows.map(|(title, name, plan)| {
        let outcome = run(&plan, seed)?;
        Ok(Row { title: title.to_owned(), figure: name, outcome })
    });
    rows.collect::<Result<_, _>>().map(Table)
}

fn plans() -> Vec<(&'static str, &'static str, Plan)> {
    let eight = Plan::new(8);
    let hundred = Plan::new(100);
    let mebibyte = 1_024 * 1_024;
    vec![
        ("as in the network namespace benchmark", "8", eight),
        ("round trip of 40 ms", "8_rtt40", Plan { latency: Span(20), ..eight }),
        ("half can only dial out", "8_dialout", Plan { dial_out: 0.5, ..eight }),
        ("8 MiB", "8_mib8", Plan { size_bytes: 8 * mebibyte, ..eight }),
        ("1 MiB", "8_mib1", Plan { size_bytes: mebibyte, ..eight }),
        ("plus one poisoner", "8_poisoned", Plan { poisoners: 0.125, ..eight }),
        ("uplinks of 5 Mbit/s", "8_slow", Plan { up: 5.0, ..eight }),
        ("", "100", hundred),
        ("half can only dial out", "100_dialout", Plan { dial_out: 0.5, ..hundred }),
        ("plus 10 % poisoners", "100_poisoned", Plan { poisoners: 0.1, ..hundred }),
        ("30 % leave", "100_churn", Plan { leaving: 0.3, ..hundred }),
        ("", "1000", Plan::new(1_000)),
        (
            "30 % leave, half dial out, 10 % poisoners",
            "1000_all",
            Plan { leaving: 0.3, dial_out: 0.5, poisoners: 0.1, ..Plan::new(1_000) },
        ),
        ("", "10000", Plan::new(10_000)),
    ]
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, " peers  {:<42} bound s  median    last / bound  origin  wasted", "variant")?;
        for Row { title, outcome, .. } in &self.0 {
            write!(f, "{:>6}  {title:<42} {:>7.1} ", outcome.plan.peers, outcome.plan.bound_s())?;
            write!(f, "{:>7.1} {:>7.1} ", outcome.median_s, outcome.last_s)?;
            write!(f, "{:>7.3} {:>7.3} ", outcome.last_over_bound(), outcome.origin_copies())?;
            write!(f, "{:>6.1}%", 100.0 * outcome.wasted())?;
            if outcome.finished < outcome.staying {
                write!(f, "  only {} of {} finished", outcome.finished, outcome.staying)?;
            }
            if outcome.hostile > 0 {
                write!(f, "  {} of {} caught", outcome.caught, outcome.hostile)?;
            }
            writeln!(f)?;
        }
        for Row { figure: name, outcome, .. } in &self.0 {
            let last = outcome.last_over_bound();
            writeln!(f, "figure sim_swarm_last_over_bound_{name} {last:.3} ratio")?;
            let copies = outcome.origin_copies();
            writeln!(f, "figure sim_swarm_origin_copies_{name} {copies:.3} copies")?;
        }
        Ok(())
    }
}
