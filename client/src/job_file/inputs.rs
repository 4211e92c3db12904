//! Inputs and standard input: from what was written to paths and blobs.

use manyhands_core::base::limits::INPUTS_MAX;
use manyhands_core::job::manifest::{Input, Source};
use toml::Spanned;

use super::error::{JobFileError, Problem};
use super::files::Files;
use super::source::SourceText;
use super::written;

/// The keys of which an `[[input]]` has one.
pub(super) const CHOICES: &str =
    "`file`, `files` and `axis`, or in a workflow `stage`, `job` and `previous`";

/// The inputs that are files, in the order they were written, globs in the order of paths.
pub(super) fn inputs(
    source: &SourceText,
    files: &mut Files<'_>,
    written: &[Spanned<written::Input>],
) -> Result<Vec<Input>, JobFileError> {
    let mut inputs = Vec::new();
    for input in written.iter().filter(|input| !input.get_ref().is_dependent()) {
        inputs.extend(one(source, files, input)?);
    }
    Ok(inputs)
}

/// What one `[[input]]` stands for: one input, or one for each file that matches.
fn one(
    source: &SourceText,
    files: &mut Files<'_>,
    written: &Spanned<written::Input>,
) -> Result<Vec<Input>, JobFileError> {
    let fail = |problem| source.error(written.span(), problem);
    let input = written.get_ref();
    let path = input.path.as_ref().map(|path| below("/in/", path.get_ref()));
    match (&input.file, &input.files, &input.axis) {
        (Some(file), None, None) => {
            let artefact = files.one("input.file", file)?;
            let path = path.unwrap_or_else(|| artefact.name.clone());
            Ok(vec![Input { path, source: Source::Fixed(artefact) }])
        }
        (None, Some(patterns), None) => {
            let found = files.matching("input.files", patterns, INPUTS_MAX)?;
            let placed = |artefact: &str| match &path {
                Some(folder) => format!("{folder}/{artefact}"),
                None => artefact.to_owned(),
            };
            let input = |artefact: manyhands_core::job::manifest::Artefact| Input {
                path: placed(&artefact.name),
                source: Source::Fixed(artefact),
            };
            Ok(found.into_iter().map(input).collect())
        }
        (None, None, Some(axis)) => {
            // Each unit has another file there, so no file's own name can be the path.
            let Some(path) = path else {
                return Err(fail(Problem::Missing { key: "input", missing: "path" }));
            };
            Ok(vec![Input { path, source: Source::Axis(axis.get_ref().clone()) }])
        }
        _ => Err(fail(Problem::OneOf { key: "input", choices: CHOICES })),
    }
}

/// A path as manifests have it, relative to the folder that programs see it in. People may write it
/// as their program does.
pub(super) fn below(folder: &str, path: &str) -> String {
    let path = path.strip_prefix("./").unwrap_or(path);
    path.strip_prefix(folder).unwrap_or(path).to_owned()
}

/// What of a program's files is kept, as manifests have it: a folder by its name or with a slash behind it.
fn kept(path: &str) -> String {
    let path = below("/out/", path);
    match path.strip_suffix('/') {
        Some(folder) => format!("{folder}/**"),
        None => path,
    }
}

/// All that is kept. Standard output always is, so that naming it changes nothing.
pub(super) fn outputs(written: &[Spanned<String>]) -> Vec<String> {
    let files = written.iter().map(Spanned::get_ref).filter(|path| *path != "stdout");
    files.map(|path| kept(path)).collect()
}

/// The standard input, unless it comes from another unit.
pub(super) fn stdin(
    source: &SourceText,
    files: &mut Files<'_>,
    written: &Spanned<written::Stdin>,
) -> Result<Option<Source>, JobFileError> {
    let stdin = written.get_ref();
    if written::Input::from(stdin.clone()).is_dependent() {
        return Ok(None);
    }
    match (&stdin.file, &stdin.axis) {
        (Some(file), None) => files.one("stdin.file", file).map(Source::Fixed).map(Some),
        (None, Some(axis)) => Ok(Some(Source::Axis(axis.get_ref().clone()))),
        _ => {
            let problem = Problem::OneOf { key: "stdin", choices: "`file` and `axis`" };
            Err(source.error(written.span(), problem))
        }
    }
}
