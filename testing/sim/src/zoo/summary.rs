//! Selects attack experiments, runs them and prints the results as a table.

use std::fmt;

use super::row::{self, Row};
use super::{Progress, Selection, Size, ZooError, attackers, baselines, goals, metrics, runs};

/// The experiments' results, which `Display` formats as a report.
#[derive(Debug)]
pub struct Table {
    rows: Vec<Row>,
    size: Size,
}

/// Runs the selected rows. If `attack` is given, runs only the rows whose attack contains it.
///
/// # Errors
/// If a run fails, or no row matches.
pub fn table(
    selection: Selection,
    attack: Option<&str>,
    size: Size,
    progress: &(dyn Fn(Progress<'_>) + Sync),
) -> Result<Table, ZooError> {
    let mut experiments = goals::experiments(size)?;
    if selection != Selection::ModelOfGoals {
        experiments.extend(attackers::experiments(size)?);
        experiments.extend(baselines::experiments(size));
    }
    match selection {
        Selection::All => {}
        Selection::Goal(name) => experiments.retain(|experiment| experiment.goal == name),
        Selection::ModelOfGoals => experiments.retain(|experiment| !experiment.is_engine()),
    }
    if let (Selection::Goal(name), true) = (selection, experiments.is_empty()) {
        return Err(ZooError::NoGoal(name));
    }
    if let Some(text) = attack {
        experiments.retain(|experiment| experiment.attack().contains(text));
        if experiments.is_empty() {
            return Err(ZooError::NoAttack(text.to_owned()));
        }
    }
    Ok(Table { rows: runs::run_all(experiments, size, progress)?, size })
}

impl fmt::Display for Table {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Size { seeds, smaller, .. } = self.size;
        writeln!(f, "{LEGEND}")?;
        write!(f, "Each row is run with the seeds 1 to {seeds}")?;
        if smaller > 1 {
            write!(f, ", with 1/{smaller} of the units that the goals specify")?;
        }
        writeln!(f, ".\n")?;
        goals::write(f)?;
        writeln!(f)?;
        row::write(&self.rows, f)?;
        writeln!(f)?;
        attackers::write(&self.rows, f)?;
        writeln!(f)?;
        metrics::write(&self.rows, f)
    }
}

const LEGEND: &str = "\
goal       The goal's letter (see below), or - for baseline rules and attacks without a goal.
by         engine: the real engine and store, with simulated hosts. model: abstract units and
           votes, without time or lost leases. The model favours the rule, but also the liars,
           who always know whether a unit already has a result.
f          Share of hosts that are bad, meaning hostile or faulty.
collusion  Which hosts report the same wrong results.
units/id   Results reported per bad identity.
error      Share of accepted results that are wrong, with Wilson's 95 % interval. The interval
           uses the effective sample size, since an identity's lies survive or fail together.
replicas   Results computed per accepted unit, including checks, with Student's 95 % interval
           over the seeds.
caught     Suspensions of bad hosts / their identities. A host that seems faulty may return.
penalised  Suspensions of honest hosts.
remaining  Wrong results that remain accepted although a host that reported them was caught.
wasted     Share of honest work that was not validated. took: hours until the job ended.
credit     Credit per hour of work of bad hosts, relative to honest hosts.";
