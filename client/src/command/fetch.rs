//! `manyhands fetch`: a job's outputs as files.

use std::path::{Path, PathBuf};

use clap::Args;
use indicatif::ProgressBar;
use manyhands::fetch::{self, FetchError, Fetched, Reason};
use manyhands::layout::{INDEX_FILE, Layout};
use manyhands::session::Session;
use manyhands::workflow;
use manyhands_core::base::size::Size;
use manyhands_proto::v1;

use crate::context::{Context, shown};
use crate::failure::Failure;
use crate::progress::is_over;
use crate::progress::percent_bar;
use crate::terminal::{plain, plain_lines};
use crate::typed::typed;
use manyhands_core::base::plural;

/// Get a job's outputs as files, and a table of them
///
/// If units have one output each, the files are named UNIT-NAME. If they have several, each unit gets a
/// folder. results.csv lists every unit with its parameters. Fetching again gets only what is missing.
/// Each stage of a workflow gets a folder of its own.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands fetch 3 --to results")]
pub(crate) struct Fetch {
    /// The job's number
    #[arg(value_parser = typed::<u64>)]
    job: u64,
    /// The folder for the files [default: job-ID]
    #[arg(long, value_name = "DIR")]
    to: Option<PathBuf>,
    /// Also get the temporary outputs of a workflow, as far as they have not been discarded
    #[arg(long)]
    temporary: bool,
}

impl Fetch {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (session, _) = context.session().await?;
        let job = session.jobs().get(v1::GetJobRequest { job: self.job }).await?.into_inner();
        let dir = self.to.clone().unwrap_or_else(|| PathBuf::from(format!("job-{}", job.id)));
        if dir.is_file() {
            return Err(Failure::bad_input(format!(
                "{}: this is a file, not a folder",
                shown(&dir)
            ))
            .hint("name another folder with --to"));
        }
        let mut result = Ok(());
        for (stage, folder) in workflow::stages(&job).zip(workflow::folders(&job)) {
            let dir = if folder.is_empty() { dir.clone() } else { dir.join(folder) };
            // One stage's lost file does not keep the other stages back.
            result = result.and(self.stage(context, &session, stage, &dir).await);
        }
        result
    }

    async fn stage(
        &self,
        context: &Context,
        session: &Session,
        job: &v1::Job,
        dir: &Path,
    ) -> Result<(), Failure> {
        let bar = bar(context, job);
        let manifest = fetch::manifest(session, job).await.map_err(|error| match error {
            FetchError::Download(error) if error.is_lost_blob() => {
                Failure::failed(format!("the manifest of job {} is lost: {error}", job.id))
                    .hint("submit the job file again: that restores it, and recomputes nothing")
            }
            other => other.into(),
        })?;
        let count = |unit: u32| bar.set_position(unit.into());
        let fetched =
            fetch::outputs_with(session, job.id, &manifest, (dir, self.temporary), count).await;
        bar.finish_and_clear();
        let fetched = match fetched {
            Err(FetchError::Incomplete(fetched)) => *fetched,
            fetched => fetched?,
        };
        let layout = Layout::of(&manifest);
        let terminal = context.terminal;
        terminal.line(&describe(&fetched))?;
        for file in &fetched.changes {
            terminal.note(&format!("{file} is not what was fetched before: the old file is kept beside it, as .NAME.~N~"));
        }
        terminal.line(&format!(
            "{}: {}, and {INDEX_FILE} with the parameters of each",
            shown(dir),
            layout.describe()
        ))?;
        for Reason { words, first, units } in &fetched.reasons {
            let others =
                if *units > 1 { format!(" and {} more", units - 1) } else { String::new() };
            terminal.note(&format!("unit {first}{others} failed: {}", plain_lines(words)));
        }
        if fetched.files_lost > 0 {
            fetched
                .lost
                .iter()
                .for_each(|file| terminal.note(&format!("not fetched: {}", plain(file))));
            return Err(FetchError::Incomplete(Box::new(fetched)).into());
        }
        if let Err(error) = fetch::confirm(session, job, dir).await {
            terminal
                .note(&format!("the coordinator still counts the results as unfetched: {error}"));
        }
        if !is_over(job) {
            terminal.note("the job goes on: fetch again later to get the rest");
            return Ok(());
        }
        match fetched.never_written.as_slice() {
            [] => Ok(()),
            names => Err(Failure::failed(format!(
                "no unit wrote `{}`, which the job file has in `outputs`",
                plain(&names.join("`, `"))
            ))
            .hint("`manyhands check JOB.toml` shows what the program writes")),
        }
    }
}

/// What a fetch did, in a line.
pub(crate) fn describe(fetched: &Fetched) -> String {
    let Fetched { units_done, units_total, files_written, files_present, .. } = fetched;
    let mut text = format!(
        "outputs of {units_done} of {units_total} units: {} written, {files_present} there \
         already, {}",
        plural::files(*files_written),
        Size(fetched.size_bytes)
    );
    if fetched.files_changed > 0 {
        text.push_str(&format!("; {} changed", plural::files(fetched.files_changed)));
    }
    if fetched.files_temporary > 0 {
        text.push_str(&format!("; temporary files left out: {}", fetched.files_temporary));
    }
    if fetched.units_failed > 0 {
        text.push_str(&format!("; {} units failed", fetched.units_failed));
    }
    text
}

fn bar(context: &Context, job: &v1::Job) -> ProgressBar {
    if !context.terminal.live() {
        return ProgressBar::hidden();
    }
    percent_bar(job.units.unwrap_or_default().total, "unit {pos} of {len}")
}

impl From<FetchError> for Failure {
    fn from(error: FetchError) -> Self {
        match error {
            FetchError::Refused(status) => status.into(),
            FetchError::Taken(_) => {
                Self::bad_input(error.to_string()).hint("name another folder with --to")
            }
            FetchError::Incomplete(_) => Self::failed(error.to_string())
                .hint("the grid restores or recomputes them: fetch again later"),
            FetchError::Download(_)
            | FetchError::Wire(_)
            | FetchError::Order(_)
            | FetchError::Index { .. } => Self::failed(error.to_string())
                .hint("what was fetched stays; run the same command again to get the rest"),
        }
    }
}
