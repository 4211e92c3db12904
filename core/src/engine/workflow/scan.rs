//! Reads a unit's predecessors, to determine whether its inputs are ready.

use super::pass::Pass;
use crate::base::digest::Digest;
use crate::base::id::{HostId, UnitId};
use crate::engine::state::context::Context;
use crate::host::errors::one_line;
use crate::job::manifest::dependency::{InputsHasher, Predecessor};
use crate::job::workflow::Links;
use crate::job::{Job, JobState};
use crate::store::StoreError;
use crate::unit::replica::{Replica, Verdict};
use crate::unit::{FailReason, UnitState, WorkUnit};

/// A scan that stops before this many predecessors is cheap to repeat, so it is not saved.
const FRONTIER_MIN: u32 = 8;

/// Maximum number of units whose scan position (*frontier*) is saved.
const FRONTIERS_MAX: usize = 131_072;

/// Maximum number of output names listed in an error message.
const NAMES_MAX: usize = 5;

/// The state of a unit's inputs.
pub(super) enum Inputs {
    /// A predecessor has not ended.
    Pending {
        /// Whether that predecessor still has its earlier result.
        has_result: bool,
    },
    /// All predecessors have ended, and an input is missing for this reason.
    Missing(String),
    /// All predecessors are done.
    Ready(Box<Ready>),
}

#[derive(Default)]
pub(super) struct Ready {
    hasher: InputsHasher,
    /// Predecessors whose output was discarded.
    pub(super) discarded: Vec<UnitId>,
    /// The size of the largest input that is a blob.
    largest_bytes: u64,
    /// The hosts that computed that input.
    pub(super) largest_hosts: Vec<HostId>,
}

impl Ready {
    pub(super) fn digest(&self) -> Digest {
        self.hasher.digest()
    }
}

/// Scans a unit's predecessors. Each one that ends triggers a scan, so with a large fan-in a scan
/// resumes where the last one stopped. Each predecessor is then read twice in total.
pub(super) fn inputs(
    pass: &mut Pass<'_>,
    id: UnitId,
    cx: &mut Context<'_>,
) -> Result<Inputs, StoreError> {
    let links = pass.links(id.job)?;
    let mut skip = cx.frontiers.remove(&id).unwrap_or(0);
    loop {
        let (mut ready, mut missing) = (Ready::default(), None);
        for (position, input) in (skip..).zip(links.dependencies.predecessors_from(id.index, skip))
        {
            match read(pass, &links, input, &mut ready)? {
                Input::Output => {}
                Input::Missing(message) => missing = missing.or(Some(message)),
                Input::Pending { has_result } => {
                    save_frontier(id, position, cx);
                    return Ok(Inputs::Pending { has_result });
                }
            }
        }
        if std::mem::take(&mut skip) == 0 {
            return Ok(missing.map_or_else(|| Inputs::Ready(Box::new(ready)), Inputs::Missing));
        }
    }
}

fn save_frontier(id: UnitId, position: u32, cx: &mut Context<'_>) {
    if position >= FRONTIER_MIN {
        cx.frontiers.insert(id, position);
    }
    if cx.frontiers.len() > FRONTIERS_MAX {
        cx.frontiers.pop_first();
    }
}

enum Input {
    Output,
    Missing(String),
    Pending { has_result: bool },
}

fn read(
    pass: &mut Pass<'_>,
    links: &Links,
    input: Predecessor,
    ready: &mut Ready,
) -> Result<Input, StoreError> {
    let id = links.jobs[input.dependency].unit(input.unit);
    let name = &links.dependencies.list()[input.dependency].output;
    pass.peek(id, |unit, rows| {
        let job = rows.job(id.job);
        match unit.map(|unit| (unit, &unit.state)) {
            Some((unit, UnitState::Done { .. })) if is_verified(job) => {
                add_input(unit, name, ready)
            }
            Some((_, UnitState::Failed { reason: FailReason::Input { message } })) => {
                Input::Missing(message.clone())
            }
            Some((_, UnitState::Failed { reason })) => Input::Missing(format!(
                "it depends on unit {id}, which failed: {}",
                one_line(&reason.stored_text())
            )),
            _ if job.state == JobState::Cancelled => Input::Missing(cancelled_message(id)),
            _ => Input::Pending { has_result: unit.and_then(WorkUnit::result).is_some() },
        }
    })
}

/// The error bound of a job with a confidence holds only once its audits are over.
fn is_verified(job: &Job) -> bool {
    job.policy.confidence.is_none() || job.state == JobState::Finished
}

/// The failure message for a unit that depends on a cancelled job.
pub(super) fn cancelled_message(predecessor: UnitId) -> String {
    let job = predecessor.job;
    format!("it depends on job {job}, which was cancelled; `manyhands retry {job}` resumes both")
}

fn add_input(unit: &WorkUnit, name: &str, ready: &mut Ready) -> Input {
    let Some(output) = unit.output(name) else {
        let names = unit.result().into_iter().flat_map(Replica::outputs).take(NAMES_MAX);
        let names: Vec<String> = names.map(|it| format!("`{}`", it.name)).collect();
        let names = if names.is_empty() { "nothing".to_owned() } else { names.join(", ") };
        return Input::Missing(format!(
            "it depends on `{name}` of unit {}, which did not write that file; it wrote {names}",
            unit.id
        ));
    };
    ready.hasher.add(&output.digest, output.bytes);
    if unit.discarded().iter().any(|it| it == name) {
        ready.discarded.push(unit.id);
    } else if output.inline.is_none() && output.bytes > ready.largest_bytes {
        let valid = unit.voters().filter(|it| it.verdict() == Some(Verdict::Valid));
        ready.largest_bytes = output.bytes;
        ready.largest_hosts = valid.map(|it| it.host).collect();
    }
    Input::Output
}
