//! The keys that say more about `outputs`: `optional`, `temporary` and `stop`.

use manyhands_core::job::manifest::output_pattern::{matches, may_overlap};
use manyhands_core::job::manifest::parameters::{placeholders, replace};
use manyhands_core::job::manifest::plan::Items;
use manyhands_core::job::manifest::{Draft, StageError, Stop};

use super::JobFileError;
use super::inputs::{output_pattern, outputs};
use super::job::Stage;
use super::raw::RawJob;
use super::source::SourceText;
use super::workflow_error::{WorkflowError, choices};

/// Whether two names, patterns or templates of outputs may mean the same file.
pub(super) fn may_be_same(a: &str, b: &str) -> bool {
    may_overlap(&replace(a, |_| Some("*")), &replace(b, |_| Some("*")))
}

pub(super) fn stop(raw: &RawJob) -> Stop {
    let Some(stop) = raw.stop.as_ref().map(toml::Spanned::get_ref) else { return Stop::default() };
    Stop { output: stop.output.as_deref().map(output_pattern), failures: stop.failures }
}

/// The entries of `outputs` that a unit need not write: those in `optional`, and that of `stop`.
pub(super) fn optional(raw: &RawJob) -> Vec<String> {
    let (listed, stop) = (outputs(&raw.optional), stop(raw).output);
    let is_optional =
        |entry: &String| listed.iter().chain(&stop).any(|it| it == entry || matches(it, entry));
    outputs(&raw.outputs).into_iter().filter(is_optional).collect()
}

/// Checks that each name in `optional` selects an entry of `outputs`, and that `stop` has a key.
pub(super) fn check(source: &SourceText, raw: &RawJob) -> Result<(), JobFileError> {
    let entries = outputs(&raw.outputs);
    for written in &raw.optional {
        let name = output_pattern(written.get_ref());
        if !entries.iter().any(|entry| *entry == name || matches(&name, entry)) {
            let known = choices(entries.iter().map(String::as_str));
            let problem = format!("is not an entry of `outputs`; those are: {known}");
            let error = StageError::Entry { key: "optional", name, problem };
            return Err(source.stage_error(written.span(), error));
        }
    }
    match raw.stop.as_ref().filter(|_| stop(raw).is_empty()) {
        Some(empty) => {
            let error = StageError::Unsupported("stop: set `output`, `failures` or both");
            Err(source.stage_error(empty.span(), error))
        }
        None => Ok(()),
    }
}

/// Warnings about braces in `outputs` that are not placeholders.
pub(super) fn warnings(draft: &Draft) -> impl Iterator<Item = String> {
    draft.outputs.iter().filter_map(|text| {
        let name = placeholders(text).find(|it| !draft.axes.iter().any(|axis| axis.defines(it)))?;
        Some(format!(
            "warning: outputs: no parameter is named {name:?}, so {text:?} keeps its braces"
        ))
    })
}

/// Checks that later units read each of a stage's temporary outputs, and that none decides an axis.
pub(super) fn check_temporary(
    source: &SourceText,
    (stage, raw): (&Stage, &RawJob),
    all: &[Stage],
) -> Result<(), JobFileError> {
    let (mut read, mut deciding) = (Vec::new(), Vec::new());
    for reader in all.iter().map(|it| &it.job) {
        let inputs = reader.manifest.dependencies().list().iter().filter(|it| !it.is_control);
        let inputs = inputs.filter(|it| it.source().unwrap_or(reader.digest) == stage.job.digest);
        read.extend(inputs.map(|it| it.output.as_str()));
        let fan_out = reader.manifest.plan().and_then(|plan| plan.fan_out.as_ref());
        let fan_out =
            fan_out.filter(|it| it.source == stage.job.digest && it.items != Items::Files);
        deciding.extend(fan_out.map(|it| it.output.as_str()));
    }
    read.sort_unstable();
    read.dedup();
    for (name, written) in stage.temporary.iter().zip(&raw.temporary) {
        if deciding.iter().any(|output| may_be_same(name, output)) {
            let problem = "gives another stage its units, so it has to be kept".to_owned();
            let error = StageError::Entry { key: "temporary", name: name.clone(), problem };
            return Err(source.stage_error(written.span(), error));
        }
        if !read.iter().any(|output| may_be_same(name, output)) {
            let error = WorkflowError::UnreadTemporary { name: name.clone(), read: choices(read) };
            return Err(source.error(written.span(), error.into()));
        }
    }
    Ok(())
}
