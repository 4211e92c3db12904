//! Reads a unit's predecessors, to find out whether it can be computed and from what.

use super::pass::Pass;
use crate::base::digest::Digest;
use crate::base::id::{HostId, UnitId};
use crate::engine::ground::context::Context;
use crate::host::errors::one_line;
use crate::job::manifest::dependency::{InputsHasher, Predecessor};
use crate::job::workflow::Links;
use crate::job::{Job, JobState};
use crate::store::StoreError;
use crate::unit::replica::{Replica, Verdict};
use crate::unit::{FailReason, UnitState, WorkUnit};

/// A scan that ends before this many predecessors is not worth remembering.
const FRONTIER_MIN: u32 = 8;

/// Units whose scan is remembered.
const FRONTIERS_MAX: usize = 131_072;

/// Outputs that a message names.
const NAMES_SHOWN: usize = 5;

/// What a unit's predecessors allow.
pub(super) enum Inputs {
    /// One of them has not ended.
    Pending {
        /// Whether that one still has its earlier result.
        has_result: bool,
    },
    /// All have ended, and an input is missing for this reason.
    Missing(String),
    /// All are done.
    Ready(Box<Ready>),
}

#[derive(Default)]
pub(super) struct Ready {
    hasher: InputsHasher,
    /// Predecessors whose output was discarded.
    pub(super) discarded: Vec<UnitId>,
    /// The size of the largest input that is a blob, and the hosts that computed it.
    pub(super) largest: (u64, Vec<HostId>),
}

impl Ready {
    pub(super) fn digest(&self) -> Digest {
        self.hasher.digest()
    }
}

/// Each predecessor that ends causes a scan. Those of a large fan-in resume where the last one
/// stopped, so that they read each predecessor twice in all.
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
                Found::Output => {}
                Found::Missing(message) => missing = missing.or(Some(message)),
                Found::Pending { has_result } => {
                    remember(id, position, cx);
                    return Ok(Inputs::Pending { has_result });
                }
            }
        }
        if std::mem::take(&mut skip) == 0 {
            return Ok(missing.map_or_else(|| Inputs::Ready(Box::new(ready)), Inputs::Missing));
        }
    }
}

fn remember(id: UnitId, position: u32, cx: &mut Context<'_>) {
    if position >= FRONTIER_MIN {
        cx.frontiers.insert(id, position);
    }
    if cx.frontiers.len() > FRONTIERS_MAX {
        cx.frontiers.pop_first();
    }
}

enum Found {
    Output,
    Missing(String),
    Pending { has_result: bool },
}

fn read(
    pass: &mut Pass<'_>,
    links: &Links,
    input: Predecessor,
    ready: &mut Ready,
) -> Result<Found, StoreError> {
    let id = links.jobs[input.dependency].unit(input.unit);
    let name = &links.dependencies.list()[input.dependency].output;
    pass.peek(id, |unit, rows| {
        let job = rows.job(id.job);
        match unit.map(|unit| (unit, &unit.state)) {
            Some((unit, UnitState::Done { .. })) if is_verified(job) => add(unit, name, ready),
            Some((_, UnitState::Failed { reason: FailReason::Input { message } })) => {
                Found::Missing(message.clone())
            }
            Some((_, UnitState::Failed { reason })) => Found::Missing(format!(
                "it depends on unit {id}, which failed: {}",
                one_line(&reason.to_string())
            )),
            _ if job.state == JobState::Cancelled => Found::Missing(cancelled(id)),
            _ => Found::Pending { has_result: unit.and_then(WorkUnit::result).is_some() },
        }
    })
}

/// The error bound of a job with a confidence holds only once its audits are over.
fn is_verified(job: &Job) -> bool {
    job.policy.confidence.is_none() || job.state == JobState::Finished
}

/// Why a unit cannot have an input from this one.
pub(super) fn cancelled(predecessor: UnitId) -> String {
    let job = predecessor.job;
    format!("it depends on job {job}, which was cancelled; `manyhands retry {job}` resumes both")
}

fn add(unit: &WorkUnit, name: &str, ready: &mut Ready) -> Found {
    let Some(output) = unit.output(name) else {
        let written = unit.result().into_iter().flat_map(Replica::outputs).take(NAMES_SHOWN);
        let written: Vec<String> = written.map(|it| format!("`{}`", it.name)).collect();
        let written = if written.is_empty() { "nothing".to_owned() } else { written.join(", ") };
        return Found::Missing(format!(
            "it depends on `{name}` of unit {}, which did not write that file; it wrote {written}",
            unit.id
        ));
    };
    ready.hasher.add(&output.digest, output.bytes);
    if unit.discarded().iter().any(|it| it == name) {
        ready.discarded.push(unit.id);
    } else if output.inline.is_none() && output.bytes > ready.largest.0 {
        let valid = unit.voices().filter(|it| it.verdict() == Some(Verdict::Valid));
        ready.largest = (output.bytes, valid.map(|it| it.host).collect());
    }
    Found::Output
}
