//! Tables of parameters, as spreadsheets and programs save them.
//!
//! The header names the columns. Cells stand between commas, semicolons, tabs or bars, whichever
//! the header has most of, or between blanks if it has none of these. Quoting follows RFC 4180.

mod doubt;
mod header;
mod number;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use csv::{ReaderBuilder, StringRecord, Trim};
use manyhands_core::base::size::Size;
use manyhands_core::base::text::{NotText, decode};
use manyhands_core::job::manifest::Table;
use manyhands_core::job::manifest::table::TableError as Cells;
use manyhands_os::advice;
use manyhands_proto::convert::MANIFEST_BYTES_MAX;
use thiserror::Error;

use self::doubt::{Doubt, Why};
use self::header::Start;

/// How a spreadsheet's own format begins.
const SPREADSHEETS: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];

/// Why a table cannot be used; it follows the path.
#[derive(Debug, Error)]
pub enum TableError {
    /// It cannot be read.
    #[error(": {}", advice::file(.0))]
    Read(#[from] io::Error),
    /// It is too long to travel with the job.
    #[error(
        ": the table has {}, and {} is the most: leave out columns that the program does not read",
        Size(*bytes), Size(MANIFEST_BYTES_MAX as u64)
    )]
    TooLarge {
        /// How long it is.
        bytes: u64,
    },
    /// It is no text.
    #[error(": {0}")]
    NotText(#[from] NotText),
    /// It was saved as a workbook.
    #[error(": this is a spreadsheet's own format: save it as CSV")]
    Spreadsheet,
    /// There is no line.
    #[error(
        ": the table is empty: its first line names the columns, and each other line is a unit"
    )]
    Empty,
    /// The first line is one of the values.
    #[error(
        ":{line}: the first line names the columns, and `{cell}` is a number: put a line of names above it"
    )]
    NoTitles {
        /// The line.
        line: u64,
        /// The number.
        cell: String,
    },
    /// Quotation marks are not closed, for instance.
    #[error(
        ":{line}: {found} cells, and the header names {columns} columns{}",
        if found > columns { "; if it has decimal commas, write points or separate cells by `;`" } else { "" }
    )]
    Ragged {
        /// The line.
        line: u64,
        /// How many cells it has.
        found: usize,
        /// How many it should have.
        columns: usize,
    },
    /// The table does not fit its first line, and no placeholder identifies another header.
    #[error("{error}; if line {line} is a title, remove all lines above the column names")]
    PossibleTitle {
        /// The line that was taken as the header.
        line: u64,
        /// What does not fit.
        error: Box<Self>,
    },
    /// A cell has what no program can be given.
    #[error(":{line}: a cell has a zero byte in it")]
    Zero {
        /// The line.
        line: u64,
    },
    /// The cells make no table.
    #[error(": {0}")]
    Cells(#[from] Cells),
    /// What the reader says.
    #[error(": {0}")]
    Csv(#[from] csv::Error),
}

/// Reads a table, with its warnings. `placeholders` are the expected columns, in lower case.
///
/// # Errors
/// [`TableError`]
pub(super) fn read(
    path: &Path,
    placeholders: &BTreeSet<String>,
) -> Result<(Table, Vec<Doubt>), TableError> {
    let file = File::open(path)?;
    let bytes = file.metadata()?.len();
    if bytes > MANIFEST_BYTES_MAX as u64 {
        return Err(TableError::TooLarge { bytes });
    }
    let mut content = Vec::new();
    file.take(MANIFEST_BYTES_MAX as u64).read_to_end(&mut content)?;
    if SPREADSHEETS.iter().any(|magic| content.starts_with(magic)) {
        return Err(TableError::Spreadsheet);
    }
    parse(&decode(content)?, placeholders)
}

fn parse(text: &str, placeholders: &BTreeSet<String>) -> Result<(Table, Vec<Doubt>), TableError> {
    let starts = header::starts(without_fence(text), placeholders);
    let first = *starts.first().ok_or(TableError::Empty)?;
    let matches = starts.iter().map(|start| start.matches).max().unwrap_or(0);
    if matches == 0 {
        return parse_from(first).map_err(|error| {
            if matches!(error, TableError::Ragged { .. } | TableError::NoTitles { .. }) {
                return TableError::PossibleTitle { line: first.line, error: error.into() };
            }
            error
        });
    }
    // A title may mention the columns too, but the rows do not fit it.
    let mut failure = TableError::Empty;
    for start in starts.into_iter().filter(|start| start.matches == matches) {
        match parse_from(start) {
            Ok((table, mut doubts)) => {
                let above = &first.text[..first.text.len() - start.text.len()];
                if above.contains(char::is_alphanumeric) {
                    doubts.insert(0, Doubt { line: start.line, why: Why::TitleSkipped });
                }
                return Ok((table, doubts));
            }
            Err(error) => failure = error,
        }
    }
    Err(failure)
}

/// The content of a Markdown code block, with its line numbers unchanged.
fn without_fence(text: &str) -> &str {
    let inner = text.strip_prefix("```").and_then(|rest| rest.trim_end().strip_suffix("```"));
    inner.map_or(text, |inner| inner.trim_start_matches(char::is_alphabetic))
}

fn parse_from(start: Start<'_>) -> Result<(Table, Vec<Doubt>), TableError> {
    let mut rows = Rows::default();
    let Some(separator) = start.separator else {
        for (line, text) in (start.line..).zip(start.text.lines()) {
            rows.add(line, text.split_whitespace())?;
        }
        return rows.finish(None);
    };
    let bytes = start.text.as_bytes();
    let mut reader = ReaderBuilder::new()
        .delimiter(separator)
        .has_headers(false)
        .flexible(true)
        .trim(Trim::All)
        .from_reader(bytes);
    let mut record = StringRecord::new();
    while reader.read_record(&mut record)? {
        // A record's position lies before any empty lines, and before the LF of a CRLF.
        let (line, byte) = record.position().map_or((1, 0), |at| (at.line(), at.byte()));
        let rest = usize::try_from(byte).ok().and_then(|at| bytes.get(at..)).unwrap_or_default();
        let ends = rest.iter().take_while(|byte| matches!(byte, b'\r' | b'\n'));
        let skipped = ends.filter(|byte| **byte == b'\n').count() as u64;
        rows.add(start.line + line - 1 + skipped, record.iter())?;
    }
    rows.finish(Some(separator))
}

/// A table under way.
#[derive(Default)]
struct Rows {
    columns: Vec<String>,
    cells: String,
    /// The line of each row.
    lines: Vec<u64>,
}

impl Rows {
    fn add<'a>(
        &mut self,
        line: u64,
        cells: impl Iterator<Item = &'a str>,
    ) -> Result<(), TableError> {
        let mut cells: Vec<&str> = cells.collect();
        // Spreadsheets go on behind the last column and below the last row.
        while cells.len() > self.columns.len() && cells.last() == Some(&"") {
            cells.pop();
        }
        if cells.iter().all(|cell| cell.is_empty()) {
            return Ok(());
        }
        if self.columns.is_empty() {
            return self.name(line, &cells);
        }
        let (found, columns) = (cells.len(), self.columns.len());
        if found != columns {
            return Err(TableError::Ragged { line, found, columns });
        }
        for cell in cells {
            if cell.contains('\0') {
                return Err(TableError::Zero { line });
            }
            self.cells.push_str(&typed(cell));
            self.cells.push('\0');
        }
        self.lines.push(line);
        Ok(())
    }

    /// Takes the first line, in which some programs mark the names as a comment.
    fn name(&mut self, line: u64, cells: &[&str]) -> Result<(), TableError> {
        let mut cells: Vec<&str> = cells.to_vec();
        match cells.first().map(|first| first.trim_start_matches('#').trim_start()) {
            Some("") if cells.len() > 1 => drop(cells.remove(0)),
            Some(first) => cells[0] = first,
            None => {}
        }
        if let Some(cell) = cells.iter().find(|cell| cell.parse::<f64>().is_ok_and(f64::is_finite))
        {
            return Err(TableError::NoTitles { line, cell: (*cell).to_owned() });
        }
        self.columns = cells.into_iter().map(str::to_owned).collect();
        Ok(())
    }

    fn finish(self, separator: Option<u8>) -> Result<(Table, Vec<Doubt>), TableError> {
        if self.columns.is_empty() {
            return Err(TableError::Empty);
        }
        let (cells, mut doubts) =
            number::normalise(&self.cells, &self.columns, &self.lines, separator);
        let table = Table::new(self.columns, cells)?;
        doubts.extend(doubt::doubts(&table, &self.lines));
        Ok((table, doubts))
    }
}

/// A cell as programs read it: numbers with a typographic minus, or in the wide digits of East Asian keyboards, as plain ones.
fn typed(cell: &str) -> Cow<'_, str> {
    if cell.is_ascii() {
        return Cow::Borrowed(cell);
    }
    let plain = |character: char| match character {
        '\u{2212}' | '\u{2013}' | '\u{ff0d}' => '-',
        '\u{ff0e}' => '.',
        wide @ '\u{ff10}'..='\u{ff19}' => {
            char::from_digit(u32::from(wide) - 0xff10, 10).unwrap_or(wide)
        }
        other => other,
    };
    let number: String = cell.chars().map(plain).collect();
    if number::is_number(&number, ',')
        || number::is_number(&number, '.')
        || number.parse::<f64>().is_ok()
    {
        return Cow::Owned(number);
    }
    Cow::Borrowed(cell)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A table as text: cells with bars between, rows with slashes.
    fn read(text: &str) -> String {
        let table = match parse(text, &BTreeSet::new()) {
            Ok((table, _)) => table,
            Err(error) => return error.to_string(),
        };
        let rows = (0..table.count()).map(|row| table.row(row).collect::<Vec<_>>().join("|"));
        let titles = table.columns().join("|");
        std::iter::once(titles).chain(rows).collect::<Vec<_>>().join("/")
    }

    #[test]
    fn a_table_is_read_however_it_was_saved() {
        for text in [
            "mass,spin\n1.5,0\n2,-1\n",
            "mass,spin\r\n1.5,0\r\n2,-1",
            "\n mass , spin \n\n1.5, 0\n2 ,-1\n\n",
            "\"mass\",\"spin\"\n\"1.5\",\"0\"\n\"2\",\"-1\"\n",
            "mass;spin\n1,5;0\n2;-1\n",
            "mass\tspin\n1.5\t0\n2\t-1\n",
            "mass|spin\n1.5|0\n2|-1\n",
            "mass,spin,,\n1.5,0,,\n2,-1,,\n,,,\n",
            "sep=;\nmass;spin\n1,5;0\n2;-1\n",
            "# mass spin\n1.5 0\n  2  -1\n",
            "mass spin\n1.5\t0\n2 -1\n",
            "#mass,spin\n1.5,0\n2,-1\n",
        ] {
            assert_eq!(read(text), "mass|spin/1.5|0/2|-1", "{text:?}");
        }
    }

    #[test]
    fn texts_stay_as_they_are() {
        assert_eq!(read("name,note\n\"a, b\",\"say \"\"hi\"\"\"\n"), "name|note/a, b|say \"hi\"");
        assert_eq!(read("place;x\nUlm, Au;1,5\n"), "place|x/Ulm, Au|1.5");
        assert_eq!(read("version;x\n1.2,3;1\n"), "version|x/1.2,3|1");
        assert_eq!(read("file\na b.fil\n"), "file/a b.fil");
        assert_eq!(read("x;y\n1,5;1.200\n-1.200,25;2\n"), "x|y/1.5|1200/-1200.25|2");
        assert_eq!(read("x;y\n1 200;a\n0,5;b\n12\u{a0}000,5;c\n"), "x|y/1200|a/0.5|b/12000.5|c");
        assert_eq!(read("x;y\n1,5;1\n12.34,5;2\n"), "x|y/1,5|1/12.34,5|2");
        assert_eq!(read("a,b\n1,\n,2\n"), "a|b/1|/|2");
        assert_eq!(read("a,b\n−1.5,１２\n–,a–b\n"), "a|b/-1.5|12/–|a–b");
    }

    #[test]
    fn what_is_wrong_is_told_with_its_line() {
        for (text, words) in [
            ("", "the table is empty"),
            ("a,b\n1,2\n3\n", ":3: 1 cells, and the header names 2 columns"),
            ("a,b\n1,2,3\n", ":2: 3 cells"),
            ("1,2\n3,4\n", ":1: the first line names the columns, and `1` is a number"),
            ("a\nx\0y\n", ":2: a cell has a zero byte"),
        ] {
            assert!(read(text).contains(words), "{text:?}: {}", read(text));
        }
    }
}
