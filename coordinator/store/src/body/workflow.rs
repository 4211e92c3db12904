//! The stored encodings of workflow state, of links between jobs, and of queued updates.

use manyhands_core::base::id::JobId;
use manyhands_core::job::manifest::{Dependencies, Dependency, Manifest};
use manyhands_core::job::workflow::{Deferral, Links, Scope, StopState, Update, WorkflowState};
use manyhands_core::store::StoreError;
use manyhands_core::unit::Restoration;
use manyhands_core::unit::{Dataflow, Trigger};
use manyhands_proto::v1;
use prost::Message;

use crate::codec::{corrupt, digest, narrow, unit_id, unit_key};

#[derive(Clone, PartialEq, Message)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub(super) struct WorkflowBody {
    #[prost(bool, tag = "1")]
    is_dependent: bool,
    #[prost(uint32, optional, tag = "2")]
    generation_units: Option<u32>,
    #[prost(uint64, repeated, tag = "3")]
    sources: Vec<u64>,
    #[prost(uint64, repeated, tag = "4")]
    readers: Vec<u64>,
    #[prost(uint64, repeated, tag = "5")]
    stages: Vec<u64>,
    #[prost(uint64, repeated, tag = "6")]
    member_of: Vec<u64>,
    #[prost(string, repeated, tag = "7")]
    temporary: Vec<String>,
    #[prost(uint32, tag = "8")]
    temporary_until: u32,
    #[prost(bool, tag = "9")]
    is_discarded: bool,
    #[prost(uint32, tag = "10")]
    updates: u32,
    #[prost(bool, tag = "11")]
    is_workflow: bool,
    #[prost(bool, tag = "12")]
    reads_temporary: bool,
    #[prost(message, optional, tag = "13")]
    stop: Option<StopBody>,
    #[prost(message, optional, tag = "14")]
    deferral: Option<DeferralBody>,
    #[prost(bool, tag = "15")]
    is_stale: bool,
}

#[derive(Clone, PartialEq, Message)]
struct StopBody {
    /// Shares the manifest's wire message.
    #[prost(message, required, tag = "1")]
    rule: v1::Stop,
    #[prost(uint32, tag = "2")]
    hits: u32,
    #[prost(uint32, tag = "3")]
    failures: u32,
}

#[derive(Clone, PartialEq, Message)]
struct DeferralBody {
    #[prost(uint64, optional, tag = "1")]
    fan_out: Option<u64>,
    #[prost(uint32, tag = "2")]
    revision: u32,
    #[prost(uint64, optional, tag = "3")]
    expansion: Option<u64>,
    #[prost(uint64, repeated, tag = "4")]
    expansions: Vec<u64>,
}

fn numbers(jobs: &[JobId]) -> Vec<u64> {
    jobs.iter().map(|job| job.0).collect()
}

fn jobs(numbers: Vec<u64>) -> Vec<JobId> {
    numbers.into_iter().map(JobId).collect()
}

impl From<&WorkflowState> for WorkflowBody {
    fn from(state: &WorkflowState) -> Self {
        Self {
            is_dependent: state.is_dependent,
            generation_units: state.generation_units,
            sources: numbers(&state.sources),
            readers: numbers(&state.readers),
            stages: numbers(&state.stages),
            member_of: numbers(&state.member_of),
            temporary: state.temporary.clone(),
            temporary_until: state.temporary_until,
            is_discarded: state.is_discarded,
            updates: state.updates,
            is_workflow: state.is_workflow,
            reads_temporary: state.reads_temporary,
            stop: state.stop.as_ref().map(|it| StopBody {
                rule: it.rule.clone().into(),
                hits: it.hits,
                failures: it.failures,
            }),
            deferral: state.deferral.as_ref().map(|it| DeferralBody {
                fan_out: it.fan_out.map(|job| job.0),
                revision: it.revision,
                expansion: it.expansion.map(|job| job.0),
                expansions: numbers(&it.expansions),
            }),
            is_stale: state.is_stale,
        }
    }
}

impl From<WorkflowBody> for WorkflowState {
    fn from(body: WorkflowBody) -> Self {
        Self {
            is_dependent: body.is_dependent,
            generation_units: body.generation_units,
            sources: jobs(body.sources),
            readers: jobs(body.readers),
            stages: jobs(body.stages),
            member_of: jobs(body.member_of),
            temporary: body.temporary,
            temporary_until: body.temporary_until,
            is_discarded: body.is_discarded,
            updates: body.updates,
            is_workflow: body.is_workflow,
            reads_temporary: body.reads_temporary,
            stop: body.stop.map(|StopBody { rule, hits, failures }| {
                Box::new(StopState { rule: rule.into(), hits, failures })
            }),
            deferral: body.deferral.map(|it| {
                Box::new(Deferral {
                    fan_out: it.fan_out.map(JobId),
                    revision: it.revision,
                    expansion: it.expansion.map(JobId),
                    expansions: jobs(it.expansions),
                })
            }),
            is_stale: body.is_stale,
        }
    }
}

#[derive(Clone, PartialEq, Message)]
pub(super) struct DataflowBody {
    #[prost(bytes = "vec", optional, tag = "1")]
    inputs: Option<Vec<u8>>,
    #[prost(uint32, optional, tag = "2")]
    previous: Option<u32>,
    #[prost(string, repeated, tag = "3")]
    discarded: Vec<String>,
    /// Present if the unit counts towards a stop: whether as a hit, or else as a failure.
    #[prost(bool, optional, tag = "4")]
    is_hit: Option<bool>,
    #[prost(message, optional, tag = "5")]
    restoration: Option<RestorationBody>,
}

#[derive(Clone, PartialEq, Message)]
struct RestorationBody {
    /// Absent if the restoration has failed.
    #[prost(uint32, optional, tag = "1")]
    first: Option<u32>,
    #[prost(int64, optional, tag = "2")]
    reused_from: Option<i64>,
    #[prost(bool, tag = "3")]
    lacks_input: bool,
    #[prost(bytes = "vec", optional, tag = "4")]
    inputs: Option<Vec<u8>>,
}

impl From<Restoration> for RestorationBody {
    fn from(restoration: Restoration) -> Self {
        let Restoration::Running { first, reused_from, inputs } = restoration else {
            return Self { lacks_input: restoration == Restoration::LacksInput, ..Self::default() };
        };
        Self {
            first: Some(first.into()),
            reused_from: reused_from.map(unit_key),
            lacks_input: false,
            inputs: inputs.map(|inputs| inputs.0.to_vec()),
        }
    }
}

impl TryFrom<RestorationBody> for Restoration {
    type Error = StoreError;

    fn try_from(body: RestorationBody) -> Result<Self, StoreError> {
        let Some(first) = body.first else {
            return Ok(if body.lacks_input { Self::LacksInput } else { Self::Failed });
        };
        let reused_from = body.reused_from.map(unit_id).transpose()?;
        let inputs = body.inputs.as_deref().map(digest).transpose()?;
        Ok(Self::Running { first: narrow("first", first)?, reused_from, inputs })
    }
}

impl From<&Dataflow> for DataflowBody {
    fn from(dataflow: &Dataflow) -> Self {
        Self {
            inputs: dataflow.inputs.map(|inputs| inputs.0.to_vec()),
            previous: dataflow.previous.map(u32::from),
            discarded: dataflow.discarded.clone(),
            is_hit: dataflow.trigger.map(|trigger| trigger == Trigger::Hit),
            restoration: dataflow.restoration.map(Into::into),
        }
    }
}

impl TryFrom<DataflowBody> for Dataflow {
    type Error = StoreError;

    fn try_from(body: DataflowBody) -> Result<Self, StoreError> {
        Ok(Self {
            inputs: body.inputs.as_deref().map(digest).transpose()?,
            previous: body.previous.map(|number| narrow("previous", number)).transpose()?,
            discarded: body.discarded,
            trigger: body.is_hit.map(|is_hit| if is_hit { Trigger::Hit } else { Trigger::Failure }),
            restoration: body.restoration.map(TryInto::try_into).transpose()?,
        })
    }
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct LinksBody {
    #[prost(uint32, repeated, tag = "1")]
    lengths: Vec<u32>,
    /// Shares the manifest's wire message.
    #[prost(message, repeated, tag = "2")]
    dependencies: Vec<v1::Dependency>,
    #[prost(uint64, repeated, tag = "3")]
    jobs: Vec<u64>,
    /// If present, it replaces `lengths` and `dependencies`.
    #[prost(message, optional, tag = "4")]
    manifest: Option<v1::Manifest>,
}

impl From<&Links> for LinksBody {
    fn from(links: &Links) -> Self {
        let mut body = Self { jobs: numbers(&links.jobs), ..Self::default() };
        match &links.manifest {
            Some(manifest) => body.manifest = Some(manifest.into()),
            None => {
                body.lengths = links.dependencies.lengths().to_vec();
                body.dependencies =
                    links.dependencies.list().iter().cloned().map(Into::into).collect();
            }
        }
        body
    }
}

pub(crate) fn links((body,): (Vec<u8>,)) -> Result<Links, StoreError> {
    let body = LinksBody::decode(&*body).map_err(|error| corrupt("links", error))?;
    let manifest = body.manifest.map(Manifest::try_from).transpose();
    let manifest = manifest.map_err(|error| corrupt("links", error))?;
    let dependencies = match &manifest {
        Some(manifest) => manifest.dependencies().clone(),
        None => {
            let list: Result<_, _> =
                body.dependencies.into_iter().map(Dependency::try_from).collect();
            Dependencies::new(body.lengths, list.map_err(|error| corrupt("links", error))?)
                .map_err(|error| corrupt("links", error))?
        }
    };
    if body.jobs.len() != dependencies.list().len() {
        return Err(corrupt("links", body.jobs.len()));
    }
    Ok(Links { dependencies, jobs: jobs(body.jobs), manifest })
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct UpdateBody {
    #[prost(uint64, tag = "1")]
    job: u64,
    /// The `Scope` variant; see [`update`].
    #[prost(uint32, tag = "2")]
    kind: u32,
    /// The variant's numeric fields, in order.
    #[prost(uint32, repeated, tag = "3")]
    numbers: Vec<u32>,
    #[prost(int64, tag = "4")]
    predecessor: i64,
}

impl From<Update> for UpdateBody {
    fn from(update: Update) -> Self {
        let (kind, numbers, predecessor) = match update.scope {
            Scope::Dependents { of: unit, is_changed, dependency, nth } => {
                (0, vec![is_changed.into(), dependency, nth], unit_key(unit))
            }
            Scope::Units { from, until } => (1, vec![from, until], 0),
            Scope::RestoreInputs(index) => (2, vec![index], 0),
            Scope::Recompute(index) => (3, vec![index], 0),
            Scope::Discard(from) => (4, vec![from], 0),
            Scope::DiscardInputs { index, nth } => (5, vec![index, nth], 0),
            Scope::Restore(from) => (6, vec![from], 0),
            Scope::Reuse(from) => (7, vec![from], 0),
            Scope::ApplyStop(from) => (8, vec![from], 0),
        };
        Self { job: update.job.0, kind, numbers, predecessor }
    }
}

pub(crate) fn update((body,): (Vec<u8>,)) -> Result<Update, StoreError> {
    let body = UpdateBody::decode(&*body).map_err(|error| corrupt("update", error))?;
    let scope = match (body.kind, body.numbers.as_slice()) {
        (0, &[is_changed, dependency, nth]) => Scope::Dependents {
            of: unit_id(body.predecessor)?,
            is_changed: is_changed > 0,
            dependency,
            nth,
        },
        (1, &[from, until]) => Scope::Units { from, until },
        (2, &[index]) => Scope::RestoreInputs(index),
        (3, &[index]) => Scope::Recompute(index),
        (4, &[from]) => Scope::Discard(from),
        (5, &[index, nth]) => Scope::DiscardInputs { index, nth },
        (6, &[from]) => Scope::Restore(from),
        (7, &[from]) => Scope::Reuse(from),
        (8, &[from]) => Scope::ApplyStop(from),
        (kind, _) => return Err(corrupt("update", kind)),
    };
    Ok(Update { job: JobId(body.job), scope })
}
