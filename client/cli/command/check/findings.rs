//! Collects *findings*: warnings that a completed run may differ from a native run.

use std::collections::BTreeSet;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, Terminal, plain};
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_worker::sandbox::Diagnostics;
use serde::Serialize;

pub(super) const HEAP: &str = "heap";
const MISSING: &str = "missing";
const MEMORY: &str = "memory";
const SANITIZER: &str = "sanitizer";
const STUB: &str = "stub";

/// How the reports of the calls that start a program begin.
const PROCESS_CALLS: [&str; 5] = ["system:", "popen:", "exec:", "fork:", "posix_spawn:"];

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
    /// `stub`, `sanitizer`, `memory`, `heap`, `file`, `missing`, `time` or `replicates`.
    kind: &'static str,
    text: String,
    /// The first unit that had it.
    unit: u32,
}

impl Findings {
    /// Adds the diagnostics of a run of `unit`, whose memory limit was `memory_bytes`.
    pub(super) fn add(&mut self, unit: u32, diagnostics: &Diagnostics, memory_bytes: u64) {
        let memory_finding = diagnostics.hit_memory_limit.then(|| {
            let limit = Size(memory_bytes);
            let advice = if memory_bytes < manyhands_worker::sandbox::MEMORY_BYTES_MAX {
                "raise `memory` in the job file"
            } else {
                "`memory` cannot be raised further, so make the units smaller"
            };
            (MEMORY, format!("an allocation failed at the memory limit of {limit}: {advice}"))
        });
        let file_finding = diagnostics.denied_file.as_ref().map(|name| {
            let advice = "set `profile = 3` in the job file to get a writable working folder";
            ("file", format!("cannot create `{name}` outside /out and /tmp: {advice}"))
        });
        let messages = diagnostics.messages.iter();
        self.log_lines
            .extend(messages.clone().map(|it| format!("manyhands: {}: {}\n", it.kind, it.text)));
        // The C library reports the failed allocation too, but does not know the limit.
        let messages = messages.filter(|it| it.kind != MEMORY || !diagnostics.hit_memory_limit);
        let messages = messages.map(|it| (it.kind, it.text.clone()));
        for (kind, text) in messages.chain(memory_finding).chain(file_finding) {
            self.add_once(Finding { kind, text, unit });
        }
        self.findings_truncated |= diagnostics.is_truncated;
    }

    fn add_once(&mut self, new: Finding) {
        if !self.findings.iter().any(|it| it.kind == new.kind && it.text == new.text) {
            self.findings.push(new);
        }
    }

    /// Adds the warnings about files that `unit` did not find.
    pub(super) fn add_missing(&mut self, unit: u32, warnings: Vec<String>) {
        warnings.into_iter().for_each(|text| self.add_once(Finding { kind: MISSING, text, unit }));
    }

    /// Adds a warning if `unit` took longer than the job allows.
    pub(super) fn add_cpu_time(&mut self, unit: u32, used_ms: u64, limit_ms: u64) {
        if used_ms > limit_ms {
            let limit = Span(limit_ms);
            let text = format!("on the grid the unit would fail, as `limits.cpu` is only {limit}");
            self.findings.push(Finding { kind: "time", text, unit });
        }
    }

    /// Adds the warning that the results of `unit` depend on the heap.
    pub(super) fn add_heap(&mut self, unit: u32, warning: Option<String>) {
        self.findings.extend(warning.map(|text| Finding { kind: HEAP, text, unit }));
    }

    /// Adds the warning that a replicate of `unit` has the same outputs.
    pub(super) fn add_replicates(&mut self, unit: u32, warning: Option<String>) {
        self.findings.extend(warning.map(|text| Finding { kind: "replicates", text, unit }));
    }

    pub(super) fn len(&self) -> usize {
        self.findings.len()
    }

    pub(super) fn has(&self, kind: &str) -> bool {
        self.findings.iter().any(|finding| finding.kind == kind)
    }

    pub(super) fn mentions(&self, text: &str) -> bool {
        self.findings.iter().any(|finding| finding.text.contains(text))
    }

    /// Points to a finding that could explain a difference from the native program.
    pub(super) fn cause_hint(&self) -> Option<&'static str> {
        let hints = [
            (MEMORY, "the refused allocation in the warnings above may cause the difference"),
            (MISSING, "the missing files in the warnings above may cause the difference"),
            (STUB, "the unsupported calls in the warnings above may cause the difference"),
            (HEAP, "the warning about the heap may explain the difference"),
        ];
        hints.into_iter().find_map(|(kind, hint)| self.has(kind).then_some(hint))
    }

    /// Removes from a log the lines that are shown as findings.
    pub(super) fn strip_from(&self, log: &str) -> String {
        self.log_lines.iter().fold(log.to_owned(), |log, line| log.replace(line, ""))
    }

    /// Prints the findings. A finding from a unit other than `shown_unit` includes its unit number.
    pub(super) fn show(&self, terminal: Terminal, shown_unit: u32) -> Result<(), Failure> {
        let label = |name: &str| Style::Bad.paint(&format!("{name:<9}"), terminal);
        for Finding { kind, text, unit } in &self.findings {
            let (name, text) = match *kind {
                SANITIZER => (SANITIZER, plain(text)),
                STUB => ("warning", format!("unsupported in the sandbox: call to {}", plain(text))),
                _ => ("warning", plain(text)),
            };
            let unit = if *unit == shown_unit { String::new() } else { format!(" (unit {unit})") };
            terminal.line(&format!("{} {text}{unit}", label(name)))?;
        }
        if self.findings_truncated {
            terminal.line(&format!("{} further warnings were not recorded", label("warning")))?;
        }
        let starts_program = |it: &Finding| {
            it.kind == STUB && PROCESS_CALLS.iter().any(|call| it.text.starts_with(call))
        };
        if self.findings.iter().any(starts_program) {
            terminal.note(
                "hint: `system` runs only file commands, such as mkdir, rm, cp, mv, touch and cat. \
                 For other programs, use a native job: `command` and `image` in the job file",
            );
        }
        if self.findings.iter().any(|it| it.kind == STUB && it.text.starts_with("/proc/")) {
            terminal.note(
                "hint: if the program needs a file in /proc, save a copy and add it to `input`, as \
                 in `{ file = \"cpuinfo\", path = \"proc/cpuinfo\" }`",
            );
        }
        if self.has(STUB) {
            terminal.note(
                "hint: with `env = { MANYHANDS_STRICT = \"1\" }`, a unit on the grid fails as soon \
                 as it makes a call that the sandbox does not support",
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
