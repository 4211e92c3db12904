//! Converts the `[[axis]]` tables of a job file into the axes of a sweep.

use std::collections::BTreeSet;

use manyhands_core::base::limits::{AXES_MAX, AXIS_VALUES_MAX};
use manyhands_core::job::manifest::parameters::is_same_name;
use manyhands_core::job::manifest::{Axis, StageError, Table, Values};
use toml::{Spanned, Value};

use super::context::ReadContext;
use super::edition::{Edition, UPGRADE};
use super::error::{JobFileError, Problem};
use super::files::Files;
use super::source::SourceText;
use super::{raw, table};

/// Returns the axes that do not depend on results, in file order. Appends warnings about their
/// tables to `warnings`.
pub(super) fn axes(
    ReadContext { source, edition, groups, .. }: &ReadContext<'_>,
    files: &mut Files<'_>,
    raw: &[Spanned<raw::Axis>],
    warnings: &mut Vec<String>,
) -> Result<Vec<Axis>, JobFileError> {
    let placeholders = &column_placeholders(source, raw);
    let usage = table::Usage { edition: *edition, placeholders, groups };
    let known = raw.iter().filter(|axis| axis.get_ref().stage.is_none());
    known.map(|axis| parse_axis(source, files, axis, usage, warnings)).collect()
}

/// The lower-case `{placeholders}` that match no axis, and so are probably table column names.
fn column_placeholders(source: &SourceText, axes: &[Spanned<raw::Axis>]) -> BTreeSet<String> {
    let lines = source.text().lines().filter(|line| !line.trim_start().starts_with('#'));
    lines
        .flat_map(|line| line.split("{{"))
        .flat_map(|text| text.split('{').skip(1))
        .filter_map(|rest| rest.split_once('}').map(|(name, _)| name))
        .filter(|name| !name.is_empty())
        .filter(|name| axes.iter().take(AXES_MAX).all(|axis| axis.get_ref().name() != *name))
        .map(str::to_lowercase)
        .collect()
}

fn parse_axis(
    source: &SourceText,
    files: &mut Files<'_>,
    raw: &Spanned<raw::Axis>,
    usage: table::Usage<'_>,
    warnings: &mut Vec<String>,
) -> Result<Axis, JobFileError> {
    let axis = raw.get_ref();
    if axis.lines.is_some() || axis.columns.is_some() {
        let error = StageError::Unsupported("axis: `lines` and `columns` need `stage`");
        return Err(source.stage_error(raw.span(), error));
    }
    let values = match (&axis.values, &axis.range, &axis.files, &axis.table) {
        (Some(values), None, None, None) => list(source, values.get_ref())?,
        (None, Some(range), None, None) => {
            let raw::Range { start, end, step } = *range.get_ref();
            Values::Range { start, end, step }
        }
        (None, None, Some(patterns), None) => {
            Values::Files(files.matching("axis.files", patterns, AXIS_VALUES_MAX)?)
        }
        (None, None, None, Some(table)) => {
            let path = files.resolve(table)?;
            let table_error =
                |error| source.error(table.span(), Problem::Table { path: path.clone(), error });
            let (table, notes) = table::read(&path, usage).map_err(table_error)?;
            warnings.extend(notes.iter().map(|note| format!("{}{note}", path.display())));
            Values::Table(table)
        }
        _ => {
            let choices = "`values`, `range`, `files` and `table`";
            return Err(source.error(raw.span(), Problem::OneOf { key: "axis", choices }));
        }
    };
    if axis.name.is_none() && axis.table.is_none() {
        let problem = Problem::Missing { key: "axis", missing: "name" };
        return Err(source.error(raw.span(), problem));
    }
    let name = match (&axis.name, &values) {
        (None, Values::Table(table)) => row_name(source, table, usage.edition, warnings),
        _ => axis.name(),
    };
    Ok(Axis { name: name.to_owned(), values })
}

/// The default name of a table's axis, which yields to a column such as a plate's `row`.
fn row_name(
    source: &SourceText,
    table: &Table,
    edition: Edition,
    warnings: &mut Vec<String>,
) -> &'static str {
    let Some(column) = table.columns().iter().find(|it| is_same_name(it, raw::ROW)) else {
        return raw::ROW;
    };
    if column == raw::ROW || edition == Edition::Second {
        return raw::OTHER_ROW;
    }
    if source.text().contains("{row}") {
        warnings.push(format!(
            "warning: `{{row}}` is the row's number, not the column `{column}`; for the column, \
             write `{{{column}}}` or {UPGRADE}"
        ));
    }
    raw::ROW
}

fn list(source: &SourceText, values: &[Spanned<Value>]) -> Result<Values, JobFileError> {
    let texts = values.iter().map(|value| text(source, "axis.values", value));
    texts.collect::<Result<_, _>>().map(Values::List)
}

/// Converts a TOML scalar into the text that the program receives.
pub(super) fn text(
    source: &SourceText,
    key: &'static str,
    value: &Spanned<Value>,
) -> Result<String, JobFileError> {
    let found = match value.get_ref() {
        Value::String(text) => return Ok(text.clone()),
        Value::Integer(number) => return Ok(number.to_string()),
        Value::Boolean(flag) => return Ok(flag.to_string()),
        // Keep the original spelling: `1e-3` and `0.10` may be deliberate.
        Value::Float(_) | Value::Datetime(_) => return Ok(source.slice(value.span()).to_owned()),
        Value::Array(_) => "an array",
        Value::Table(_) => "a table",
    };
    Err(source.error(value.span(), Problem::Value { key, found }))
}
