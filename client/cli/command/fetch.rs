//! `manyhands fetch`: download a job's outputs.

use std::path::{Path, PathBuf};

use clap::Args;
use indicatif::ProgressBar;
use manyhands::fetch::{self, FetchError, Fetched, Reason};
use manyhands::layout::{INDEX_FILE, Layout};
use manyhands::session::Session;
use manyhands::workflow;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{plain, plain_lines};
use manyhands_core::base::plural;
use manyhands_core::base::size::Size;
use manyhands_proto::v1;

use crate::context::Context;
use crate::failure;
use crate::parse::parse_value;
use crate::progress::{has_ended, percent_bar};

/// Download a job's outputs, and a table that lists them
///
/// If each unit has one output, the files are named UNIT-NAME. Otherwise, each unit gets a folder.
/// results.csv lists every unit with its parameters. Fetching again downloads only what is missing.
/// Each stage of a workflow gets its own folder.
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
}

impl Fetch {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, _) = context.session().await?;
        let job = session.jobs().get(v1::GetJobRequest { job: self.job }).await?.into_inner();
        let dir = self.to.clone().unwrap_or_else(|| PathBuf::from(format!("job-{}", job.id)));
        if dir.is_file() {
            let message = format!("{}: this is a file, not a folder", dir.display());
            return Err(Failure::bad_input(message).hint("choose another folder with --to"));
        }
        let mut result = Ok(());
        for (stage, folder) in workflow::stages(&job).zip(workflow::folders(&job)) {
            let dir = if folder.is_empty() { dir.clone() } else { dir.join(folder) };
            // An error in one stage does not stop the others from being fetched.
            result = result.and(self.fetch_stage(context, &session, stage, &dir).await);
        }
        result
    }

    async fn fetch_stage(
        &self,
        context: &Context,
        session: &Session,
        job: &v1::Job,
        dir: &Path,
    ) -> Result<(), Failure> {
        let bar = bar(context, job);
        let manifest = fetch::manifest(session, job).await.map_err(|error| match error {
            FetchError::Download(error) if error.is_lost_blob() => {
                Failure::failed(format!("cannot get the definition of job {}: {error}", job.id))
                    .hint("resubmit the job file to restore the definition; nothing is recomputed")
            }
            other => failure::fetch(other),
        })?;
        let count = |unit: u32| bar.set_position(unit.into());
        let fetched =
            fetch::outputs_with(session, job.id, &manifest, (dir, self.temporary), count).await;
        bar.finish_and_clear();
        let fetched = match fetched {
            Err(FetchError::Incomplete(fetched)) => *fetched,
            fetched => fetched.map_err(failure::fetch)?,
        };
        let layout = Layout::of(&manifest);
        let terminal = context.terminal;
        terminal.line(&describe(&fetched))?;
        for file in &fetched.changes {
            terminal.note(&format!(
                "{file} has changed; the old version is saved next to it as a hidden, numbered \
                 backup (.NAME.~N~)"
            ));
        }
        terminal.line(&format!(
            "{}: {}; {INDEX_FILE} lists the parameters of each unit",
            dir.display(),
            layout.describe()
        ))?;
        for Reason { words: message, first, units } in &fetched.reasons {
            let others =
                if *units > 1 { format!(" and {} more", units - 1) } else { String::new() };
            terminal.note(&format!("unit {first}{others} failed: {}", plain_lines(message)));
        }
        if fetched.files_lost > 0 {
            for file in &fetched.lost {
                terminal.note(&format!("not fetched: {}", plain(file)));
            }
            return Err(failure::fetch(FetchError::Incomplete(Box::new(fetched))));
        }
        if let Err(error) = fetch::confirm(session, job, dir).await {
            terminal
                .note(&format!("warning: cannot mark the job's results as downloaded: {error}"));
        }
        if !has_ended(job) {
            terminal.note("the job is still running; fetch again later to get the rest");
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
