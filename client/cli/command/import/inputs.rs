//! Finds the files for the logical names of an input template.

use std::path::{Path, PathBuf};

use glob::Pattern;
use manyhands_console::failure::Failure;

use super::template::Template;

/// A logical name and its files.
#[derive(Debug)]
pub(super) struct Input {
    pub(super) name: String,
    pub(super) files: Files,
}

/// The files of an input.
#[derive(Debug)]
pub(super) enum Files {
    /// One for all units.
    Shared(PathBuf),
    /// One for each unit, sorted, with a pattern that matches exactly those if there is one.
    PerUnit(Vec<PathBuf>, Option<String>),
}

/// `given` are the user's choices, which come before what `folder` suggests.
pub(super) fn find(
    template: &Template,
    folder: &Path,
    given: &[(String, PathBuf)],
) -> Result<Vec<Input>, Failure> {
    let files = template.inputs().map_err(Failure::bad_input)?;
    if let Some((name, _)) = given.iter().find(|(name, _)| files.iter().all(|it| it.0 != name)) {
        return Err(Failure::bad_input(format!("the input template has no logical name `{name}`")));
    }
    let (mut inputs, mut unknown) = (Vec::new(), Vec::new());
    for (name, info) in files {
        let constant = info.and_then(|it| it.get("physical_name")).map(|it| folder.join(it));
        let chosen = given.iter().find(|it| it.0 == name).map(|it| it.1.clone()).or(constant);
        let files = match &chosen {
            Some(path) => Some(at(path).ok_or_else(|| no_file(name, path))?),
            None => at(&folder.join(name))
                .or_else(|| matching(folder, &format!("*/{}", Pattern::escape(name)))),
        };
        match files {
            Some(files) => inputs.push(Input { name: name.to_owned(), files }),
            None => unknown.push(name),
        }
    }
    match unknown[..] {
        [] => {}
        [name] => {
            let files = remaining(folder, &inputs).ok_or_else(|| no_file(name, folder))?;
            inputs.push(Input { name: name.to_owned(), files });
        }
        _ => {
            let message = format!("cannot tell which files are `{}`", unknown.join("`, `"));
            return Err(Failure::bad_input(message).hint(
                "give each unit a subfolder whose files have these names, or use `--input \
                 NAME=PATH` for all but one",
            ));
        }
    }
    Ok(inputs)
}

fn no_file(name: &str, path: &Path) -> Failure {
    Failure::bad_input(format!("there is no file for `{name}` at {}", path.display()))
}

/// The file at `path`, or the files in that folder.
fn at(path: &Path) -> Option<Files> {
    if path.is_file() { Some(Files::Shared(path.to_owned())) } else { matching(path, "*") }
}

fn matching(folder: &Path, pattern: &str) -> Option<Files> {
    let pattern = format!("{}/{pattern}", Pattern::escape(folder.to_str()?.trim_end_matches('/')));
    let options = glob::MatchOptions { require_literal_leading_dot: true, ..Default::default() };
    let paths = glob::glob_with(&pattern, options).ok()?.flatten().filter(|it| it.is_file());
    let (by_products, paths): (Vec<_>, Vec<_>) = paths.partition(|it| is_from_staging(it));
    let pattern = by_products.is_empty().then_some(pattern);
    (!paths.is_empty()).then_some(Files::PerUnit(paths, pattern))
}

/// Whether BOINC's `stage_file` wrote this beside another file: its checksum, or a compressed copy.
fn is_from_staging(path: &Path) -> bool {
    path.extension().is_some_and(|it| it == "md5" || it == "gz")
        && path.with_extension("").is_file()
}

/// The files in `folder` that are no other input.
fn remaining(folder: &Path, inputs: &[Input]) -> Option<Files> {
    let Files::PerUnit(mut paths, pattern) = matching(folder, "*")? else { return None };
    let count = paths.len();
    for Input { files, .. } in inputs {
        if let Files::Shared(shared) = files {
            let real = shared.canonicalize().ok();
            paths.retain(|it| {
                it.file_name() != shared.file_name() || it.canonicalize().ok() != real
            });
        }
    }
    let pattern = pattern.filter(|_| paths.len() == count);
    (!paths.is_empty()).then_some(Files::PerUnit(paths, pattern))
}
