//! The table of all units: parameters, outcome, files.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::output_layout::{failed_outcome, guard_formulas};
use manyhands_core::unit::replica::Output;
use manyhands_os::disk;
use tempfile::NamedTempFile;

use super::FetchError;
use crate::layout::{INDEX_FILE, LOST, TEMPORARY, titles};
use crate::overwrite::{is_contained, set_aside};

/// The table while it is written; it appears under its name when it is whole.
///
/// One line for each output of a unit, or one for a unit that failed or left nothing, in the order of units.
#[derive(Debug)]
pub(super) struct Index<'a> {
    manifest: &'a Manifest,
    path: PathBuf,
    file: csv::Writer<NamedTempFile>,
}

impl<'a> Index<'a> {
    /// Begins the table, creating `dir`.
    pub(super) fn create(dir: &Path, manifest: &'a Manifest) -> Result<Self, FetchError> {
        let path = dir.join(INDEX_FILE);
        let begin = || {
            fs::create_dir_all(dir)?;
            // With the permissions of any new file, not those of a temporary one.
            let file = tempfile::Builder::new().make_in(dir, |path| fs::File::create_new(path))?;
            let mut file = csv::Writer::from_writer(file);
            file.write_record(titles(manifest).into_iter().map(guard_formulas))?;
            Ok(file)
        };
        match begin() {
            Ok(file) => Ok(Self { manifest, path, file }),
            Err(error) => Err(FetchError::Index { path, error }),
        }
    }

    /// One output of a unit that is done.
    pub(super) fn output(
        &mut self,
        unit: u32,
        output: &Output,
        path: &str,
        outcome: &str,
    ) -> Result<(), FetchError> {
        let (bytes, digest) = (output.bytes.to_string(), output.digest.to_string());
        self.line(unit, &[outcome, &output.name, path, &bytes, &digest])
    }

    /// A unit that is done and left nothing.
    pub(super) fn silent(&mut self, unit: u32) -> Result<(), FetchError> {
        self.line(unit, &["done", "", "", "", ""])
    }

    /// A unit that failed, with the reason.
    pub(super) fn failed(&mut self, unit: u32, reason: &str) -> Result<(), FetchError> {
        self.line(unit, &[&failed_outcome(reason), "", "", "", ""])
    }

    fn line(&mut self, unit: u32, rest: &[&str]) -> Result<(), FetchError> {
        let values = self.manifest.unit(unit).map(|unit| unit.values).unwrap_or_default();
        let number = unit.to_string();
        let values = values.iter().map(|(_, value)| value.as_str());
        let fields = [number.as_str()].into_iter().chain(values).chain(rest.iter().copied());
        self.file
            .write_record(fields.map(guard_formulas))
            .map_err(|error| self.failure(error.into()))
    }

    /// Shows the table under its name. Returns whether another file had to be set aside for it.
    pub(super) fn finish(self) -> Result<bool, FetchError> {
        let Self { path, file, .. } = self;
        let show = || -> io::Result<bool> {
            let file = file.into_inner().map_err(csv::IntoInnerError::into_error)?;
            // Rows of lost outputs and failed units are expected to change.
            let is_data = |line: &[u8]| {
                let line = String::from_utf8_lossy(line);
                ![&format!(",{LOST},"), &format!(",{TEMPORARY},"), ",failed: ", ",\"failed: "]
                    .iter()
                    .any(|it| line.contains(it))
            };
            let is_replaceable = path.is_file() && is_contained(&path, file.path(), is_data)?;
            let is_set_aside = !is_replaceable && set_aside(&path)?.is_some();
            disk::persist(file.into_temp_path(), &path)?;
            Ok(is_set_aside)
        };
        show().map_err(|error| FetchError::Index { path, error })
    }

    fn failure(&self, error: io::Error) -> FetchError {
        FetchError::Index { path: self.path.clone(), error }
    }
}
