//! Computes the statistics of an attack experiment over all seeds, and formats them as a table row.

use std::fmt;

use super::experiment::{Experiment, Trial};
use super::outcome::{Outcome, TimedOutcome, Work, checked_ratio};
use crate::interval::{Interval, Mean};
use crate::report::ratio;

/// An experiment and the outcomes of its runs, for the seeds from 1 upwards.
#[derive(Clone, Debug)]
pub(super) struct Row {
    pub(super) experiment: Experiment,
    pub(super) outcomes: Vec<Outcome>,
}

impl Row {
    pub(super) fn sum(&self) -> Outcome {
        self.outcomes.iter().fold(Outcome::default(), Outcome::plus)
    }

    /// The share of accepted results that are wrong.
    pub(super) fn error(&self) -> Interval {
        let Outcome { wrong, accepted, clusters, .. } = self.sum();
        Interval::clustered(wrong, accepted, clusters.design_effect())
    }

    /// The number of replicas per accepted unit.
    pub(super) fn replicas(&self) -> Mean {
        self.mean(|run| ratio(run.replicas, run.accepted))
    }

    /// The mean of a metric over all runs.
    pub(super) fn mean(&self, metric: impl Fn(&Outcome) -> f64) -> Mean {
        Mean::from_samples(&self.outcomes.iter().map(metric).collect::<Vec<_>>())
    }

    /// The bad hosts' credit per hour, relative to the honest hosts', if both groups did work.
    pub(super) fn credit(&self) -> Option<f64> {
        let TimedOutcome { bad, honest, .. } = self.sum().timed?;
        Some(bad.rate()? / honest.rate()?)
    }

    /// The mean duration of a run in hours, or `None` for a model.
    pub(super) fn took_hours(&self) -> Option<f64> {
        let took_ms = self.sum().timed?.took_ms as f64;
        Some(took_ms / 3_600_000.0 / self.outcomes.len().max(1) as f64)
    }

    fn cells(&self) -> [String; 15] {
        let Experiment { goal, rule, collusion, bad_share, .. } = self.experiment;
        let Outcome { caught, identities, penalised, remaining, timed, .. } = self.sum();
        let or_dash = |cell: Option<String>| cell.unwrap_or_else(|| "-".to_owned());
        // The models of baseline rules do not track suspensions or identities.
        let if_tracked =
            |cell: String| if self.tracks_identities() { cell } else { "-".to_owned() };
        let wasted = timed.map(|timed| timed.honest).and_then(Work::wasted);
        let timing = self.took_hours().zip(wasted);
        [
            goal.to_string(),
            self.source().to_owned(),
            rule.to_owned(),
            self.experiment.attack(),
            format!("{bad_share:.3}"),
            collusion.to_owned(),
            format!("{:.0}", self.units_per_identity()),
            self.seeds(),
            self.error().to_string(),
            self.replicas().to_string(),
            if_tracked(format!("{caught}/{identities}")),
            if_tracked(penalised.to_string()),
            if_tracked(remaining.to_string()),
            or_dash(timing.map(|(hours, wasted)| format!("{:.1} %, {hours:.0} h", 100.0 * wasted))),
            or_dash(self.credit().map(|credit| format!("{credit:.2}"))),
        ]
    }

    /// The row as a single line, without column alignment.
    pub(super) fn line(&self) -> String {
        self.cells().join("  ")
    }

    /// Whether the engine or a model produced the row.
    pub(super) fn source(&self) -> &'static str {
        if self.experiment.is_engine() { "engine" } else { "model" }
    }

    pub(super) fn seeds(&self) -> String {
        format!("1-{}", self.outcomes.len())
    }

    fn units_per_identity(&self) -> f64 {
        let Outcome { bad_replicas, identities, .. } = self.sum();
        checked_ratio(bad_replicas, identities).unwrap_or(0.0)
    }

    fn tracks_identities(&self) -> bool {
        !matches!(self.experiment.trial, Trial::Rule(_))
    }

    /// The experiment's parameters, which are needed to interpret a metric.
    pub(super) fn description(&self) -> String {
        let Experiment { bad_share: share, collusion, grids, rule, .. } = &self.experiment;
        let units = self.sum().accepted;
        let grids_note = if *grids > 1 {
            format!(" in {grids} grids per seed, one of which has bad hosts")
        } else {
            String::new()
        };
        let (source, attack, seeds) = (self.source(), self.experiment.attack(), self.seeds());
        format!(
            "{source}, {rule}, {attack:?}: f {share:.3}, collusion {collusion}, {:.0} units/id, \
             seeds {seeds}, {units} units{grids_note}",
            self.units_per_identity()
        )
    }
}

const HEADERS: [&str; 15] = [
    "goal",
    "by",
    "rule",
    "attack",
    "f",
    "collusion",
    "units/id",
    "seeds",
    "error",
    "replicas",
    "caught",
    "penalised",
    "remaining",
    "wasted, took",
    "credit",
];

/// Writes the rows as a table with a header.
pub(super) fn write(rows: &[Row], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    let headers = HEADERS.map(str::to_owned);
    let lines: Vec<[String; 15]> =
        std::iter::once(headers).chain(rows.iter().map(Row::cells)).collect();
    write_aligned(&lines, f)
}

/// Writes lines of cells, padding each column to its widest cell.
pub(super) fn write_aligned<const N: usize>(
    lines: &[[String; N]],
    f: &mut fmt::Formatter<'_>,
) -> fmt::Result {
    let width = |column: usize| lines.iter().map(|line| line[column].len()).max().unwrap_or(0);
    let widths: Vec<usize> = (0..N).map(width).collect();
    for line in lines {
        let cells = line.iter().zip(&widths).map(|(cell, width)| format!("{cell:<width$}"));
        writeln!(f, "{}", cells.collect::<Vec<_>>().join("  ").trim_end())?;
    }
    Ok(())
}
