//! Prints the result of a check as text.

use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, Terminal};
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_core::credit;
use manyhands_core::internal::inspect::printable;
use manyhands_prepare::Kind;

use super::format::{field, sanitise, thousands};
use super::report::{CallRow, CheckRow, LongDoubleRow, PreparedRow, verdict};
use super::{show_checkpoint, show_native};
use crate::plural::counted;

/// How much of the log is shown.
const LOG_HEAD_LINES: usize = 10;
const LOG_TAIL_LINES: usize = 20;
const LOG_LINE_CHARS_MAX: usize = 400;

pub(super) fn show(terminal: Terminal, row: &CheckRow) -> Result<(), Failure> {
    show_run(terminal, row)?;
    if let Some(native) = &row.native {
        show_native::show(terminal, native)?;
    }
    if let Some(hot_spots) = &row.hot_spots {
        hot_spots.show(terminal)?;
    }
    if let Some(cost) = &row.cost {
        cost.summary().map_or(Ok(()), |text| field(terminal, "job total", &text))?;
        cost.saving().map_or(Ok(()), |text| field(terminal, "", &text))?;
    }
    row.findings.show(terminal, row.unit)?;
    if verdict(row).is_err() {
        return Ok(());
    }
    let mut summary = "two runs gave identical results".to_owned();
    if let Some(native) = &row.native {
        let agreement = show_native::describe(native.agreement);
        summary = format!("{summary}; the native results are {agreement}");
    }
    let (good, bad) = (Style::Good.paint("✓", terminal), Style::Bad.paint("!", terminal));
    terminal.line(&match row.findings.len() {
        0 => format!("{good} {summary}"),
        1 => format!("{bad} {summary}, but see the warning above"),
        count => format!("{bad} {summary}, but see the {count} warnings above"),
    })?;
    if row.native.is_none() && (row.made_resumable || row.kind == Kind::Command.to_string()) {
        terminal.note("hint: `--native PROGRAM` compares the results with your native build");
    }
    Ok(())
}

fn show_run(terminal: Terminal, row: &CheckRow) -> Result<(), Failure> {
    let field = |label: &str, text: &str| field(terminal, label, text);
    field("job", &format!("{}, unit {} of {}", row.job, row.unit, row.units))?;
    let size = Size(row.module_bytes as u64);
    let kind = if row.made_resumable { "resumable" } else { &row.kind };
    field("module", &format!("{kind} program, {size}, passed validation"))?;
    for CallRow { what: feature, called, caller } in &row.wants {
        field("missing", &format!("the sandbox has no {feature}: `{called}` fails in `{caller}`"))?;
    }
    if let Some(LongDoubleRow { called, caller }) = &row.long_double {
        let usage =
            format!("`{caller}` computes with `long double` (it calls `{called}`), which is");
        field("floats", &usage)?;
        field(
            "",
            "emulated: about 75 times slower than on x86, with 113 bits of precision, not 64",
        )?;
        field("", "in Fortran, that type is REAL(10)")?;
    }
    show_argument_order(terminal, &row.argument_order)?;
    let PreparedRow { profile, size_bytes, blake3, .. } = &row.prepared;
    let size = Size(*size_bytes as u64);
    let digest = &blake3[..16];
    field("prepared", &format!("{size}, checksum {digest}; runs with `profile = {profile}`"))?;
    field("NaNs", &nans(&row.prepared))?;
    field("metering", &metering(&row.prepared))?;
    field("time", &format!("{} of CPU time per run", Span(row.cpu_ms)))?;
    field("work", &work(row.work))?;
    field("memory", &format!("{} at peak", Size(row.memory_bytes_peak)))?;
    field("disk", &format!("{} at peak, excluding inputs", Size(row.file_bytes_peak)))?;
    if let Some(step) = row.step_us_mean {
        field("steps", &format!("{}, {} each on average", row.steps, format_micros(step)))?;
    }
    show_checkpoint::show(terminal, row)?;
    for output in &row.outputs {
        let size = Size(output.size_bytes);
        field("output", &format!("{}, {size}, {}", output.name, &output.blake3[..16]))?;
    }
    for (number, line) in row.printed.iter().enumerate() {
        field(if number == 0 { "printed" } else { "" }, &sanitise(&printable(line)))?;
    }
    for (number, line) in shorten(&row.findings.strip_from(&row.log)).iter().enumerate() {
        field(if number == 0 { "log" } else { "" }, line)?;
    }
    for (number, call) in row.stack.iter().enumerate() {
        field(if number == 0 { "stack" } else { "" }, call)?;
    }
    Ok(())
}

/// The first and the last lines of a log.
fn shorten(log: &str) -> Vec<String> {
    let line = |text: &str| {
        let text = sanitise(&printable(text));
        let cut = text.char_indices().nth(LOG_LINE_CHARS_MAX);
        cut.map_or_else(|| text.clone(), |(end, _)| format!("{}…", &text[..end]))
    };
    let mut lines: Vec<String> = log.trim_end().lines().map(line).collect();
    if let Some(omitted @ 2..) = lines.len().checked_sub(LOG_HEAD_LINES + LOG_TAIL_LINES) {
        let note = format!("… {omitted} more lines, which `--keep FOLDER` saves");
        lines.splice(LOG_HEAD_LINES..LOG_HEAD_LINES + omitted, [note]);
    }
    lines
}

fn show_argument_order(terminal: Terminal, calls: &[String]) -> Result<(), Failure> {
    const SHOWN_MAX: usize = 5;
    if !calls.is_empty() {
        let text = "these calls have arguments with side effects, which GCC evaluates in reverse:";
        field(terminal, "order", text)?;
    }
    for call in calls.iter().take(SHOWN_MAX) {
        field(terminal, "", &sanitise(call))?;
    }
    if let Some(more @ 1..) = calls.len().checked_sub(SHOWN_MAX) {
        field(terminal, "", &format!("and {more} more; `--json` lists them"))?;
    }
    Ok(())
}

fn nans(prepared: &PreparedRow) -> String {
    match prepared.nan_points {
        0 => "are already identical on all machines".to_owned(),
        points => {
            format!("made identical on all machines (by editing {})", counted(points, "place"))
        }
    }
}

fn metering(prepared: &PreparedRow) -> String {
    let (functions, loops) =
        (counted(prepared.functions, "function"), counted(prepared.loops, "loop"));
    let at_exit = prepared.loops_settled;
    format!("counts instructions in {functions} and {loops} ({at_exit} counted once, at loop exit)")
}

/// Describes the work counts of both runs, and the credit that a replica would earn.
fn work([first, second]: [u64; 2]) -> String {
    let credit = credit::claim(first, u64::MAX);
    if first == second {
        format!(
            "{} instructions in both runs, worth {credit} credits per replica",
            thousands(first)
        )
    } else if second == 0 {
        format!("{} instructions until it was stopped", thousands(first))
    } else {
        let (first, second) = (thousands(first), thousands(second));
        format!("{first} instructions in the first run, but {second} in the second")
    }
}

fn format_micros(us: u64) -> String {
    if us < 1_000 { format!("{us} µs") } else { Span(us / 1_000).to_string() }
}
