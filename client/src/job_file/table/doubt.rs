//! Lines of a table that are probably no units, though nothing forbids them: units of measure below the names, and totals.
//!
//! A program that gets `kg` or a sum as its parameter may compute for hours what nobody asked for. So whoever sends the table is
//! told, and the job stays as it was written.

use std::fmt::{self, Display, Formatter};

use manyhands_core::job::manifest::Table;

/// So many lines are told: one that is meant has others like it.
const TOLD_MAX: usize = 3;

const ADVICE: &str = "save the table with decimal points and without thousands separators";

/// How spreadsheets and people write that there is no value.
const MISSING: [&str; 9] = ["", "-", "–", "?", "na", "n/a", "null", "none", "nil"];

/// What the last line of a table begins with that adds up or averages the others.
const SUMMARIES: [&str; 16] = [
    "total",
    "totals",
    "grand total",
    "sum",
    "average",
    "mean",
    "median",
    "summe",
    "gesamt",
    "mittelwert",
    "somme",
    "moyenne",
    "suma",
    "totale",
    "итого",
    "合計",
];

/// A warning about a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::job_file) struct Doubt {
    pub(super) line: u64,
    pub(super) why: Why,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Why {
    /// This cell is no number, in this column of numbers.
    Odd(String, String),
    /// This cell is what a line of totals begins with.
    Summary(String),
    /// Nothing is in it but signs for that.
    Nothing,
    /// This is the header, and there is text above it.
    TitleSkipped,
    /// A number has more than one reading, and `read` was chosen.
    Guessed { cell: String, column: String, read: String },
    /// A cell may be a formatted number or a list.
    Unconverted { cell: String, column: String },
}

impl Display for Doubt {
    /// Follows the table's path.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, ":{}: ", self.line)?;
        match &self.why {
            Why::Odd(cell, column) => {
                write!(f, "`{cell}` is no number, and the other cells of `{column}` are")?;
            }
            Why::Summary(cell) => write!(f, "`{cell}` looks like a summary of the lines above")?,
            Why::Nothing => write!(f, "there is no value in this line")?,
            Why::TitleSkipped => {
                return write!(f, "this line names the columns; the title above it is skipped");
            }
            Why::Guessed { cell, column, read } => {
                let kind = if read.contains('.') { "decimal fraction" } else { "whole number" };
                return write!(
                    f,
                    "`{cell}` in column `{column}` is ambiguous and is read as the {kind} {read}; \
                     if that is wrong, {ADVICE}"
                );
            }
            Why::Unconverted { cell, column } => {
                return write!(
                    f,
                    "`{cell}` in column `{column}` is ambiguous and is passed on as written; if it \
                     is one number, {ADVICE}"
                );
            }
        }
        write!(f, "; it is a unit all the same")
    }
}

/// The first lines of `table` that are probably no units; `lines` has where each row stands.
pub(super) fn doubts(table: &Table, lines: &[u64]) -> Vec<Doubt> {
    let line = |row: usize| lines.get(row).copied().unwrap_or_default();
    let mut columns = vec![Column::default(); table.columns().len()];
    for row in 0..lines.len() {
        for (column, cell) in columns.iter_mut().zip(table.row(row as u64)) {
            column.add(row, cell);
        }
    }
    let named = columns.iter().zip(table.columns());
    let odd = named.filter_map(|(column, name)| Some((column.odd()?, name)));
    let odd = odd.map(|((row, cell), name)| (row, Why::Odd(cell.to_owned(), name.clone())));
    let last = lines.len().saturating_sub(1);
    let summary =
        table.row(last as u64).find(|cell| !cell.is_empty()).filter(|cell| is_summary(cell));
    let summary = summary.map(|cell| (last, Why::Summary(cell.to_owned())));
    let is_empty = |row: &usize| columns.len() > 1 && table.row(*row as u64).all(is_missing);
    let empty = (0..lines.len()).filter(is_empty).take(TOLD_MAX).map(|row| (row, Why::Nothing));
    let all = odd.chain(summary).chain(empty);
    let mut doubts: Vec<Doubt> = all.map(|(row, why)| Doubt { line: line(row), why }).collect();
    doubts.sort_by_key(|doubt| doubt.line);
    doubts.dedup_by_key(|doubt| doubt.line);
    doubts.truncate(TOLD_MAX);
    doubts
}

pub(super) fn is_missing(cell: &str) -> bool {
    cell.len() <= 4 && MISSING.contains(&cell.to_lowercase().as_str())
}

fn is_summary(cell: &str) -> bool {
    SUMMARIES.contains(&cell.trim_end_matches([':', ' ']).to_lowercase().as_str())
}

/// What a column holds.
#[derive(Clone, Default)]
struct Column<'a> {
    numbers: usize,
    others: usize,
    /// The first cell that is neither a number nor missing, with its row.
    first: Option<(usize, &'a str)>,
}

impl<'a> Column<'a> {
    fn add(&mut self, row: usize, cell: &'a str) {
        if cell.parse::<f64>().is_ok() {
            self.numbers += 1;
        } else if !is_missing(cell) {
            self.others += 1;
            self.first = self.first.or(Some((row, cell)));
        }
    }

    /// The first cell that is no number, if nearly all are.
    fn odd(&self) -> Option<(usize, &'a str)> {
        let is_below_the_names = self.others == 1 && self.first.is_some_and(|(row, _)| row == 0);
        let most = self.numbers >= 2 * self.others;
        self.first.filter(|_| most || (is_below_the_names && self.numbers > 0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// What is told of a table with the columns `name`, `mass` and `spin`.
    fn told(rows: &[[&str; 3]]) -> String {
        let columns = ["name", "mass", "spin"].map(str::to_owned).to_vec();
        let cells = rows.iter().flatten().flat_map(|cell| [cell, "\0"]).collect();
        let lines: Vec<u64> = (2..).take(rows.len()).collect();
        let doubts = doubts(&Table::new(columns, cells).unwrap(), &lines);
        let told = doubts.iter().map(|doubt| match &doubt.why {
            Why::Odd(cell, _) | Why::Summary(cell) => format!("{}:{cell}", doubt.line),
            Why::Nothing | Why::TitleSkipped | Why::Guessed { .. } | Why::Unconverted { .. } => {
                doubt.line.to_string()
            }
        });
        told.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn units_of_measure_and_totals_are_told() {
        assert_eq!(told(&[["", "kg", "ħ"], ["a", "1.5", "0"], ["b", "2", "1"]]), "2:kg");
        assert_eq!(told(&[["", "kg", "ħ"], ["a", "1.5", "0"]]), "2:kg");
        assert_eq!(told(&[["a", "1", "0"], ["b", "2", "1"], ["Total:", "3", "1"]]), "4:Total:");
        assert_eq!(told(&[["", "1", "0"], ["", "2", "1"], ["", "Summe", "1"]]), "4:Summe");
        assert_eq!(told(&[["", "-", "-"], ["a", "1.5", "0"], ["b", "2", "1"]]), "2");
        assert_eq!(told(&[["a", "1", "0"], ["b", "(2)", "1"], ["c", "4", "1-"]]), "3:(2) 4:1-");
    }

    #[test]
    fn values_of_all_kinds_are_not() {
        assert_eq!(told(&[]), "");
        assert_eq!(told(&[["a", "1", "up"], ["b", "2e-3", "down"], ["c", "-inf", "up"]]), "");
        assert_eq!(told(&[["a", "1", "N/A"], ["b", "", "2"], ["c", "NaN", "-"]]), "");
        assert_eq!(told(&[["sum", "1", "2"], ["product", "3", "4"]]), "");
        assert_eq!(told(&[["a", "auto", "1"], ["b", "5", "2"], ["c", "fast", "3"]]), "");
    }
}
