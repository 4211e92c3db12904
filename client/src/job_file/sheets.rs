//! Finds the files that the cells of a table name, as in a sample sheet.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use manyhands_core::job::manifest::plan::FanOut;
use manyhands_core::job::manifest::{Artefact, Axis, StageError, Table, Values};
use manyhands_core::job::stage::tables;
use toml::Spanned;

use super::JobFileError;
use super::files::Files;
use super::job::Upstream;
use super::raw::RawJob;
use super::source::SourceText;

/// Adds the files of the columns that the stage's units read, and of the axes that it inherits.
pub(super) fn attach_files(
    source: &SourceText,
    files: &mut Files<'_>,
    (raw, upstream): (&RawJob, &Upstream<'_>),
    axes: &mut [Axis],
) -> Result<(), JobFileError> {
    for (column, is_optional) in raw.columns_read() {
        let name = column.get_ref();
        let refuse = |problem| {
            let error = StageError::Entry { key: "input.axis", name: name.clone(), problem };
            Err(source.stage_error(column.span(), error))
        };
        for table in tables(axes).filter(|table| table.columns().contains(name)) {
            if is_decided_later(upstream, name) {
                return refuse(format!(
                    "is written by another stage; read its file with `stage` and \
                     `output = \"{{{name}}}\"`"
                ));
            }
            let is_empty = |row: &u64| table.cell(name, *row) == Some("");
            if let Some(row) = (0..table.count()).find(is_empty).filter(|_| !is_optional) {
                let row = row + 1;
                return refuse(format!(
                    "has no file in row {row}; fill it in, or set `optional = true`"
                ));
            }
            let found = match inherited_files(upstream, name) {
                Some(inherited) => inherited.to_vec(),
                None => find_files(files, upstream.sheets, table, &column)?,
            };
            table.set_files(name.clone(), found);
        }
    }
    // `manyhands check` needs the files of inherited axes.
    let digests: BTreeSet<_> =
        axes.iter().flat_map(|it| it.values.files()).map(|it| it.digest).collect();
    let blobs = upstream.stages.iter().flat_map(|stage| &stage.job.blobs);
    blobs.filter(|blob| digests.contains(&blob.digest)).for_each(|blob| files.add(blob.clone()));
    Ok(())
}

fn is_decided_later(upstream: &Upstream<'_>, column: &str) -> bool {
    let plans = upstream.stages.iter().filter_map(|stage| stage.job.manifest.plan());
    plans.flat_map(|plan| &plan.fan_out).flat_map(FanOut::columns).any(|it| it == column)
}

/// The files of an earlier stage's axis, which a fan-out has turned into a column.
fn inherited_files<'a>(upstream: &Upstream<'a>, name: &str) -> Option<&'a [Artefact]> {
    let mut axes = upstream.stages.iter().flat_map(|stage| &stage.job.manifest.draft().axes);
    axes.find_map(|axis| match &axis.values {
        Values::Files(files) if axis.name == name => Some(files.as_slice()),
        Values::Files(_) | Values::List(_) | Values::Range { .. } | Values::Table(_) => None,
    })
}

/// Hashes the files of a column. A path is relative to the job file, or else to one of `sheets`.
fn find_files(
    files: &mut Files<'_>,
    sheets: &[&str],
    table: &Table,
    column: &Spanned<String>,
) -> Result<Vec<Artefact>, JobFileError> {
    let mut found = BTreeMap::new();
    for cell in (0..table.count()).filter_map(|row| table.cell(column.get_ref(), row)) {
        if cell.is_empty() || found.contains_key(cell) {
            continue;
        }
        let beside = sheets.iter().map(|sheet| Path::new(sheet).with_file_name(cell));
        let beside = beside.map(|path| path.to_string_lossy().into_owned());
        let path = [cell.to_owned()].into_iter().chain(beside).find(|path| files.exists(path));
        let path = Spanned::new(column.span(), path.unwrap_or_else(|| cell.to_owned()));
        let file = files.file("input.axis", &path)?;
        found.insert(cell, Artefact { name: cell.to_owned(), ..file });
    }
    Ok(found.into_values().collect())
}
