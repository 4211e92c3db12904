//! `manyhands logs`: print the end of what a unit wrote.

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Style, Terminal, plain, plain_lines};
use manyhands_core::base::id::UnitId;
use manyhands_core::base::size::Size;
use manyhands_core::internal::inspect::{printable, split_error, time_text};
use manyhands_proto::v1;
use serde::Serialize;

use super::units::Row;
use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;

/// Print the end of a unit's standard error
///
/// For a failed unit, it also prints the end of standard output. The grid keeps 4 KiB of each, from
/// when a host reports the unit. `manyhands check --unit` repeats a unit here, with its whole log.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands logs 3/17")]
pub(crate) struct Logs {
    /// The job's number and the unit's index
    #[arg(value_name = "JOB/UNIT", value_parser = parse_value::<UnitId>)]
    unit: UnitId,
    /// Show every attempt, with its host and its own logs
    #[arg(long)]
    attempts: bool,
    /// Print JSON, with every attempt
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

#[derive(Serialize)]
struct Details<'a> {
    #[serde(flatten)]
    unit: Row<'a>,
    history: Vec<serde_json::Value>,
}

impl Logs {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, terminal) = (self.grid.session(context).await?, context.terminal);
        let details = session.units().get(v1::UnitRef::from(self.unit)).await?.into_inner();
        let record = details.record.unwrap_or_default();
        if self.json {
            let history = details.attempts.iter().map(attempt_json).collect();
            return terminal
                .json(&Details { unit: Row::new(&details.parameters, &record), history });
        }
        let values = details.parameters.iter().zip(&record.values);
        let values: String = values.map(|(name, value)| format!(" {name}={value}")).collect();
        let (error, quoted) = split_error(&record.error);
        // A trap's call stack follows the quoted log.
        let is_logged = |text| record.logs.as_ref().is_none_or(|it| it.stderr.contains(text));
        let stack = quoted.rfind("; in ").map(|at| &quoted[at..]).filter(|it| !is_logged(*it));
        let state = if error.is_empty() { &record.state } else { error };
        let state = state.to_owned() + stack.unwrap_or_default();
        terminal.note(&plain(&format!("unit {}/{}{values}: {state}", record.job, record.unit)));
        if self.attempts {
            return details.attempts.iter().try_for_each(|it| print_attempt(terminal, it));
        }
        if let Some(logs) = &record.logs {
            return print_logs(terminal, logs);
        }
        if !quoted.is_empty() {
            return terminal.line(&printable(quoted));
        }
        terminal.note(match record.state.as_str() {
            "done" => "it wrote nothing to standard error, or its hosts sent no logs",
            "failed" | "cancelled" | "skipped" => "it has no logs",
            _ => "it has no logs yet: they arrive when a host has run it",
        });
        Ok(())
    }
}

/// The titles go to standard error, so that a pipe gets only the logs.
fn print_logs(terminal: Terminal, logs: &v1::Logs) -> Result<(), Failure> {
    for (title, text) in [("standard output:", &logs.stdout), ("standard error:", &logs.stderr)] {
        if !text.is_empty() {
            terminal.note(&Style::Faint.paint(title, terminal));
            terminal.line(&printable(text))?;
        }
    }
    Ok(())
}

fn print_attempt(terminal: Terminal, attempt: &v1::Attempt) -> Result<(), Failure> {
    let v1::Attempt { host, nickname, outcome, message, usage, logs, .. } = attempt;
    let cost = usage.map_or_else(String::new, |it| {
        format!(
            " after {} of CPU time, with {}",
            time_text(Some(it.cpu_ms), false),
            Size(it.memory_peak_bytes)
        )
    });
    let title = plain(&format!("host {host} ({nickname}): {outcome}{cost}"));
    terminal.line(&Style::Strong.paint(&title, terminal))?;
    let v1::Logs { stderr, stdout } = logs.clone().unwrap_or_default();
    let texts = [("error", message), ("stdout", &stdout), ("stderr", &stderr)];
    for (label, text) in texts.into_iter().filter(|(_, text)| !text.is_empty()) {
        terminal.line(&format!(
            "  {label}:\n    {}",
            plain_lines(&printable(text).replace('\t', "    "))
        ))?;
    }
    Ok(())
}

fn attempt_json(attempt: &v1::Attempt) -> serde_json::Value {
    let text = |it: &String| (!it.is_empty()).then(|| it.clone());
    serde_json::json!({
        "host": attempt.host,
        "nickname": attempt.nickname,
        "outcome": attempt.outcome,
        "error": text(&attempt.message),
        "leased_at_ms": attempt.leased_at_ms,
        "reported_at_ms": attempt.reported_at_ms,
        "cpu_ms": attempt.usage.map(|it| it.cpu_ms),
        "memory_bytes": attempt.usage.map(|it| it.memory_peak_bytes),
        "stderr": attempt.logs.as_ref().and_then(|it| text(&it.stderr)),
        "stdout": attempt.logs.as_ref().and_then(|it| text(&it.stdout)),
    })
}
