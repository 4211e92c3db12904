//! Submits one job, and describes what was submitted.

use manyhands::job_file::JobFile;
use manyhands::session::Session;
use manyhands::submission;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::{Terminal, plain};
use manyhands_core::job::policy::Policy;
use manyhands_core::trust::{Confidence, Plan};
use manyhands_proto::identity::Identity;
use serde::Serialize;

use crate::cost::{Cost, timings};
use crate::failure;

/// A submitted job.
#[derive(Clone, Debug, Serialize)]
pub(crate) struct Submitted {
    /// The job's number.
    pub(crate) job: u64,
    /// Whether the same manifest was submitted before.
    pub(crate) existed: bool,
    pub(crate) name: String,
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
    /// With `--reuse`: the units that have a result from an earlier job.
    pub(crate) reused: Option<u64>,
}

impl Submitted {
    /// Prints the expected cost, with `indent` before each line.
    pub(super) fn print_cost(&self, terminal: Terminal, indent: &str) {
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

/// Uploads the missing blobs and submits the job.
pub(crate) async fn submit(
    session: &Session,
    identity: &Identity,
    job_file: JobFile,
    source: Option<u64>,
) -> Result<Submitted, Failure> {
    let (draft, digest) = (job_file.manifest.draft(), job_file.digest);
    let (name, units) = (draft.name.clone(), job_file.manifest.units_total());
    let (confidence, quorum) = (draft.policy.confidence, draft.policy.quorum);
    let cost = Cost::new(&draft.policy, units, timings::get(&job_file.manifest));
    let (reply, uploaded) = submission::submit_reusing(session, identity, job_file, source)
        .await
        .map_err(failure::submit)?;
    Ok(Submitted {
        job: reply.job,
        existed: reply.existed,
        name,
        units,
        quorum: confidence.is_none().then_some(quorum),
        confidence: confidence.map(|it| it.to_string()),
        plan: confidence.map(|it| plan(&it, units)),
        cost,
        manifest: digest.to_string(),
        uploaded_blobs: uploaded.blobs,
        uploaded_bytes: uploaded.size_bytes,
        cannot_end: Some(plain(&reply.cannot_end)).filter(|it| !it.is_empty()),
        reused: None,
    })
}

/// Describes the audits that a confidence requires. The cost is estimated for the smallest
/// sufficient number of hosts, and for ten times as many.
fn plan(confidence: &Confidence, units: u32) -> String {
    let plan = Plan::new(confidence);
    let Plan { probation, audits, lead, .. } = plan;
    let hosts_min = plan.founders();
    let replicas = |hosts| {
        let replicas = plan.copies_per_hundred_units(units, hosts);
        format!("{}.{:02}", replicas / 100, replicas % 100)
    };
    let (cost_small, cost_large) = (replicas(hosts_min), replicas(hosts_min * 10));
    format!(
        "plan: each host's first {probation} results are verified by other hosts, and {audits} of \
         its later results are audited at the end. If results disagree, the winner needs a lead \
         of {lead} votes. Expect about {cost_small} replicas per unit with {hosts_min} hosts, or \
         {cost_large} with {} hosts",
        hosts_min * 10
    )
}
