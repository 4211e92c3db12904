//! The sweep: from what was written to axes.

use std::collections::BTreeSet;

use manyhands_core::base::limits::{AXES_MAX, AXIS_VALUES_MAX};
use manyhands_core::job::manifest::{Axis, Template, Values};
use toml::{Spanned, Value};

use super::error::{JobFileError, Problem};
use super::files::Files;
use super::source::SourceText;
use super::{table, written};

/// All axes, in the order they were written; `doubts` gets what is probably meant otherwise.
pub(super) fn axes(
    source: &SourceText,
    files: &mut Files<'_>,
    written: &[Spanned<written::Axis>],
    doubts: &mut Vec<String>,
) -> Result<Vec<Axis>, JobFileError> {
    let columns = column_placeholders(source, written);
    written.iter().map(|axis| one(source, files, axis, &columns, doubts)).collect()
}

/// The job file's `{names}` that are not axes, in lower case. They identify a table's header.
fn column_placeholders(source: &SourceText, axes: &[Spanned<written::Axis>]) -> BTreeSet<String> {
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

/// Calls the columns of tables as placeholders do, where only capitals differ.
pub(super) fn respell<'a>(axes: &mut [Axis], texts: impl Iterator<Item = &'a str>) {
    let templates: Vec<Template> = texts.filter_map(|text| Template::parse(text).ok()).collect();
    for wanted in templates.iter().flat_map(Template::axes) {
        if axes.iter().any(|axis| axis.name == wanted || axis.titles().any(|it| it == wanted)) {
            continue;
        }
        let tables = axes.iter_mut().filter_map(|axis| match &mut axis.values {
            Values::Table(table) => Some(table),
            Values::List(_) | Values::Range { .. } | Values::Files(_) => None,
        });
        for table in tables {
            let is_meant = |title: &&String| title.to_lowercase() == wanted.to_lowercase();
            let meant: Vec<String> = table.columns().iter().filter(is_meant).cloned().collect();
            if let [only] = meant.as_slice() {
                table.rename(only, wanted);
            }
        }
    }
}

fn one(
    source: &SourceText,
    files: &mut Files<'_>,
    written: &Spanned<written::Axis>,
    columns: &BTreeSet<String>,
    doubts: &mut Vec<String>,
) -> Result<Axis, JobFileError> {
    let axis = written.get_ref();
    let values = match (&axis.values, &axis.range, &axis.files, &axis.table) {
        (Some(values), None, None, None) => list(source, values.get_ref())?,
        (None, Some(range), None, None) => {
            let written::Range { start, end, step } = *range.get_ref();
            Values::Range { start, end, step }
        }
        (None, None, Some(patterns), None) => {
            Values::Files(files.matching("axis.files", patterns, AXIS_VALUES_MAX)?)
        }
        (None, None, None, Some(table)) => {
            let path = files.resolve(table)?;
            let wrong =
                |error| source.error(table.span(), Problem::Table { path: path.clone(), error });
            let (table, doubtful) = table::read(&path, columns).map_err(wrong)?;
            doubts.extend(doubtful.iter().map(|doubt| format!("{}{doubt}", path.display())));
            Values::Table(table)
        }
        _ => {
            let choices = "`values`, `range`, `files` and `table`";
            return Err(source.error(written.span(), Problem::OneOf { key: "axis", choices }));
        }
    };
    if axis.name.is_none() && axis.table.is_none() {
        let problem = Problem::Missing { key: "axis", missing: "name" };
        return Err(source.error(written.span(), problem));
    }
    Ok(Axis { name: axis.name().to_owned(), values })
}

fn list(source: &SourceText, values: &[Spanned<Value>]) -> Result<Values, JobFileError> {
    values
        .iter()
        .map(|value| text(source, "axis.values", value))
        .collect::<Result<_, _>>()
        .map(Values::List)
}

/// A value as the text that programs get.
pub(super) fn text(
    source: &SourceText,
    key: &'static str,
    value: &Spanned<Value>,
) -> Result<String, JobFileError> {
    let found = match value.get_ref() {
        Value::String(text) => return Ok(text.clone()),
        Value::Integer(number) => return Ok(number.to_string()),
        Value::Boolean(truth) => return Ok(truth.to_string()),
        // As it was written: 1e-3 and 0.10 mean something to whoever wrote them so.
        Value::Float(_) => return Ok(source.slice(value.span()).to_owned()),
        Value::Datetime(_) => return Ok(source.slice(value.span()).to_owned()),
        Value::Array(_) => "an array",
        Value::Table(_) => "a table",
    };
    Err(source.error(value.span(), Problem::Value { key, found }))
}
