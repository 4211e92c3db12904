//! A job's progress as people watch it: a bar where lines can be redrawn, plain lines elsewhere.

use std::fmt;
use std::time::Duration;

use indicatif::{MultiProgress, ProgressBar, ProgressState, ProgressStyle};
use manyhands::workflow::stage_name;
use manyhands_core::base::time::Span;
use manyhands_proto::v1;

use crate::failure::Failure;
use crate::terminal::{Style, Terminal, plain, render};

/// How often a live display moves even when nothing was reported.
const TICK: Duration = Duration::from_millis(100);

/// Watches one job.
#[derive(Debug)]
pub(crate) struct Progress {
    terminal: Terminal,
    screen: MultiProgress,
    bar: ProgressBar,
    status: ProgressBar,
    /// One line for each stage of a workflow.
    stages: Vec<ProgressBar>,
    /// Tenths of the job that plain lines have already told, and what it waited for then.
    told: Option<(u64, String)>,
    /// The most units that had ended at once: audits and catches open some again.
    ended_most: u64,
    /// The job's warnings that were shown last.
    warnings: Vec<String>,
}

impl Progress {
    /// A display that shows nothing yet.
    pub(crate) fn new(terminal: Terminal) -> Self {
        let screen = MultiProgress::new();
        let bar = screen.add(ProgressBar::no_length().with_style(bar_style(terminal)));
        let status = screen.add(ProgressBar::no_length().with_style(line_style()));
        let (stages, told, ended_most, warnings) = Default::default();
        Self { terminal, screen, bar, status, stages, told, ended_most, warnings }
    }

    /// One more line below the bar, for whoever knows more than the job does.
    pub(crate) fn add_line(&self) -> ProgressBar {
        self.screen.add(ProgressBar::no_length().with_style(line_style()))
    }

    /// Shows the job as it is now.
    pub(crate) fn show(&mut self, job: &v1::Job) -> Result<(), Failure> {
        let units = job.units.unwrap_or_default();
        self.ended_most = self.ended_most.max(ended(&units));
        if !is_over(job) && self.warnings != job.warnings {
            let new = job.warnings.iter().filter(|it| !self.warnings.contains(it));
            let note = |it: &String| self.terminal.note(&format!("warning: {}", plain(it)));
            self.screen.suspend(|| new.for_each(note));
            self.warnings.clone_from(&job.warnings);
        }
        if !self.terminal.live() {
            return self.tell(job, &units);
        }
        if self.bar.length().is_none() {
            self.bar.set_length(units.total);
            self.bar.reset_elapsed();
            self.bar.enable_steady_tick(TICK);
        }
        self.bar.set_position(ended(&units));
        self.bar
            .set_message(job.left_ms.map_or_else(String::new, |it| format!("{} left", Span(it))));
        self.status.set_message(render(&self.status_line(job, &units)));
        while self.stages.len() < job.stages.len() {
            self.stages.push(self.add_line());
        }
        let width = job.stages.iter().map(|it| stage_name(it).chars().count()).max().unwrap_or(0);
        for (line, stage) in self.stages.iter().zip(&job.stages) {
            let units = stage.units.unwrap_or_default();
            let (name, failed) =
                (plain(stage_name(stage)), Style::Bad.paint(&failures(&units), self.terminal));
            line.set_message(render(&format!(
                "  {name:width$}  {} of {} done, {} running{failed}",
                units.done + units.validated,
                units.total,
                units.open
            )));
        }
        Ok(())
    }

    /// Takes the live display away; the last words are the caller's.
    pub(crate) fn finish(&self) {
        self.bar.finish_and_clear();
        self.status.finish_and_clear();
        self.stages.iter().for_each(ProgressBar::finish_and_clear);
    }

    /// A line above the display.
    pub(crate) fn announce(&self, text: &str) -> Result<(), Failure> {
        if self.terminal.live() {
            return Ok(self.screen.println(render(text))?);
        }
        self.terminal.line(text)
    }

    /// Says why the job waits. The next state is then shown even if it has not changed.
    pub(crate) fn interrupt(&mut self, text: &str) -> Result<(), Failure> {
        self.told = None;
        self.announce(text)
    }

    /// One plain line for each tenth of the job, so that a log stays short.
    fn tell(&mut self, job: &v1::Job, units: &v1::UnitCounts) -> Result<(), Failure> {
        let tenth = ended(units) * 10 / units.total.max(1);
        let now = (tenth, job.waits_for.clone());
        if self.told.as_ref() == Some(&now) {
            return Ok(());
        }
        self.told = Some(now);
        let expected = expected(job).map_or_else(String::new, |it| format!("; {it}"));
        let stage = |it: &v1::Job| {
            let units = it.units.unwrap_or_default();
            format!("{} {}/{}", plain(stage_name(it)), ended(&units), units.total)
        };
        let stages: Vec<String> = job.stages.iter().map(stage).collect();
        let stages =
            if stages.is_empty() { String::new() } else { format!(" ({})", stages.join(", ")) };
        self.terminal.line(&format!(
            "job {}: {} of {} units{stages}, {} replicas in flight{}{}{expected}",
            job.id,
            ended(units),
            units.total,
            job.replicas_leased,
            failures(units),
            self.phase(job, units)
        ))
    }

    /// What goes on beside computing.
    fn phase(&self, job: &v1::Job, units: &v1::UnitCounts) -> String {
        match job.state() {
            v1::JobState::Auditing => ", the audits are being drawn".to_owned(),
            v1::JobState::Cancelling => ", being cancelled".to_owned(),
            v1::JobState::Open | v1::JobState::Unspecified => {
                match self.ended_most.saturating_sub(ended(units)) {
                    0 => String::new(),
                    1 => ", 1 answer is being checked".to_owned(),
                    again => format!(", {again} answers are being checked"),
                }
            }
            v1::JobState::Finished | v1::JobState::Cancelled => String::new(),
        }
    }

    fn status_line(&self, job: &v1::Job, units: &v1::UnitCounts) -> String {
        let flight = format!("{} replicas in flight", job.replicas_leased);
        let waiting = format!("{} units waiting", units.waiting);
        let line = match job.waits_for.as_str() {
            "" => format!("{flight}, {waiting}{}", self.phase(job, units)),
            wait => plain(wait),
        };
        let line = Style::Faint.paint(&line, self.terminal);
        format!("  {line}{}", Style::Bad.paint(&failures(units), self.terminal))
    }
}

/// What is to be expected of the job, if anything is known.
pub(crate) fn expected(job: &v1::Job) -> Option<String> {
    match (job.waits_for.as_str(), job.left_ms) {
        ("", None) => None,
        ("", Some(left_ms)) => Some(format!("about {} left", Span(left_ms))),
        (wait, _) => Some(plain(wait)),
    }
}

/// Units that will not change any more.
pub(crate) fn ended(units: &v1::UnitCounts) -> u64 {
    units.validated + units.done + units.failed + units.cancelled
}

/// Whether the job is over.
pub(crate) fn is_over(job: &v1::Job) -> bool {
    matches!(job.state(), v1::JobState::Finished | v1::JobState::Cancelled)
}

fn failures(units: &v1::UnitCounts) -> String {
    if units.failed == 0 { String::new() } else { format!(", {} failed", units.failed) }
}

fn bar_style(terminal: Terminal) -> ProgressStyle {
    let bar = if terminal.colour() { "{bar:40.green/black.bright}" } else { "{bar:40}" };
    let template = format!("  {bar}  {{percent:>3}} %  {{pos}}/{{len}} units  {{rate}}  {{msg}}");
    let rate = |state: &ProgressState, out: &mut dyn fmt::Write| {
        // A display that cannot be written shows nothing, and there is nobody to tell.
        let (Ok(()) | Err(fmt::Error)) = write!(out, "{:.1}/s", state.per_sec());
    };
    styled(&template).progress_chars("━╸─").with_key("rate", rate)
}

fn line_style() -> ProgressStyle {
    styled("{msg}")
}

/// A template of this file; a wrong one shows itself as indicatif's default bar.
fn styled(template: &str) -> ProgressStyle {
    ProgressStyle::with_template(template).unwrap_or_else(|_| ProgressStyle::default_bar())
}

/// A bar of `length` steps with its percentage, followed by the template `label`.
pub(crate) fn percent_bar(length: u64, label: &str) -> ProgressBar {
    let style = ProgressStyle::with_template(&format!("  {{bar:40}} {{percent:>3}} %  {label}"));
    let style = style.unwrap_or_else(|_| ProgressStyle::default_bar()).progress_chars("━╸─");
    ProgressBar::new(length).with_style(style)
}
