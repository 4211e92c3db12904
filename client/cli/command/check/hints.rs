//! Hints about why a run failed. Only `check` shows them; they do not affect workers' reports.

use std::path::Path;

use manyhands_console::failure::Failure;
use manyhands_worker::sandbox::{AppErrorKind, Outcome, RunReport, Trap};

use super::format::sanitise;
use super::scratch::is_folder_name;

/// The number of files that a hint names.
const FILES_SHOWN: usize = 5;

fn trap(run: &RunReport) -> Option<Trap> {
    let Outcome::AppError(error) = &run.outcome else { return None };
    let AppErrorKind::Trap(trap) = error.kind else { return None };
    Some(trap)
}

/// The message with which the C library of `manyhands cc` ended the run. The library traps right
/// after writing it, so it ends the log, possibly after an unfinished line of the program.
pub(super) fn fatal_message(run: &RunReport) -> Option<String> {
    let (_, text) = run.log.lines().next_back()?.split_once("manyhands: ")?;
    let is_finding = ["stub: ", "sanitizer: ", "memory: "].iter().any(|it| text.starts_with(it));
    (trap(run) == Some(Trap::Unreachable) && !is_finding).then(|| sanitise(text))
}

pub(super) fn trap_hint(run: &RunReport) -> Option<&'static str> {
    if fatal_message(run).is_some_and(|it| it.starts_with("no memory is left for the arguments")) {
        return Some(
            "the program's static arrays fill its memory; set `memory` in the job file to more \
             than the peak shown above",
        );
    }
    (trap(run) == Some(Trap::MemoryOutOfBounds)).then_some(
        "this may be a stack overflow: link with `-Wl,-z,stack-size=BYTES` for a larger stack. \
         Otherwise, `manyhands cc --sanitize` may locate the fault",
    )
}

/// A hint if a program failed without a `log`, but wrote `files`.
pub(super) fn files_hint(log: &str, files: &[String]) -> Option<String> {
    let more = if files.len() > FILES_SHOWN { " and more" } else { "" };
    (log.is_empty() && !files.is_empty()).then(|| {
        format!(
            "the program wrote `{}`{more}, but a failed unit returns no files. If the cause is \
             there, have the program write it to `/dev/stderr`",
            sanitise(&files[..files.len().min(FILES_SHOWN)].join("`, `"))
        )
    })
}

/// A hint if one of `outputs` has the name of a folder of the sandbox.
pub(super) fn collision_hint(outputs: &[String]) -> Option<String> {
    let name = outputs.iter().find(|name| is_folder_name(name))?;
    Some(format!(
        "`outputs` lists `{name}`, but the program's working folder already has a subfolder of \
         that name; give the output another name"
    ))
}

/// A hint if one of `outputs` is in a folder that is neither there at the start nor has any of the
/// `files` that the program got or wrote.
pub(super) fn folder_hint(outputs: &[String], files: &[&String]) -> Option<String> {
    let folders =
        outputs.iter().filter_map(|it| it.split(['*', '?', '{']).next()?.rsplit_once('/'));
    let is_there = |folder: &str| {
        is_folder_name(folder) || files.iter().any(|it| Path::new(it).starts_with(folder))
    };
    let folder = sanitise(folders.map(|(folder, _)| folder).find(|it| !is_there(it))?);
    Some(format!(
        "the program starts without the folder `{folder}`. If it does not create that itself, add \
         any small file to `input`, with `path = \"{folder}/placeholder\"`"
    ))
}

/// Builds a failure with the given hints, one on each line.
pub(super) fn failure<'a>(
    message: String,
    hints: impl IntoIterator<Item = Option<&'a str>>,
) -> Failure {
    let hints: Vec<&str> = hints.into_iter().flatten().collect();
    let failure = Failure::failed(message);
    if hints.is_empty() { failure } else { failure.hint(hints.join("\n      ")) }
}
