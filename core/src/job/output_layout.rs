//! Maps the outputs of units to file names.
//!
//! A sweep whose units keep at most one file is laid out flat, `017-result.txt`, because a folder
//! for each single file only hides it. Units that keep several files get a folder each,
//! `017/hits.csv`, because their files belong together. Numbers have as many digits as the largest,
//! so that any listing is in the order of units. Standard output counts as a file of its own only
//! where a program printed something.

use crate::base::text::is_control;
use crate::job::manifest::kept::is_pattern;
use crate::job::manifest::{Axis, Manifest};

/// The table of all units, beside their files.
pub const INDEX_FILE: &str = "results.csv";

/// The outcome in that table of an output that is damaged or missing at the coordinator.
pub const LOST: &str = "lost";

/// The outcome in that table of a temporary output, which is not fetched.
pub const TEMPORARY: &str = "temporary";

/// How a job's outputs are laid out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    flat: bool,
    digits: usize,
}

impl Layout {
    /// The layout of a job: it depends on nothing but the manifest.
    #[must_use]
    pub fn of(manifest: &Manifest) -> Self {
        let outputs = &manifest.draft().outputs;
        let flat = match outputs.as_slice() {
            [] => true,
            [name] => !name.contains('/') && !is_pattern(name),
            _ => false,
        };
        let last = manifest.units_total().saturating_sub(1);
        Self { flat, digits: last.to_string().len() }
    }

    /// The path below the job's folder for output `name` of a unit. `name` was checked to be a
    /// plain relative path when it came off the wire.
    #[must_use]
    pub fn path(&self, unit: u32, name: &str) -> String {
        let separator = if self.flat { '-' } else { '/' };
        format!("{unit:0digits$}{separator}{name}", digits = self.digits)
    }

    /// The layout in a few words.
    #[must_use]
    pub fn describe(&self) -> &'static str {
        if self.flat { "one file a unit, named UNIT-NAME" } else { "one folder a unit" }
    }
}

/// The titles of the table's columns.
#[must_use]
pub fn titles(manifest: &Manifest) -> Vec<&str> {
    let axes = manifest.draft().axes.iter().flat_map(Axis::titles);
    let after = ["outcome", "output", "file", "size_bytes", "blake3"];
    ["unit"].into_iter().chain(axes).chain(after).collect()
}

/// The outcome of a failed unit. The reason may quote the program, and tables get printed.
#[doc(hidden)]
#[must_use]
pub fn failed_outcome(reason: &str) -> String {
    format!("failed: {}", reason.replace(|c| is_control(c) && c != '\n', "\u{fffd}"))
}

/// A cell in which a spreadsheet finds no formula: it gets an apostrophe where one would begin.
/// Numbers stay as they are. Some spreadsheets also start a cell after a semicolon.
#[doc(hidden)]
#[must_use]
pub fn guard_formulas(cell: &str) -> String {
    map_formulas(cell, |part| format!("'{part}"))
}

/// The inverse of [`guard_formulas`].
#[doc(hidden)]
#[must_use]
pub fn unguard_formulas(cell: &str) -> String {
    map_formulas(cell, |part| part.strip_prefix('\'').unwrap_or(part).to_owned())
}

fn map_formulas(cell: &str, change: impl Fn(&str) -> String) -> String {
    let is_whole = !cell.contains(';');
    let parts = cell.split(';').enumerate().map(|(at, part)| {
        let bare = part.trim_start_matches('\'').trim();
        let is_number = (at > 0 || is_whole) && bare.parse::<f64>().is_ok();
        let is_formula = bare.starts_with(['=', '+', '-', '@']) && !is_number;
        if is_formula { change(part) } else { part.to_owned() }
    });
    parts.collect::<Vec<_>>().join(";")
}

/// One line of a comma-separated table (RFC 4180), without its end.
#[must_use]
pub fn csv_line(fields: &[&str]) -> String {
    let fields: Vec<String> = fields.iter().map(|field| csv_field(field)).collect();
    fields.join(",")
}

fn csv_field(field: &str) -> String {
    if field.contains([',', '"', '\n', '\r']) {
        return format!("\"{}\"", field.replace('"', "\"\""));
    }
    field.to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn single_files_are_flat_and_several_get_folders() {
        assert_eq!(Layout { flat: true, digits: 3 }.path(17, "a.txt"), "017-a.txt");
        assert_eq!(Layout { flat: false, digits: 1 }.path(0, "b/a.txt"), "0/b/a.txt");
    }

    #[test]
    fn numbers_stay_numbers_and_formulas_become_text() {
        let cells = ["-1.5e3", "+7", "=1+1", "-1+1", "\t@a", "a;=1", "1;-2", "-1;a", "'=1", "'a"];
        let guarded = cells.map(guard_formulas);
        assert_eq!(
            guarded,
            ["-1.5e3", "+7", "'=1+1", "'-1+1", "'\t@a", "a;'=1", "1;-2", "'-1;a", "''=1", "'a"]
        );
        assert_eq!(guarded.map(|cell| unguard_formulas(&cell)), cells);
    }

    #[test]
    fn fields_are_quoted_where_they_must_be() {
        assert_eq!(csv_line(&["a", "", "b c"]), "a,,b c");
        assert_eq!(csv_line(&["a,b", "say \"hi\"", "x\ny"]), "\"a,b\",\"say \"\"hi\"\"\",\"x\ny\"");
    }
}
