//! Likely causes of a failed run. Only `check` shows them: what workers report does not change.

use manyhands_worker::sandbox::{AppErrorKind, Outcome, RunReport, Trap};

use super::format::safe;
use super::scratch::FOLDERS;
use crate::failure::Failure;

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
    (trap(run) == Some(Trap::Unreachable) && !is_finding).then(|| safe(text))
}

pub(super) fn trap_hint(run: &RunReport) -> Option<&'static str> {
    (trap(run) == Some(Trap::MemoryOutOfBounds)).then_some(
        "a stack overflow looks like this: link with `-Wl,-z,stack-size=BYTES` for a larger stack. \
         Otherwise `manyhands cc --sanitize` may find the place",
    )
}

/// A hint if one of `outputs` has the name of a folder of the sandbox.
pub(super) fn collision_hint(outputs: &[String]) -> Option<String> {
    let name = outputs.iter().find(|name| *name == "dev" || FOLDERS.contains(&name.as_str()))?;
    Some(format!(
        "`outputs` names `{name}`, but the program's working folder already has a folder `{name}`, \
         also in the native run: give the file another name"
    ))
}

/// A failure with those of `hints` that are present, one a line.
pub(super) fn failure<const N: usize>(message: String, hints: [Option<&str>; N]) -> Failure {
    let hints: Vec<&str> = hints.into_iter().flatten().collect();
    let failure = Failure::failed(message);
    if hints.is_empty() { failure } else { failure.hint(hints.join("\n      ")) }
}
