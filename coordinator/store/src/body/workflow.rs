//! The stored encodings of workflow state, of links between jobs, and of queued updates.

use manyhands_core::base::id::JobId;
use manyhands_core::job::manifest::{Dependencies, Dependency};
use manyhands_core::job::workflow::{Links, Scope, Update, WorkflowState};
use manyhands_core::store::StoreError;
use manyhands_core::unit::Dataflow;
use manyhands_proto::v1;
use prost::Message;

use crate::codec::{corrupt, digest, narrow, unit_id, unit_key};

#[derive(Clone, PartialEq, Message)]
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
}

impl From<&Dataflow> for DataflowBody {
    fn from(dataflow: &Dataflow) -> Self {
        Self {
            inputs: dataflow.inputs.map(|inputs| inputs.0.to_vec()),
            previous: dataflow.previous.map(u32::from),
            discarded: dataflow.discarded.clone(),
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
}

impl From<&Links> for LinksBody {
    fn from(links: &Links) -> Self {
        Self {
            lengths: links.dependencies.lengths().to_vec(),
            dependencies: links.dependencies.list().iter().cloned().map(Into::into).collect(),
            jobs: numbers(&links.jobs),
        }
    }
}

pub(crate) fn links((body,): (Vec<u8>,)) -> Result<Links, StoreError> {
    let body = LinksBody::decode(&*body).map_err(|error| corrupt("links", error))?;
    if body.jobs.len() != body.dependencies.len() {
        return Err(corrupt("links", body.jobs.len()));
    }
    let list: Result<_, _> = body.dependencies.into_iter().map(Dependency::try_from).collect();
    let dependencies =
        Dependencies::new(body.lengths, list.map_err(|error| corrupt("links", error))?);
    Ok(Links {
        dependencies: dependencies.map_err(|error| corrupt("links", error))?,
        jobs: jobs(body.jobs),
    })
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
        (kind, _) => return Err(corrupt("update", kind)),
    };
    Ok(Update { job: JobId(body.job), scope })
}
