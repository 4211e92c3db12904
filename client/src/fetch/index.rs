//! Writes `results.csv`, which lists each unit's parameters, outcome and files.

use std::path::{Path, PathBuf};
use std::{fs, io};

use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::output_layout::{failed_outcome, guard_formulas};
use manyhands_core::unit::replica::Output;
use manyhands_os::disk;
use tempfile::NamedTempFile;

use super::FetchError;
use crate::layout::{INDEX_FILE, LOST, MISSING, TEMPORARY, titles};
use crate::overwrite::{is_contained, rename_to_backup};

/// Writes the table to a temporary file, which [`Index::finish`] renames.
///
/// Rows are ordered by unit. A unit has one row for each output, or a single row if it failed or
/// has no outputs.
#[derive(Debug)]
pub(super) struct Index<'a> {
    manifest: &'a Manifest,
    path: PathBuf,
    file: csv::Writer<NamedTempFile>,
}

impl<'a> Index<'a> {
    /// Creates `dir` and writes the header.
    pub(super) fn create(dir: &Path, manifest: &'a Manifest) -> Result<Self, FetchError> {
        let path = dir.join(INDEX_FILE);
        let create_writer = || {
            fs::create_dir_all(dir)?;
            // `make_in` gives the file default permissions instead of a temporary file's.
            let file = tempfile::Builder::new().make_in(dir, |path| fs::File::create_new(path))?;
            let mut file = csv::Writer::from_writer(file);
            file.write_record(titles(manifest).into_iter().map(guard_formulas))?;
            Ok(file)
        };
        match create_writer() {
            Ok(file) => Ok(Self { manifest, path, file }),
            Err(error) => Err(FetchError::Index { path, error }),
        }
    }

    pub(super) fn add_output(
        &mut self,
        unit: u32,
        output: &Output,
        path: &str,
        outcome: &str,
    ) -> Result<(), FetchError> {
        let (bytes, digest) = (output.bytes.to_string(), output.digest.to_string());
        self.write_row(unit, &[outcome, &output.name, path, &bytes, &digest])
    }

    /// Adds a row for a unit that succeeded without outputs.
    pub(super) fn add_unit_without_outputs(&mut self, unit: u32) -> Result<(), FetchError> {
        self.write_row(unit, &["done", "", "", "", ""])
    }

    /// Adds a row for a declared output that a unit did not write.
    pub(super) fn add_unwritten(&mut self, unit: u32, output: &str) -> Result<(), FetchError> {
        self.write_row(unit, &[MISSING, output, "", "", ""])
    }

    pub(super) fn add_failure(&mut self, unit: u32, reason: &str) -> Result<(), FetchError> {
        self.write_row(unit, &[&failed_outcome(reason), "", "", "", ""])
    }

    fn write_row(&mut self, unit: u32, rest: &[&str]) -> Result<(), FetchError> {
        let values = self.manifest.unit(unit).map(|unit| unit.values).unwrap_or_default();
        let number = unit.to_string();
        let values = values.iter().map(|(_, value)| value.as_str());
        let fields = [number.as_str()].into_iter().chain(values).chain(rest.iter().copied());
        let result = self.file.write_record(fields.map(guard_formulas));
        result.map_err(|error| FetchError::Index { path: self.path.clone(), error: error.into() })
    }

    /// Gives the table its final name. Returns whether an existing file was renamed to a backup.
    pub(super) fn finish(self) -> Result<bool, FetchError> {
        let Self { path, file, .. } = self;
        let persist = || -> io::Result<bool> {
            let file = file.into_inner().map_err(csv::IntoInnerError::into_error)?;
            // Rows of lost outputs and failed units are expected to change.
            let is_data = |line: &[u8]| {
                let line = String::from_utf8_lossy(line);
                ![LOST, MISSING, TEMPORARY].iter().any(|it| line.contains(&format!(",{it},")))
                    && ![",failed: ", ",\"failed: "].iter().any(|it| line.contains(it))
            };
            let is_replaceable = path.is_file() && is_contained(&path, file.path(), is_data)?;
            let is_backed_up = !is_replaceable && rename_to_backup(&path)?.is_some();
            disk::persist(file.into_temp_path(), &path)?;
            Ok(is_backed_up)
        };
        persist().map_err(|error| FetchError::Index { path, error })
    }
}
