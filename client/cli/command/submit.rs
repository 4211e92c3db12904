//! `manyhands submit`: submit a job or a workflow.

mod job;
mod reuse;
mod stages;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use manyhands::job_file::{FileCache, JobFile, SourceJob, Workflow, WorkflowFile};
use manyhands::session::Session;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::base::size::Size;
use manyhands_core::job::private::JobSecret;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;

pub(crate) use self::job::{Submitted, submit};
use super::watch;
use crate::context::Context;
use crate::failure;
use crate::parse::parse_value;
use crate::plural::counted;

/// Submit the job that a job file describes
///
/// The job file is validated first, and nothing is submitted if it has an error. Submitting an
/// identical job again returns the existing job. In a workflow, only changed stages and the stages
/// that depend on them are recomputed.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands submit examples/mersenne/job.toml --watch")]
pub(crate) struct Submit {
    /// The job file
    #[arg(value_name = "JOB.toml")]
    job_file: PathBuf,
    /// Reuse the results of identical units from this earlier job, and compute only the others
    #[arg(long, value_name = "JOB", value_parser = parse_value::<u64>)]
    reuse: Option<u64>,
    /// Watch the job until it has ended
    #[arg(long, conflicts_with = "json")]
    watch: bool,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

impl Submit {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        // If the user has not joined, report errors in the file first; `session` fails below.
        let secret = context.job_secret().unwrap_or(JobSecret([0; 32]));
        let (mut workflow, sources) = read_workflow(context, self.job_file.clone(), secret).await?;
        let (session, identity) = context.session().await?;
        let excludes_browsers = workflow.stages.iter().any(|it| !it.job.manifest.allows_browsers());
        let job = match workflow.is_plain_job().then(|| workflow.stages.pop()).flatten() {
            Some(stage) => self.submit_job(context, &session, &identity, stage.job).await?,
            None => {
                check_sources(context, &session, &sources).await?;
                self.submit_workflow(context, &session, &identity, workflow).await?
            }
        };
        if excludes_browsers && !self.json {
            context.terminal.note(
                "volunteers' browsers will not run a job that sets `browsers = false`, or any job \
                 that uses such a job's outputs",
            );
        }
        if self.watch {
            let job = watch::watch_until_ended(context, &session, job).await?;
            return watch::print_outcome(context, &job);
        }
        if !self.json {
            context.terminal.note(&format!("follow its progress with `manyhands watch {job}`"));
        }
        Ok(())
    }

    async fn submit_workflow(
        &self,
        context: &Context,
        session: &Session,
        identity: &Identity,
        workflow: Workflow,
    ) -> Result<u64, Failure> {
        if self.reuse.is_some() {
            return Err(Failure::bad_input("--reuse cannot be used for a workflow")
                .hint("omit it: a workflow reuses its unchanged stages automatically"));
        }
        let submitted = stages::submit_all(session, identity, workflow).await?;
        if self.json {
            context.terminal.json(&submitted)?;
        } else {
            stages::print(context, &submitted)?;
        }
        Ok(submitted.job)
    }

    async fn submit_job(
        &self,
        context: &Context,
        session: &Session,
        identity: &Identity,
        job_file: JobFile,
    ) -> Result<u64, Failure> {
        let has_seed = job_file.manifest.seed().is_some();
        let earlier = match self.reuse {
            None if !self.json => reuse::candidate(session, identity, &job_file).await,
            _ => None,
        };
        let mut submitted = submit(session, identity, job_file, self.reuse).await?;
        if self.reuse.is_some() {
            submitted.reused = Some(reuse::wait_until_copied(session, submitted.job).await?);
        }
        if submitted.existed {
            check_existing(context, session, submitted.job).await?;
        }
        if self.json {
            return context.terminal.json(&submitted).map(|()| submitted.job);
        }
        print_submitted(context, &submitted)?;
        print_reuse(context, &submitted, has_seed, earlier)?;
        if let Some(reason) = &submitted.cannot_end {
            context.terminal.note(&format!("warning: the job cannot finish yet: {reason}"));
        }
        Ok(submitted.job)
    }
}

/// Reads a job file with or without stages, and the manifests of the submitted jobs that it reads.
pub(super) async fn read_workflow(
    context: &Context,
    path: PathBuf,
    secret: JobSecret,
) -> Result<(Workflow, BTreeMap<u64, SourceJob>), Failure> {
    let file = WorkflowFile::read(&path).map_err(Failure::bad_input)?;
    let sources = match file.jobs_read() {
        numbers if numbers.is_empty() => BTreeMap::new(),
        numbers => manyhands::workflow::sources(&context.session().await?.0, numbers)
            .await
            .map_err(failure::fetch)?,
    };
    let describe =
        move || file.describe(secret, &FileCache::new(None), &sources).map(|it| (it, sources));
    let result = tokio::task::spawn_blocking(describe).await;
    let (workflow, sources) = result
        .map_err(|error| Failure::failed(format!("reading the job file failed: {error}")))?
        .map_err(Failure::bad_input)?;
    // `doubts` are warnings about likely mistakes in the job file.
    for warning in workflow.stages.iter().flat_map(|stage| &stage.job.doubts) {
        context.terminal.note(&plain(warning));
    }
    Ok((workflow, sources))
}

/// Fails if a source job was cancelled, and warns if it has failed units.
async fn check_sources(
    context: &Context,
    session: &Session,
    sources: &BTreeMap<u64, SourceJob>,
) -> Result<(), Failure> {
    for job in sources.keys().copied() {
        let state = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
        let v1::UnitCounts { failed, cancelled, total, .. } = state.units.unwrap_or_default();
        if cancelled > 0 {
            return Err(Failure::failed(format!(
                "this job needs the outputs of job {job}, which was cancelled with {cancelled} of \
                 {total} units unfinished"
            ))
            .hint(format!("`manyhands retry {job}` computes the unfinished units")));
        }
        if failed > 0 {
            context.terminal.note(&format!(
                "warning: job {job} has failed units ({failed} of {total}), so any unit that \
                 needs their outputs will fail too"
            ));
        }
    }
    Ok(())
}

/// Reads a job file on a blocking thread, because it may hash many large files.
pub(crate) async fn read(path: PathBuf, secret: JobSecret) -> Result<JobFile, Failure> {
    let reading = tokio::task::spawn_blocking(move || JobFile::read(&path, secret));
    match reading.await {
        Ok(job_file) => job_file.map_err(Failure::bad_input),
        Err(error) => Err(Failure::failed(format!("reading the job file failed: {error}"))),
    }
}

/// For a resubmitted job: fails if it was cancelled, and warns if it has failed units.
async fn check_existing(context: &Context, session: &Session, job: u64) -> Result<(), Failure> {
    let job = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
    let v1::UnitCounts { failed, cancelled, total, .. } = job.units.unwrap_or_default();
    let id = job.id;
    if cancelled > 0 {
        let hint = format!(
            "`manyhands retry {id}` computes the unfinished and failed units; to recompute all \
             units, change `name` in the job file"
        );
        return Err(Failure::failed(format!("job {id} was cancelled")).hint(hint));
    }
    if failed > 0 {
        context.terminal.note(&format!(
            "job {id} has failed units ({failed} of {total}): `manyhands fetch {id}` shows the \
             errors, and `manyhands retry {id}` recomputes them"
        ));
    }
    Ok(())
}

fn print_submitted(context: &Context, submitted: &Submitted) -> Result<(), Failure> {
    let Submitted { job, name, units, .. } = submitted;
    if submitted.existed {
        return context.terminal.line(&format!("this job already exists: job {job}, {name}"));
    }
    let (units, verification) = (counted(*units, "unit"), submitted.verification());
    context.terminal.line(&format!("submitted job {job}: {name}, {units}, {verification}"))?;
    if let Some(plan) = &submitted.plan {
        context.terminal.line(plan)?;
    }
    submitted.print_cost(context.terminal, "");
    let (blobs, bytes) =
        (counted(submitted.uploaded_blobs, "blob"), Size(submitted.uploaded_bytes));
    context.terminal.note(&format!("uploaded {blobs}, {bytes}"));
    Ok(())
}

fn print_reuse(
    context: &Context,
    submitted: &Submitted,
    has_seed: bool,
    earlier: Option<u64>,
) -> Result<(), Failure> {
    if let Some(job) = earlier.filter(|_| !submitted.existed) {
        context.terminal.note(&format!(
            "job {job} ran the same program; submit again with `--reuse {job}` to reuse its \
             results for identical units"
        ));
    }
    let Some(reused) = submitted.reused else { return Ok(()) };
    context.terminal.line(&format!("reused {reused} of {}", counted(submitted.units, "unit")))?;
    if reused > 0 && !has_seed {
        context.terminal.note(
            "the job has no `seed`: if the program uses random numbers, the reused results may \
             differ from recomputed ones",
        );
    }
    Ok(())
}
