//! The summary of a job in a terminal: its failures by cause, its warnings, and what it used.

use manyhands::session::Session;
use manyhands_console::terminal::{Style, Terminal, plain};
use manyhands_core::base::quantity::{exact_size, exact_span};
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_proto::v1;
use serde_json::{Value, json};
use tonic::Status;

use crate::job_paths;
use crate::plural::counted;

/// The causes that are shown at the end of `watch` and `fetch`.
const GROUPS_SHOWN: usize = 8;

pub(crate) async fn get(session: &Session, job: u64) -> Result<v1::JobSummary, Status> {
    let mut stream = session.units().summarise(v1::GetJobRequest { job }).await?.into_inner();
    stream.message().await?.ok_or_else(|| Status::unavailable("the coordinator sent no summary"))
}

/// Prints a job's summary on standard error. Returns `false` if there is none, as from an older
/// coordinator or for a colleague's job.
pub(crate) async fn note(terminal: Terminal, session: &Session, job: &v1::Job) -> bool {
    let Ok(summary) = get(session, job.id).await else { return false };
    lines(terminal, job, &summary, GROUPS_SHOWN).iter().for_each(|line| terminal.note(line));
    true
}

pub(crate) fn lines(
    terminal: Terminal,
    job: &v1::Job,
    summary: &v1::JobSummary,
    groups_max: usize,
) -> Vec<String> {
    let file = job_paths::word(job_paths::get(job).as_deref());
    let mut lines = Vec::new();
    for group in summary.failures.iter().take(groups_max) {
        lines.push(failure(terminal, group, &file));
    }
    if let Some(more @ 1..) = summary.failures.len().checked_sub(groups_max) {
        let causes = counted(more, "more cause");
        lines.push(format!("`manyhands units {} --summary` shows {causes}", job.id));
    }
    for usage in &summary.stages {
        let stage = if usage.stage.is_empty() { String::new() } else { plain(&usage.stage) + ": " };
        let blocks = warning(terminal, usage).into_iter().chain(costs(usage));
        lines.extend(blocks.map(|it| stage.clone() + &it));
    }
    lines
}

fn failure(terminal: Terminal, group: &v1::FailureGroup, file: &str) -> String {
    let v1::FailureGroup { job, stage, count, examples, .. } = group;
    let place = if stage.is_empty() { String::new() } else { format!(" in {}", plain(stage)) };
    let head = Style::Bad.paint(&format!("{} failed{place}:", counted(count, "unit")), terminal);
    let mut units = examples.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ");
    units.extend((*count as usize > examples.len()).then_some(", …"));
    let command = |start: String, options: &str| {
        if options.is_empty() { String::new() } else { start + options }
    };
    let has_run = !group.check_options.is_empty();
    let has_log = has_run && (group.logs.is_some() || !group.detail.is_empty());
    let first = examples.first().filter(|_| has_log).map(ToString::to_string).unwrap_or_default();
    let fields = [
        (if has_run { "said" } else { "reason" }, group.detail.clone()),
        ("with", group.shared.join("; ")),
        ("units", units),
        ("log", command(format!("manyhands logs {job}/"), &first)),
        ("repeat", command(format!("manyhands check {file} "), &group.check_options)),
        ("retry", command(format!("manyhands retry {job} "), &group.retry_options)),
    ];
    block(terminal, format!("{head} {}", plain(&group.headline)), &fields)
}

/// A heading, and an indented line for each field that has a value.
fn block(terminal: Terminal, heading: String, fields: &[(&str, String)]) -> String {
    fields.iter().filter(|(_, text)| !text.is_empty()).fold(heading, |lines, (label, text)| {
        let label = Style::Faint.paint(&format!("{label:<7}"), terminal);
        format!("{lines}\n  {label} {}", plain(text))
    })
}

fn warning(terminal: Terminal, usage: &v1::StageUsage) -> Option<String> {
    let v1::StageUsage { job, units_with_logs, log_unit, log_line, .. } = usage;
    let heading = format!("{} wrote to standard error", counted(units_with_logs, "done unit"));
    let fields = [("said", log_line.clone()), ("log", format!("manyhands logs {job}/{log_unit}"))];
    (*units_with_logs > 0).then(|| block(terminal, heading, &fields))
}

fn costs(usage: &v1::StageUsage) -> Option<String> {
    let (cpu, memory) = usage.cpu_ms.as_ref().zip(usage.memory_bytes.as_ref())?;
    let partial = if usage.is_partial { " since a checkpoint" } else { "" };
    let used = format!(
        "a unit used up to {} of CPU time{partial} and {} of memory\n  \
         all attempts together used {} of CPU time",
        Span(cpu.max),
        Size(memory.max),
        Span(usage.cpu_ms_total)
    );
    let fits = [
        memory.fit.map(|it| format!("memory = \"{}\"", exact_size(it))),
        cpu.fit.map(|it| format!("limits.cpu = \"{}\"", exact_span(Span(it)))),
    ];
    Some(match fits.into_iter().flatten().collect::<Vec<_>>().join(", ").as_str() {
        "" => used,
        limits => format!("{used}\n  limits that would fit: {limits}"),
    })
}

/// The summary as `--json` prints it.
pub(crate) fn to_json(job: &v1::Job, summary: &v1::JobSummary) -> Value {
    let file = job_paths::word(job_paths::get(job).as_deref());
    let text = |it: &String| (!it.is_empty()).then(|| it.clone());
    let failure = |it: &v1::FailureGroup| {
        let repeat = |options| format!("manyhands check {file} {options}");
        let retry = |options| format!("manyhands retry {} {options}", it.job);
        json!({
            "job": it.job, "stage": text(&it.stage), "count": it.count, "cause": it.headline,
            "detail": text(&it.detail), "shared": it.shared, "units": it.examples,
            "repeat": text(&it.check_options).map(repeat),
            "retry": text(&it.retry_options).map(retry),
        })
    };
    let figures = |it: &v1::Distribution| {
        let v1::Distribution { median, max, limit, fit, .. } = it;
        json!({ "median": median, "max": max, "limit": limit, "fit": fit })
    };
    let stage = |it: &v1::StageUsage| {
        json!({
            "job": it.job, "stage": text(&it.stage), "cpu_ms": it.cpu_ms.as_ref().map(figures),
            "memory_bytes": it.memory_bytes.as_ref().map(figures), "cpu_ms_total": it.cpu_ms_total,
            "partial": it.is_partial, "units_with_stderr": it.units_with_logs,
        })
    };
    json!({
        "job": job.id,
        "failures": summary.failures.iter().map(failure).collect::<Vec<_>>(),
        "stages": summary.stages.iter().map(stage).collect::<Vec<_>>(),
    })
}
