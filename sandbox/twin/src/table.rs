//! Compares the results of several machines, and prints a summary table.

use std::collections::BTreeMap;
use std::fmt;

use crate::result::{CaseResult, Status};

/// The results of several machines, with a row per case.
#[derive(Clone, Debug)]
pub struct Table {
    machines: Vec<String>,
    rows: BTreeMap<String, Vec<Option<CaseResult>>>,
}

/// A case on which two machines differ.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Difference<'a> {
    /// The case's name.
    pub case: &'a str,
    /// The first machine's result; `None` if its list lacks the case.
    pub expected: Option<&'a CaseResult>,
    /// The other machine's name.
    pub machine: &'a str,
    /// The other machine's result; `None` if its list lacks the case.
    pub found: Option<&'a CaseResult>,
}

impl fmt::Display for Difference<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { case, expected, machine, found } = self;
        let describe = |result: &Option<&CaseResult>| {
            result.map_or_else(|| "no result".to_owned(), ToString::to_string)
        };
        let (expected, found) = (describe(expected), describe(found));
        write!(f, "{case} differs on {machine}\n  expected {expected}\n  found    {found}")
    }
}

impl Table {
    /// Joins the lists of named machines by case name. The first machine is the reference.
    #[must_use]
    pub fn new(lists: Vec<(String, Vec<(String, CaseResult)>)>) -> Self {
        let mut rows: BTreeMap<String, Vec<Option<CaseResult>>> = BTreeMap::new();
        let count = lists.len();
        let mut machines = Vec::new();
        for (column, (machine, results)) in lists.into_iter().enumerate() {
            machines.push(machine);
            for (case, result) in results {
                let row = rows.entry(case).or_insert_with(|| vec![None; count]);
                row[column] = Some(result);
            }
        }
        Self { machines, rows }
    }

    /// The cases in which a machine differs from the first. Host errors are not compared. A case
    /// that is in only one of the two lists counts as a difference.
    pub fn differences(&self) -> impl Iterator<Item = Difference<'_>> {
        self.rows.iter().flat_map(|(case, row)| {
            let columns = row.iter().zip(&self.machines).skip(1);
            columns.filter_map(move |(found, machine)| {
                let (expected, found) = (row.first()?.as_ref(), found.as_ref());
                let differs = verdict(expected, found) == Verdict::Differs;
                differs.then_some(Difference { case, expected, machine, found })
            })
        })
    }

    /// The cases that ended with a host error on some machine.
    pub fn not_compared(&self) -> impl Iterator<Item = &str> {
        let rows = self.rows.iter().filter(|(_, row)| row.iter().flatten().any(is_host_error));
        rows.map(|(case, _)| case.as_str())
    }

    /// Counts the cases of `group` that ended with `status` on the first machine.
    #[must_use]
    pub fn count(&self, group: &str, status: Status) -> usize {
        self.counts(group, 0).by_status[status as usize]
    }

    /// Tallies one machine's results in `group`, and compares them with the first machine's.
    fn counts(&self, group: &str, column: usize) -> Counts {
        let mut counts = Counts::default();
        for (_, row) in self.rows.iter().filter(|(case, _)| group_name(case) == group) {
            let result = row[column].as_ref();
            if let Some(result @ CaseResult { how: status, .. }) = result {
                counts.cases += 1;
                counts.by_status[*status as usize] += 1;
                counts.states += usize::from(result.has_state());
            }
            match verdict(row[0].as_ref(), result) {
                Verdict::Equal => counts.equal += 1,
                Verdict::Differs => counts.differ += 1,
                Verdict::NotCompared => {}
            }
        }
        counts
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Verdict {
    Equal,
    Differs,
    NotCompared,
}

fn verdict(a: Option<&CaseResult>, b: Option<&CaseResult>) -> Verdict {
    match (a, b) {
        (Some(a), Some(b)) if is_host_error(a) || is_host_error(b) => Verdict::NotCompared,
        _ if a == b => Verdict::Equal,
        _ => Verdict::Differs,
    }
}

#[derive(Clone, Copy, Debug, Default)]
struct Counts {
    cases: usize,
    by_status: [usize; Status::ALL.len()],
    /// The number of results with a state hash.
    states: usize,
    equal: usize,
    differ: usize,
}

fn is_host_error(CaseResult { how: status, .. }: &CaseResult) -> bool {
    *status == Status::HostError
}

fn group_name(case: &str) -> &str {
    case.split_once('/').map_or(case, |(group, _)| group)
}

impl fmt::Display for Table {
    /// Prints a block for each group of the corpus, with a line for each machine.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut groups: Vec<&str> = self.rows.keys().map(|case| group_name(case)).collect();
        groups.dedup();
        write!(f, "{:<14}{:<10}{:>9}", "guests", "machine", "cases")?;
        for status in Status::ALL {
            write!(f, "{:>12}", status.name())?;
        }
        write!(f, "{:>9}{:>9}{:>9}", "states", "equal", "differ")?;
        for group in groups {
            for (column, machine) in self.machines.iter().enumerate() {
                let title = if column == 0 { group } else { "" };
                let Counts { cases, by_status, states, equal, differ } = self.counts(group, column);
                write!(f, "\n{title:<14}{machine:<10}{cases:>9}")?;
                for count in by_status {
                    write!(f, "{count:>12}")?;
                }
                write!(f, "{states:>9}")?;
                if column > 0 {
                    write!(f, "{equal:>9}{differ:>9}")?;
                }
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn list(lines: &[(&str, &str)]) -> Vec<(String, CaseResult)> {
        lines.iter().map(|&(name, line)| (name.to_owned(), line.parse().unwrap())).collect()
    }

    #[test]
    fn finds_differences_and_skips_host_errors() {
        let state = "success\toutputs 1, state 2, steps 3, log 4";
        let one = [("a/1", state), ("a/2", "trap\ty"), ("b/1", "host-error\tstack")];
        let two = [("a/1", state), ("a/2", "trap\tz"), ("b/1", "success\tx")];
        let table =
            Table::new(vec![("one".to_owned(), list(&one)), ("two".to_owned(), list(&two))]);
        let diffs: Vec<_> = table.differences().map(|diff| (diff.case, diff.machine)).collect();
        assert_eq!(diffs, [("a/2", "two")]);
        assert_eq!(table.not_compared().collect::<Vec<_>>(), ["b/1"]);
        assert_eq!(table.count("a", Status::Success), 1);
        let lines: Vec<Vec<String>> = table
            .to_string()
            .lines()
            .map(|line| line.split_whitespace().map(str::to_owned).collect())
            .collect();
        assert_eq!(lines[1].join(" "), "a one 2 1 1 0 0 0 1");
        assert_eq!(lines[2].join(" "), "two 2 1 1 0 0 0 1 1 1");
        assert_eq!(lines[4].join(" "), "two 1 1 0 0 0 0 0 0 0");
    }

    #[test]
    fn missing_case_is_a_difference() {
        let full = list(&[("a/1", "success\tx"), ("a/2", "success\ty")]);
        let truncated = full[..1].to_vec();
        for [first, second] in [[full.clone(), truncated.clone()], [truncated, full]] {
            let table = Table::new(vec![("one".to_owned(), first), ("two".to_owned(), second)]);
            let cases: Vec<&str> = table.differences().map(|diff| diff.case).collect();
            assert_eq!(cases, ["a/2"]);
        }
    }
}
