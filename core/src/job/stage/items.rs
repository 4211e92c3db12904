//! Reads the values of an axis from a file that a program wrote.

use csv_core::{ReadFieldResult, ReaderBuilder};

use crate::base::plural::counted;
use crate::job::manifest::check::list_names;
use crate::job::manifest::parameters::is_same_name;

/// Why a file gives no values.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ItemsError {
    /// The file is binary, or in another encoding.
    #[error("it is not UTF-8 text")]
    NotText,
    /// The header lacks a column.
    #[error("its header has no column {column:?}: {known}")]
    NoColumn {
        /// The column.
        column: String,
        /// A phrase that lists the header's columns.
        known: String,
    },
    /// A row does not fit the header.
    #[error("row {row} has {}, but the header has {expected}", counted(*.found, "cell"))]
    Ragged {
        /// The row's number, from 1 after the header.
        row: usize,
        /// The number of its cells.
        found: usize,
        /// The number of columns.
        expected: usize,
    },
}

/// Returns the cells of each row in these `columns` of a table, or each line if there are none.
///
/// A table has a header. Its separator is a tab, comma, semicolon or bar, in that order of
/// preference, and cells may be quoted as in RFC 4180. Otherwise white space separates them. Blank
/// lines and white space around values are ignored.
///
/// # Errors
/// If the file is not such a table.
pub fn read_items(bytes: &[u8], columns: &[String]) -> Result<Vec<Vec<String>>, ItemsError> {
    let text = std::str::from_utf8(bytes).ok().filter(|text| !text.contains('\0'));
    let text = text.ok_or(ItemsError::NotText)?.trim_start_matches('\u{feff}');
    let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    if columns.is_empty() {
        return Ok(lines.map(|line| vec![line.to_owned()]).collect());
    }
    let Some(header) = lines.next() else { return Ok(Vec::new()) };
    let split = |line: &str| line.split_whitespace().map(str::to_owned).collect();
    let is_title = |column: &String| is_same_name(column, header.trim_matches('"'));
    let rows = match b"\t,;|".iter().find(|it| header.as_bytes().contains(it)) {
        Some(separator) => rows(text, *separator),
        None if columns.iter().all(is_title) => rows(text, b'\t'),
        None => [header].into_iter().chain(lines).map(split).collect(),
    };
    let mut rows = rows.into_iter();
    let header = rows.next().unwrap_or_default();
    let place = |column: &String| {
        header.iter().position(|title| is_same_name(title, column)).ok_or_else(|| {
            let known = list_names(header.iter().map(String::as_str));
            ItemsError::NoColumn { column: column.clone(), known }
        })
    };
    let places: Vec<usize> = columns.iter().map(place).collect::<Result<_, _>>()?;
    let select = |(row, cells): (usize, Vec<String>)| match cells.len() {
        found if found == header.len() => Ok(places.iter().map(|at| cells[*at].clone()).collect()),
        found => Err(ItemsError::Ragged { row, found, expected: header.len() }),
    };
    (1..).zip(rows).map(select).collect()
}

/// The rows that have a cell with text.
fn rows(text: &str, separator: u8) -> Vec<Vec<String>> {
    let mut reader = ReaderBuilder::new().delimiter(separator).build();
    // No cell is longer than the text.
    let (mut input, mut cell, mut length) = (text.as_bytes(), vec![0; text.len() + 1], 0);
    let (mut rows, mut row) = (Vec::new(), Vec::<String>::new());
    loop {
        let (result, read, written) = reader.read_field(input, &mut cell[length..]);
        (input, length) = (&input[read..], length + written);
        match result {
            ReadFieldResult::InputEmpty => {}
            ReadFieldResult::End | ReadFieldResult::OutputFull => return rows,
            ReadFieldResult::Field { record_end } => {
                let text = String::from_utf8_lossy(&cell[..std::mem::take(&mut length)]);
                row.push(text.trim().to_owned());
                if record_end {
                    let row = std::mem::take(&mut row);
                    rows.extend(row.iter().any(|it| !it.is_empty()).then_some(row));
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Vec<Vec<String>>, ItemsError> {
        read_items(text.as_bytes(), &["b".to_owned(), "a".to_owned()])
    }

    #[test]
    fn separators_quotes_and_line_ends_make_no_difference() {
        for text in [
            "a,b,c\n1,\"x,y\",-\n2,,-\n",
            "\u{feff}A\tB\r\n\r\n1\tx,y\r\n2\t\r\n",
            "\n  \nb; a\nx,y; 1\n;\n;2",
        ] {
            assert_eq!(read(text).unwrap(), [["x,y", "1"], ["", "2"]], "{text:?}");
        }
    }

    #[test]
    fn spaces_separate_cells_unless_there_is_one_column() {
        assert_eq!(read("  a   b\n 1  2.5\n").unwrap(), [["2.5", "1"]]);
        assert_eq!(read_items(b"a b\nx y\n", &["a b".to_owned()]).unwrap(), [["x y"]]);
    }

    #[test]
    fn empty_file_and_bare_header_have_no_rows() {
        assert_eq!([read(""), read("a,b\n")], [Ok(vec![]), Ok(vec![])]);
    }

    #[test]
    fn without_columns_each_line_is_a_value() {
        assert_eq!(read_items(b"a,b\r\n\n \"c\" \n", &[]).unwrap(), [["a,b"], ["\"c\""]]);
    }

    #[test]
    fn errors_name_the_column_or_row() {
        let message = |text| read(text).unwrap_err().to_string();
        assert_eq!(message("a,c\n"), r#"its header has no column "b": it has "a", "c""#);
        assert_eq!(message("a,b\n1,2\n3\n"), "row 2 has 1 cell, but the header has 2");
        assert_eq!(read_items(b"a\xff", &[]), Err(ItemsError::NotText));
    }
}
