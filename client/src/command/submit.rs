//! `manyhands submit`: from a job file to a job.

mod job;
mod reuse;
mod stages;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use manyhands::job_file::{FileCache, JobFile, JobFileError, SourceJob, Workflow, WorkflowFile};
use manyhands::session::Session;
use manyhands::submission::SubmitError;
use manyhands::upload::UploadError;
use manyhands_core::base::size::Size;
use manyhands_core::job::private::JobSecret;
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;

pub(crate) use self::job::{Submitted, submit};
use super::watch;
use crate::context::Context;
use crate::failure::Failure;
use crate::terminal::plain;
use crate::typed::typed;

/// Submit the job that a job file describes
///
/// The whole job file is checked first: if anything is wrong, nothing is submitted. Submitting the same job
/// again finds the one that exists. Of a workflow, only changed stages and those that read them
/// are computed again.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands submit examples/mersenne/job.toml --watch")]
pub(crate) struct Submit {
    /// The job file
    #[arg(value_name = "JOB.toml")]
    job_file: PathBuf,
    /// Extend a sweep: take the finished units from this earlier job, and compute only the others
    #[arg(long, value_name = "JOB", value_parser = typed::<u64>)]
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
        // Who has joined nothing is told so below, after what is wrong with the file.
        let secret = context.job_secret().unwrap_or(JobSecret([0; 32]));
        let (mut workflow, sources) = read_workflow(context, self.job_file.clone(), secret).await?;
        let (session, identity) = context.session().await?;
        let is_closed = workflow.stages.iter().any(|it| !it.job.manifest.allows_browsers());
        let job = match workflow.is_plain_job().then(|| workflow.stages.pop()).flatten() {
            Some(stage) => self.submit_job(context, (&session, &identity), stage.job).await?,
            None => {
                check_sources(context, &session, &sources).await?;
                self.submit_workflow(context, (&session, &identity), workflow).await?
            }
        };
        if is_closed && !self.json {
            let what = "what has `browsers = false`, or of the jobs that read it";
            context.terminal.note(&format!("browser tabs get no units of {what}"));
        }
        if self.watch {
            let job = watch::until_over(context, &session, job).await?;
            return watch::conclude(context, &job);
        }
        if !self.json {
            context.terminal.note(&format!("`manyhands watch {job}` shows how far it is"));
        }
        Ok(())
    }

    async fn submit_workflow(
        &self,
        context: &Context,
        (session, identity): (&Session, &Identity),
        workflow: Workflow,
    ) -> Result<u64, Failure> {
        if self.reuse.is_some() {
            return Err(Failure::bad_input("--reuse cannot be used for a workflow")
                .hint("leave it out: unchanged stages are never computed again"));
        }
        let submitted = stages::submit_all(session, identity, workflow).await?;
        if self.json {
            context.terminal.json(&submitted)
        } else {
            stages::tell(context, &submitted)
        }?;
        Ok(submitted.job)
    }

    async fn submit_job(
        &self,
        context: &Context,
        (session, identity): (&Session, &Identity),
        job_file: JobFile,
    ) -> Result<u64, Failure> {
        let has_seed = job_file.manifest.seed().is_some();
        let earlier = match self.reuse {
            None if !self.json => reuse::candidate(session, identity, &job_file).await,
            _ => None,
        };
        let mut submitted = submit(session, identity, job_file, self.reuse).await?;
        if self.reuse.is_some() {
            submitted.reused = Some(reuse::until_copied(session, submitted.job).await?);
        }
        if submitted.existed {
            ended_before(context, session, submitted.job).await?;
        }
        if self.json {
            return context.terminal.json(&submitted).map(|()| submitted.job);
        }
        tell(context, &submitted)?;
        tell_reuse(context, &submitted, has_seed, earlier)?;
        if let Some(wait) = &submitted.cannot_end {
            context.terminal.note(&format!("the job cannot end for now: {wait}"));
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
    let file = WorkflowFile::read(&path)?;
    let sources = match file.jobs_read() {
        numbers if numbers.is_empty() => BTreeMap::new(),
        numbers => manyhands::workflow::sources(&context.session().await?.0, numbers).await?,
    };
    let describe =
        move || file.describe(secret, &FileCache::new(None), &sources).map(|it| (it, sources));
    let described = tokio::task::spawn_blocking(describe).await;
    let (workflow, sources) = described
        .map_err(|error| Failure::failed(format!("reading the job file failed: {error}")))??;
    // What is probably not meant as it is written.
    for doubt in workflow.stages.iter().flat_map(|stage| &stage.job.doubts) {
        context.terminal.note(&plain(doubt));
    }
    Ok((workflow, sources))
}

/// Refuses to read a cancelled job, and warns of one with failed units.
async fn check_sources(
    context: &Context,
    session: &Session,
    sources: &BTreeMap<u64, SourceJob>,
) -> Result<(), Failure> {
    for job in sources.keys().copied() {
        let found = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
        let v1::UnitCounts { failed, cancelled, total, .. } = found.units.unwrap_or_default();
        if cancelled > 0 {
            let message = format!(
                "the job file reads job {job}, which was cancelled: {cancelled} of its {total} units have no outputs"
            );
            return Err(
                Failure::failed(message).hint(format!("`manyhands retry {job}` computes them"))
            );
        }
        if failed > 0 {
            context.terminal.note(&format!("{failed} of the {total} units of job {job} failed, so the units that read them will fail too"));
        }
    }
    Ok(())
}

/// Reads a job file off the async threads: it may hash many large files.
pub(crate) async fn read(path: PathBuf, secret: JobSecret) -> Result<JobFile, Failure> {
    let reading = tokio::task::spawn_blocking(move || JobFile::read(&path, secret));
    match reading.await {
        Ok(job_file) => Ok(job_file?),
        Err(error) => Err(Failure::failed(format!("reading the job file failed: {error}"))),
    }
}

/// Says what became of a job that is submitted again; an error if nothing will come of that.
async fn ended_before(context: &Context, session: &Session, job: u64) -> Result<(), Failure> {
    let job = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
    let v1::UnitCounts { failed, cancelled, total, .. } = job.units.unwrap_or_default();
    let id = job.id;
    if cancelled > 0 {
        let hint = format!(
            "`manyhands retry {id}` computes the units without outputs; to compute all of it, change `name` in the job file"
        );
        return Err(Failure::failed(format!("job {id} was cancelled")).hint(hint));
    }
    if failed > 0 {
        context.terminal.note(&format!(
            "{failed} of its {total} units failed: `manyhands fetch {id}` says why, and `manyhands retry {id}` computes them again"
        ));
    }
    Ok(())
}

fn tell(context: &Context, submitted: &Submitted) -> Result<(), Failure> {
    let Submitted { job, name, units, .. } = submitted;
    if submitted.existed {
        return context.terminal.line(&format!("this job exists already: job {job}, {name}"));
    }
    let sure = submitted.sure();
    context.terminal.line(&format!("job {job}: {name}, {units} units, {sure}"))?;
    if let Some(plan) = &submitted.plan {
        context.terminal.line(plan)?;
    }
    let (blobs, bytes) = (submitted.uploaded_blobs, Size(submitted.uploaded_bytes));
    context.terminal.note(&format!("uploaded {blobs} blobs, {bytes}"));
    Ok(())
}

fn tell_reuse(
    context: &Context,
    submitted: &Submitted,
    has_seed: bool,
    earlier: Option<u64>,
) -> Result<(), Failure> {
    if let Some(job) = earlier.filter(|_| !submitted.existed) {
        context.terminal.note(&format!(
            "job {job} ran the same program: submit again with `--reuse {job}` to take the results \
             of equal units from it"
        ));
    }
    let Some(reused) = submitted.reused else { return Ok(()) };
    context.terminal.line(&format!("{reused} of {} units are reused", submitted.units))?;
    if reused > 0 && !has_seed {
        context.terminal.note(
            "the job has no `seed`: if the program draws random numbers, reused units keep those \
             of the earlier job",
        );
    }
    Ok(())
}

impl From<JobFileError> for Failure {
    fn from(error: JobFileError) -> Self {
        Self::bad_input(error.to_string())
    }
}

impl From<SubmitError> for Failure {
    fn from(error: SubmitError) -> Self {
        match error {
            SubmitError::Upload(error) => error.into(),
            SubmitError::Refused(status) => status.into(),
            SubmitError::Lost(count) => {
                let message = format!("the coordinator has lost {count} of the uploaded files");
                Self::failed(message).hint("submit again")
            }
        }
    }
}

impl From<UploadError> for Failure {
    fn from(error: UploadError) -> Self {
        match error {
            UploadError::Refused(status) => status.into(),
            UploadError::Read { .. } | UploadError::Changed { .. } => {
                Self::failed(error.to_string())
            }
        }
    }
}
