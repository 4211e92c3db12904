//! Reduces a unit's failure to a cause that other units can share.

use super::printable::printable;
use crate::base::text::sanitise;
use crate::unit::FailReason;
use crate::unit::logs::Logs;

/// The longest line that a cause quotes.
pub(super) const LINE_CHARS_MAX: usize = 240;

/// The beginnings of lines that runtimes print after the error itself: those of R, Java, Rust,
/// Fortran and the shell.
const EPILOGUES: [&str; 14] = [
    "Execution halted",
    "Calls: ",
    "In addition: ",
    "at ",
    "... ",
    "note: run with",
    "Error termination",
    "Backtrace",
    "#",
    "STOP ",
    "ERROR STOP ",
    "Fortran STOP",
    "IEEE arithmetic exceptions",
    "Aborted",
];

/// What kind of remedy a failure has. Causes are listed in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CauseKind {
    /// The program failed, or no result could be verified.
    Program,
    /// It reached its limit of memory.
    Memory,
    /// It reached its limit of CPU time.
    CpuTime,
    /// It never ran, because a unit that it reads failed.
    Input,
}

/// Why a unit failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    /// The kind of remedy.
    pub kind: CauseKind,
    /// What happened, such as `the program exited with code 3`.
    pub headline: String,
    /// The line that says most about it. It may be empty.
    pub detail: String,
}

impl Cause {
    /// The cause of a failure. If the worker sends no logs, `reason` has a part of them.
    #[must_use]
    pub fn new(reason: &FailReason, logs: Option<&Logs>) -> Self {
        let text = reason.to_string();
        let (first, rest) = text.split_once("; ").unwrap_or((&text, ""));
        let (stderr, stdout) = logs.map_or(("", ""), |it| (&it.stderr, &it.stdout));
        let quoted = rest.strip_prefix("standard error: ").unwrap_or_default();
        let stack = if rest.starts_with("in ") { rest } else { "" };
        let printed = [stderr, quoted, stack, stdout].into_iter().find_map(last_line);
        let is_memory = text.contains("refused at the memory limit") || first.contains("of memory");
        let (kind, headline, detail) = match reason {
            FailReason::Input { .. } => {
                (CauseKind::Input, "an input from another unit is missing", Some(&*text))
            }
            FailReason::App { .. } if is_memory => {
                (CauseKind::Memory, "the program ran out of memory", printed)
            }
            FailReason::App { .. } => (CauseKind::Program, first, printed),
            FailReason::Limit { .. } if text.contains("CPU time") => {
                (CauseKind::CpuTime, "the program ran out of CPU time", printed)
            }
            FailReason::Limit { .. } => (CauseKind::Program, first, None),
            FailReason::TooManyTries { message, .. } => {
                (CauseKind::Program, "too few hosts could finish it", last_line(message))
            }
            FailReason::NoAgreement { .. } | FailReason::Mismatch { .. } => {
                (CauseKind::Program, "hosts got different results", Some(&*text))
            }
        };
        let line =
            |text: &str| sanitise(&printable(text).replace(['\n', '\t'], " "), LINE_CHARS_MAX);
        Self { kind, headline: line(headline), detail: line(detail.unwrap_or_default()) }
    }

    /// The detail without what differs between units: numbers, and the `values` of its parameters.
    /// For a limit or an input, the detail does not matter at all.
    pub(super) fn pattern<'a>(&self, values: impl Iterator<Item = &'a str>) -> String {
        if self.kind != CauseKind::Program {
            return String::new();
        }
        let is_name = |value: &&str| value.len() > 2 && value.contains(char::is_alphabetic);
        let text =
            values.filter(is_name).fold(self.detail.clone(), |it, name| it.replace(name, "0"));
        // A short word may be a value too.
        let words = text.split(|it: char| !it.is_alphanumeric()).filter(|it| it.len() > 2);
        let is_number = |it: &str| it.contains(char::is_numeric) || ["nan", "inf"].contains(&it);
        words.filter(|it| !is_number(it)).collect::<Vec<_>>().join(" ")
    }
}

/// The last line of a log that says something.
#[must_use]
pub fn last_line(log: &str) -> Option<&str> {
    // A progress bar redraws its line after a carriage return.
    let lines = || log.rsplit(['\n', '\r']).map(str::trim).filter(|line| !line.is_empty());
    let is_epilogue = |line: &&str| EPILOGUES.iter().any(|it| line.starts_with(it));
    lines().find(|line| !is_epilogue(line)).or_else(|| lines().next())
}
