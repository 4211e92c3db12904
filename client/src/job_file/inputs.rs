//! Converts the `input`, `stdin` and `outputs` keys into their manifest form.

use manyhands_core::base::limits::INPUTS_MAX;
use manyhands_core::job::manifest::{Artefact, Input, Source};
use toml::Spanned;

use super::error::{JobFileError, Problem};
use super::files::Files;
use super::raw;
use super::source::SourceText;
use super::workflow_error::WorkflowError;

/// The keys of which an `[[input]]` must have exactly one.
pub(super) const CHOICES: &str =
    "`file`, `files` and `axis`, or in a workflow `stage`, `job` and `previous`";

/// Returns the inputs that are local files, in job file order. Glob matches are sorted by path.
pub(super) fn inputs(
    source: &SourceText,
    files: &mut Files<'_>,
    raw: &[Spanned<raw::Input>],
) -> Result<Vec<Input>, JobFileError> {
    let mut inputs = Vec::new();
    for input in raw.iter().filter(|input| !input.get_ref().is_dependent()) {
        inputs.extend(expand(source, files, input)?);
    }
    Ok(inputs)
}

/// Expands one `[[input]]` table. With `files`, each match becomes an input.
fn expand(
    source: &SourceText,
    files: &mut Files<'_>,
    raw: &Spanned<raw::Input>,
) -> Result<Vec<Input>, JobFileError> {
    let fail = |problem| source.error(raw.span(), problem);
    let input = raw.get_ref();
    let path = input.path.as_ref().map(|path| relative("/in/", path.get_ref()));
    if input.optional && input.axis.is_none() {
        let error = WorkflowError::Misplaced { key: "optional", place: "with `file` or `files`" };
        return Err(fail(error.into()));
    }
    match (&input.file, &input.files, &input.axis) {
        (Some(file), None, None) => {
            let artefact = files.file("input.file", file)?;
            let path = path.unwrap_or_else(|| artefact.name.clone());
            Ok(vec![Input { path, source: Source::Fixed(artefact) }])
        }
        (None, Some(patterns), None) => {
            let artefacts = files.matching("input.files", patterns, INPUTS_MAX)?;
            let input_path = |artefact: &str| match &path {
                Some(folder) => format!("{folder}/{artefact}"),
                None => artefact.to_owned(),
            };
            let input = |artefact: Artefact| Input {
                path: input_path(&artefact.name),
                source: Source::Fixed(artefact),
            };
            Ok(artefacts.into_iter().map(input).collect())
        }
        (None, None, Some(axis)) => {
            // Each unit gets a different file, so the path cannot default to the file name.
            let Some(path) = path else {
                return Err(fail(Problem::Missing { key: "input", missing: "path" }));
            };
            Ok(vec![Input { path, source: Source::Axis(axis.get_ref().clone()) }])
        }
        _ => Err(fail(Problem::OneOf { key: "input", choices: CHOICES })),
    }
}

/// Strips `./` and `folder`, such as `/in/`, from a path. Manifests store relative paths, but a job
/// file may use the paths that the program sees.
pub(super) fn relative(folder: &str, path: &str) -> String {
    let path = path.strip_prefix("./").unwrap_or(path);
    path.strip_prefix(folder).unwrap_or(path).to_owned()
}

/// Converts an entry of `outputs` into its manifest form. A trailing slash selects a folder.
pub(super) fn output_pattern(path: &str) -> String {
    let path = relative("/out/", path);
    match path.strip_suffix('/') {
        Some(folder) => format!("{folder}/**"),
        None => path,
    }
}

/// Returns the output patterns. `stdout` is omitted, because it is always an output.
pub(super) fn outputs(raw: &[Spanned<String>]) -> Vec<String> {
    let files = raw.iter().map(Spanned::get_ref).filter(|path| *path != "stdout");
    files.map(|path| output_pattern(path)).collect()
}

/// The standard input, unless it comes from another unit.
pub(super) fn stdin(
    source: &SourceText,
    files: &mut Files<'_>,
    raw: &Spanned<raw::Stdin>,
) -> Result<Option<Source>, JobFileError> {
    let stdin = raw.get_ref();
    if raw::Input::from(stdin.clone()).is_dependent() {
        return Ok(None);
    }
    match (&stdin.file, &stdin.axis) {
        (Some(file), None) => files.file("stdin.file", file).map(Source::Fixed).map(Some),
        (None, Some(axis)) => Ok(Some(Source::Axis(axis.get_ref().clone()))),
        _ => {
            let problem = Problem::OneOf { key: "stdin", choices: "`file` and `axis`" };
            Err(source.error(raw.span(), problem))
        }
    }
}
