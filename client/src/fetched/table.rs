//! Reads `results.csv` (RFC 4180) one record at a time.

use std::fs::File;
use std::io::{BufRead as _, BufReader, Read as _};
use std::path::{Path, PathBuf};

use manyhands_core::job::output_layout::unguard_formulas;

use super::FetchedError;

/// Maximum record size. It allows for eight axis values or a table row, a path and a failure
/// reason, with every character escaped.
const RECORD_BYTES_MAX: u64 = 1024 * 1024;

/// The columns that follow the unit number and its parameters.
const FIXED_COLUMNS: [&str; 5] = ["outcome", "output", "file", "size_bytes", "blake3"];

/// A reader that tracks its line number for error messages.
pub(super) struct Table {
    path: PathBuf,
    file: BufReader<File>,
    columns: usize,
    line: u64,
}

/// The cells of a record, without the unit's parameters.
pub(super) struct Cells {
    pub(super) unit: String,
    pub(super) outcome: String,
    pub(super) output: String,
    pub(super) file: String,
    pub(super) size_bytes: String,
    pub(super) blake3: String,
}

impl Table {
    /// Opens a table and checks its header.
    pub(super) fn open(path: &Path) -> Result<Self, FetchedError> {
        let open = File::open(path);
        let file = open.map_err(|error| FetchedError::Io { path: path.to_owned(), error })?;
        let (path, file) = (path.to_owned(), BufReader::new(file));
        let mut table = Self { path, file, columns: 0, line: 0 };
        let header = table.read_record()?.unwrap_or_default();
        let (first, last) = (header.first(), header.len().checked_sub(FIXED_COLUMNS.len()));
        let is_valid = first.is_some_and(|first| first == "unit")
            && last.is_some_and(|last| last > 0 && header[last..] == FIXED_COLUMNS);
        if !is_valid {
            return Err(table.error("wrong column names; run `manyhands fetch` again".to_owned()));
        }
        table.columns = header.len();
        Ok(table)
    }

    pub(super) fn next(&mut self) -> Result<Option<Cells>, FetchedError> {
        let Some(mut record) = self.read_record()? else { return Ok(None) };
        let count = record.len();
        if count != self.columns {
            return Err(self.error(format!("expected {} cells, found {count}", self.columns)));
        }
        let mut last = record.split_off(count - FIXED_COLUMNS.len()).into_iter();
        let mut next = || unguard_formulas(&last.next().unwrap_or_default());
        Ok(Some(Cells {
            unit: record.swap_remove(0),
            outcome: next(),
            output: next(),
            file: next(),
            size_bytes: next(),
            blake3: next(),
        }))
    }

    /// Creates an error for the most recently read record.
    pub(super) fn error(&self, message: String) -> FetchedError {
        FetchedError::Table { path: self.path.clone(), line: self.line, what: message }
    }

    /// Reads the next record, which ends at the first newline outside quotes.
    fn read_record(&mut self) -> Result<Option<Vec<String>>, FetchedError> {
        let mut bytes = Vec::new();
        loop {
            let remaining = RECORD_BYTES_MAX.saturating_sub(bytes.len() as u64);
            let read = self.file.by_ref().take(remaining).read_until(b'\n', &mut bytes);
            let path = || self.path.clone();
            let read = read.map_err(|error| FetchedError::Io { path: path(), error })?;
            if read == 0 && bytes.is_empty() {
                return Ok(None);
            }
            self.line += 1;
            if !bytes.ends_with(b"\n") {
                let is_long = bytes.len() as u64 >= RECORD_BYTES_MAX;
                let message = if is_long { "the row is too long" } else { "the row is truncated" };
                return Err(self.error(message.to_owned()));
            }
            let quotes = bytes.iter().filter(|byte| **byte == b'"').count();
            if quotes.is_multiple_of(2) {
                break;
            }
        }
        bytes.pop();
        match String::from_utf8(bytes) {
            Ok(text) => Ok(Some(split_cells(&text))),
            Err(_error) => Err(self.error("the row is not valid UTF-8".to_owned())),
        }
    }
}

/// Splits a record into cells. Inside a quoted cell, `""` stands for one quote.
fn split_cells(record: &str) -> Vec<String> {
    let (mut cells, mut cell, mut is_quoted) = (Vec::new(), String::new(), false);
    let mut characters = record.chars().peekable();
    while let Some(character) = characters.next() {
        match character {
            '"' if is_quoted && characters.peek() == Some(&'"') => {
                characters.next();
                cell.push('"');
            }
            '"' => is_quoted = !is_quoted,
            ',' if !is_quoted => cells.push(std::mem::take(&mut cell)),
            other => cell.push(other),
        }
    }
    cells.push(cell);
    cells
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::layout::csv_line;

    #[test]
    fn cells_round_trip() {
        for fields in [&["a", "", "b c"][..], &["a,b", "say \"hi\"", "x\ny", "\""], &[""]] {
            assert_eq!(split_cells(&csv_line(fields)), fields);
        }
    }
}
