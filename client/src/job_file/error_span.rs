//! Maps a manifest validation error to the part of the job file that caused it.

use std::ops::Range;

use manyhands_core::job::manifest::dependency::DependencyError;
use manyhands_core::job::manifest::{ManifestError, StageError};
use toml::Spanned;

use super::inputs::relative;
use super::raw::{self, RawJob};

/// Returns the offending text's span, or `None` if no single key caused the error.
pub(super) fn span(raw: &RawJob, error: &ManifestError) -> Option<Range<usize>> {
    match error {
        ManifestError::TooManyUnits { .. } => raw.axis.first().map(Spanned::span),
        ManifestError::EmptyAxis { axis } => axis_span(raw, axis),
        // `private` applies to all inputs, so no single input is at fault.
        ManifestError::NoSecret { .. } => None,
        ManifestError::Variable { name } => raw.env.get(name).map(Spanned::span),
        ManifestError::Profile { .. } => raw.profile.as_ref().map(Spanned::span),
        ManifestError::Dependency(DependencyError::Confidence) => {
            raw.confidence.as_ref().map(Spanned::span)
        }
        ManifestError::Dependency(_) => {
            raw.dependent_inputs().first().map(|(input, _)| input.span())
        }
        ManifestError::Stage(StageError::StopOutput(_) | StageError::StopWithConfidence) => {
            raw.stop.as_ref().map(Spanned::span)
        }
        ManifestError::Stage(StageError::NoSuchInput(pattern)) => {
            raw.args.iter().find(|arg| arg.get_ref().contains(pattern)).map(Spanned::span)
        }
        ManifestError::Stage(StageError::Unsupported(_)) if raw.command.is_some() => {
            raw.command.as_ref().map(Spanned::span)
        }
        ManifestError::Stage(_) => field_span(raw, "input"),
        ManifestError::Policy(error) => policy_span(raw, error.field),
        ManifestError::OutOfBounds { field, .. } => field_span(raw, field),
        ManifestError::Twice { field, name } => duplicate_span(raw, field, name),
        ManifestError::TooLong { field, .. }
        | ManifestError::Empty { field }
        | ManifestError::Control { field }
        | ManifestError::TooMany { field, .. }
        | ManifestError::UnknownAxis { field, .. }
        | ManifestError::NoFiles { field, .. }
        | ManifestError::Template { field, .. }
        | ManifestError::Path { field, .. } => field_span(raw, field),
    }
}

/// The span of a manifest field, such as `name`, `args[3]` or `axis "p"`.
fn field_span(raw: &RawJob, field: &str) -> Option<Range<usize>> {
    let (name, rest) = field.split_at(field.find(['[', ' ', '.']).unwrap_or(field.len()));
    let index = rest.trim_matches(['[', ']']);
    match name {
        "name" => Some(raw.name.span()),
        "description" => raw.description.as_ref().map(Spanned::span),
        "app" if rest == ".module_bytes" => Some(raw.module.span()),
        "app" => raw.memory.as_ref().map(Spanned::span),
        "cores" => raw.cores.as_ref().map(Spanned::span),
        "args" if raw.command.is_some() => raw.command.as_ref().map(Spanned::span),
        "args" => raw.args.get(index.parse().unwrap_or(0_usize)).map(Spanned::span),
        "env" => raw.env.get(rest.trim_start_matches('.')).map(Spanned::span),
        _ if field == "private inputs" => raw.input.first().map(Spanned::span),
        _ if matches!(field, "columns" | "a column's name") => {
            raw.axis.iter().find(|axis| axis.get_ref().table.is_some()).map(Spanned::span)
        }
        "inputs" => {
            let has_path = |input: &&Spanned<raw::Input>| {
                let path = input.get_ref().path.as_ref();
                path.is_some_and(|path| format!("{:?}", relative("/in/", path.get_ref())) == index)
            };
            raw.input.iter().find(has_path).or_else(|| raw.input.first()).map(Spanned::span)
        }
        "input" => raw.dependent_inputs().first().map(|(input, _)| input.span()),
        "outputs" => raw.outputs.first().map(Spanned::span),
        "stop" => raw.stop.as_ref().map(Spanned::span),
        "stdin" => raw.stdin.as_ref().map(Spanned::span),
        "axis" => axis_span(raw, rest.trim().trim_matches('"')),
        _ if matches!(field, "axes" | "an axis name") => raw.axis.first().map(Spanned::span),
        _ => None,
    }
}

fn axis_span(raw: &RawJob, name: &str) -> Option<Range<usize>> {
    let axis = raw.axis.iter().find(|axis| axis.get_ref().name() == name)?;
    Some(axis.span())
}

/// The span of the last entry with a duplicate name.
fn duplicate_span(raw: &RawJob, field: &str, name: &str) -> Option<Range<usize>> {
    match field {
        "axes" => {
            let has_name = |axis: &&Spanned<raw::Axis>| axis.get_ref().name() == name;
            raw.axis.iter().rfind(has_name).or_else(|| raw.axis.last()).map(Spanned::span)
        }
        "inputs" => {
            let has_name = |input: &&Spanned<raw::Input>| {
                let path = input.get_ref().path.as_ref();
                path.is_some_and(|path| relative("/in/", path.get_ref()) == name)
            };
            raw.input.iter().rfind(has_name).or_else(|| raw.input.last()).map(Spanned::span)
        }
        "outputs" => {
            let has_name = |output: &&Spanned<String>| relative("/out/", output.get_ref()) == name;
            raw.outputs.iter().rfind(has_name).map(Spanned::span)
        }
        _ => None,
    }
}

fn policy_span(raw: &RawJob, field: &str) -> Option<Range<usize>> {
    let limits = &raw.limits;
    let text = |value: &Option<Spanned<String>>| value.as_ref().map(Spanned::span);
    match field {
        "quorum" => raw.quorum.size.as_ref().map(Spanned::span),
        "replicas_max" => {
            let replicas = raw.quorum.replicas.as_ref().or(raw.quorum.size.as_ref());
            replicas.map(Spanned::span)
        }
        "deadline_ms" => text(&limits.deadline),
        "lease_ms" => text(&limits.lease).or_else(|| text(&limits.deadline)),
        "cpu_ms_max" => text(&limits.cpu),
        "output_bytes_max" => text(&limits.output),
        "log_bytes_max" => text(&limits.log),
        _ => None,
    }
}
