//! `manyhands submit`: from a job file to a job.

mod reuse;

use std::path::PathBuf;

use clap::Args;
use manyhands::job_file::{JobFile, JobFileError};
use manyhands::session::Session;
use manyhands::submission::{self, SubmitError};
use manyhands::upload::UploadError;
use manyhands_core::base::size::Size;
use manyhands_core::job::policy::Policy;
use manyhands_core::job::private::JobSecret;
use manyhands_core::trust::{Confidence, Plan};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use serde::Serialize;

use super::watch;
use crate::context::Context;
use crate::failure::Failure;
use crate::terminal::plain;
use crate::typed::typed;

/// Submit the job that a job file describes
///
/// The whole job file is checked first: if anything is wrong, nothing is submitted. Submitting the same job
/// again finds the one that exists.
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

/// A submitted job.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Submitted {
    /// The job's number.
    pub(crate) job: u64,
    /// Whether the same manifest was submitted before.
    pub(crate) existed: bool,
    pub(crate) name: String,
    pub(crate) units: u32,
    /// Answers that must agree; none where a confidence decides.
    pub(crate) quorum: Option<u8>,
    /// What was asked for instead, as in the job file.
    pub(crate) confidence: Option<String>,
    /// What follows from it, for people.
    pub(crate) plan: Option<String>,
    /// Hexadecimal BLAKE3 of the manifest.
    pub(crate) manifest: String,
    pub(crate) uploaded_blobs: usize,
    pub(crate) uploaded_bytes: u64,
    /// What has to change before the job can end.
    pub(crate) cannot_end: Option<String>,
    /// With `--reuse`: the units that have a result from an earlier job.
    pub(crate) reused: Option<u64>,
}

impl Submit {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        // Who has joined nothing is told so below, after what is wrong with the file.
        let secret = context.job_secret().unwrap_or(JobSecret([0; 32]));
        let job_file = read(self.job_file, secret).await?;
        doubt(context, &job_file);
        let (session, identity) = context.session().await?;
        let has_seed = job_file.manifest.seed().is_some();
        let earlier = match self.reuse {
            None if !self.json => reuse::candidate(&session, &identity, &job_file).await,
            _ => None,
        };
        let mut submitted = submit(&session, &identity, job_file, self.reuse).await?;
        if self.reuse.is_some() {
            submitted.reused = Some(reuse::until_copied(&session, submitted.job).await?);
        }
        if submitted.existed {
            ended_before(context, &session, submitted.job).await?;
        }
        if self.json {
            return context.terminal.json(&submitted);
        }
        tell(context, &submitted)?;
        tell_reuse(context, &submitted, has_seed, earlier)?;
        if let Some(wait) = &submitted.cannot_end {
            context.terminal.note(&format!("the job cannot end for now: {wait}"));
        }
        if self.watch {
            let job = watch::until_over(context, &session, submitted.job).await?;
            return watch::conclude(context, &job);
        }
        let job = submitted.job;
        context.terminal.note(&format!("`manyhands watch {job}` shows how far it is"));
        Ok(())
    }
}

/// Reads a job file off the async threads: it may hash many large files.
pub(crate) async fn read(path: PathBuf, secret: JobSecret) -> Result<JobFile, Failure> {
    let reading = tokio::task::spawn_blocking(move || JobFile::read(&path, secret));
    match reading.await {
        Ok(job_file) => Ok(job_file?),
        Err(error) => Err(Failure::failed(format!("reading the job file failed: {error}"))),
    }
}

/// Tells what is probably not meant as it is written.
pub(super) fn doubt(context: &Context, job_file: &JobFile) {
    for doubt in &job_file.doubts {
        context.terminal.note(&plain(doubt));
    }
}

/// Puts what the coordinator lacks, then submits.
pub(crate) async fn submit(
    session: &Session,
    identity: &Identity,
    job_file: JobFile,
    source: Option<u64>,
) -> Result<Submitted, Failure> {
    let (draft, digest) = (job_file.manifest.draft(), job_file.digest);
    let (name, units) = (draft.name.clone(), job_file.manifest.units_total());
    let (confidence, quorum) = (draft.policy.confidence, draft.policy.quorum);
    let (reply, uploaded) = submission::submit_reusing(session, identity, job_file, source).await?;
    Ok(Submitted {
        job: reply.job,
        existed: reply.existed,
        name,
        units,
        quorum: confidence.is_none().then_some(quorum),
        confidence: confidence.map(|it| it.to_string()),
        plan: confidence.map(|it| plan(&it, units)),
        manifest: digest.to_string(),
        uploaded_blobs: uploaded.blobs,
        uploaded_bytes: uploaded.size_bytes,
        cannot_end: Some(plain(&reply.cannot_end)).filter(|it| !it.is_empty()),
        reused: None,
    })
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

impl Submitted {
    /// How sure the answers are to be.
    pub(crate) fn sure(&self) -> String {
        match (&self.confidence, self.quorum) {
            (Some(confidence), _) => format!("confidence {confidence}"),
            (None, quorum) => {
                format!("quorum {}", quorum.unwrap_or_else(|| Policy::default().quorum))
            }
        }
    }
}

/// What a confidence means for the hosts of a job with so many units, and what it costs on the
/// fewest that it takes and on ten times as many.
fn plan(confidence: &Confidence, units: u32) -> String {
    let plan = Plan::new(confidence);
    let Plan { probation, audits, lead, .. } = plan;
    let few = plan.founders();
    let copies = |hosts| {
        let copies = plan.copies_per_hundred_units(units, hosts);
        format!("{}.{:02}", copies / 100, copies % 100)
    };
    let (at_few, at_many) = (copies(few), copies(few * 10));
    format!(
        "plan: of each host, {probation} answers are only compared, and {audits} of the later ones audited at the end; \
         where answers differ, one must lead by {lead}; about {at_few} copies a unit on {few} hosts, \
         {at_many} on {}",
        few * 10
    )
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
