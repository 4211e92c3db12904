//! Signs that a program may not give its native result, even though it ran to its end.

use std::collections::BTreeSet;

use manyhands_core::base::size::Size;
use manyhands_worker::sandbox::Diagnostics;
use serde::Serialize;

use crate::failure::Failure;
use crate::terminal::{Style, Terminal, plain};

const MEMORY: &str = "memory";
const SANITIZER: &str = "sanitizer";
const STUB: &str = "stub";

/// The distinct findings of all units that ran.
#[derive(Debug, Default, Serialize)]
pub(super) struct Findings {
    findings: Vec<Finding>,
    /// Whether a unit had more findings than the sandbox records.
    findings_truncated: bool,
    /// The lines of the log that the findings replace.
    #[serde(skip)]
    log_lines: BTreeSet<String>,
}

#[derive(Debug, Serialize)]
struct Finding {
    /// `stub`, `sanitizer`, `memory` or `file`.
    kind: &'static str,
    text: String,
    /// The first unit that had it.
    unit: u32,
}

impl Findings {
    /// Adds what a run of `unit` with a limit of `memory_bytes` recorded.
    pub(super) fn add(&mut self, unit: u32, diagnostics: &Diagnostics, memory_bytes: u64) {
        let refusal = diagnostics.hit_memory_limit.then(|| {
            let limit = Size(memory_bytes);
            let advice = if memory_bytes < manyhands_worker::sandbox::MEMORY_BYTES_MAX {
                "raise `memory` in the job file"
            } else {
                "`memory` cannot be raised further, so make the units smaller"
            };
            (MEMORY, format!("an allocation was refused at the limit of {limit}: {advice}"))
        });
        let denial = diagnostics.denied_file.as_ref().map(|name| {
            let advice = "`profile = 3` in the job file gives the program a working folder";
            ("file", format!("cannot create `{name}` outside /out and /tmp: {advice}"))
        });
        let messages = diagnostics.messages.iter();
        self.log_lines
            .extend(messages.clone().map(|it| format!("manyhands: {}: {}\n", it.kind, it.text)));
        // The C library reports a refusal too, but does not know the limit.
        let messages = messages.filter(|it| it.kind != MEMORY || !diagnostics.hit_memory_limit);
        let messages = messages.map(|it| (it.kind, it.text.clone()));
        for (kind, text) in messages.chain(refusal).chain(denial) {
            if !self.findings.iter().any(|known| known.kind == kind && known.text == text) {
                self.findings.push(Finding { kind, text, unit });
            }
        }
        self.findings_truncated |= diagnostics.is_truncated;
    }

    pub(super) fn len(&self) -> usize {
        self.findings.len()
    }

    pub(super) fn has_stub(&self) -> bool {
        self.findings.iter().any(|finding| finding.kind == STUB)
    }

    /// Removes from a log the lines that are shown as findings.
    pub(super) fn strip_from(&self, log: &str) -> String {
        self.log_lines.iter().fold(log.to_owned(), |log, line| log.replace(line, ""))
    }

    /// Prints the findings, and names the unit of those that `shown_unit` did not have.
    pub(super) fn show(&self, terminal: Terminal, shown_unit: u32) -> Result<(), Failure> {
        let label = |name: &str| Style::Bad.paint(&format!("{name:<9}"), terminal);
        for Finding { kind, text, unit } in &self.findings {
            let (name, text) = match *kind {
                SANITIZER => (SANITIZER, plain(text)),
                STUB => ("warning", format!("stubbed call to {}", plain(text))),
                _ => ("warning", plain(text)),
            };
            let unit = if *unit == shown_unit { String::new() } else { format!(" (unit {unit})") };
            terminal.line(&format!("{} {text}{unit}", label(name)))?;
        }
        if self.findings_truncated {
            terminal.line(&format!("{} further findings were not recorded", label("warning")))?;
        }
        if self.has_stub() {
            terminal.note(
                "hint: `env = { MANYHANDS_STRICT = \"1\" }` makes any unit on the grid fail at a stubbed call",
            );
        }
        Ok(())
    }

    /// Fails if the sanitizer found anything.
    pub(super) fn verdict(&self) -> Result<(), Failure> {
        match self.findings.iter().filter(|finding| finding.kind == SANITIZER).count() {
            0 => Ok(()),
            1 => Err(Failure::failed("the sanitizer found a fault in the program")),
            count => {
                Err(Failure::failed(format!("the sanitizer found {count} faults in the program")))
            }
        }
    }
}
