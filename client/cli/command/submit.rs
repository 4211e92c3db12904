//! `manyhands submit`: submit a job or a workflow.

mod dry_run;
mod job;
mod reuse;
mod stages;

use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use manyhands::job_file::{FileCache, JobFile, SourceJob, Stage, Workflow, WorkflowFile};
use manyhands::session::Session;
use manyhands::submission::{self, Options};
use manyhands::workflow;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::{Manifest, Role};
use manyhands_core::job::private::JobSecret;
use manyhands_proto::v1;

pub(crate) use self::job::{Submitted, submit};
pub(super) use self::stages::DEFERRED;
use self::stages::{SubmittedStage, SubmittedWorkflow};
use super::notify::NotifyArgs;
use super::watch;
use crate::context::Context;
use crate::operator::GridArgs;
use crate::parse::parse_value;
use crate::{failure, job_paths};

/// Submit the job or workflow that a job file describes
///
/// The job file is validated first, and nothing is submitted if it has an error. Submitting an
/// identical file again returns the existing job. After an edit, only the units that have changed
/// are computed: the others take your earlier results.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands submit examples/mersenne/job.toml --watch")]
#[expect(clippy::struct_excessive_bools, reason = "they are command-line flags")]
pub(crate) struct Submit {
    /// The job file
    #[arg(value_name = "JOB.toml")]
    job_file: PathBuf,
    /// Cancel your running jobs of the same name, which are earlier versions of this file
    #[arg(long)]
    replace: bool,
    /// Compute every unit, even if it has a result
    #[arg(long, conflicts_with = "reuse")]
    fresh: bool,
    /// Only show which units would be computed, and why
    #[arg(long, conflicts_with_all = ["watch", "reuse"])]
    dry_run: bool,
    /// Also reuse those results of this job or workflow that depend on its random numbers
    #[arg(long, value_name = "JOB", value_parser = parse_value::<u64>)]
    reuse: Option<u64>,
    /// Watch the job until it has ended
    #[arg(long, conflicts_with = "json")]
    watch: bool,
    #[command(flatten)]
    notify: NotifyArgs,
    /// Print JSON
    #[arg(long)]
    json: bool,
}

/// A job file, with the submitted jobs that it reads.
pub(super) struct Loaded {
    pub(super) workflow: Workflow,
    /// By their number in the file.
    pub(super) sources: BTreeMap<u64, SourceJob>,
    pub(super) options: Options,
    pub(super) public: Option<v1::DescribeRequest>,
}

impl Submit {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        // If the user has not joined, report errors in the file first; `session` fails below.
        let secret = context.job_secret().unwrap_or(JobSecret([0; 32]));
        let Loaded { workflow, mut options, public, .. } =
            read_workflow(context, self.job_file.clone(), Some(secret)).await?;
        let (session, identity) = context.session().await?;
        check_sources(context, &session, &options.sources).await?;
        (options.fresh, options.replace, options.dry_run) =
            (self.fresh, self.replace, self.dry_run);
        options.reuse = self.reuse;
        let submitting = submission::submit_workflow(&session, &identity, &workflow, &options);
        let (reply, uploads) = Box::pin(submitting).await.map_err(failure::submit)?;
        let needs_previous = self.dry_run || !self.json;
        let previous = reply.previous.filter(|_| needs_previous);
        let previous = reuse::Previous::load(&session, previous).await;
        if self.dry_run {
            dry_run::print(context, &session, &workflow, (&reply, &previous), self.json).await?;
            self.print_running(context, &reply.running);
            return Ok(());
        }
        if let Some(public) = public {
            describe(context, &session, reply.job, public).await;
        }
        self.notify.apply(context, &session, reply.job).await;
        let state = reuse::wait_until_copied(&session, reply.job).await?;
        job_paths::put(&state, &self.job_file);
        let submitted = SubmittedWorkflow::new(&workflow, (&reply, &uploads), &state, &options);
        if workflow.is_plain_job() && reply.existed {
            check_existing(context, &state)?;
        }
        match submitted.stages.as_slice() {
            [only] if self.json && workflow.is_plain_job() => context.terminal.json(&only.job)?,
            _ if self.json => context.terminal.json(&submitted)?,
            [only] if workflow.is_plain_job() => job::print(context, &only.job)?,
            _ => stages::print(context, &submitted)?,
        }
        self.print_running(context, &reply.running);
        if !self.json {
            print_confidentiality(context, &state, reply.previous.filter(|_| previous.is_open()));
            self.print_hints(context, &workflow, &submitted, &previous);
        }
        if self.watch {
            return watch::watch(context, &GridArgs::default(), &session, reply.job).await;
        }
        Ok(())
    }

    /// Names the earlier versions that were running.
    fn print_running(&self, context: &Context, running: &[u64]) {
        for job in running {
            context.terminal.note(&match (self.replace, self.dry_run) {
                (true, false) => format!("cancelled job {job}, the earlier version"),
                (true, true) => format!("job {job}, the earlier version, would be cancelled"),
                (false, _) => format!(
                    "job {job} has the same name and is still running; to replace it, submit \
                     with --replace, or run `manyhands cancel {job}`"
                ),
            });
        }
    }

    fn print_hints(
        &self,
        context: &Context,
        workflow: &Workflow,
        submitted: &SubmittedWorkflow,
        previous: &reuse::Previous,
    ) {
        let terminal = context.terminal;
        let stages = || workflow.stages.iter().zip(&submitted.stages);
        if self.reuse.is_some() {
            let is_unseeded = |(stage, it): (&Stage, &SubmittedStage)| {
                stage.job.manifest.seed().is_none() && it.job.reused > Some(0)
            };
            if stages().any(is_unseeded) {
                terminal.note(
                    "the job has no `seed`: if the program uses random numbers, the reused \
                     results may differ from recomputed ones",
                );
            }
        } else if !self.fresh {
            let mut new = stages().filter(|(_, it)| !it.job.existed);
            let hint = new.find_map(|(stage, _)| previous.seed_hint(&stage.job.manifest, workflow));
            hint.inspect(|hint| terminal.note(hint));
        }
        if stages().any(|(_, it)| it.is_held) {
            terminal
                .note(&format!("it is on hold: `manyhands release {}` resumes it", submitted.job));
        }
        if let Some(reason) = stages().find_map(|(_, it)| it.job.cannot_end.as_deref()) {
            terminal.note(&format!("warning: the job cannot finish yet: {reason}"));
        }
        if workflow.stages.iter().any(|it| !it.job.manifest.allows_browsers()) {
            terminal.note(
                "volunteers' browsers will not run a job that sets `browsers = false`, or any job \
                 that uses such a job's outputs",
            );
        }
        if !self.watch {
            terminal.note(&format!("follow its progress with `manyhands watch {}`", submitted.job));
        }
    }
}

/// Says who can read a confidential job. The grid's default may have made it one.
fn print_confidentiality(context: &Context, job: &v1::Job, open_version: Option<u64>) {
    if !job.confidential {
        return;
    }
    let stages = if job.stages.is_empty() { std::slice::from_ref(job) } else { &job.stages };
    context.terminal.note(match stages.iter().all(|stage| !stage.group.is_empty()) {
        true => "it is confidential: only you, the operators and its group's hosts can read it",
        false => {
            "it is confidential, but any host of the grid may compute it; `hosts` in the job file \
             limits that to a group"
        }
    });
    if let Some(earlier) = open_version {
        context.terminal.note(&format!(
            "warning: job {earlier}, the earlier version, is not confidential, and members can \
             read the files that both have; `manyhands delete {earlier}` stops them finding those"
        ));
    }
}

/// Reads a job file with or without stages, and the manifests of the submitted jobs that it reads.
/// `secret` is `None` if the file will not be submitted.
pub(super) async fn read_workflow(
    context: &Context,
    path: PathBuf,
    secret: Option<JobSecret>,
) -> Result<Loaded, Failure> {
    let file = WorkflowFile::read(&path).map_err(Failure::bad_input)?;
    let mut options = Options::default();
    let mut sources = BTreeMap::new();
    let numbers = file.jobs_read();
    if !numbers.is_empty() {
        let (session, _) = context.session().await?;
        (options.sources, sources) = match secret {
            Some(_) => workflow::sources_to_submit(&session, numbers).await,
            None => workflow::sources(&session, numbers).await.map(|it| (Vec::new(), it)),
        }
        .map_err(failure::fetch)?;
    }
    options.optional = file.optional_outputs();
    let secret = secret.unwrap_or(JobSecret([0; 32]));
    let public = file.public().cloned();
    let describe =
        move || file.describe(secret, &FileCache::new(None), &sources).map(|it| (it, sources));
    let result = tokio::task::spawn_blocking(describe).await;
    let (workflow, sources) = result
        .map_err(|error| Failure::failed(format!("reading the job file failed: {error}")))?
        .map_err(Failure::bad_input)?;
    for warning in workflow.stages.iter().flat_map(|stage| stage.job.warnings()) {
        context.terminal.note(&plain(warning));
    }
    Ok(Loaded { workflow, sources, options, public })
}

/// The job is already submitted, so a failure is only a warning.
async fn describe(context: &Context, session: &Session, job: u64, public: v1::DescribeRequest) {
    let published = match public.publishes_results {
        true => "published the description in [public], and the job's parameters and results",
        false => "published the description in [public]",
    };
    let Err(status) = session.describe(job, public).await else {
        return context.terminal.note(published);
    };
    let cause = match status.code() {
        tonic::Code::Unimplemented => "the coordinator is too old".to_owned(),
        _ => format!("{}; submit the file again to retry", plain(status.message())),
    };
    context.terminal.note(&format!("warning: [public] was not applied: {cause}"));
}

/// The digest under which the job with this manifest and `digest` was submitted. For an expansion,
/// that is its deferred stage's.
pub(super) fn submitted_digest(manifest: &Manifest, digest: Digest) -> Digest {
    if let Role::Expansion(of) = manifest.role() { *of } else { digest }
}

/// Names each source job. Fails if one was cancelled, and warns if it has failed units.
async fn check_sources(
    context: &Context,
    session: &Session,
    sources: &[u64],
) -> Result<(), Failure> {
    for job in sources.iter().copied() {
        let state = session.jobs().get(v1::GetJobRequest { job }).await?.into_inner();
        let v1::UnitCounts { failed, cancelled, total, .. } = state.units.unwrap_or_default();
        // After a restore from a backup, the number may belong to another job.
        context.terminal.note(&format!("reading job {job}: {}", plain(&state.name)));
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
fn check_existing(context: &Context, job: &v1::Job) -> Result<(), Failure> {
    let v1::UnitCounts { failed, cancelled, total, .. } = job.units.unwrap_or_default();
    let id = job.id;
    if cancelled > 0 && job.state() != v1::JobState::Open {
        let hint = format!(
            "`manyhands retry {id}` computes the unfinished and failed units; to recompute all \
             units, submit with --fresh"
        );
        return Err(Failure::failed(format!("job {id} was cancelled")).hint(hint));
    }
    if failed > 0 {
        context.terminal.note(&format!(
            "job {id} has failed units ({failed} of {total}): `manyhands units {id} --summary` \
             shows the causes, and `manyhands retry {id}` recomputes them"
        ));
    }
    Ok(())
}
