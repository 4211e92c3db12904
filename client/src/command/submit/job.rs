//! Submits one job, and describes what was submitted.

use crate::failure::Failure;
use crate::terminal::plain;
use manyhands::job_file::JobFile;
use manyhands::session::Session;
use manyhands::submission;
use manyhands_core::job::policy::Policy;
use manyhands_core::trust::{Confidence, Plan};
use manyhands_proto::identity::Identity;
use serde::Serialize;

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
