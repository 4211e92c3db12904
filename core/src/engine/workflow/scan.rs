//! Reads a unit's predecessors, to determine whether its inputs are ready.

use super::pass::Pass;
use crate::base::digest::Digest;
use crate::base::id::{HostId, UnitId};
use crate::engine::state::context::Context;
use crate::job::manifest::dependency::{InputsHasher, PathsHasher, Predecessor, Wanted};
use crate::job::manifest::output_pattern::is_pattern;
use crate::job::manifest::paths::InputPaths;
use crate::job::workflow::Links;
use crate::store::StoreError;
use crate::unit::replica::Output;
use crate::unit::supply::{Supply, supply};
use crate::unit::{UnitState, WorkUnit};

/// A scan that stops before this many predecessors is cheap to repeat, so it is not saved.
const FRONTIER_MIN: u32 = 8;

/// Maximum number of units whose scan position (*frontier*) is saved.
const FRONTIERS_MAX: usize = 131_072;

/// The state of a unit's inputs.
pub(super) enum Inputs {
    /// A predecessor has not ended.
    Pending {
        /// Whether that predecessor still has its earlier result.
        has_result: bool,
    },
    /// All predecessors have ended, and an input is missing for this reason.
    Missing(String),
    /// The unit is not needed. In a trajectory that has stopped, this is its last unit that ran.
    Skipped(Option<u32>),
    /// All predecessors have ended, and the unit can run.
    Ready(Box<Ready>),
}

/// The inputs that a scan has found.
#[derive(Default)]
pub(super) struct Ready {
    contents: InputsHasher,
    /// Hashed only if the job has named inputs, or looks up results.
    paths: Option<PathsHasher>,
    is_named: bool,
    /// Tracked only if the paths depend on results or parameters.
    taken: Option<InputPaths>,
    missing: Option<String>,
    is_skipped: bool,
    is_converged: bool,
    /// Predecessors whose output was discarded.
    pub(super) discarded: Vec<UnitId>,
    /// One of those that cannot compute it again.
    pub(super) irreproducible: Option<UnitId>,
    /// The size of the largest input that is a blob.
    largest_bytes: u64,
    /// The hosts that computed that input.
    pub(super) largest_hosts: Vec<HostId>,
}

impl Ready {
    fn new(links: &Links) -> Self {
        let is_named = links.dependencies.is_named();
        let paths = links.manifest.as_ref().map(|_| PathsHasher::default());
        let mut outputs = links.dependencies.list().iter().map(|it| (&it.output, &it.path));
        let varies = outputs.any(|(output, path)| {
            is_pattern(output) || path.iter().chain([output]).any(|it| it.contains('{'))
        });
        Self {
            paths,
            is_named,
            taken: (is_named && varies).then(InputPaths::default),
            ..Self::default()
        }
    }

    /// The digest that the unit records, and that workers check.
    pub(super) fn digest(&self) -> Digest {
        self.with_paths().filter(|_| self.is_named).unwrap_or_else(|| self.contents.digest())
    }

    /// The digest of the inputs' paths and contents, if the paths were hashed.
    pub(super) fn with_paths(&self) -> Option<Digest> {
        self.paths.as_ref().map(|paths| paths.digest(&self.contents.digest()))
    }

    fn add(&mut self, wanted: &Wanted<'_>, unit: &WorkUnit, output: &Output) {
        self.contents.add(&output.digest, output.bytes);
        if let Some(paths) = &mut self.paths {
            let path = wanted.path(&output.name);
            paths.add(path.as_deref());
            path.inspect(|path| self.take_path(path));
        }
        if unit.discarded().contains(&output.name) {
            self.discarded.push(unit.id);
            self.irreproducible =
                self.irreproducible.or_else(|| unit.is_irreproducible().then_some(unit.id));
        } else if output.inline.is_none() && output.bytes > self.largest_bytes {
            self.largest_bytes = output.bytes;
            self.largest_hosts = unit.valid_votes().map(|it| it.host).collect();
        }
    }

    fn take_path(&mut self, path: &str) {
        if let Some(Err(error)) = self.taken.as_mut().map(|taken| taken.add(path)) {
            self.missing.get_or_insert_with(|| format!("it cannot get its inputs: {error}"));
        }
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
    let generation_units = links.dependencies.generation_units();
    let before = generation_units.and_then(|units| id.index.checked_sub(units));
    if let Some(before) = before.filter(|_| links.dependencies.is_named()) {
        let state = pass.peek(id.job.unit(before), |unit, _| unit.map(|it| it.state.clone()))?;
        if let Some(UnitState::Skipped { last }) = state {
            return Ok(Inputs::Skipped(last));
        }
    }
    let mut ready = loop {
        let mut ready = Ready::new(&links);
        for (position, input) in (skip..).zip(links.dependencies.predecessors_from(id.index, skip))
        {
            if let Some(has_result) = read(pass, &links, input, &mut ready)? {
                save_frontier(id, position, cx);
                return Ok(Inputs::Pending { has_result });
            }
        }
        if std::mem::take(&mut skip) == 0 {
            break ready;
        }
    };
    let own = links.manifest.as_ref().filter(|_| ready.taken.is_some());
    let own = own.and_then(|manifest| manifest.unit(id.index)).into_iter();
    own.flat_map(|unit| unit.inputs).for_each(|(path, _)| ready.take_path(&path));
    Ok(match ready.missing.take() {
        _ if ready.is_converged => Inputs::Skipped(before),
        _ if ready.is_skipped => Inputs::Skipped(None),
        Some(message) => Inputs::Missing(message),
        None => Inputs::Ready(Box::new(ready)),
    })
}

fn save_frontier(id: UnitId, position: u32, cx: &mut Context<'_>) {
    if position >= FRONTIER_MIN {
        cx.frontiers.insert(id, position);
    }
    if cx.frontiers.len() > FRONTIERS_MAX {
        cx.frontiers.pop_first();
    }
}

/// Adds what one predecessor supplies. If it has not ended, returns whether it has a result.
fn read(
    pass: &mut Pass<'_>,
    links: &Links,
    input: Predecessor,
    ready: &mut Ready,
) -> Result<Option<bool>, StoreError> {
    let (job, wanted) = (links.jobs[input.dependency], links.dependencies.wanted(input));
    let mut index = input.unit;
    if wanted.dependency.reads_last_generation() {
        let stand_in = pass.peek(job.unit(index), |unit, _| unit?.stand_in(&wanted))?;
        index = stand_in.unwrap_or(index);
    }
    pass.peek(job.unit(index), |unit, rows| {
        let job = rows.job(job);
        match supply(&wanted, job, index, unit) {
            Supply::Pending { has_result } => return Some(has_result),
            Supply::Files(files) => {
                unit.inspect(|unit| files.iter().for_each(|it| ready.add(&wanted, unit, it)));
            }
            Supply::Gap(_) => {}
            Supply::Skip => ready.is_skipped = true,
            Supply::Missing(message) => drop(ready.missing.get_or_insert(message)),
        }
        let convergence =
            job.workflow.convergence().filter(|_| wanted.dependency.source().is_none());
        ready.is_converged |=
            convergence.zip(unit).is_some_and(|(output, unit)| unit.wrote(output));
        None
    })
}
