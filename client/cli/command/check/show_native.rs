//! Prints the comparison with the native build.

use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, Terminal, plain};
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;

use super::compare::{Agreement, Comparison, Difference, Excerpt};
use super::format::{field, sanitise, thousands};
use super::sample::{FileRow, NativeRow, Rerun, SampleRow};
use crate::plural::counted;

/// Limits on the text output for each unit. `--json` prints everything.
const FILES_SHOWN_MAX: usize = 5;
const LOG_LINES_MAX: usize = 5;
const LOG_LINE_CHARS_MAX: usize = 200;

const END: &str = "(end of file)";
const REORDERED: &str = "  both have the same lines, in another order";

pub(super) fn show(terminal: Terminal, row: &NativeRow) -> Result<(), Failure> {
    field(terminal, "native", &plain(&row.program))?;
    if !row.rules.skip.is_empty() {
        field(terminal, "skipped", &plain(&row.rules.skip.join(", ")))?;
    }
    for sample in &row.samples {
        let style = if sample.agreement == Agreement::Different { Style::Bad } else { Style::Good };
        let summary = match sample.agreement {
            _ if !sample.both_succeeded() => Style::Bad.paint("failed", terminal),
            _ if sample.is_empty() && !row.rules.skip.is_empty() => {
                field(terminal, &format!("unit {}", sample.unit), "`--skip` excludes all output")?;
                continue;
            }
            agreement => style.paint(describe(agreement), terminal),
        };
        field(terminal, &format!("unit {}", sample.unit), &summary)?;
        let details = if sample.both_succeeded() { outputs(sample) } else { failures(sample) };
        for line in details {
            field(terminal, "", &line)?;
        }
    }
    let timed = || row.samples.iter().filter(|sample| sample.both_succeeded());
    if timed().next().is_none() {
        return Ok(());
    }
    let sandbox = Span(timed().map(|sample| sample.sandbox.cpu_ms).sum());
    let native = Span(timed().map(|sample| sample.native.cpu_ms).sum());
    let ratio = row.slowdown.map_or_else(
        || "the runs are too short to measure".to_owned(),
        |ratio| format!("{ratio:.2} times the native CPU time"),
    );
    field(terminal, "slowdown", &format!("{ratio} (sandbox {sandbox}, native {native})"))
}

pub(super) fn describe(agreement: Agreement) -> &'static str {
    match agreement {
        Agreement::Identical => "identical",
        Agreement::IgnoredLines => "identical apart from ignored text",
        Agreement::SameContent => "equal in content",
        Agreement::WithinTolerance => "equal within the tolerance",
        Agreement::Different => "different",
    }
}

fn failures(sample: &SampleRow) -> Vec<String> {
    let mut lines = Vec::new();
    for (side, run) in [("sandbox", &sample.sandbox), ("native ", &sample.native)] {
        lines.push(format!("{side}  {}", run.failure.as_deref().unwrap_or("succeeded")));
    }
    let log: Vec<&str> =
        sample.native_log.iter().flat_map(|log| without_backtrace(log).lines()).collect();
    for line in &log[log.len().saturating_sub(LOG_LINES_MAX)..] {
        let line: String = line.chars().take(LOG_LINE_CHARS_MAX).collect();
        lines.push(format!("         {}", sanitise(&line)));
    }
    lines
}

/// gfortran follows its error with a backtrace.
fn without_backtrace(log: &str) -> &str {
    let starts = ["Error termination. Backtrace:", "Backtrace for this error:"];
    starts.iter().find_map(|it| log.split_once(it)).map_or(log, |(error, _)| error).trim_end()
}

/// Describes the outputs that decide the sample's agreement.
fn outputs(sample: &SampleRow) -> Vec<String> {
    if sample.is_empty() {
        return vec!["neither run wrote anything to compare".to_owned()];
    }
    if sample.agreement < Agreement::SameContent {
        return Vec::new();
    }
    let files = sample.outputs.iter().filter(|it| it.comparison.agreement == sample.agreement);
    let mut lines = Vec::new();
    for row in files.clone().take(FILES_SHOWN_MAX) {
        lines.extend(file(row));
        lines.extend(second_run(row));
    }
    if let more @ 1.. = files.count().saturating_sub(FILES_SHOWN_MAX) {
        lines.push(format!("and {more} more; `--json` lists them"));
    }
    if sample.native_is_repeatable.is_some()
        && sample.outputs.iter().all(|file| file.native_is_repeatable.is_none())
    {
        lines.push("a second native run failed".to_owned());
    }
    let reruns = [
        ("without FMA", sample.without_fma.filter(|_| !sample.has_own_fma)),
        ("with other last bits of math functions", sample.with_other_last_bits),
        ("with a less precise `long double`", sample.with_short_long_double),
    ];
    for (kind, result) in reruns {
        let text = result.map(|result| match result {
            Rerun::EqualsSandbox => "agrees with the sandbox",
            Rerun::DiffersAsMuch => "differs from the first about as much",
            Rerun::DiffersLess => "differs from the first too, but less",
            Rerun::Unchanged => "agrees with the first",
        });
        lines.extend(text.map(|text| format!("a native run {kind} {text}")));
    }
    lines
}

fn second_run(file: &FileRow) -> Option<String> {
    let text = match (file.native_is_repeatable?, file.has_repeatable_difference) {
        (true, _) => "agrees with the first".to_owned(),
        (false, false) => "also differs from the first".to_owned(),
        (false, true) if file.comparison.lines_varying == 0 => {
            "agrees with the first here".to_owned()
        }
        (false, true) => {
            let varying = counted(file.comparison.lines_varying, "other line");
            format!("agrees with the first here, but not in {varying}")
        }
    };
    Some(format!("  a second native run {text}"))
}

fn file(file: &FileRow) -> Vec<String> {
    let tool = file.decoded_with.map(|tool| format!(", decoded by {tool}")).unwrap_or_default();
    let name = format!("{}{tool}", plain(&file.name));
    let (Some(sandbox_bytes), Some(native_bytes)) = (file.sandbox_bytes, file.native_bytes) else {
        let side = if file.native_bytes.is_some() { "the native program" } else { "the sandbox" };
        return vec![format!("{name}: only {side} wrote it")];
    };
    let Comparison { lines_different, lines_within_tolerance, .. } = file.comparison;
    match &file.comparison.first_difference {
        None if lines_within_tolerance == 0 => vec![format!("{name}: no difference")],
        None if file.comparison.relative_difference_max == 0.0 => vec![format!(
            "{name}: {} in how numbers are printed",
            differ(lines_within_tolerance, "line")
        )],
        None => vec![format!(
            "{name}: {}, largest relative difference {:.1e}",
            differ(lines_within_tolerance, "line"),
            file.comparison.relative_difference_max
        )],
        Some(Difference::Binary { byte_offset, bytes_different }) => {
            let bytes = format!(
                "{name}: {}, first at byte offset {byte_offset} (file size: sandbox {}, native {})",
                differ(*bytes_different as u64, "byte"),
                Size(sandbox_bytes),
                Size(native_bytes)
            );
            let floats = file.comparison.floats.iter().map(|it| {
                let (size, values) = (it.float_bytes, differ(it.count, "value"));
                let largest = it.relative_max;
                format!(
                    "  as {size}-byte floats, {values}, largest relative difference {largest:.1e}"
                )
            });
            [bytes].into_iter().chain(floats).collect()
        }
        Some(first) => {
            let heading = format!("{name}: {}, first", differ(lines_different, "line"));
            let next = file.comparison.next_difference.iter();
            let next = next.flat_map(|next| {
                excerpts("  after extra or missing lines, next difference", next, END)
            });
            let largest = file.comparison.largest_difference.iter().flat_map(|it| {
                let heading = format!("  largest relative difference {:.1e}", it.relative);
                if it.place == *first { vec![heading] } else { excerpts(&heading, &it.place, END) }
            });
            // It would go unnoticed behind a small difference in floats.
            let other = file.comparison.other_difference.iter().filter(|it| is_later(it, first));
            let other = other.flat_map(|it| {
                excerpts("  first difference that is no rounding", it, "(no such line)")
            });
            excerpts(&heading, first, END)
                .into_iter()
                .chain(next)
                .chain(largest)
                .chain(other)
                .chain(file.comparison.is_reordered.then(|| REORDERED.to_owned()))
                .collect()
        }
    }
}

/// Whether both sides of a `difference` in text are in another place than the `first` one.
fn is_later(difference: &Difference, first: &Difference) -> bool {
    let places = |difference: &Difference| match difference {
        Difference::Text { sandbox, native } => {
            [sandbox, native].map(|side| side.as_ref().map(|it| (it.line, it.column)))
        }
        Difference::Binary { .. } => [None; 2],
    };
    places(difference).into_iter().zip(places(first)).all(|(it, first)| it.is_none() || it > first)
}

/// Shows both sides of a difference in text, or `absent` for one that has no line there.
fn excerpts(heading: &str, difference: &Difference, absent: &str) -> Vec<String> {
    let Difference::Text { sandbox, native } = difference else { return Vec::new() };
    let Some(at) = sandbox.as_ref().or(native.as_ref()) else { return Vec::new() };
    let text = |side: &Option<Excerpt>| {
        side.as_ref().map_or_else(|| absent.to_owned(), |it| it.text.clone())
    };
    vec![
        format!("{heading} at line {}, column {}", at.line, at.column),
        format!("  native   {}", text(native)),
        format!("  sandbox  {}", text(sandbox)),
        format!("           {}^", " ".repeat(at.indent)),
    ]
}

fn differ(count: u64, noun: &str) -> String {
    if count == 1 {
        format!("1 {noun} differs")
    } else {
        format!("{} {noun}s differ", thousands(count))
    }
}
