//! Reads parameter tables, as spreadsheets and other programs export them.
//!
//! The header names the columns. The separator is a comma, semicolon, tab or `|`, whichever is most
//! frequent in the header, or whitespace if it has none. Quoting follows RFC 4180.

mod comments;
mod header;
mod number;
mod warning;

use std::borrow::Cow;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read as _};
use std::path::Path;

use csv::{ReaderBuilder, StringRecord, Trim};
use manyhands_core::base::size::Size;
use manyhands_core::base::text::{NotText, decode};
use manyhands_core::job::manifest::Table;
use manyhands_core::job::manifest::table::TableError as CellsError;
use manyhands_os::advice;
use manyhands_proto::convert::MANIFEST_BYTES_MAX;
use thiserror::Error;

use self::header::Candidate;
use self::warning::{Kind, Warning};
use super::edition::Edition;

/// The first bytes of `.xlsx` and `.ods` files, and of `.xls` files.
const WORKBOOK_MAGIC: [&[u8]; 2] = [b"PK\x03\x04", b"\xd0\xcf\x11\xe0"];

const DECIMAL_COMMA_HINT: &str =
    "; if numbers have decimal commas, use decimal points instead, or separate cells with `;`";

/// An error in a parameter table. Messages start with `:`, because they follow the file's path.
#[derive(Debug, Error)]
pub enum TableError {
    /// The file cannot be read.
    #[error(": {}", advice::file(.0))]
    Read(#[from] io::Error),
    /// The table is too large for a manifest.
    #[error(
        ": the table's size is {}, but the limit is {}; remove columns that the program does not \
         read",
        Size(*bytes), Size(MANIFEST_BYTES_MAX as u64)
    )]
    TooLarge {
        /// The file's size.
        bytes: u64,
    },
    /// The file is not text.
    #[error(": {0}")]
    NotText(#[from] NotText),
    /// The file is a spreadsheet workbook.
    #[error(": spreadsheet workbooks are not supported; save the table as CSV")]
    Spreadsheet,
    /// The file has no header.
    #[error(": the table is empty; it needs a header line, and then one line for each unit")]
    Empty,
    /// The header is missing: the first line contains a number.
    #[error(":{line}: expected column names, found the number `{cell}`; add a header line")]
    NoTitles {
        /// The line number.
        line: u64,
        /// The numeric cell.
        cell: String,
    },
    /// A row has the wrong number of cells, for example because of an unclosed quote.
    #[error(
        ":{line}: wrong number of cells: found {found}, but the header has {columns}{}",
        if found > columns { DECIMAL_COMMA_HINT } else { "" }
    )]
    Ragged {
        /// The line number.
        line: u64,
        /// The number of cells in the row.
        found: usize,
        /// The number of columns in the header.
        columns: usize,
    },
    /// The rows do not match the first line, and no placeholder identifies another header.
    #[error("{error}; if line {line} is a title, remove all lines above the column names")]
    PossibleTitle {
        /// The line that was assumed to be the header.
        line: u64,
        /// The resulting error.
        error: Box<Self>,
    },
    /// A cell contains a zero byte, which cannot be passed to a program.
    #[error(":{line}: a cell contains a zero byte")]
    Zero {
        /// The line number.
        line: u64,
    },
    /// The cells fail the manifest's validation.
    #[error(": {0}")]
    Cells(#[from] CellsError),
    /// The CSV parser failed.
    #[error(": {0}")]
    Csv(#[from] csv::Error),
}

/// How the job file uses a table. Names are in lower case.
#[derive(Clone, Copy)]
pub(super) struct Usage<'a> {
    pub(super) edition: Edition,
    /// The expected column names.
    pub(super) placeholders: &'a BTreeSet<String>,
    /// The columns that stages group by.
    pub(super) groups: &'a BTreeSet<String>,
}

/// A table and its warnings.
type Parsed = Result<(Table, Vec<Warning>), TableError>;

/// Reads a table, and returns it with its warnings.
pub(super) fn read(path: &Path, usage: Usage<'_>) -> Parsed {
    let file = File::open(path)?;
    let bytes = file.metadata()?.len();
    if bytes > MANIFEST_BYTES_MAX as u64 {
        return Err(TableError::TooLarge { bytes });
    }
    let mut content = Vec::new();
    file.take(MANIFEST_BYTES_MAX as u64).read_to_end(&mut content)?;
    if WORKBOOK_MAGIC.iter().any(|magic| content.starts_with(magic)) {
        return Err(TableError::Spreadsheet);
    }
    parse(&decode(content)?, usage)
}

fn parse(text: &str, usage: Usage<'_>) -> Parsed {
    let candidates = header::scan(without_fence(text), usage.placeholders);
    let preferred = match usage.edition {
        Edition::First => parse_comments_as_rows(&candidates, usage),
        Edition::Second => parse_with_uncommented_header(&candidates, usage),
    };
    preferred.or_else(|_error| parse_without_comments(&candidates, usage))
}

/// Treats lines that start with `#` as rows, and warns of them.
fn parse_comments_as_rows(candidates: &[Candidate<'_>], usage: Usage<'_>) -> Parsed {
    find_header(candidates, |header| {
        let (table, mut warnings) = parse_from(header, usage)?;
        let (_, lines) = comments::strip(header);
        warnings.retain(|it| !matches!(it.kind, Kind::Marked(_)) || !lines.contains(&it.line));
        let lines = lines.into_iter().take(warning::SHOWN_MAX);
        let kept = lines.map(|line| Warning { line, kind: Kind::CommentKept });
        Ok((table, kept.chain(warnings).collect()))
    })
}

/// Skips comments, and takes none of them for the header.
fn parse_with_uncommented_header(candidates: &[Candidate<'_>], usage: Usage<'_>) -> Parsed {
    let uncommented = comments::uncommented(candidates);
    let (table, mut warnings) = parse_without_comments(&uncommented, usage)?;
    // No placeholder confirms that the comment was not the header.
    if uncommented[0].line > candidates[0].line && uncommented.iter().all(|it| it.matches == 0) {
        warnings.insert(0, Warning { line: uncommented[0].line, kind: Kind::TitleSkipped });
    }
    Ok((table, warnings))
}

/// Skips the comments below the header.
fn parse_without_comments(candidates: &[Candidate<'_>], usage: Usage<'_>) -> Parsed {
    find_header(candidates, |header| {
        let (text, skipped) = comments::strip(header);
        let (table, warnings) = parse_from(Candidate { text: &text, ..header }, usage)?;
        let kind = Kind::CommentsSkipped(skipped.len());
        let note = skipped.first().map(|line| Warning { line: *line, kind });
        Ok((table, note.into_iter().chain(warnings).collect()))
    })
}

/// Parses the table from the candidate that is most likely to be its header.
fn find_header(
    candidates: &[Candidate<'_>],
    parse_from: impl Fn(Candidate<'_>) -> Parsed,
) -> Parsed {
    let first = *candidates.first().ok_or(TableError::Empty)?;
    let matches = candidates.iter().map(|candidate| candidate.matches).max().unwrap_or(0);
    if matches == 0 {
        return parse_from(first).map_err(|error| {
            if matches!(error, TableError::Ragged { .. } | TableError::NoTitles { .. }) {
                return TableError::PossibleTitle { line: first.line, error: error.into() };
            }
            error
        });
    }
    // A title line may mention the columns too. It is rejected when the rows do not match it.
    let mut failure = TableError::Empty;
    for candidate in candidates.iter().copied().filter(|candidate| candidate.matches == matches) {
        match parse_from(candidate) {
            Ok((table, mut warnings)) => {
                let skipped_text = &first.text[..first.text.len() - candidate.text.len()];
                if skipped_text.contains(char::is_alphanumeric) {
                    warnings.insert(0, Warning { line: candidate.line, kind: Kind::TitleSkipped });
                }
                return Ok((table, warnings));
            }
            Err(error) => failure = error,
        }
    }
    Err(failure)
}

/// Strips a surrounding Markdown code fence, without changing line numbers.
fn without_fence(text: &str) -> &str {
    let inner = text.strip_prefix("```").and_then(|rest| rest.trim_end().strip_suffix("```"));
    inner.map_or(text, |inner| inner.trim_start_matches(char::is_alphabetic))
}

fn parse_from(candidate: Candidate<'_>, usage: Usage<'_>) -> Parsed {
    let mut rows = Rows::default();
    let Some(separator) = candidate.separator else {
        for (line, text) in (candidate.line..).zip(candidate.text.lines()) {
            rows.add(line, text.split_whitespace())?;
        }
        return rows.finish(None, usage);
    };
    let bytes = candidate.text.as_bytes();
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
        rows.add(candidate.line + line - 1 + skipped, record.iter())?;
    }
    rows.finish(Some(separator), usage)
}

/// Builds a table row by row.
#[derive(Default)]
struct Rows {
    columns: Vec<String>,
    cells: String,
    /// The line of each row.
    lines: Vec<u64>,
    /// Whether the header's first cell is `#`, which is either a marker or a column of numbers.
    starts_with_hash: bool,
}

impl Rows {
    fn add<'a>(
        &mut self,
        line: u64,
        cells: impl Iterator<Item = &'a str>,
    ) -> Result<(), TableError> {
        let mut cells: Vec<&str> = cells.collect();
        // Spreadsheets may export empty cells after the last column, and empty rows at the end.
        while cells.len() > self.columns.len() && cells.last() == Some(&"") {
            cells.pop();
        }
        if cells.iter().all(|cell| cell.is_empty()) {
            return Ok(());
        }
        if self.columns.is_empty() {
            return self.set_header(line, &cells);
        }
        if std::mem::take(&mut self.starts_with_hash) && cells.len() == self.columns.len() + 1 {
            self.columns.insert(0, "#".to_owned());
        }
        let (found, columns) = (cells.len(), self.columns.len());
        if found != columns {
            return Err(TableError::Ragged { line, found, columns });
        }
        for cell in cells {
            if cell.contains('\0') {
                return Err(TableError::Zero { line });
            }
            self.cells.push_str(&normalise_digits(cell));
            self.cells.push('\0');
        }
        self.lines.push(line);
        Ok(())
    }

    /// Sets the column names. Some programs prefix the header with `#`, which is removed.
    fn set_header(&mut self, line: u64, cells: &[&str]) -> Result<(), TableError> {
        let mut cells: Vec<&str> = cells.to_vec();
        self.starts_with_hash = cells.len() > 1 && cells[0] == "#";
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

    fn finish(self, separator: Option<u8>, usage: Usage<'_>) -> Parsed {
        if self.columns.is_empty() {
            return Err(TableError::Empty);
        }
        let (cells, mut warnings) =
            number::normalise(&self.cells, &self.columns, &self.lines, separator);
        let table = Table::new(self.columns, cells)?;
        warnings.extend(warning::marked_cell(&table, &self.lines));
        warnings.extend(warning::empty_groups(&table, &self.lines, usage.groups));
        warnings.extend(warning::suspicious_rows(&table, &self.lines));
        Ok((table, warnings))
    }
}

/// Converts a number with a typographic minus or full-width digits to ASCII. Other cells are
/// unchanged.
fn normalise_digits(cell: &str) -> Cow<'_, str> {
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
    let is_number = number::is_number(&number, ',')
        || number::is_number(&number, '.')
        || number.parse::<f64>().is_ok();
    if is_number { Cow::Owned(number) } else { Cow::Borrowed(cell) }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Parses a table, and renders it with `|` between cells and `/` between rows.
    fn read(text: &str) -> String {
        let none = &BTreeSet::new();
        let usage = Usage { edition: Edition::First, placeholders: none, groups: none };
        let table = match parse(text, usage) {
            Ok((table, _)) => table,
            Err(error) => return error.to_string(),
        };
        let rows = (0..table.count()).map(|row| table.row(row).collect::<Vec<_>>().join("|"));
        let header = table.columns().join("|");
        std::iter::once(header).chain(rows).collect::<Vec<_>>().join("/")
    }

    #[test]
    fn separators_quotes_and_line_endings_are_detected() {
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
    fn numbers_are_normalised_and_text_is_unchanged() {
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
    fn errors_include_the_line_number() {
        for (text, expected) in [
            ("", "the table is empty"),
            ("a,b\n1,2\n3\n", ":3: wrong number of cells: found 1, but the header has 2"),
            ("a,b\n1,2,3\n", ":2: wrong number of cells: found 3"),
            ("1,2\n3,4\n", ":1: expected column names, found the number `1`"),
            ("a\nx\0y\n", ":2: a cell contains a zero byte"),
        ] {
            assert!(read(text).contains(expected), "{text:?}: {}", read(text));
        }
    }

    #[test]
    fn second_edition_skips_comments_but_not_a_marked_header() {
        for (placeholders, text, columns, rows, warnings) in [
            ("a b", "#b,a\na,b\nx,y\n", "a|b", 1, 0),
            ("a b", "## made by\n#a,b\nx,y\n#z,w\n", "a|b", 1, 1),
            ("a b", "#,a,b\n1,x,y\n", "#|a|b", 1, 0),
            ("a b", "a,b\n\"x\n#\",y\n", "a|b", 1, 0),
            ("a b", "a,b\nx,y\n\"#z\",w\n", "a|b", 2, 1),
            ("a b", "a,b\nx,y\nz,#w\n", "a|b", 2, 1),
            ("a b", "a,b\nx,#f00\nz,#00f\n", "a|b", 2, 0),
            ("", "# Monday, by Anna\na,b\nx,y\n", "a|b", 1, 1),
            ("", "#a,b\nx,y\n", "a|b", 1, 0),
            ("", "# a b\n1 2\n3 4\n", "a|b", 2, 0),
        ] {
            let placeholders = &placeholders.split_whitespace().map(str::to_owned).collect();
            let usage = Usage { edition: Edition::Second, placeholders, groups: &BTreeSet::new() };
            let (table, notes) = parse(text, usage).unwrap();
            let found = (table.columns().join("|"), table.count(), notes.len());
            assert_eq!(found, (columns.to_owned(), rows, warnings), "{text:?}");
        }
    }
}
