//! Checks a unit of a native job: runs it twice, and names the outputs that differ.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use manyhands::job_file::JobFile;
use manyhands_console::failure::Failure;
use manyhands_console::listing::hex;
use manyhands_console::terminal::{Style, Terminal, plain, plain_lines};
use manyhands_core::base::size::Size;
use manyhands_core::base::time::Span;
use manyhands_worker::guest;
use manyhands_worker::internal::native_failure;
use manyhands_worker::sandbox::{Outcome, Output, RunReport};
use serde::Serialize;

use super::format::field;
use super::report::{OutputRow, output_row, stdout_excerpt};
use super::sample;
use super::save::save_outputs;
use super::scratch::output_name;
use super::workflow::LocalWorkflow;

/// The lines of standard error that are shown.
const LOG_LINES: usize = 10;

/// The time between the runs, so that a timestamp in seconds differs.
const RERUN_GAP: Duration = Duration::from_secs(1);

/// Checks unit `index`, and saves its outputs in `folder` if there is one.
pub(super) async fn check(
    local: &mut LocalWorkflow,
    (job, index): (&Arc<JobFile>, u32),
    folder: Option<PathBuf>,
    terminal: Terminal,
) -> Result<ContainerRow, Failure> {
    let unit = local.load(job, index).await?;
    let first = local.run_loaded(job, index, unit.clone()).await?;
    if let Some(folder) = &folder {
        save_outputs(folder, &sample::kept_outputs(&first), &first.log, terminal)?;
    }
    let Outcome::Success(outputs) = &first.outcome else {
        return Ok(ContainerRow::new(job, index, &first, None));
    };
    if let Some(reason) = guest::unreturnable(&job.manifest, outputs) {
        return Err(Failure::failed(format!("unit {index} would fail on the grid: {reason}")));
    }
    local.record(job, index, &first);
    tokio::time::sleep(RERUN_GAP).await;
    let second = local.run_loaded(job, index, unit).await?;
    Ok(ContainerRow::new(job, index, &first, Some(&second)))
}

/// Why a run failed, if it did.
fn failure_text(run: &RunReport) -> Option<String> {
    match &run.outcome {
        Outcome::AppError(error) => Some(native_failure(error).1),
        Outcome::HostError(error) => Some(error.to_string()),
        Outcome::Success(_) | Outcome::Drained(_) | Outcome::Halted(_) => None,
    }
}

/// The check of a native unit, as `--json` prints it.
#[derive(Debug, Serialize)]
pub(super) struct ContainerRow {
    job: String,
    unit: u32,
    units: u32,
    kind: String,
    image_blake3: String,
    image_bytes: u64,
    cores: u16,
    quorum: u8,
    outcome: &'static str,
    pub(super) message: Option<String>,
    reproducible: bool,
    /// The outputs that differ between the two runs.
    differing: Vec<String>,
    outputs: Vec<OutputRow>,
    pub(super) not_written: Vec<String>,
    left: Vec<String>,
    cpu_ms: u64,
    wall_ms: u64,
    memory_bytes_peak: u64,
    printed: Vec<String>,
    log: String,
}

impl ContainerRow {
    /// Describes the first run, and compares it with the second if there was one.
    fn new(job: &JobFile, unit: u32, first: &RunReport, second: Option<&RunReport>) -> Self {
        fn outputs(run: &RunReport) -> &[Output] {
            if let Outcome::Success(outputs) = &run.outcome { outputs } else { &[] }
        }
        let digests = |run| -> BTreeMap<&str, _> {
            outputs(run).iter().map(|it| (output_name(&it.name), it.digest)).collect()
        };
        let (one, two) = (digests(first), digests(second.unwrap_or(first)));
        let names: BTreeSet<&str> = one.keys().chain(two.keys()).copied().collect();
        let differing: Vec<String> =
            names.into_iter().filter(|it| one.get(it) != two.get(it)).map(str::to_owned).collect();
        let (draft, message) = (job.manifest.draft(), failure_text(second.unwrap_or(first)));
        let unwritten = job.manifest.unwritten(unit, &one.keys().copied().collect::<Vec<_>>(), &[]);
        Self {
            job: draft.name.clone(),
            unit,
            units: job.manifest.units_total(),
            kind: draft.app.kind.to_string(),
            image_blake3: hex(draft.app.module.as_bytes()),
            image_bytes: draft.app.module_bytes,
            cores: draft.app.kind.cores(),
            quorum: draft.policy.quorum,
            outcome: if message.is_some() { "error" } else { "success" },
            not_written: unwritten
                .into_iter()
                .filter(|_| message.is_none())
                .map(|it| it.0.to_owned())
                .collect(),
            reproducible: differing.is_empty() && message.is_none(),
            message,
            differing,
            outputs: outputs(first).iter().map(output_row).collect(),
            left: first.left.clone(),
            cpu_ms: first.usage.cpu_ms,
            wall_ms: first.usage.wall_ms,
            memory_bytes_peak: first.usage.memory_bytes_peak,
            printed: stdout_excerpt(first),
            log: first.log.clone(),
        }
    }

    /// Fails if the unit would fail on the grid.
    pub(super) fn verdict(&self) -> Result<(), Failure> {
        if let Some(message) = &self.message {
            return Err(Failure::failed(format!(
                "unit {} failed: {}",
                self.unit,
                plain_lines(message)
            )));
        }
        if self.quorum > 1 && !self.reproducible {
            return Err(Failure::failed(format!(
                "{}, so no quorum would agree",
                self.difference()
            ))
            .hint(
                "seed the program and leave logs out of `outputs`, or use `hosts` with a group \
                 that you trust",
            ));
        }
        Ok(())
    }

    fn difference(&self) -> String {
        format!("two runs differ in `{}`", plain(&self.differing.join("`, `")))
    }

    pub(super) fn show(&self, terminal: Terminal) -> Result<(), Failure> {
        let list = |label: &str, lines: &mut dyn Iterator<Item = String>| {
            lines.enumerate().try_for_each(|(at, line)| {
                field(terminal, if at == 0 { label } else { "" }, &plain(&line))
            })
        };
        field(
            terminal,
            "job",
            &format!("{}, unit {} of {}", plain(&self.job), self.unit, self.units),
        )?;
        field(
            terminal,
            "image",
            &format!("{}, blake3 {}", Size(self.image_bytes), &self.image_blake3[..16]),
        )?;
        let (cpu, wall, memory) =
            (Span(self.cpu_ms), Span(self.wall_ms), Size(self.memory_bytes_peak));
        field(terminal, "used", &format!("{cpu} of CPU time in {wall}, {memory} of memory"))?;
        list(
            "outputs",
            &mut self.outputs.iter().map(|it| format!("{} ({})", it.name, Size(it.size_bytes))),
        )?;
        list("not written", &mut self.not_written.iter().cloned())?;
        list("not returned", &mut self.left.iter().cloned())?;
        list("printed", &mut self.printed.iter().cloned())?;
        let log: Vec<&str> = self.log.lines().filter(|_| self.message.is_none()).collect();
        list(
            "log",
            &mut log[log.len().saturating_sub(LOG_LINES)..].iter().map(|it| (*it).to_owned()),
        )?;
        if self.reproducible {
            terminal.line(&format!(
                "{} two runs gave identical results",
                Style::Good.paint("✓", terminal)
            ))?;
        } else if self.verdict().is_ok() {
            let mark = Style::Bad.paint("!", terminal);
            terminal
                .line(&format!("{mark} {}; the job accepts a single result", self.difference()))?;
        }
        Ok(())
    }
}
