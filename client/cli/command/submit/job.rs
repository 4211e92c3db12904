//! Submits one job, and describes what was submitted.

use manyhands::job_file::JobFile;
use manyhands::session::Session;
use manyhands::submission;
use manyhands::upload::Uploaded;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Terminal, plain};
use manyhands_core::base::size::Size;
use manyhands_core::job::policy::Policy;
use manyhands_core::trust::{Confidence, Plan};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use serde::Serialize;

use crate::context::Context;
use crate::cost::{Cost, timings};
use crate::failure;
use crate::plural::counted;

/// A submitted job.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Submitted {
    /// The job's number.
    pub(crate) job: u64,
    /// Whether the same manifest was submitted before.
    pub(crate) existed: bool,
    pub(crate) name: String,
    /// 0 for a stage whose units depend on results.
    pub(crate) units: u32,
    /// The number of results that must agree. `None` if the job has a confidence instead.
    pub(crate) quorum: Option<u8>,
    /// The confidence, in the notation of job files.
    pub(crate) confidence: Option<String>,
    /// A description of the audits that the confidence requires.
    pub(crate) plan: Option<String>,
    cost: Cost,
    /// Hexadecimal BLAKE3 of the manifest.
    pub(crate) manifest: String,
    pub(crate) uploaded_blobs: usize,
    pub(crate) uploaded_bytes: u64,
    /// The reason why the job cannot finish yet, if any.
    pub(crate) cannot_end: Option<String>,
    /// The units that have a result from an earlier job. `None` without any, or `--reuse`.
    pub(crate) reused: Option<u64>,
}

impl Submitted {
    pub(super) fn new(job_file: &JobFile, reply: &v1::SubmitReply, uploaded: Uploaded) -> Self {
        let draft = job_file.manifest.draft();
        let manifest = &job_file.manifest;
        let units = if manifest.plan().is_some() { 0 } else { manifest.units_total() };
        let confidence = draft.policy.confidence;
        let quorum = draft.policy.quorum;
        Self {
            job: reply.job,
            existed: reply.existed,
            name: draft.name.clone(),
            units,
            quorum: confidence.is_none().then_some(quorum),
            confidence: confidence.map(|it| it.to_string()),
            plan: confidence.map(|it| plan(&it, units)),
            cost: Cost::new(&draft.policy, manifest.units_total(), timings::get(manifest)),
            manifest: job_file.digest.to_string(),
            uploaded_blobs: uploaded.blobs,
            uploaded_bytes: uploaded.size_bytes,
            cannot_end: Some(plain(&reply.cannot_end)).filter(|it| !it.is_empty()),
            reused: None,
        }
    }

    /// Prints the expected cost, with `indent` before each line.
    pub(super) fn print_cost(&self, terminal: Terminal, indent: &str) {
        if self.reused.unwrap_or(0) >= self.units.into() {
            return;
        }
        let summary = self.cost.summary();
        let summary = summary.as_deref().unwrap_or("unknown; `manyhands check` measures it");
        terminal.note(&format!("{indent}cost: {summary}"));
        self.cost.saving().inspect(|saving| terminal.note(&format!("{indent}hint: {saving}")));
    }

    /// Describes the job's quorum or confidence.
    pub(crate) fn verification(&self) -> String {
        match (&self.confidence, self.quorum) {
            (Some(confidence), _) => format!("confidence {confidence}"),
            (None, quorum) => {
                format!("quorum {}", quorum.unwrap_or_else(|| Policy::default().quorum))
            }
        }
    }
}

/// Uploads the missing blobs and submits the job, without reuse.
pub(crate) async fn submit(
    session: &Session,
    identity: &Identity,
    job_file: JobFile,
) -> Result<Submitted, Failure> {
    let submitting = submission::submit(session, identity, job_file.clone());
    let (reply, uploaded) = submitting.await.map_err(failure::submit)?;
    Ok(Submitted::new(&job_file, &reply, uploaded))
}

/// Prints what a plain job is.
pub(super) fn print(context: &Context, submitted: &Submitted) -> Result<(), Failure> {
    let Submitted { job, name, .. } = submitted;
    let terminal = context.terminal;
    let units = counted(submitted.units, "unit");
    let verification = submitted.verification();
    if submitted.existed {
        terminal.line(&format!("this job already exists: job {job}, {name}"))?;
    } else {
        terminal.line(&format!("submitted job {job}: {name}, {units}, {verification}"))?;
        submitted.plan.iter().try_for_each(|plan| terminal.line(plan))?;
        submitted.print_cost(terminal, "");
        let blobs = counted(submitted.uploaded_blobs, "blob");
        let bytes = Size(submitted.uploaded_bytes);
        terminal.note(&format!("uploaded {blobs}, {bytes}"));
    }
    submitted.reused.map_or(Ok(()), |reused| terminal.line(&format!("reused {reused} of {units}")))
}

/// Describes the audits that a confidence requires. The cost is estimated for the smallest
/// sufficient number of hosts, and for ten times as many.
fn plan(confidence: &Confidence, units: u32) -> String {
    let plan = Plan::new(confidence);
    let Plan { probation, audits, lead, .. } = plan;
    let hosts_min = plan.trusted_parties_min();
    let replicas = |hosts| {
        let replicas = plan.copies_per_hundred_units(units, hosts);
        format!("{}.{:02}", replicas / 100, replicas % 100)
    };
    let cost_small = replicas(hosts_min);
    let cost_large = replicas(hosts_min * 10);
    format!(
        "plan: each host's first {probation} results are verified by other hosts, and {audits} of \
         its later results are audited at the end. If results disagree, the winner needs a lead \
         of {lead} votes. Expect about {cost_small} replicas per unit with {hosts_min} hosts, or \
         {cost_large} with {} hosts",
        hosts_min * 10
    )
}
