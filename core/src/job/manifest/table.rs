//! A table as an axis: each row is one value, and each column is a named parameter.

use std::collections::BTreeMap;

use super::artefact::Artefact;

/// Rows of a table, with a text in each column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Table {
    columns: Vec<String>,
    cells: String,
    /// Where each row begins in `cells`.
    rows: Vec<u32>,
    /// For each column whose cells name files: those files, sorted by name.
    files: BTreeMap<String, Vec<Artefact>>,
}

/// Why a table is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum TableError {
    /// There is no column.
    #[error("it has no columns")]
    NoColumns,
    /// The last row is cut off.
    #[error("its last row is incomplete")]
    Ragged,
    /// The cells take 4 GiB or more.
    #[error("its cells total 4 GiB or more")]
    TooLarge,
}

impl Table {
    /// Builds a table from row-major `cells`. Each cell ends with a zero byte, which cannot occur
    /// in a program's argument.
    ///
    /// # Errors
    /// There are no columns, the last row is incomplete, or the cells are too large.
    pub fn new(columns: Vec<String>, cells: String) -> Result<Self, TableError> {
        if columns.is_empty() {
            return Err(TableError::NoColumns);
        }
        let length = u32::try_from(cells.len()).map_err(|_too_large| TableError::TooLarge)?;
        let ends = (0..length).zip(cells.bytes()).filter(|(_, byte)| *byte == 0);
        let starts = std::iter::once(0).chain(ends.map(|(at, _)| at + 1));
        let mut rows: Vec<u32> = starts.step_by(columns.len()).collect();
        // The last offset is the end of the last complete row.
        if rows.pop() != Some(length) {
            return Err(TableError::Ragged);
        }
        Ok(Self { columns, cells, rows, files: BTreeMap::new() })
    }

    /// Sets the files that the cells of a column name.
    pub fn set_files(&mut self, column: String, mut files: Vec<Artefact>) {
        files.sort_by(|a, b| a.name.cmp(&b.name));
        files.dedup_by(|a, b| a.name == b.name);
        self.files.insert(column, files);
    }

    /// The files of each column that has any, sorted by name.
    #[must_use]
    pub fn files(&self) -> &BTreeMap<String, Vec<Artefact>> {
        &self.files
    }

    /// The file that a column names in the row at `position`.
    #[must_use]
    pub fn file(&self, column: &str, position: u64) -> Option<&Artefact> {
        let (files, name) = (self.files.get(column)?, self.cell(column, position)?);
        files.get(files.binary_search_by(|file| file.name.as_str().cmp(name)).ok()?)
    }

    /// The cell of a column in the row at `position`.
    #[must_use]
    pub fn cell(&self, column: &str, position: u64) -> Option<&str> {
        self.row(position).nth(self.columns.iter().position(|it| it == column)?)
    }

    pub(super) fn without_files(&self) -> Self {
        let (columns, cells, rows) = (self.columns.clone(), self.cells.clone(), self.rows.clone());
        Self { columns, cells, rows, files: BTreeMap::new() }
    }

    /// The column names.
    #[must_use]
    pub fn columns(&self) -> &[String] {
        &self.columns
    }

    /// Renames a column.
    pub fn rename(&mut self, from: &str, to: &str) {
        if let Some(column) = self.columns.iter_mut().find(|column| *column == from) {
            to.clone_into(column);
        }
    }

    /// All cells, as [`new`](Self::new) takes them.
    #[must_use]
    pub fn cells(&self) -> &str {
        &self.cells
    }

    /// The number of rows.
    #[must_use]
    pub fn count(&self) -> u64 {
        self.rows.len() as u64
    }

    /// The cells of the row at `position`, in column order; empty if out of range.
    pub fn row(&self, position: u64) -> impl Iterator<Item = &str> {
        let start = usize::try_from(position).ok().and_then(|position| self.rows.get(position));
        let rest = start.and_then(|start| self.cells.get(*start as usize..)).unwrap_or_default();
        rest.split_terminator('\0').take(self.columns.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn table(cells: &str) -> Result<Table, TableError> {
        Table::new(vec!["a".to_owned(), "b".to_owned()], cells.to_owned())
    }

    #[test]
    fn a_row_has_a_cell_for_each_column() {
        let table = table("1\0x\0\0ü, \n\0").unwrap();
        let row = |position| table.row(position).collect::<Vec<_>>();
        assert_eq!(table.count(), 2);
        assert_eq!((row(0), row(1)), (vec!["1", "x"], vec!["", "ü, \n"]));
        assert_eq!(row(2), [""; 0]);
    }

    #[test]
    fn incomplete_tables_are_refused() {
        assert_eq!(table("").map(|table| table.count()), Ok(0));
        for cells in ["1", "1\0", "1\0x", "1\0x\0y\0"] {
            assert_eq!(table(cells), Err(TableError::Ragged), "{cells:?}");
        }
        assert_eq!(Table::new(vec![], String::new()), Err(TableError::NoColumns));
    }
}
