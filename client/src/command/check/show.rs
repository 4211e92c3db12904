//! Prints the result of a check as text.

use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_core::credit;
use manyhands_prepare::Kind;

use super::format::{fact, grouped, safe};
use super::report::{CheckRow, LongDoubleRow, PreparedRow, WantRow, verdict};
use super::{show_checkpoint, show_native};
use crate::failure::Failure;
use crate::terminal::{Style, Terminal};

pub(super) fn show(terminal: Terminal, row: &CheckRow) -> Result<(), Failure> {
    show_run(terminal, row)?;
    if let Some(native) = &row.native {
        show_native::show(terminal, native)?;
    }
    row.findings.show(terminal, row.unit)?;
    if verdict(row).is_err() {
        return Ok(());
    }
    let mut summary = "two runs gave the same bytes".to_owned();
    if let Some(native) = &row.native {
        let agreement = show_native::in_words(native.agreement);
        summary = format!("{summary}; the native results are {agreement}");
    }
    let (good, bad) = (Style::Good.paint("✓", terminal), Style::Bad.paint("!", terminal));
    terminal.line(&match row.findings.len() {
        0 => format!("{good} {summary}"),
        1 => format!("{bad} {summary}, but see the warning above"),
        count => format!("{bad} {summary}, but see the {count} warnings above"),
    })?;
    if row.native.is_none() && (row.made_resumable || row.kind == Kind::Command.to_string()) {
        terminal.note("hint: `--native PROGRAM` compares the results with your native build's");
    }
    Ok(())
}

fn show_run(terminal: Terminal, row: &CheckRow) -> Result<(), Failure> {
    let fact = |label: &str, text: &str| fact(terminal, label, text);
    fact("job", &format!("{}, unit {} of {}", row.job, row.unit, row.units))?;
    let size = Size(row.module_bytes as u64);
    let kind = if row.made_resumable { "resumable" } else { &row.kind };
    fact("module", &format!("{kind} program, {size}, nothing refused"))?;
    for WantRow { what, called, caller } in &row.wants {
        fact("wants", &format!("{what}, which do not exist here: `{called}` fails in `{caller}`"))?;
    }
    if let Some(LongDoubleRow { called, caller }) = &row.long_double {
        fact(
            "floats",
            &format!("`{caller}` computes with `long double` (it calls `{called}`), which is"),
        )?;
        fact(
            "",
            "emulated: about 75 times slower than on x86, with 113 bits of precision, not 64",
        )?;
    }
    let PreparedRow { profile, size_bytes, blake3, .. } = &row.prepared;
    let size = Size(*size_bytes as u64);
    fact("prepared", &format!("{size} by the rules of profile {profile}, {}", &blake3[..16]))?;
    fact("nans", &nans(&row.prepared))?;
    fact("counting", &counting(&row.prepared))?;
    fact("time", &format!("{} of CPU a run", Span(row.cpu_ms)))?;
    fact("work", &work(row.work))?;
    fact("memory", &format!("{} at the most", Size(row.memory_bytes_peak)))?;
    fact("disk", &format!("{} at the most, beside its inputs", Size(row.file_bytes_peak)))?;
    if let Some(step) = row.step_us_mean {
        fact("steps", &format!("{}, {} each on average", row.steps, micros(step)))?;
    }
    show_checkpoint::show(terminal, row)?;
    for output in &row.outputs {
        let size = Size(output.size_bytes);
        fact("output", &format!("{}, {size}, {}", output.name, &output.blake3[..16]))?;
    }
    for (number, line) in row.printed.iter().enumerate() {
        fact(if number == 0 { "printed" } else { "" }, &safe(line))?;
    }
    for (number, line) in row.findings.strip_from(&row.log).trim_end().lines().enumerate() {
        fact(if number == 0 { "log" } else { "" }, &safe(line))?;
    }
    if row.units > 1 {
        let cpu = Span(row.cpu_ms.saturating_mul(row.units.into()));
        fact("job takes", &format!("{cpu} of CPU for each copy, if all units are like this one"))?;
    }
    Ok(())
}

/// Where the bits of NaNs could be seen.
fn nans(prepared: &PreparedRow) -> String {
    match prepared.nan_points {
        0 => "none can be seen: nothing was put in for them".to_owned(),
        1 => "made canonical at 1 place, the only one where their bits could be seen".to_owned(),
        points => {
            let points = grouped(points.into());
            format!("made canonical at {points} places, where their bits could be seen")
        }
    }
}

/// How work is counted.
fn counting(prepared: &PreparedRow) -> String {
    let PreparedRow { functions, loops, loops_settled, .. } = prepared;
    let functions = grouped((*functions).into());
    let (loops, settled) = (grouped((*loops).into()), grouped((*loops_settled).into()));
    format!("{functions} functions, {loops} loops; {settled} of these need no counting inside")
}

/// What both runs counted, and what it earns.
fn work([first, second]: [u64; 2]) -> String {
    let credit = credit::claim(first, u64::MAX);
    if first == second {
        format!("{} counted by both runs, {credit} credits a replica", grouped(first))
    } else {
        let (first, second) = (grouped(first), grouped(second));
        format!("{first} counted by the first run, {second} by the second")
    }
}

/// A short time, as people read it.
fn micros(us: u64) -> String {
    if us < 1_000 { format!("{us} µs") } else { Span(us / 1_000).to_string() }
}
