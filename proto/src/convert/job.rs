//! Converts job status, disputes, unit outputs and the subject of a `Why` request.

use bytes::Bytes;
use manyhands_core::base::id::{HostId, JobId, UnitId};
use manyhands_core::base::limits::{
    BROKEN_ENGINES_MAX, BROKEN_HOSTS_MAX, NAME_BYTES_MAX, OUTPUTS_MAX,
};
use manyhands_core::job::{Counts, Job, JobState};
use manyhands_core::query::reuse::Miss;
use manyhands_core::query::{BrokenEngine, Disputes, StagePreview, Subject};
use manyhands_core::unit::replica::{self, Output};

use super::error::WireError;
use super::field::{bounded, check_count, digest, digest_bytes, list, narrow, required};
use crate::v1::{self, unit_outputs, why_request};

impl From<JobState> for v1::JobState {
    fn from(state: JobState) -> Self {
        match state {
            JobState::Open | JobState::Retrying { .. } => Self::Open,
            JobState::Settling(_) => Self::Auditing,
            JobState::Cancelling { .. } => Self::Cancelling,
            JobState::Cancelled => Self::Cancelled,
            JobState::Finished => Self::Finished,
        }
    }
}

impl From<Counts> for v1::UnitCounts {
    fn from(counts: Counts) -> Self {
        Self {
            total: counts.total().into(),
            waiting: counts.waiting.into(),
            open: counts.open.into(),
            validated: counts.validated.into(),
            done: counts.done.into(),
            failed: counts.failed.into(),
            cancelled: counts.cancelled.into(),
            skipped: counts.skipped.into(),
        }
    }
}

impl TryFrom<v1::UnitCounts> for Counts {
    type Error = WireError;

    fn try_from(wire: v1::UnitCounts) -> Result<Self, WireError> {
        let counts = Self {
            waiting: narrow("waiting", wire.waiting)?,
            open: narrow("open", wire.open)?,
            validated: narrow("validated", wire.validated)?,
            done: narrow("done", wire.done)?,
            failed: narrow("failed", wire.failed)?,
            cancelled: narrow("cancelled", wire.cancelled)?,
            skipped: narrow("skipped", wire.skipped)?,
        };
        if u64::from(counts.total()) != wire.total {
            return Err(WireError::domain("total", &"must be the sum of the other counts"));
        }
        Ok(counts)
    }
}

impl From<Job> for v1::Job {
    /// The caller must fill in `replicas_leased`, `credit_micro` and `disputes`, which the job's
    /// row lacks.
    fn from(job: Job) -> Self {
        let stage = |id: &JobId| Self { id: id.0, ..Self::default() };
        let is_unseeded = job.reuse.scope.is_some() && !job.reuse.has_seed;
        let seed_dependent = job.counts.done.saturating_sub(job.reuse.results);
        Self {
            units: Some(job.visible_counts().into()),
            left_min_ms: None,
            left_max_ms: None,
            is_header: job.is_header(),
            group: job.restrictions.group.as_ref().map(ToString::to_string).unwrap_or_default(),
            confidential: job.restrictions.is_confidential,
            is_updating: job.is_updating(),
            is_deferred: job.workflow.deferral.is_some(),
            seed_dependent: if is_unseeded { seed_dependent.into() } else { 0 },
            member_of: job.workflow.member_of.iter().map(|id| id.0).collect(),
            optional: job.optional_outputs,
            id: job.id.0,
            manifest: digest_bytes(&job.manifest),
            name: job.name,
            state: v1::JobState::from(job.state).into(),
            submitted_at_ms: job.submitted_at.0,
            ended_at_ms: job.ended_at.map(|at| at.0),
            credit_micro: 0,
            submitter: Bytes::copy_from_slice(job.submitter.as_bytes()),
            replicas_leased: 0,
            disputes: None,
            left_ms: None, // the estimated remaining time
            waits_for: String::new(),
            kept_until_ms: None,
            warnings: Vec::new(),
            awaits_fetch: false,
            held: job.held_at.is_some(), // on hold
            priority: Some(job.policy.priority.into()),
            deadline_ms: Some(job.policy.deadline_ms.0),
            reused: job.reused.into(),
            reusing: job.reusing.map(|cursor| cursor.source.0),
            stages: job.workflow.stages.iter().map(stage).collect(),
            sources: job.workflow.sources.iter().map(|id| id.0).collect(),
            temporary: job.workflow.temporary,
            is_dependent: job.workflow.is_dependent,
        }
    }
}

impl From<StagePreview> for v1::Preview {
    fn from(preview: StagePreview) -> Self {
        let StagePreview { reused, skipped, undecided, missed, examples, .. } = preview;
        let count = |miss| missed.get(&miss).copied().unwrap_or(0);
        Self {
            reused,
            skipped,
            undecided,
            without_result: count(Miss::NoResult),
            less_verified: count(Miss::Assurance),
            other_limits: count(Miss::Limit),
            discarded: count(Miss::Discarded),
            examples,
        }
    }
}

impl From<Disputes> for v1::Disputes {
    fn from(disputes: Disputes) -> Self {
        let Disputes { settled, found_wrong, broken } = disputes;
        let broken = broken.into_iter().map(|BrokenEngine { engine, isa, hosts }| {
            v1::BrokenEngine { engine, isa, hosts: hosts.into_iter().map(|host| host.0).collect() }
        });
        Self { settled, found_wrong, broken: broken.collect() }
    }
}

impl TryFrom<v1::Disputes> for Disputes {
    type Error = WireError;

    fn try_from(wire: v1::Disputes) -> Result<Self, WireError> {
        let v1::Disputes { settled, found_wrong, broken } = wire;
        let broken = list("broken", BROKEN_ENGINES_MAX, broken)?;
        Ok(Self { settled, found_wrong, broken })
    }
}

impl TryFrom<v1::BrokenEngine> for BrokenEngine {
    type Error = WireError;

    fn try_from(wire: v1::BrokenEngine) -> Result<Self, WireError> {
        let v1::BrokenEngine { engine, isa, hosts } = wire;
        check_count("hosts", BROKEN_HOSTS_MAX, hosts.len())?;
        Ok(Self {
            engine: bounded("engine", NAME_BYTES_MAX, engine)?,
            isa: bounded("isa", NAME_BYTES_MAX, isa)?,
            hosts: hosts.into_iter().map(HostId).collect(),
        })
    }
}

/// Encodes the outputs of a unit's canonical result.
#[must_use]
pub fn canonical(unit: UnitId, outputs: Vec<Output>) -> v1::UnitOutputs {
    let digest = digest_bytes(&replica::answer(&outputs));
    let outputs = outputs.into_iter().map(Into::into).collect();
    let canonical = unit_outputs::Canonical { outputs, answer: digest, ..Default::default() };
    v1::UnitOutputs { unit: unit.index, end: Some(unit_outputs::End::Canonical(canonical)) }
}

/// Decodes the outputs of a canonical result, and checks them against the result's digest.
///
/// # Errors
/// If an output is invalid, or the outputs do not match the digest.
pub fn canonical_outputs(wire: unit_outputs::Canonical) -> Result<Vec<Output>, WireError> {
    let result_digest = digest("answer", &wire.answer)?;
    let outputs: Vec<Output> = list("outputs", OUTPUTS_MAX, wire.outputs)?;
    if replica::answer(&outputs) != result_digest {
        return Err(WireError::domain("answer", &"does not match the outputs' checksum"));
    }
    Ok(outputs)
}

impl TryFrom<v1::WhyRequest> for Subject {
    type Error = WireError;

    fn try_from(wire: v1::WhyRequest) -> Result<Self, WireError> {
        Ok(match required("about", wire.about)? {
            why_request::About::Job(job) => Self::Job(JobId(job)),
            why_request::About::Unit(unit) => Self::Unit(unit.into()),
            why_request::About::Host(host) => Self::Host(HostId(host)),
        })
    }
}

impl From<Subject> for v1::WhyRequest {
    fn from(subject: Subject) -> Self {
        let target = match subject {
            Subject::Job(job) => why_request::About::Job(job.0),
            Subject::Unit(unit) => why_request::About::Unit(unit.into()),
            Subject::Host(host) => why_request::About::Host(host.0),
        };
        Self { about: Some(target) }
    }
}
