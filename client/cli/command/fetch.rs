//! `manyhands fetch`: download a job's outputs.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use clap::Args;
use indicatif::ProgressBar;
use manyhands::fetch::{self, Destination, FetchError, Fetched, Reason, Unwritten, WorkflowFolder};
use manyhands::layout::{INDEX_FILE, Layout};
use manyhands::session::Session;
use manyhands::workflow;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Terminal, escape_json, plain, plain_lines};
use manyhands_core::base::plural;
use manyhands_core::base::size::Size;
use manyhands_proto::convert::digest;
use manyhands_proto::v1;
use manyhands_proto::v1::why_request::About;

use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;
use crate::plural::counted;
use crate::progress::{has_ended, percent_bar};
use crate::{failure, summary};

/// The number of unwritten outputs that are named for one job. The table has all of them.
const UNWRITTEN_SHOWN: usize = 10;

/// Download a job's outputs, and a table that lists them
///
/// If each unit has one output, the files are named UNIT-NAME. Otherwise, each unit gets a folder.
/// results.csv lists every unit with its parameters. Fetching again downloads only what is missing.
/// Each stage of a workflow gets its own folder. Fetching a later version into the same folder
/// replaces all changed stages at once, and keeps the old ones in a hidden backup.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands fetch 3 --to results")]
pub(crate) struct Fetch {
    /// The job's number
    #[arg(value_parser = parse_value::<u64>)]
    job: u64,
    /// The destination folder [default: job-ID]
    #[arg(long, value_name = "DIR")]
    to: Option<PathBuf>,
    /// Also download a workflow's temporary outputs, unless they have been discarded
    #[arg(long)]
    temporary: bool,
    /// Print a line of JSON for each stage
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    grid: GridArgs,
}

impl Fetch {
    pub(super) fn new(job: u64, to: Option<PathBuf>) -> Self {
        Self { job, to, temporary: false, json: false, grid: GridArgs::default() }
    }

    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let session = self.grid.session(context).await?;
        let job = session.jobs().get(v1::GetJobRequest { job: self.job }).await?.into_inner();
        let dir = self.to.clone().unwrap_or_else(|| PathBuf::from(format!("job-{}", job.id)));
        if dir.is_file() {
            let message = format!("{}: this is a file, not a folder", dir.display());
            return Err(Failure::bad_input(message).hint("choose another folder with --to"));
        }
        let stages: Vec<_> = workflow::stages(&job).zip(workflow::folders(&job)).collect();
        let [(only, _)] = stages[..] else {
            return self.fetch_workflow(context, &session, (&job, &stages), &dir).await;
        };
        let fetched =
            self.fetch_stage(context, &session, only, (Destination::new(&dir), &dir)).await?;
        let result = finish_stage(context, &session, (only, &dir), &fetched).await;
        print_summary(context.terminal, &session, &job, [&fetched].into_iter()).await;
        result
    }

    /// Prints a line on standard output, unless that is for JSON.
    fn say(&self, terminal: Terminal, text: &str) -> Result<(), Failure> {
        if !self.json {
            return terminal.line(text);
        }
        terminal.note(text);
        Ok(())
    }

    async fn fetch_workflow(
        &self,
        context: &Context,
        session: &Session,
        (job, stages): (&v1::Job, &[(&v1::Job, String)]),
        dir: &Path,
    ) -> Result<(), Failure> {
        let folder = open_folder(job, stages, dir)?;
        let (is_update, mut result, mut fetched) = (folder.is_update(), Ok(()), Vec::new());
        for (stage, name) in stages {
            // An error in one stage does not stop the others from being fetched.
            let (shown, download) = (dir.join(name), folder.destination(name));
            match self
                .fetch_stage(context, session, stage, (download.map_err(failure::fetch)?, &shown))
                .await
            {
                Ok(stage_fetched) => fetched.push((*stage, shown, stage_fetched)),
                Err(failure) if is_update => {
                    return Err(failure.hint(format!(
                        "{} still has the earlier version; fetch again later",
                        dir.display()
                    )));
                }
                Err(failure) => result = result.and(Err(failure)),
            }
        }
        if let Some(backup) = folder.commit().map_err(failure::fetch)? {
            let (dir, backup) = (dir.display(), backup.display());
            context
                .terminal
                .note(&format!("updated {dir}; the stages that it replaced are in {backup}"));
        }
        for (stage, dir, fetched) in &fetched {
            result = result.and(finish_stage(context, session, (stage, dir), fetched).await);
        }
        print_summary(context.terminal, session, job, fetched.iter().map(|it| &it.2)).await;
        result
    }

    /// Downloads a job's outputs, which end up in `dir`, and reports on them.
    async fn fetch_stage(
        &self,
        context: &Context,
        session: &Session,
        job: &v1::Job,
        (mut destination, dir): (Destination, &Path),
    ) -> Result<Fetched, Failure> {
        let terminal = context.terminal;
        if job.is_deferred {
            let (about, dir) =
                (Some(About::Unit(v1::UnitRef { job: job.id, unit: 0 })), dir.display());
            let reason = session.jobs().why(v1::WhyRequest { about }).await?.into_inner().sentence;
            self.say(terminal, &format!("{dir}: nothing to fetch; {}", plain(&reason)))?;
            return Ok(Fetched::default());
        }
        let bar = bar(context, job);
        let manifest = fetch::manifest(session, job).await.map_err(|error| match error {
            FetchError::Download(error) if error.is_lost_blob() => {
                Failure::failed(format!("cannot get the definition of job {}: {error}", job.id))
                    .hint("resubmit the job file to restore the definition; nothing is recomputed")
            }
            other => failure::fetch(other),
        })?;
        destination.include_temporary = self.temporary;
        destination.include_withdrawn();
        let count = |unit: u32| bar.set_position(unit.into());
        let fetched = fetch::stage(session, (job, &manifest), destination, count).await;
        bar.finish_and_clear();
        let (fetched, unwritten) = fetched.map_err(failure::fetch)?;
        let skipped = job.units.unwrap_or_default().skipped;
        let skipped = if skipped > 0 {
            format!("; {} skipped", counted(skipped, "unit"))
        } else {
            String::new()
        };
        if self.json {
            terminal.line(&escape_json(&to_json(job, dir, &fetched).to_string()))?;
        }
        self.say(terminal, &(describe(&fetched) + &skipped))?;
        for file in &fetched.changes {
            terminal.note(&format!(
                "{file} has changed; the old version is saved next to it as a hidden, numbered \
                 backup (.NAME.~N~)"
            ));
        }
        let (dir, layout) = (dir.display(), Layout::of(&manifest).describe());
        self.say(
            terminal,
            &format!("{dir}: {layout}; {INDEX_FILE} lists the parameters of each unit"),
        )?;
        print_problems(terminal, &fetched, &unwritten);
        for warning in job.warnings.iter().filter(|_| !has_ended(job)) {
            terminal.note(&format!("warning: {}", plain(warning)));
        }
        match fetched.files_lost {
            0 => Ok(fetched),
            _ => Err(failure::fetch(FetchError::Incomplete(Box::new(fetched)))),
        }
    }
}

/// Checks that all stages can be fetched into `dir`.
fn open_folder(
    job: &v1::Job,
    stages: &[(&v1::Job, String)],
    dir: &Path,
) -> Result<WorkflowFolder, Failure> {
    let mut digests = BTreeMap::new();
    for (stage, name) in stages.iter().filter(|(stage, _)| !stage.is_deferred) {
        digests.insert(
            name.clone(),
            digest("manifest", &stage.manifest).map_err(failure::invalid_response)?,
        );
    }
    let folder =
        WorkflowFolder::open(dir, workflow::name(job), &digests).map_err(failure::fetch)?;
    if folder.is_update() && !has_ended(&workflow::total(job)) {
        let message = format!(
            "{} has another version of this workflow, and job {} has not ended",
            dir.display(),
            job.id
        );
        return Err(Failure::failed(message)
            .hint("fetch it when it has ended, or choose another folder with --to"));
    }
    Ok(folder)
}

fn to_json(job: &v1::Job, dir: &Path, fetched: &Fetched) -> serde_json::Value {
    serde_json::json!({
        "job": job.id,
        "folder": dir.to_string_lossy(),
        "units": {
            "total": fetched.units_total, "done": fetched.units_done,
            "failed": fetched.units_failed,
        },
        "files": {
            "written": fetched.files_written, "present": fetched.files_present,
            "changed": fetched.files_changed, "lost": fetched.files_lost,
            "temporary": fetched.files_temporary,
        },
        "size_bytes": fetched.size_bytes,
    })
}

/// Prints the job's summary. An older coordinator has none, so the first errors stand in for it.
async fn print_summary<'a>(
    terminal: Terminal,
    session: &Session,
    job: &v1::Job,
    stages: impl Iterator<Item = &'a Fetched>,
) {
    if !summary::note(terminal, session, job).await {
        for Reason { words: message, first, units } in stages.flat_map(|it| &it.reasons) {
            terminal.note(&format!("{} failed: {}", named(*first, *units), plain_lines(message)));
        }
    }
}

fn named(first: u32, units: u32) -> String {
    match units - 1 {
        0 => format!("unit {first}"),
        others => format!("unit {first} and {others} more"),
    }
}

fn print_problems(terminal: Terminal, fetched: &Fetched, unwritten: &[Unwritten]) {
    for Unwritten { output, first, units, .. } in unwritten.iter().take(UNWRITTEN_SHOWN) {
        terminal.note(&format!(
            "warning: {} did not write `{}`; if that is expected, list it in `optional`",
            named(*first, *units),
            plain(output)
        ));
    }
    fetched.lost.iter().for_each(|file| terminal.note(&format!("not fetched: {}", plain(file))));
}

/// Confirms a complete fetch, and fails if no unit wrote a declared output.
async fn finish_stage(
    context: &Context,
    session: &Session,
    (job, dir): (&v1::Job, &Path),
    fetched: &Fetched,
) -> Result<(), Failure> {
    if job.is_deferred {
        return Ok(());
    }
    if let Err(error) = fetch::confirm(session, job, dir).await {
        context
            .terminal
            .note(&format!("warning: cannot mark the job's results as downloaded: {error}"));
    }
    if !has_ended(job) {
        context
            .terminal
            .note(&format!("job {} is still running; fetch again later to get the rest", job.id));
        return Ok(());
    }
    match fetched.never_written.as_slice() {
        [] => Ok(()),
        names => Err(Failure::failed(format!(
            "no unit wrote `{}`, which the job file lists in `outputs`",
            plain(&names.join("`, `"))
        ))
        .hint("`manyhands check JOB.toml` shows what the program writes")),
    }
}

/// Summarises a fetch in one line.
pub(crate) fn describe(fetched: &Fetched) -> String {
    let Fetched { units_done, units_total, files_written, files_present, .. } = fetched;
    let mut text = format!(
        "fetched {units_done} of {}: {} written, {files_present} up to date, {}",
        plural::units(*units_total),
        plural::files(*files_written),
        Size(fetched.size_bytes)
    );
    if fetched.files_changed > 0 {
        text.push_str(&format!("; {} changed", plural::files(fetched.files_changed)));
    }
    if fetched.files_temporary > 0 {
        text.push_str(&format!("; temporary files skipped: {}", fetched.files_temporary));
    }
    if fetched.units_failed > 0 {
        text.push_str(&format!("; {} failed", plural::units(fetched.units_failed)));
    }
    text
}

fn bar(context: &Context, job: &v1::Job) -> ProgressBar {
    if !context.terminal.live() {
        return ProgressBar::hidden();
    }
    percent_bar(job.units.unwrap_or_default().total, "unit {pos} of {len}")
}
