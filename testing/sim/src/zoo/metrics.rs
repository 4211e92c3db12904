//! Writes the metrics of the attack experiments as machine-readable `figure NAME VALUE UNIT` lines.
//! Each follows a line that describes its experiment.
//!
//! A security goal's metrics come from the real engine, unless their name ends in `_model`.

use std::fmt;

use super::baselines;
use super::goals::{GOALS, NO_GOAL};
use super::outcome::Outcome;
use super::row::Row;
use crate::report::ratio;

/// Writes the metrics of all goals and baseline rules.
pub(super) fn write(rows: &[Row], f: &mut fmt::Formatter<'_>) -> fmt::Result {
    for goal in GOALS.iter().filter(|goal| goal.name != NO_GOAL) {
        for (is_engine, suffix) in [(true, ""), (false, "_model")] {
            let goal_rows = rows.iter().filter(|row| row.experiment.goal == goal.name);
            let rows: Vec<_> =
                goal_rows.filter(|row| row.experiment.is_engine() == is_engine).collect();
            let name = format!("goal_{}", goal.name);
            write_error_and_replicas(&rows, &name, suffix, f)?;
            write_goal_specific(&rows, goal.name, suffix, f)?;
        }
    }
    for rule in baselines::names() {
        let is_for_rule = |row: &&Row| row.experiment.rule == rule && !row.experiment.is_engine();
        let rows: Vec<&Row> = rows.iter().filter(is_for_rule).collect();
        let normalise =
            |c: char| if c.is_ascii_alphanumeric() { c.to_ascii_lowercase() } else { '_' };
        let name: String = rule.chars().map(normalise).collect();
        write_error_and_replicas(&rows, &name, "", f)?;
    }
    Ok(())
}

/// Writes the highest error rate and the highest number of replicas per unit among the rows.
fn write_error_and_replicas(
    rows: &[&Row],
    name: &str,
    suffix: &str,
    f: &mut fmt::Formatter<'_>,
) -> fmt::Result {
    let worst = rows.iter().max_by(|a, b| a.error().share.total_cmp(&b.error().share));
    let costliest = rows.iter().max_by(|a, b| a.replicas().mean.total_cmp(&b.replicas().mean));
    let (Some(worst), Some(costliest)) = (worst, costliest) else { return Ok(()) };
    writeln!(f, "{}; error {}", worst.description(), worst.error())?;
    writeln!(f, "figure {name}_error{suffix} {:.2e} ratio", worst.error().share)?;
    writeln!(f, "{}; replicas {}", costliest.description(), costliest.replicas())?;
    writeln!(f, "figure {name}_copies{suffix} {:.3} copies", costliest.replicas().mean)
}

/// Writes the additional metric of goal E, F or G, for the attack under which it is worst.
fn write_goal_specific(
    rows: &[&Row],
    goal: char,
    suffix: &str,
    f: &mut fmt::Formatter<'_>,
) -> fmt::Result {
    let (name, unit, metric): (_, _, fn(&Outcome) -> f64) = match goal {
        'E' => ("lies", "lies/identity", |run| ratio(run.wrong, run.caught)),
        'F' => ("left", "lies/run", |run| run.remaining as f64),
        'G' => ("gain", "points", |run| run.guesses.points_above_chance()),
        _ => return Ok(()),
    };
    let means = rows.iter().map(|row| (row, row.mean(metric)));
    let worst = means.max_by(|(_, a), (_, b)| a.mean.total_cmp(&b.mean));
    let Some((worst, mean)) = worst else { return Ok(()) };
    writeln!(f, "{}; {mean} {unit}", worst.description())?;
    writeln!(f, "figure goal_{goal}_{name}{suffix} {:.4} {unit}", mean.mean)
}
