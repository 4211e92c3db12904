//! Maps the outputs of units to file names.
//!
//! If units save at most one file, the layout is flat: `017-result.txt`. Otherwise each unit gets a
//! folder: `017/hits.csv`. Numbers are zero-padded, so listings sort by unit. Standard output
//! becomes a file only if it is not empty.

use crate::base::text::is_control;
use crate::job::manifest::output_pattern::is_pattern;
use crate::job::manifest::{Axis, Manifest};

/// The name of the index file, a table of all units.
pub const INDEX_FILE: &str = "results.csv";

/// The outcome in that table of an output that is damaged or missing at the coordinator.
pub const LOST: &str = "lost";

/// The outcome in that table of a temporary output, which is not fetched.
pub const TEMPORARY: &str = "temporary";

/// The outcome in that table of a declared output that a unit did not write.
pub const MISSING: &str = "missing";

/// How a job's outputs are laid out.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Layout {
    flat: bool,
    digits: usize,
}

impl Layout {
    /// The layout of a job: it depends only on the manifest.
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

    /// The path of a unit's output, relative to the job's folder. `name` must already be validated
    /// as a plain relative path.
    #[must_use]
    pub fn path(&self, unit: u32, name: &str) -> String {
        let separator = if self.flat { '-' } else { '/' };
        format!("{unit:0digits$}{separator}{name}", digits = self.digits)
    }

    /// Describes the layout for users.
    #[must_use]
    pub fn describe(&self) -> &'static str {
        if self.flat { "one file per unit, named UNIT-NAME" } else { "one folder per unit" }
    }
}

/// The titles of the table's columns.
#[must_use]
pub fn titles(manifest: &Manifest) -> Vec<&str> {
    let axes = manifest.draft().axes.iter().flat_map(Axis::titles);
    let after = ["outcome", "output", "file", "size_bytes", "blake3"];
    ["unit"].into_iter().chain(axes).chain(after).collect()
}

/// The outcome of a failed unit. Control characters are replaced, as the reason may quote the
/// program.
#[doc(hidden)]
#[must_use]
pub fn failed_outcome(reason: &str) -> String {
    format!("failed: {}", reason.replace(|c| is_control(c) && c != '\n', "\u{fffd}"))
}

/// Prevents spreadsheet formula injection by prefixing an apostrophe; numbers are unchanged. Some
/// spreadsheets also start a new cell after a semicolon.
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
    let is_single_part = !cell.contains(';');
    let parts = cell.split(';').enumerate().map(|(at, part)| {
        let bare = part.trim_start_matches('\'').trim();
        let is_number = (at > 0 || is_single_part) && bare.parse::<f64>().is_ok();
        let is_formula = bare.starts_with(['=', '+', '-', '@']) && !is_number;
        if is_formula { change(part) } else { part.to_owned() }
    });
    parts.collect::<Vec<_>>().join(";")
}

/// One line of a comma-separated table (RFC 4180), without the line ending.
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
