//! Warnings about a parameter table, such as a row of measurement units or of totals.
//!
//! A program that gets `kg` or a sum as its parameter may waste hours. Such rows are valid, though,
//! so they stay in the job and the user gets a warning.

use std::collections::BTreeSet;
use std::fmt::{self, Display, Formatter};

use manyhands_core::job::manifest::Table;

use crate::job_file::edition::UPGRADE;

/// A few examples suffice: if such a row is intended, there are usually many like it.
pub(super) const SHOWN_MAX: usize = 3;

const ADVICE: &str = "save the table with decimal points and without thousands separators";

/// Common markers for a missing value, in lower case.
const MISSING: [&str; 9] = ["", "-", "–", "?", "na", "n/a", "null", "none", "nil"];

/// Labels of a final row that sums or averages the others, in lower case.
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
pub(in crate::job_file) struct Warning {
    pub(super) line: u64,
    pub(super) kind: Kind,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    /// A cell, and the name of its otherwise numeric column.
    NotNumeric(String, String),
    /// The name of a numeric column in which this row's cell is empty.
    EmptyCell(String),
    /// A cell that labels a row of totals.
    Summary(String),
    /// The row contains only markers for missing values.
    EmptyRow,
    /// The row starts with `#`, in a file of the first edition.
    CommentKept,
    /// A cell starts with `#`, unlike most in its column, but the line does not.
    Marked(String),
    /// This is the first of so many comments.
    CommentsSkipped(usize),
    /// A column that stages group by, and the number of its empty cells. This row has the first.
    EmptyGroup(String, usize),
    /// This is the header, and there is text above it.
    TitleSkipped,
    /// A number has several interpretations, and `value` was chosen.
    Guessed { cell: String, column: String, value: String },
    /// A cell may be a formatted number or a list.
    Unconverted { cell: String, column: String },
}

impl Display for Warning {
    /// The text starts with `:`, because it follows the table's path.
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, ":{}: ", self.line)?;
        match &self.kind {
            Kind::NotNumeric(cell, column) => {
                write!(f, "`{cell}` is not a number, unlike most of column `{column}`")?;
            }
            Kind::EmptyCell(column) => write!(f, "the number in column `{column}` is missing")?,
            Kind::Summary(cell) => write!(f, "`{cell}` looks like a summary of the rows above")?,
            Kind::EmptyRow => write!(f, "this row has no values")?,
            Kind::Marked(cell) => write!(f, "`{cell}` looks commented out")?,
            Kind::CommentKept => {
                return write!(
                    f,
                    "this row starts with `#`, but still becomes a unit; to skip such rows, \
                     {UPGRADE}"
                );
            }
            Kind::CommentsSkipped(count) => {
                return write!(
                    f,
                    "skipped this line, which starts with `#` ({count} in all); to keep such a \
                     row, put its first cell in quotes"
                );
            }
            Kind::EmptyGroup(column, count) => {
                return write!(
                    f,
                    "column `{column}` is empty ({count} in all), and `group_by` pools such rows; \
                     if these were merged cells, repeat the value in each row"
                );
            }
            Kind::TitleSkipped => {
                return write!(f, "using this line as the header; the title above it is skipped");
            }
            Kind::Guessed { cell, column, value } => {
                let kind = if value.contains('.') { "decimal fraction" } else { "whole number" };
                return write!(
                    f,
                    "`{cell}` in column `{column}` is ambiguous and is read as the {kind} {value}; \
                     if that is wrong, {ADVICE}"
                );
            }
            Kind::Unconverted { cell, column } => {
                return write!(
                    f,
                    "`{cell}` in column `{column}` is ambiguous and is passed on as written; if it \
                     is one number, {ADVICE}"
                );
            }
        }
        write!(f, "; the row still becomes a unit")
    }
}

/// Warns about the first rows that are probably not units. `lines` has each row's line number.
pub(super) fn suspicious_rows(table: &Table, lines: &[u64]) -> Vec<Warning> {
    let line = |row: usize| lines.get(row).copied().unwrap_or_default();
    let mut columns = vec![Column::default(); table.columns().len()];
    for row in 0..lines.len() {
        for (column, cell) in columns.iter_mut().zip(table.row(row as u64)) {
            column.add(row, cell);
        }
    }
    let by_name = columns.iter().zip(table.columns());
    let outlier = by_name.filter_map(|(column, name)| Some((column.outlier()?, name)));
    let outlier =
        outlier.map(|((row, cell), name)| (row, Kind::NotNumeric(cell.to_owned(), name.clone())));
    let last = lines.len().saturating_sub(1);
    let summary =
        table.row(last as u64).find(|cell| !cell.is_empty()).filter(|cell| is_summary(cell));
    let summary = summary.map(|cell| (last, Kind::Summary(cell.to_owned())));
    let is_empty = |row: &usize| columns.len() > 1 && table.row(*row as u64).all(is_missing);
    let empty = (0..lines.len()).filter(is_empty).take(SHOWN_MAX).map(|row| (row, Kind::EmptyRow));
    let gaps = columns.iter().zip(table.columns());
    let gaps =
        gaps.filter_map(|(column, name)| Some((column.gap()?, Kind::EmptyCell(name.clone()))));
    let all = outlier.chain(summary).chain(empty).chain(gaps);
    let mut warnings: Vec<Warning> =
        all.map(|(row, kind)| Warning { line: line(row), kind }).collect();
    warnings.sort_by_key(|warning| warning.line);
    warnings.dedup_by_key(|warning| warning.line);
    warnings.truncate(SHOWN_MAX);
    warnings
}

/// Warns about the first cell that is commented out in quotes, or outside the first column.
pub(super) fn marked_cell(table: &Table, lines: &[u64]) -> Option<Warning> {
    let is_marked = |cell: &str| cell.starts_with('#') && !is_missing(cell);
    let mut counts = vec![0; table.columns().len()];
    let mut marked = Vec::new();
    for (row, line) in (0..).zip(lines) {
        for (column, cell) in table.row(row).enumerate().filter(|(_, cell)| is_marked(cell)) {
            marked.extend((counts[column] == 0).then_some((column, *line, cell)));
            counts[column] += 1;
        }
    }
    let (_, line, cell) = marked.into_iter().find(|it| 2 * counts[it.0] <= lines.len())?;
    Some(Warning { line, kind: Kind::Marked(cell.to_owned()) })
}

/// Warns about each of the columns in `groups` that has empty cells.
pub(super) fn empty_groups(
    table: &Table,
    lines: &[u64],
    groups: &BTreeSet<String>,
) -> Vec<Warning> {
    let columns = table.columns().iter().filter(|column| groups.contains(&column.to_lowercase()));
    let warn = |column: &String| {
        let mut empty = (0..).zip(lines).filter(|(row, _)| table.cell(column, *row) == Some(""));
        let line = *empty.next()?.1;
        Some(Warning { line, kind: Kind::EmptyGroup(column.clone(), 1 + empty.count()) })
    };
    columns.filter_map(warn).collect()
}

pub(super) fn is_missing(cell: &str) -> bool {
    cell.len() <= 4 && MISSING.contains(&cell.to_lowercase().as_str())
}

fn is_summary(cell: &str) -> bool {
    SUMMARIES.contains(&cell.trim_end_matches([':', ' ']).to_lowercase().as_str())
}

/// Counts the numeric and non-numeric cells of a column.
#[derive(Clone, Default)]
struct Column<'a> {
    numbers: usize,
    others: usize,
    /// The first cell that is neither a number nor missing, with its row.
    first: Option<(usize, &'a str)>,
    empty: usize,
    first_empty: Option<usize>,
}

impl<'a> Column<'a> {
    fn add(&mut self, row: usize, cell: &'a str) {
        if cell.parse::<f64>().is_ok() {
            self.numbers += 1;
        } else if cell.is_empty() {
            self.empty += 1;
            self.first_empty = self.first_empty.or(Some(row));
        } else if !is_missing(cell) {
            self.others += 1;
            self.first = self.first.or(Some((row, cell)));
        }
    }

    /// The row of the first empty cell, if most cells are numbers and none is text.
    fn gap(&self) -> Option<usize> {
        self.first_empty.filter(|_| self.others == 0 && self.numbers > self.empty)
    }

    /// The first non-numeric cell, if the column is otherwise mostly numeric.
    fn outlier(&self) -> Option<(usize, &'a str)> {
        let follows_header = self.others == 1 && self.first.is_some_and(|(row, _)| row == 0);
        let is_mostly_numeric = self.numbers >= 2 * self.others;
        self.first.filter(|_| is_mostly_numeric || (follows_header && self.numbers > 0))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Renders the warnings for a table with the columns `name`, `mass` and `spin`.
    fn render(rows: &[[&str; 3]]) -> String {
        let columns = ["name", "mass", "spin"].map(str::to_owned).to_vec();
        let cells = rows.iter().flatten().flat_map(|cell| [cell, "\0"]).collect();
        let lines: Vec<u64> = (2..).take(rows.len()).collect();
        let warnings = suspicious_rows(&Table::new(columns, cells).unwrap(), &lines);
        let labels = warnings.iter().map(|warning| match &warning.kind {
            Kind::NotNumeric(cell, _) | Kind::Summary(cell) | Kind::EmptyCell(cell) => {
                format!("{}:{cell}", warning.line)
            }
            Kind::EmptyRow
            | Kind::CommentKept
            | Kind::Marked(_)
            | Kind::CommentsSkipped(_)
            | Kind::EmptyGroup(..)
            | Kind::TitleSkipped
            | Kind::Guessed { .. }
            | Kind::Unconverted { .. } => warning.line.to_string(),
        });
        labels.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn measurement_units_and_totals_get_warnings() {
        assert_eq!(render(&[["", "kg", "ħ"], ["a", "1.5", "0"], ["b", "2", "1"]]), "2:kg");
        assert_eq!(render(&[["", "kg", "ħ"], ["a", "1.5", "0"]]), "2:kg");
        assert_eq!(render(&[["a", "1", "0"], ["b", "2", "1"], ["Total:", "3", "1"]]), "4:Total:");
        assert_eq!(render(&[["", "1", "0"], ["", "2", "1"], ["", "Summe", "1"]]), "4:Summe");
        assert_eq!(render(&[["", "-", "-"], ["a", "1.5", "0"], ["b", "2", "1"]]), "2");
        assert_eq!(render(&[["a", "1", "0"], ["b", "(2)", "1"], ["c", "4", "1-"]]), "3:(2) 4:1-");
    }

    #[test]
    fn empty_cell_among_numbers_gets_a_warning() {
        assert_eq!(render(&[["a", "1", ""], ["", "", "2"], ["c", "3", ""]]), "3:mass");
    }

    #[test]
    fn ordinary_values_get_no_warnings() {
        assert_eq!(render(&[]), "");
        assert_eq!(render(&[["a", "1", "up"], ["b", "2e-3", "down"], ["c", "-inf", "up"]]), "");
        assert_eq!(render(&[["a", "1", "N/A"], ["b", "?", "2"], ["c", "NaN", "-"]]), "");
        assert_eq!(render(&[["sum", "1", "2"], ["product", "3", "4"]]), "");
        assert_eq!(render(&[["a", "auto", "1"], ["b", "5", "2"], ["c", "fast", "3"]]), "");
    }
}
