//! Displays a job's progress: a bar in a terminal, and plain lines in a log or a pipe.

mod rate;

use std::time::{Duration, Instant};

use indicatif::{MultiProgress, ProgressBar, ProgressStyle};
use manyhands::workflow::stage_name;
use manyhands_console::failure::Failure;
use manyhands_console::listing::JobRow;
use manyhands_console::terminal::{Style, Terminal, escape_json, plain, render};
use manyhands_core::base::time::Span;
use manyhands_proto::v1;

use self::rate::Rate;
use crate::plural::{counted, labelled};

/// How often the bar is redrawn without an update.
const TICK: Duration = Duration::from_millis(100);

/// The progress display of one job.
#[derive(Debug)]
pub(crate) struct Progress {
    terminal: Terminal,
    screen: MultiProgress,
    bar: ProgressBar,
    status: ProgressBar,
    /// One line for each stage of a workflow.
    stages: Vec<ProgressBar>,
    /// The progress in tenths and the reason for waiting, as of the last plain line.
    last_logged: Option<(u64, String)>,
    /// The highest number of ended units so far. Audits and suspended hosts can reopen units.
    ended_max: u64,
    /// The warnings that have already been shown.
    warnings: Vec<String>,
    rate: Rate,
    /// Whether standard output is for other text.
    uses_stderr: bool,
    /// Whether each update is a line of JSON instead.
    is_json: bool,
}

impl Progress {
    pub(crate) fn new(terminal: Terminal) -> Self {
        let screen = MultiProgress::new();
        let bar = screen.add(ProgressBar::no_length().with_style(bar_style(terminal)));
        let status = screen.add(ProgressBar::no_length().with_style(line_style()));
        let (stages, last_logged, ended_max, warnings) = Default::default();
        Self {
            terminal,
            screen,
            bar,
            status,
            stages,
            last_logged,
            ended_max,
            warnings,
            rate: Rate::default(),
            uses_stderr: false,
            is_json: false,
        }
    }

    /// Like [`new`](Self::new), but nothing goes to standard output.
    pub(crate) fn on_stderr(terminal: Terminal) -> Self {
        Self { uses_stderr: true, ..Self::new(terminal) }
    }

    /// Prints each update as a line of JSON.
    pub(crate) fn as_json(terminal: Terminal) -> Self {
        Self { is_json: true, ..Self::on_stderr(terminal) }
    }

    fn line(&self, text: &str) -> Result<(), Failure> {
        if !self.uses_stderr {
            return self.terminal.line(text);
        }
        self.terminal.note(text);
        Ok(())
    }

    /// Adds a line below the bar, which the caller fills.
    pub(crate) fn add_line(&self) -> ProgressBar {
        self.screen.add(ProgressBar::no_length().with_style(line_style()))
    }

    /// Updates the display.
    pub(crate) fn show(&mut self, job: &v1::Job) -> Result<(), Failure> {
        if self.is_json {
            let json =
                serde_json::to_string(&JobRow::from(job.clone())).map_err(Failure::failed)?;
            return self.terminal.line(&escape_json(&json));
        }
        let units = job.units.unwrap_or_default();
        self.ended_max = self.ended_max.max(units_ended(&units));
        if !has_ended(job) && self.warnings != job.warnings {
            let new = job.warnings.iter().filter(|it| !self.warnings.contains(it));
            let note = |it: &String| self.terminal.note(&format!("warning: {}", plain(it)));
            self.screen.suspend(|| new.for_each(note));
            self.warnings.clone_from(&job.warnings);
        }
        if !self.terminal.live() {
            return self.log_line(job, &units);
        }
        if self.bar.length().is_none() {
            self.bar.reset_elapsed();
            self.bar.enable_steady_tick(TICK);
        }
        // A workflow grows when results decide the units of a stage.
        self.bar.set_length(units.total);
        self.bar.set_position(units_ended(&units));
        let figures = [
            Some(format!("{} of {} done", units_done(&units), units.total)),
            self.rate.update(job, units_ended(&units), Instant::now()),
            time_left(job).map(|it| format!("{it} left")),
        ];
        self.bar.set_message(figures.into_iter().flatten().collect::<Vec<_>>().join("  "));
        self.status.set_message(render(&self.status_line(job, &units)));
        while self.stages.len() < job.stages.len() {
            self.stages.push(self.add_line());
        }
        let width = job.stages.iter().map(|it| stage_name(it).chars().count()).max().unwrap_or(0);
        for (line, stage) in self.stages.iter().zip(&job.stages) {
            let (name, units) = (plain(stage_name(stage)), stage.units.unwrap_or_default());
            let failed = Style::Bad.paint(&failures(&units), self.terminal);
            line.set_message(render(&format!(
                "  {name:width$}  {}{failed}",
                describe_stage(stage)
            )));
        }
        Ok(())
    }

    /// Clears the display, so that the caller can print the outcome.
    pub(crate) fn finish(&self) {
        self.bar.finish_and_clear();
        self.status.finish_and_clear();
        self.stages.iter().for_each(ProgressBar::finish_and_clear);
    }

    /// Prints a permanent line above the display.
    pub(crate) fn announce(&self, text: &str) -> Result<(), Failure> {
        if self.terminal.live() && !self.is_json {
            return Ok(self.screen.println(render(text))?);
        }
        self.line(text)
    }

    /// Prints why updates have stopped. The next update is then shown even if nothing has changed.
    pub(crate) fn interrupt(&mut self, text: &str) -> Result<(), Failure> {
        self.last_logged = None;
        self.announce(text)
    }

    /// Prints one line for each tenth of the job, which keeps a log short.
    fn log_line(&mut self, job: &v1::Job, units: &v1::UnitCounts) -> Result<(), Failure> {
        let tenth = units_ended(units) * 10 / units.total.max(1);
        let state = (tenth, job.waits_for.clone());
        if self.last_logged.as_ref() == Some(&state) {
            return Ok(());
        }
        self.last_logged = Some(state);
        let forecast = describe_forecast(job).map_or_else(String::new, |it| format!("; {it}"));
        let stage = |it: &v1::Job| {
            let (name, units) = (plain(stage_name(it)), it.units.unwrap_or_default());
            match it.is_deferred {
                true => format!("{name} -"),
                false => format!("{name} {}/{}", units_done(&units), units.total),
            }
        };
        let stages: Vec<String> = job.stages.iter().map(stage).collect();
        let stages =
            if stages.is_empty() { String::new() } else { format!(" ({})", stages.join(", ")) };
        self.line(&format!(
            "job {}: {} of {} done{stages}, {} in progress{}{}{forecast}",
            job.id,
            units_done(units),
            counted(units.total, "unit"),
            units.open,
            failures(units),
            self.phase(job, units)
        ))
    }

    /// Describes any activity other than computing new units, as a suffix for a status line.
    fn phase(&self, job: &v1::Job, units: &v1::UnitCounts) -> String {
        match job.state() {
            v1::JobState::Auditing => ", selecting results to audit".to_owned(),
            v1::JobState::Cancelling => ", cancelling".to_owned(),
            v1::JobState::Open | v1::JobState::Unspecified => {
                match self.ended_max.saturating_sub(units_ended(units)) {
                    0 => String::new(),
                    reopened => format!(", rechecking {}", counted(reopened, "result")),
                }
            }
            v1::JobState::Finished | v1::JobState::Cancelled => String::new(),
        }
    }

    fn status_line(&self, job: &v1::Job, units: &v1::UnitCounts) -> String {
        let v1::UnitCounts { open, waiting, .. } = units;
        let line = match job.waits_for.as_str() {
            "" => format!("{open} in progress, {waiting} waiting{}", self.phase(job, units)),
            reason => plain(reason),
        };
        let line = Style::Faint.paint(&line, self.terminal);
        format!("  {line}{}", Style::Bad.paint(&failures(units), self.terminal))
    }
}

/// The progress of a stage, without its failures.
pub(crate) fn describe_stage(stage: &v1::Job) -> String {
    let v1::UnitCounts { done, validated, total, open, skipped, .. } =
        stage.units.unwrap_or_default();
    if stage.is_deferred {
        return if has_ended(stage) { "no units" } else { "units not yet known" }.to_owned();
    }
    let others = labelled(&[(open, "in progress"), (skipped, "skipped"), (stage.reused, "reused")]);
    [vec![format!("{} of {total} done", done + validated)], others].concat().join(", ")
}

/// The reason why the job is waiting, or else its estimated remaining time.
pub(crate) fn describe_forecast(job: &v1::Job) -> Option<String> {
    match job.waits_for.as_str() {
        "" => time_left(job).map(|it| format!("about {it} left")),
        reason => Some(plain(reason)),
    }
}

/// The estimated remaining time, followed by its range if it is uncertain.
fn time_left(job: &v1::Job) -> Option<String> {
    let likely = Span(job.left_ms?);
    Some(match job.left_min_ms.zip(job.left_max_ms) {
        Some((min, max)) => format!("{likely} ({} to {})", Span(min), Span(max)),
        None => likely.to_string(),
    })
}

/// The number of units that have a verified result.
pub(crate) fn units_done(units: &v1::UnitCounts) -> u64 {
    units.validated + units.done
}

/// The number of units that have a result, have failed, or were cancelled or skipped.
fn units_ended(units: &v1::UnitCounts) -> u64 {
    units.validated + units.done + units.failed + units.cancelled + units.skipped
}

/// Whether the job is finished or cancelled.
pub(crate) fn has_ended(job: &v1::Job) -> bool {
    matches!(job.state(), v1::JobState::Finished | v1::JobState::Cancelled)
}

pub(crate) fn failures(units: &v1::UnitCounts) -> String {
    if units.failed == 0 { String::new() } else { format!(", {} failed", units.failed) }
}

fn bar_style(terminal: Terminal) -> ProgressStyle {
    let bar = if terminal.colour() { "{bar:20.green/black.bright}" } else { "{bar:20}" };
    styled(&format!("  {bar} {{percent:>3}} %  {{wide_msg}}")).progress_chars("━╸─")
}

fn line_style() -> ProgressStyle {
    styled("{msg}")
}

/// Falls back to indicatif's default bar if the template is invalid.
fn styled(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// A bar of `length` steps with its percentage, followed by the template `label`.
pub(crate) fn percent_bar(length: u64, label: &str) -> ProgressBar {
    let style = styled(&format!("  {{bar:40}} {{percent:>3}} %  {label}")).progress_chars("━╸─");
    ProgressBar::new(length).with_style(style)
}
