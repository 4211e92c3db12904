//! Reads an axis whose values another stage writes.

use std::collections::BTreeSet;

use manyhands_core::job::manifest::StageError;
use manyhands_core::job::manifest::parameters::is_same_name;
use manyhands_core::job::manifest::plan::{FanOut, Items};
use manyhands_core::unit::results::STDOUT;
use toml::Spanned;

use super::edition::Edition;
use super::inputs::output_pattern;
use super::job::Upstream;
use super::outputs::may_be_same;
use super::raw::{self, Patterns, RawJob};
use super::source::SourceText;
use super::workflow_error::choices;
use super::{JobFileError, Problem};

/// The stage's axis from another stage, if it has one.
pub(super) fn resolve(
    source: &SourceText,
    edition: Edition,
    raw: &RawJob,
    upstream: &Upstream<'_>,
) -> Result<Option<FanOut>, JobFileError> {
    if let Some(second) = raw.fan_outs().nth(1) {
        let error = StageError::Unsupported("axis: only one axis of a stage can have `stage`");
        return Err(source.stage_error(second.span(), error));
    }
    let Some(raw) = raw.fan_outs().next() else { return Ok(None) };
    let (axis, span) = (raw.get_ref(), raw.span());
    let Some(producer) = axis.stage.as_ref().and_then(|name| upstream.stage(name.get_ref())) else {
        return Ok(None);
    };
    let (output, items) = items(axis).map_err(|problem| source.error(span.clone(), problem))?;
    let (output, kept) = (output_pattern(output), &producer.manifest.draft().outputs);
    let refuse = |name: &str, problem| {
        let error = StageError::Entry { key: "axis", name: name.to_owned(), problem };
        Err(source.stage_error(span.clone(), error))
    };
    if (output != STDOUT || items == Items::Files)
        && !kept.iter().any(|it| may_be_same(it, &output))
    {
        let known = choices(kept.iter().map(String::as_str));
        return refuse(&output, format!("is not an output of {}; it has: {known}", producer.label));
    }
    let is_optional = producer.optional.iter().any(|it| may_be_same(it, &output));
    let is_taken = axis.columns.iter().flatten().any(|column| column == axis.name());
    let name =
        if is_taken && axis.name.is_none() { raw::OTHER_ROW } else { axis.name() }.to_owned();
    let has_natural_order = edition == Edition::Second && items == Items::Files;
    let fan_out =
        FanOut { name, source: producer.digest, output, items, is_optional, has_natural_order };
    let inherited = &producer.manifest.draft().axes;
    match fan_out.columns().iter().find(|name| inherited.iter().any(|axis| axis.defines(name))) {
        Some(name) => refuse(name, format!("is already a parameter of {}", producer.label)),
        None => Ok(Some(fan_out)),
    }
}

/// The output that has the values, and what they are.
fn items(axis: &raw::Axis) -> Result<(&str, Items), Problem> {
    let missing = |missing| Problem::Missing { key: "axis", missing };
    let choices = "`files` with one pattern, `lines` and `table`, since it has `stage`";
    let is_named = axis.name.is_some();
    match (axis.files.as_ref().map(Spanned::get_ref), &axis.lines, &axis.table, &axis.columns) {
        _ if axis.values.is_some() || axis.range.is_some() => {
            Err(Problem::OneOf { key: "axis", choices })
        }
        (Some(_), None, None, None) | (None, Some(_), None, None) if !is_named => {
            Err(missing("name"))
        }
        (Some(Patterns::One(pattern)), None, None, None) => Ok((pattern, Items::Files)),
        (None, Some(output), None, None) => Ok((output.get_ref(), Items::Lines)),
        (None, None, Some(output), Some(columns)) if !columns.is_empty() => {
            Ok((output.get_ref(), Items::Rows(columns.clone())))
        }
        (None, None, Some(_), _) => Err(missing("columns")),
        _ => Err(Problem::OneOf { key: "axis", choices }),
    }
}

/// Rewrites the inputs that read such an axis's files, which are outputs of the other stage.
pub(super) fn rewrite_inputs(raw: &mut RawJob) {
    let Some(axis) = raw.fan_outs().next().map(|axis| axis.get_ref().clone()) else { return };
    let names: BTreeSet<&str> = match &axis.columns {
        Some(columns) => columns.iter().map(String::as_str).collect(),
        None => BTreeSet::from([axis.name()]),
    };
    let rewrite = |column: &mut Option<Spanned<String>>, stage: &mut _, output: &mut _| {
        let is_decided =
            |it: &mut Spanned<String>| names.iter().any(|name| is_same_name(name, it.get_ref()));
        if let Some(column) = column.take_if(is_decided) {
            (*stage, *output) =
                (axis.stage.clone(), Some(Spanned::new(column.span(), format!("{{{column}}}"))));
        }
    };
    for input in raw.input.iter_mut().map(Spanned::get_mut).filter(|it| !it.is_dependent()) {
        rewrite(&mut input.axis, &mut input.stage, &mut input.output);
    }
    if let Some(stdin) = raw.stdin.as_mut().map(Spanned::get_mut) {
        rewrite(&mut stdin.axis, &mut stdin.stage, &mut stdin.output);
    }
}
