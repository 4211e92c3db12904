//! A job's receipt: the coordinator's signed record of its outputs and how they were verified.

mod disputes;
mod gaps;
mod reused;
mod verify;

use std::collections::{BTreeMap, BTreeSet};

use manyhands_core::base::limits::VOUCHERS_MAX;
use manyhands_core::base::time::Timestamp;
use manyhands_core::host::Host;
use manyhands_core::internal::AchievedBound;
use manyhands_core::job::policy::Policy;
use manyhands_core::job::{Job, JobState};
use manyhands_core::query::{Assurance, HostVerdicts, Survey};
use manyhands_core::trust::Confidence;
use serde::{Deserialize, Serialize};

pub use self::disputes::{BrokenEngineFacts, DisputeFacts};
pub use self::gaps::{GapCause, GapFacts};
pub use self::reused::ReuseFacts;
pub use super::Inconsistent;
use super::{DocumentError, hex, sign};
use crate::identity::{Context, Identity};

/// A receipt may claim less than the job's quorum only with this among its assumptions.
const LOWERED_QUORUM: &str =
    "the job asked for a higher quorum, but accounts were merged or hosts caught after they voted";

/// The context in which a receipt of the default layout is signed.
pub const RECEIPT_SIGNATURE: Context = Context::new("manyhands receipt v2");

const DOCUMENT: &str = "manyhands receipt 2";

/// The layout with `reused`. Other receipts keep layout 2, which earlier releases can verify.
const REUSE_SIGNATURE: Context = Context::new("manyhands receipt v3");
const REUSE_DOCUMENT: &str = "manyhands receipt 3";
/// The layout with `inputs`, for jobs whose units read other units.
const DEPENDENT_SIGNATURE: Context = Context::new("manyhands receipt v4");
const DEPENDENT_DOCUMENT: &str = "manyhands receipt 4";
/// The layout with skipped units, with `gaps`, or with both `reused` and `inputs`.
const PIPELINE_SIGNATURE: Context = Context::new("manyhands receipt v5");
const PIPELINE_DOCUMENT: &str = "manyhands receipt 5";
/// The first layout, which has no `disputes`.
const V1_SIGNATURE: Context = Context::new("manyhands receipt v1");
const V1_DOCUMENT: &str = "manyhands receipt 1";

/// The values of [`HostFacts::standing`].
const ACTIVE: &str = "active";
const SUSPENDED: &str = "suspended";

/// A job's receipt. Digests and host keys are hexadecimal, and the signer's key is base32.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Receipt {
    /// The document type and layout version.
    pub document: String,
    /// A one-line summary for humans.
    pub summary: String,
    /// The job.
    pub job: JobFacts,
    /// The job's verification policy.
    pub policy: PolicyFacts,
    /// The guarantee that the policy gives, and its assumptions.
    pub assurance: AssuranceFacts,
    /// Unit counts by state.
    pub units: Units,
    /// Replica counts by verdict.
    pub replicas: Replicas,
    /// The outcome of disputes. Absent in layout 1.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disputes: Option<DisputeFacts>,
    /// The jobs whose results were reused, ordered by id. All counts include reused results.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub reused: Vec<ReuseFacts>,
    /// Histogram of started units by their number of replicas, in ascending order.
    pub copies: Vec<Share>,
    /// Histogram of units with outputs by their number of agreeing replicas, in ascending order.
    pub agreeing: Vec<Share>,
    /// A summary of all outputs, once the job has ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub outputs: Option<Outputs>,
    /// For a job with dependencies, a digest of all inputs that its units read from other units.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub inputs: Option<String>,
    /// The first 10,000 optional inputs that units with a result ran without.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub gaps: Vec<GapFacts>,
    /// The number of all such inputs.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub gaps_total: u64,
    /// The first 10,000 hosts whose results were judged, ordered by id.
    pub hosts: Vec<HostFacts>,
    /// The total number of hosts whose results were judged.
    pub hosts_total: u64,
    /// The number of volunteers who own a listed host that has a valid result and is not suspended.
    pub volunteers: u64,
    /// The instruction sets of the listed hosts that have a valid result and are not suspended.
    pub isas: Vec<String>,
    /// When the receipt was created.
    pub written_at_ms: u64,
}

/// The job that a receipt is for.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct JobFacts {
    /// The job's id.
    pub id: u64,
    /// The job's name.
    pub name: String,
    /// The digest of the job's manifest.
    pub manifest: String,
    /// The submitter's key.
    pub submitter: String,
    /// `open`, `auditing`, `cancelling`, `cancelled` or `finished`.
    pub state: String,
    /// When the job was submitted.
    pub submitted_at_ms: u64,
    /// When the job's last unit ended.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ended_at_ms: Option<u64>,
}

/// A job's verification policy.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PolicyFacts {
    /// The number of volunteers whose results must agree. Ignored if `confidence` is set.
    pub quorum: u8,
    /// The requested bound on wrong results, if any.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub confidence: Option<ConfidenceFacts>,
    /// The maximum number of replicas per unit.
    pub replicas_max: u8,
}

/// A bound on wrong results, and the attacker against which it must hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ConfidenceFacts {
    /// The tolerated fraction of wrong results, in parts per billion.
    pub error_ppb: u32,
    /// The assumed fraction of work done by faulty or malicious hosts, in parts per million.
    pub hostile_ppm: u32,
    /// The assumed fraction of work done by colluding hosts, in parts per million.
    pub colluding_ppm: u32,
}

/// The outcome of a job's audits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AuditFacts {
    /// Results that were initially accepted from a single host.
    pub believed: u64,
    /// How many of those results were later audited or put to a vote.
    pub audited: u64,
    /// The resulting bound on wrong results under the assumptions, in parts per billion.
    pub error_ppb: u64,
}

/// The guarantee that a job's verification gives, and its assumptions.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AssuranceFacts {
    /// The minimum number of volunteers who agree on each done unit.
    pub quorum: u8,
    /// The outcome of the audits, if the job has a confidence.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub audits: Option<AuditFacts>,
    /// The guarantee, as a sentence.
    pub claim: String,
    /// The assumptions on which the guarantee depends.
    pub assumptions: Vec<String>,
}

/// Unit counts. The counts of the states add up to `total`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Units {
    /// All units.
    pub total: u64,
    /// Units that were never leased.
    pub never_begun: u64,
    /// Units without a canonical result yet.
    pub open: u64,
    /// Units with a canonical result that is not yet among the job's outputs.
    pub validated: u64,
    /// Units whose outputs are final.
    pub done: u64,
    /// Units that failed permanently.
    pub failed: u64,
    /// Started units that were cancelled with their job.
    pub cancelled: u64,
    /// Units that were not needed, because of other units' results.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub skipped: u64,
    /// How often a result was retracted because it relied on a host that was later suspended.
    pub reopened: u64,
}

/// Replica counts by verdict.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Replicas {
    /// All replicas that were leased.
    pub leased: u64,
    /// Replicas that agreed with the canonical result.
    pub valid: u64,
    /// Replicas that disagreed with the canonical result.
    pub invalid: u64,
}

/// One bucket of a histogram of replicas per unit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Share {
    /// The number of replicas.
    pub copies: u64,
    /// The number of units with that many replicas.
    pub units: u64,
}

/// A summary of a job's outputs. [`Results`](manyhands_core::unit::results::Results) defines the
/// digest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Outputs {
    /// The digest of all outputs.
    pub digest: String,
    /// The number of files.
    pub files: u64,
    /// The total size of the files.
    pub size_bytes: u64,
}

/// A host whose results were judged.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct HostFacts {
    /// The host's id.
    pub id: u64,
    /// The host's key.
    pub key: String,
    /// The host's nickname, or a placeholder if its data was erased.
    pub nickname: String,
    /// The id of the host's owner.
    pub volunteer: u64,
    /// The instruction set that the host currently reports.
    pub isa: String,
    /// `active` or `suspended`. No result relies on a suspended host.
    pub standing: String,
    /// The host's replicas that agreed with the canonical result.
    pub valid: u64,
    /// The host's replicas that disagreed with the canonical result.
    pub invalid: u64,
}

impl Receipt {
    /// Creates the receipt for `job`. `hosts` are the first [`VOUCHERS_MAX`] hosts of the survey,
    /// ordered by id, with their result counts.
    #[must_use]
    pub fn new(
        job: &Job,
        survey: &Survey,
        hosts: &[(Host, HostVerdicts)],
        mut summary: String,
        written_at: Timestamp,
    ) -> Self {
        let confidence = job.policy.confidence;
        let outcome = confidence.map(|confidence| survey.reached(confidence));
        // With audits, one vote suffices.
        let requested = if outcome.is_some() { 1 } else { job.policy.quorum };
        let quorum = survey.achieved_quorum(requested);
        let Assurance { claim, mut assumptions, .. } =
            Assurance::new(&Policy { quorum, ..job.policy }, outcome.as_ref())
                .for_kind(job.requirement.kind);
        if quorum < requested {
            assumptions.push(LOWERED_QUORUM.to_owned());
        }
        if job.requirement.kind.is_native() {
            summary = format!("{summary}; {}", Assurance::native_clause(quorum));
        }
        let audits = outcome.as_ref().map(AuditFacts::from);
        let confirming =
            || hosts.iter().filter(|(host, votes)| !host.is_suspended() && votes.valid > 0);
        let volunteers: BTreeSet<_> = confirming().map(|(_, votes)| votes.volunteer).collect();
        let isas: BTreeSet<_> = confirming().map(|(host, _)| &host.capabilities.isa).collect();
        let inputs = survey.inputs.digest().map(|digest| digest.to_string());
        let mut units = Units::from(survey);
        if job.is_stopped() && !job.is_cancelled() {
            units.skipped += std::mem::take(&mut units.never_begun);
        }
        let receipt = Self {
            document: String::new(),
            inputs,
            gaps: Vec::new(),
            gaps_total: 0,
            summary,
            job: JobFacts::from(job),
            policy: PolicyFacts {
                quorum: job.policy.quorum,
                confidence: confidence.as_ref().map(ConfidenceFacts::from),
                replicas_max: job.policy.replicas_max,
            },
            assurance: AssuranceFacts { quorum, audits, claim, assumptions },
            units,
            replicas: Replicas {
                leased: survey.tally.leased.into(),
                valid: survey.tally.valid.into(),
                invalid: survey.tally.invalid.into(),
            },
            disputes: Some(DisputeFacts::from(&survey.disputes)),
            reused: Vec::new(),
            copies: histogram(&survey.copies),
            agreeing: histogram(&survey.agreeing),
            outputs: job.is_ended().then(|| Outputs::from(survey)),
            hosts: hosts.iter().take(VOUCHERS_MAX).map(HostFacts::from).collect(),
            hosts_total: survey.verdicts().len() as u64,
            volunteers: volunteers.len() as u64,
            isas: isas.into_iter().cloned().collect(),
            written_at_ms: written_at.0,
        };
        receipt.with_layout()
    }

    /// The oldest layout that has all its fields, so that as many releases as possible verify it.
    fn layout(&self) -> &'static str {
        match (!self.reused.is_empty(), self.inputs.is_some()) {
            _ if self.units.skipped > 0 || self.gaps_total > 0 => PIPELINE_DOCUMENT,
            (true, true) => PIPELINE_DOCUMENT,
            (true, false) => REUSE_DOCUMENT,
            (false, true) => DEPENDENT_DOCUMENT,
            (false, false) => DOCUMENT,
        }
    }

    fn with_layout(self) -> Self {
        Self { document: self.layout().to_owned(), ..self }
    }

    /// Adds the first of the `total` optional inputs that units ran without.
    #[must_use]
    pub fn with_gaps(mut self, gaps: Vec<GapFacts>, total: u64) -> Self {
        self.summary += &gaps::summary(&gaps, total);
        Self { gaps, gaps_total: total, ..self }.with_layout()
    }

    /// Adds the jobs whose results were reused.
    #[must_use]
    pub fn with_reused(mut self, reused: Vec<ReuseFacts>) -> Self {
        if reused.is_empty() {
            return self;
        }
        self.summary.extend(reused.iter().map(|source| format!("; {source}")));
        if self.policy.confidence.is_some() {
            let assumption = "reused units are wrong no more often than the other units of the job \
                              that audited them";
            self.assurance.assumptions.push(assumption.to_owned());
        }
        Self { reused, ..self }.with_layout()
    }

    /// Signs and encodes the receipt.
    ///
    /// # Errors
    /// If a number is too large for canonical JSON.
    pub fn sign(&self, identity: &Identity) -> Result<Vec<u8>, DocumentError> {
        let context = match self.document.as_str() {
            REUSE_DOCUMENT => REUSE_SIGNATURE,
            DEPENDENT_DOCUMENT => DEPENDENT_SIGNATURE,
            PIPELINE_DOCUMENT => PIPELINE_SIGNATURE,
            _ => RECEIPT_SIGNATURE,
        };
        sign(identity, context, self)
    }
}

fn is_zero(number: &u64) -> bool {
    *number == 0
}

fn histogram(counts: &BTreeMap<u16, u32>) -> Vec<Share> {
    counts.iter().map(|(&n, &units)| Share { copies: n.into(), units: units.into() }).collect()
}

impl From<&Confidence> for ConfidenceFacts {
    fn from(confidence: &Confidence) -> Self {
        let Confidence { error_ppb, hostile_ppm, colluding_ppm } = *confidence;
        Self { error_ppb, hostile_ppm, colluding_ppm }
    }
}

impl From<&AchievedBound> for AuditFacts {
    fn from(audits: &AchievedBound) -> Self {
        let AchievedBound { believed, audited, error_ppb, .. } = *audits;
        Self { believed, audited, error_ppb }
    }
}

impl From<&Job> for JobFacts {
    fn from(job: &Job) -> Self {
        let state = match job.state {
            JobState::Open | JobState::Retrying { .. } => "open",
            JobState::Settling(_) => "auditing",
            JobState::Cancelling { .. } => "cancelling",
            JobState::Cancelled => "cancelled",
            JobState::Finished => "finished",
        };
        Self {
            id: job.id.0,
            name: job.name.clone(),
            manifest: job.manifest.to_string(),
            submitter: hex(job.submitter.as_bytes()),
            state: state.to_owned(),
            submitted_at_ms: job.submitted_at.0,
            ended_at_ms: job.ended_at.map(|at| at.0),
        }
    }
}

impl From<&Survey> for Units {
    fn from(survey: &Survey) -> Self {
        let counts = &survey.counts;
        Self {
            total: counts.total().into(),
            never_begun: counts.waiting.into(),
            open: counts.open.into(),
            validated: counts.validated.into(),
            done: counts.done.into(),
            failed: counts.failed.into(),
            cancelled: counts.cancelled.into(),
            skipped: counts.skipped.into(),
            reopened: survey.tally.reopened.into(),
        }
    }
}

impl From<&Survey> for Outputs {
    fn from(survey: &Survey) -> Self {
        let results = survey.results.digest();
        Self { digest: results.digest.to_string(), files: results.files, size_bytes: results.bytes }
    }
}

impl From<&(Host, HostVerdicts)> for HostFacts {
    fn from((host, votes): &(Host, HostVerdicts)) -> Self {
        Self {
            id: host.id.0,
            key: hex(host.key.as_bytes()),
            nickname: host.shown_name().to_owned(),
            volunteer: votes.volunteer.0,
            isa: host.capabilities.isa.clone(),
            standing: if host.is_suspended() { SUSPENDED } else { ACTIVE }.to_owned(),
            valid: votes.valid.into(),
            invalid: votes.invalid.into(),
        }
    }
}

#[cfg(test)]
mod tests;
