//! Formats the comparison of scheduling policies as a table and metrics (`figure` lines).

use std::fmt;

use super::policy::RULES;
use super::{Outcome, Row, Rule, Table};

impl Row {
    /// The median of a metric over the seeds. For an even count, this is the upper median.
    fn median(&self, metric: impl Fn(&Outcome) -> f64) -> f64 {
        let mut values: Vec<f64> = self.outcomes.iter().map(metric).collect();
        values.sort_by(f64::total_cmp);
        values.get(values.len() / 2).copied().unwrap_or(0.0)
    }

    fn ratio_to_bound(&self) -> f64 {
        self.median(Outcome::over_bound)
    }

    fn recomputed(&self) -> f64 {
        self.median(|outcome| outcome.again)
    }
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "Time to a job's last result (medians of seeds 1 to {})", self.seeds)?;
        let columns = "bound h  took h / bound   worst  redone    lost";
        writeln!(f, "{:<72} {:<10} {columns}", "workload", "policy")?;
        for row in &self.rows {
            let hours = |ms: u64| ms as f64 / 3_600_000.0;
            let worst = row.outcomes.iter().map(Outcome::over_bound).fold(0.0, f64::max);
            write!(f, "{:<72} {:<10} ", row.title, row.rule.name())?;
            write!(f, "{:>7.1} ", row.median(|outcome| hours(outcome.bound.0)))?;
            write!(f, "{:>7.1} ", row.median(|outcome| hours(outcome.took.0)))?;
            write!(f, "{:>7.2} {worst:>7.2} ", row.ratio_to_bound())?;
            let lost = row.median(|outcome| outcome.cut_off);
            writeln!(f, "{:>6.1}% {:>6.1}%", 100.0 * row.recomputed(), 100.0 * lost)?;
        }
        RULES.iter().try_for_each(|rule| self.write_metrics(*rule, f))
    }
}

impl Table {
    /// Writes each metric for the workload in which it is worst, after a line naming that workload.
    fn write_metrics(&self, rule: Rule, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let rows_for_rule = || self.rows.iter().filter(move |row| row.rule == rule);
        let steady = rows_for_rule().filter(|row| !row.has_volunteers);
        let volunteers = rows_for_rule().filter(|row| row.has_volunteers);
        write_worst("over_bound_steady", steady, Row::ratio_to_bound, f)?;
        write_worst("over_bound_volunteers", volunteers, Row::ratio_to_bound, f)?;
        write_worst("extra_copies", rows_for_rule(), Row::recomputed, f)
    }
}

fn write_worst<'a>(
    name: &str,
    rows: impl Iterator<Item = &'a Row>,
    metric: impl Fn(&Row) -> f64,
    f: &mut fmt::Formatter<'_>,
) -> fmt::Result {
    let Some(worst) = rows.max_by(|a, b| metric(a).total_cmp(&metric(b))) else { return Ok(()) };
    writeln!(f, "{}, {}", worst.title, worst.rule.name())?;
    writeln!(f, "figure tail_{name}{} {:.3} ratio", worst.rule.suffix(), metric(worst))
}
