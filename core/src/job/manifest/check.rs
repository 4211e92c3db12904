//! The checks that turn a draft into a manifest.

use std::collections::BTreeSet;

use super::artefact::Source;
use super::axis::{Axis, Values};
use super::draft::Draft;
use super::error::{ManifestError, StageError};
use super::output_pattern::{STDOUT, may_overlap};
use super::parameters::replace;
use super::profile;
use super::stop::Stop;
use super::table::Table;
use super::template::{INPUT_PREFIX, Template};
use crate::base::limits::{
    ARG_BYTES_MAX, ARGS_MAX, AXES_MAX, AXIS_VALUE_BYTES_MAX, AXIS_VALUES_MAX, COLUMNS_MAX,
    DESCRIPTION_BYTES_MAX, ENV_MAX, INPUTS_MAX, MODULE_BYTES_MAX, NAME_BYTES_MAX, OUTPUTS_MAX,
    PRIVATE_INPUTS_MAX, UNITS_MAX,
};
use crate::base::path;
use crate::job::native::{CORES_MAX, IMAGE_BYTES_MAX, NATIVE_PROFILE};

/// Checks everything that does not depend on the axes.
pub(super) fn plain_fields(draft: &Draft) -> Result<(), ManifestError> {
    name("name", &draft.name)?;
    length("description", &draft.description, DESCRIPTION_BYTES_MAX)?;
    let app = &draft.app;
    let (program_bytes_max, reserved): (u64, &[&str]) =
        if app.kind.is_native() { (IMAGE_BYTES_MAX, &[]) } else { (MODULE_BYTES_MAX, &[STDOUT]) };
    bounds("app.module_bytes", app.module_bytes, 8, program_bytes_max)?;
    bounds("app.memory_bytes_max", app.memory_bytes_max, 65_536, app.kind.memory_bytes_max())?;
    count("args", draft.args.len(), ARGS_MAX)?;
    count("inputs", draft.inputs.len(), INPUTS_MAX)?;
    count("outputs", draft.outputs.len(), OUTPUTS_MAX - 1)?;
    paths("inputs", draft.inputs.iter().map(|input| input.path.as_str()), &[])?;
    paths("outputs", draft.outputs.iter().map(String::as_str), reserved)
}

/// Checks the keys that only a native job has, and those that it cannot have.
pub(super) fn native(draft: &Draft) -> Result<(), ManifestError> {
    let Some(app) = draft.app.kind.native() else { return Ok(()) };
    bounds("cores", app.cores.into(), 1, CORES_MAX.into())?;
    has_profile(draft, NATIVE_PROFILE, "a native command")?;
    let problem = if draft.args.is_empty() {
        "`command` is empty"
    } else if draft.policy.confidence.is_some() {
        "`confidence` cannot be used with `command`, because honest hosts may get different native \
         results; use `hosts` with a group that you trust, or `quorum.size`"
    } else if draft.policy.quorum > 1 && !app.is_pinned {
        "a native job with a quorum must pin its CPU level"
    } else {
        return Ok(());
    };
    Err(StageError::Unsupported(problem).into())
}

/// The coordinator signs the units of a deferred stage, and hosts accept no native job from it.
pub(super) fn is_not_native(draft: &Draft) -> Result<(), ManifestError> {
    let problem = "a stage with `command` cannot have or inherit an axis that another stage \
                   writes, because hosts run only native units that you have signed; submit it as \
                   its own job once the values are known";
    if draft.app.kind.is_native() { Err(StageError::Unsupported(problem).into()) } else { Ok(()) }
}

/// Checks the axes, and returns the number of units.
pub(crate) fn grid(axes: &[Axis]) -> Result<u32, ManifestError> {
    count("axes", axes.len(), AXES_MAX)?;
    let mut seen = BTreeSet::new();
    let mut units: u128 = 1;
    for axis in axes {
        name("an axis name", &axis.name)?;
        for title in std::iter::once(axis.name.as_str()).chain(columns(axis)) {
            if !seen.insert(title) {
                return Err(ManifestError::Twice { field: "axes", name: title.to_owned() });
            }
        }
        values(axis)?;
        units = units.saturating_mul(axis.values.count().into());
    }
    match u32::try_from(units) {
        Ok(units) if units <= UNITS_MAX => Ok(units),
        Ok(_) | Err(_) => Err(ManifestError::TooManyUnits { units, max: UNITS_MAX }),
    }
}

fn columns(axis: &Axis) -> impl Iterator<Item = &str> {
    let columns = match &axis.values {
        Values::Table(table) => table.columns(),
        Values::List(_) | Values::Range { .. } | Values::Files(_) => &[],
    };
    columns.iter().map(String::as_str)
}

/// The number of names that an unknown-axis error lists.
const NAMES_SHOWN: usize = 12;

/// Parses the arguments, and checks that the axes that they refer to exist.
pub(super) fn args(draft: &Draft) -> Result<Vec<Template>, ManifestError> {
    let lists_max = usize::from(draft.app.profile >= profile::PIPELINE);
    let args = draft.args.iter().enumerate();
    args.map(|(at, text)| parse(format!("args[{at}]"), text, &draft.axes, lists_max)).collect()
}

/// Parses and checks the environment variables.
pub(super) fn env(draft: &Draft) -> Result<Vec<(String, Template)>, ManifestError> {
    count("env", draft.env.len(), ENV_MAX)?;
    let read = |(name, text): (&String, &String)| {
        let field = format!("env.{name}");
        if name.is_empty() || name.contains(['=', '\0']) {
            return Err(ManifestError::Variable { name: name.clone() });
        }
        length(&field, name, NAME_BYTES_MAX)?;
        Ok((name.clone(), template(field, text, &draft.axes)?))
    };
    draft.env.iter().map(read).collect()
}

pub(super) fn template(
    field: String,
    text: &str,
    axes: &[Axis],
) -> Result<Template, ManifestError> {
    parse(field, text, axes, 0)
}

/// `lists_max` is the number of `{input:…}` placeholders that are allowed.
fn parse(
    field: String,
    text: &str,
    axes: &[Axis],
    lists_max: usize,
) -> Result<Template, ManifestError> {
    length(&field, text, ARG_BYTES_MAX)?;
    if text.contains('\0') {
        return Err(ManifestError::Control { field });
    }
    let template = match Template::parse(text) {
        Ok(template) => template,
        Err(source) => return Err(ManifestError::Template { field, source }),
    };
    let is_known = |name: &str| {
        axes.iter().any(|axis| axis.name == name || columns(axis).any(|column| column == name))
    };
    let (lists, unknown): (Vec<&str>, Vec<&str>) = template
        .axes()
        .filter(|name| !is_known(name))
        .partition(|name| lists_max > 0 && name.starts_with(INPUT_PREFIX));
    count(&format!("{field}: the list of `{{input:…}}` placeholders"), lists.len(), lists_max)?;
    let unknown = unknown.first().map(|name| (*name).to_owned());
    match unknown {
        Some(axis) => {
            let known = list_names(axes.iter().flat_map(Axis::titles));
            Err(ManifestError::UnknownAxis { field, axis, known })
        }
        None => Ok(template),
    }
}

/// Checks that the draft's sandbox profile supports all features that it uses.
pub(super) fn profile(draft: &Draft) -> Result<(), ManifestError> {
    if let Some(need) = profile::need(draft) {
        has_profile(draft, profile::WORKING_FOLDER, need)?;
    }
    match profile::has_table_files(draft) {
        true => has_profile(draft, profile::PIPELINE, "files in a table"),
        false => Ok(()),
    }
}

/// Checks that the draft has at least the profile that a feature needs.
pub(super) fn has_profile(
    draft: &Draft,
    needed: u32,
    need: &'static str,
) -> Result<(), ManifestError> {
    let profile = draft.app.profile;
    if profile < needed { Err(ManifestError::Profile { profile, need, needed }) } else { Ok(()) }
}

/// Checks the conditions that stop a job.
pub(super) fn stop(stop: &Stop, draft: &Draft) -> Result<(), ManifestError> {
    if stop.is_empty() {
        return Ok(());
    }
    has_profile(draft, profile::PIPELINE, "`stop`")?;
    if draft.policy.confidence.is_some() {
        return Err(StageError::StopWithConfidence.into());
    }
    if let Some(failures) = stop.failures {
        bounds("stop.failures", failures.into(), 1, UNITS_MAX.into())?;
    }
    let Some(output) = &stop.output else { return Ok(()) };
    paths("stop.output", [output.as_str()].into_iter(), &[])?;
    let is_kept = |it: &String| may_overlap(&wildcards(it, &draft.axes), output);
    match output == STDOUT || draft.outputs.iter().any(is_kept) {
        true => Ok(()),
        false => Err(StageError::StopOutput(output.clone()).into()),
    }
}

/// Replaces the placeholders for these axes by `*`.
pub(crate) fn wildcards(text: &str, axes: &[Axis]) -> String {
    replace(text, |name| axes.iter().any(|axis| axis.defines(name)).then_some("*")).into_owned()
}

/// Checks that every input and the standard input can be found for every unit.
pub(super) fn sources(draft: &Draft) -> Result<(), ManifestError> {
    for input in &draft.inputs {
        source(&format!("inputs[{:?}]", input.path), &input.source, &draft.axes)?;
    }
    draft.stdin.as_ref().map_or(Ok(()), |stdin| source("stdin", stdin, &draft.axes))
}

/// Checks that private inputs have a secret. A secret without them changes nothing.
pub(super) fn privacy(draft: &Draft) -> Result<(), ManifestError> {
    if draft.secret.is_some() {
        return private_count(draft.inputs.len());
    }
    let sources = draft.inputs.iter().map(|input| &input.source).chain(&draft.stdin);
    let fixed = sources.filter_map(|source| match source {
        Source::Fixed(artefact) => Some(artefact),
        Source::Axis(_) => None,
    });
    let axis_files = draft.axes.iter().flat_map(|axis| axis.values.files());
    match fixed.chain(axis_files).find(|artefact| artefact.salt.is_some()) {
        Some(artefact) => Err(ManifestError::NoSecret { name: artefact.name.clone() }),
        None => Ok(()),
    }
}

pub(super) fn source(field: &str, source: &Source, axes: &[Axis]) -> Result<(), ManifestError> {
    let name = match source {
        Source::Fixed(artefact) => return length(field, &artefact.name, NAME_BYTES_MAX * 2),
        Source::Axis(name) => name,
    };
    let (field, axis) = (field.to_owned(), name.clone());
    let has_name = |axis: &&Axis| axis.name == *name || columns(axis).any(|it| it == name);
    match axes.iter().find(has_name).map(|axis| &axis.values) {
        Some(Values::Files(_)) => Ok(()),
        Some(Values::Table(table)) if table.files().contains_key(name) => Ok(()),
        Some(Values::List(_) | Values::Range { .. } | Values::Table(_)) => {
            Err(ManifestError::NoFiles { field, axis })
        }
        None => {
            let known = list_names(axes.iter().flat_map(Axis::titles));
            Err(ManifestError::UnknownAxis { field, axis, known })
        }
    }
}

/// Limits the number of private inputs, because a lease carries the key of each.
pub(super) fn private_count(inputs: usize) -> Result<(), ManifestError> {
    count("private inputs", inputs, PRIVATE_INPUTS_MAX)
}

/// Lists the available names for an error message.
pub(crate) fn list_names<'a>(names: impl Iterator<Item = &'a str>) -> String {
    let names: Vec<String> = names
        .filter(|name| !name.is_empty())
        .take(NAMES_SHOWN)
        .map(|it| format!("{it:?}"))
        .collect();
    if names.is_empty() { "it has none".to_owned() } else { format!("it has {}", names.join(", ")) }
}

fn values(axis: &Axis) -> Result<(), ManifestError> {
    let field = format!("axis {:?}", axis.name);
    if axis.values.count() == 0 {
        return Err(ManifestError::EmptyAxis { axis: axis.name.clone() });
    }
    let texts: Box<dyn Iterator<Item = &str>> = match &axis.values {
        Values::List(texts) => {
            count(&field, texts.len(), AXIS_VALUES_MAX)?;
            Box::new(texts.iter().map(String::as_str))
        }
        Values::Files(artefacts) => {
            count(&field, artefacts.len(), AXIS_VALUES_MAX)?;
            Box::new(artefacts.iter().map(|artefact| artefact.name.as_str()))
        }
        Values::Table(table) => {
            titles(table)?;
            table_files(&field, table)?;
            Box::new(table.cells().split_terminator('\0'))
        }
        Values::Range { .. } => return Ok(()),
    };
    for text in texts {
        length(&field, text, AXIS_VALUE_BYTES_MAX)?;
        if text.contains('\0') {
            return Err(ManifestError::Control { field });
        }
    }
    Ok(())
}

fn titles(table: &Table) -> Result<(), ManifestError> {
    count("columns", table.columns().len(), COLUMNS_MAX)?;
    table.columns().iter().try_for_each(|column| name("a column's name", column))
}

/// Checks that every cell in a column of files is empty or names one of them.
fn table_files(field: &str, table: &Table) -> Result<(), ManifestError> {
    for (column, files) in table.files() {
        count(field, files.len(), AXIS_VALUES_MAX)?;
        let has_file =
            |row| table.cell(column, row) == Some("") || table.file(column, row).is_some();
        if !(0..table.count()).all(has_file) {
            return Err(ManifestError::NoFiles { field: field.to_owned(), axis: column.clone() });
        }
    }
    Ok(())
}

pub(super) fn paths<'a>(
    field: &'static str,
    all: impl Iterator<Item = &'a str>,
    reserved: &[&'a str],
) -> Result<(), ManifestError> {
    let mut seen: BTreeSet<&str> = reserved.iter().copied().collect();
    for entry in all {
        path::check(entry)
            .map_err(|source| ManifestError::Path { field: field.to_owned(), source })?;
        if !seen.insert(entry) {
            return Err(ManifestError::Twice { field, name: entry.to_owned() });
        }
    }
    Ok(())
}

fn name(field: &str, text: &str) -> Result<(), ManifestError> {
    if text.is_empty() {
        return Err(ManifestError::Empty { field: field.to_owned() });
    }
    if text.chars().any(char::is_control) {
        return Err(ManifestError::Control { field: field.to_owned() });
    }
    length(field, text, NAME_BYTES_MAX)
}

fn length(field: &str, text: &str, max: usize) -> Result<(), ManifestError> {
    if text.len() <= max {
        return Ok(());
    }
    Err(ManifestError::TooLong { field: field.to_owned(), bytes: text.len(), max })
}

fn count(field: &str, count: usize, max: usize) -> Result<(), ManifestError> {
    if count <= max {
        return Ok(());
    }
    Err(ManifestError::TooMany { field: field.to_owned(), count, max })
}

fn bounds(field: &'static str, value: u64, min: u64, max: u64) -> Result<(), ManifestError> {
    if (min..=max).contains(&value) {
        return Ok(());
    }
    Err(ManifestError::OutOfBounds { field, value, min, max })
}
