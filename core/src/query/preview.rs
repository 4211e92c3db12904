//! Predicts which units of a submission would be computed, without changing anything.

use std::collections::{BTreeMap, BTreeSet};

use super::inputs::predecessor;
use super::reuse::{Finder, Miss};
use crate::api::command::{ReuseMode, Submit};
use crate::base::digest::Digest;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::UPDATE_READS;
use crate::base::time::Timestamp;
use crate::job::Job;
use crate::job::manifest::dependency::{InputsHasher, PathsHasher, Predecessor};
use crate::job::workflow::Links;
use crate::store::{Store, StoreError};
use crate::unit::supply::{Supply, supply};
use crate::unit::{UnitState, WorkUnit};

/// The number of units that are named for each stage.
const EXAMPLES_MAX: usize = 5;

/// A predecessor's job, index and row.
type Found<'a> = (&'a Job, u32, Option<WorkUnit>);

/// What a submission would do with one stage.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StagePreview {
    /// The identical job that the submitter already has.
    pub existing: Option<JobId>,
    /// The number of units that would take an earlier result.
    pub reused: u32,
    /// The number of units that would be skipped.
    pub skipped: u32,
    /// The number of units that would be computed, by the reason.
    pub missed: BTreeMap<Miss, u32>,
    /// The number of units that read such units. They are reused if their inputs stay the same.
    pub undecided: u32,
    /// The indices of the first units that would be computed.
    pub examples: Vec<u32>,
}

/// What is known about a unit of a new stage.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Fate {
    Unknown,
    Skipped(Option<u32>),
    /// It has the result of this unit, whose temporary outputs may be gone.
    Reused(UnitId),
}

#[derive(Debug)]
struct Stage {
    job: Job,
    links: Links,
    fates: Vec<Fate>,
    /// The units that have a result, but are computed again because their outputs were discarded.
    restored: BTreeSet<u32>,
    preview: StagePreview,
}

/// A prediction in progress.
#[derive(Debug)]
pub struct Preview {
    stages: Vec<Stage>,
    /// The existing jobs that are read or submitted again, by their manifest.
    existing: BTreeMap<Digest, Job>,
    /// The first stage that is not finished.
    current: usize,
    /// Units that are computed, and whose inputs have not been checked for discarded outputs.
    computed: Vec<Computed>,
}

#[derive(Clone, Copy, Debug)]
struct Computed {
    stage: usize,
    index: u32,
    /// False if that depends on the results of other units.
    is_certain: bool,
}

impl Preview {
    /// Starts a prediction for stages in dependency order. Their scopes must be indexed.
    ///
    /// # Errors
    /// If the store fails.
    pub fn new(store: &dyn Store, submissions: Vec<Submit>) -> Result<Self, StoreError> {
        let (mut stages, mut existing) = (Vec::new(), BTreeMap::new());
        for submit in submissions {
            let (mut job, mut preview) =
                (submit.row(JobId(u64::MAX), Timestamp(0)), StagePreview::default());
            for source in &submit.options.sources {
                let own = store.job(*source)?.filter(|job| job.submitter == submit.submitter);
                existing.extend(own.map(|job| (job.manifest, job)));
            }
            if submit.options.reuse != ReuseMode::Fresh {
                let same = store.job_of(&submit.submitter, &submit.digest)?;
                let same = same.filter(|same| same.restrictions == job.restrictions);
                (job.reuse.from, preview.existing) =
                    (Some(JobId(0)), same.as_ref().map(|it| it.id));
                existing.extend(same.map(|job| (job.manifest, job)));
            }
            let dependencies = submit.manifest.dependencies().clone();
            let links = Links { dependencies, jobs: Vec::new(), manifest: Some(submit.manifest) };
            stages.push(Stage {
                job,
                links,
                fates: Vec::new(),
                restored: BTreeSet::new(),
                preview,
            });
        }
        Ok(Self { stages, existing, current: 0, computed: Vec::new() })
    }

    /// Reads a bounded number of units. Returns the result after the last one.
    ///
    /// # Errors
    /// If the store fails.
    pub fn step(&mut self, store: &dyn Store) -> Result<Option<Vec<StagePreview>>, StoreError> {
        let (mut finder, mut reads) = (Finder::default(), 0);
        while let Some(stage) = self.stages.get(self.current) {
            let index = u32::try_from(stage.fates.len()).unwrap_or(u32::MAX);
            let is_new = stage.preview.existing.is_none() && stage.job.workflow.deferral.is_none();
            if reads >= UPDATE_READS {
                return Ok(None);
            } else if let Some(unit) = self.computed.pop() {
                reads += self.restore_inputs(store, unit)?;
            } else if !is_new || index == stage.job.units_total {
                self.current += 1;
            } else {
                reads += 1 + stage.links.dependencies.predecessors(index).count();
                self.decide(store, &mut finder, index)?;
            }
        }
        Ok(Some(self.stages.iter().map(|stage| stage.preview.clone()).collect()))
    }

    fn decide(
        &mut self,
        store: &dyn Store,
        finder: &mut Finder,
        index: u32,
    ) -> Result<(), StoreError> {
        let (stage, mut miss) = (&self.stages[self.current], None);
        let fate = match self.inputs(store, index)? {
            _ if stage.job.is_stopped() && !stage.job.workflow.is_dependent => Fate::Skipped(None),
            Err(fate) => fate,
            Ok(inputs) => match finder.find(store, (&stage.job, &stage.links), index, inputs)? {
                Ok(copy) => self.note_reused(&copy),
                Err(reason) => {
                    miss = Some(reason);
                    Fate::Unknown
                }
            },
        };
        let Stage { fates, preview, .. } = &mut self.stages[self.current];
        fates.push(fate);
        *match (fate, miss) {
            (Fate::Reused(_), _) => &mut preview.reused,
            (Fate::Skipped(_), _) => &mut preview.skipped,
            (Fate::Unknown, Some(miss)) => preview.missed.entry(miss).or_default(),
            (Fate::Unknown, None) => &mut preview.undecided,
        } += 1;
        if miss.is_some() && preview.examples.len() < EXAMPLES_MAX {
            preview.examples.push(index);
        }
        if fate == Fate::Unknown {
            self.computed.push(Computed { stage: self.current, index, is_certain: miss.is_some() });
        }
        Ok(())
    }

    /// Counts the predecessors that are computed again for a unit. Returns the number of reads.
    fn restore_inputs(&mut self, store: &dyn Store, unit: Computed) -> Result<usize, StoreError> {
        let (reader, mut needed, mut reads) = (&self.stages[unit.stage], Vec::new(), 1);
        for input in reader.links.dependencies.predecessors(unit.index) {
            let wanted = reader.links.dependencies.wanted(input);
            let digest = wanted.dependency.source().unwrap_or(reader.job.manifest);
            let stage = self.stages.iter().position(|it| it.job.manifest == digest);
            let stage = stage.filter(|at| !self.stages[*at].job.workflow.temporary.is_empty());
            let Some(stage) = stage.filter(|_| !wanted.dependency.is_control) else { continue };
            reads += 1;
            if let Some((_, index, Some(row))) = self.predecessor(store, reader, input)?
                && row.discarded().iter().any(|name| wanted.matches(name))
            {
                needed.push(Computed { stage, index, ..unit });
            }
        }
        for unit in needed {
            let Stage { restored, preview, .. } = &mut self.stages[unit.stage];
            if restored.insert(unit.index) {
                preview.reused = preview.reused.saturating_sub(1);
                *match unit.is_certain {
                    true => preview.missed.entry(Miss::Discarded).or_default(),
                    false => &mut preview.undecided,
                } += 1;
                self.computed.push(unit);
            }
        }
        Ok(reads)
    }

    /// The fate of a unit that has this result, which may stop its stage.
    fn note_reused(&mut self, copy: &WorkUnit) -> Fate {
        let state = &mut self.stages[self.current].job.workflow;
        if let Some(stop) = state.stop.as_mut().filter(|_| state.generation_units.is_none()) {
            stop.hits += u32::from(stop.rule.output.as_ref().is_some_and(|it| copy.wrote(it)));
        }
        copy.reused_from.map_or(Fate::Unknown, Fate::Reused)
    }

    /// The digest of a unit's inputs if it is dependent, or its fate if they do not let it run.
    fn inputs(
        &self,
        store: &dyn Store,
        index: u32,
    ) -> Result<Result<Option<Digest>, Fate>, StoreError> {
        let stage = &self.stages[self.current];
        let dependencies = &stage.links.dependencies;
        let before = dependencies.generation_units().and_then(|units| index.checked_sub(units));
        if let Some(fate @ Fate::Skipped(_)) = before.map(|before| stage.fates[before as usize]) {
            return Ok(Err(fate));
        }
        let (mut contents, mut paths, mut fate) =
            (InputsHasher::default(), PathsHasher::default(), None);
        for input in dependencies.predecessors(index) {
            let wanted = dependencies.wanted(input);
            let Some((job, _, unit)) = self.predecessor(store, stage, input)? else {
                return Ok(Err(Fate::Unknown));
            };
            let convergence =
                job.workflow.convergence().filter(|_| wanted.dependency.source().is_none());
            match supply(&wanted, job, input.unit, unit.as_ref()) {
                _ if convergence.zip(unit.as_ref()).is_some_and(|(it, unit)| unit.wrote(it)) => {
                    fate = Some(Fate::Skipped(before));
                }
                Supply::Files(files) => files.iter().for_each(|file| {
                    contents.add(&file.digest, file.bytes);
                    paths.add(wanted.path(&file.name).as_deref());
                }),
                Supply::Gap(_) => {}
                Supply::Skip => fate = fate.or(Some(Fate::Skipped(None))),
                Supply::Missing(_) | Supply::Pending { .. } => return Ok(Err(Fate::Unknown)),
            }
        }
        let digest = (!dependencies.is_empty()).then(|| paths.digest(&contents.digest()));
        Ok(fate.map_or(Ok(digest), Err))
    }

    /// Returns `None` if the predecessor's outcome is unknown.
    fn predecessor(
        &self,
        store: &dyn Store,
        reader: &Stage,
        input: Predecessor,
    ) -> Result<Option<Found<'_>>, StoreError> {
        let wanted = reader.links.dependencies.wanted(input);
        let digest = wanted.dependency.source().unwrap_or(reader.job.manifest);
        let is_new = |it: &&Stage| it.job.manifest == digest && it.preview.existing.is_none();
        let Some(stage) = self.stages.iter().find(is_new) else {
            let Some(job) = self.existing.get(&digest) else { return Ok(None) };
            let (id, unit) = predecessor(store, job.id.unit(input.unit), &wanted)?;
            return Ok(Some((job, id.index, unit)));
        };
        let mut index = input.unit;
        loop {
            let mut unit = WorkUnit::new(stage.job.id.unit(index));
            match stage.fates.get(index as usize).copied().unwrap_or(Fate::Unknown) {
                Fate::Unknown => return Ok(None),
                Fate::Reused(origin) => {
                    return Ok(store.unit(origin)?.map(|unit| (&stage.job, index, Some(unit))));
                }
                Fate::Skipped(last) => unit.state = UnitState::Skipped { last },
            }
            match unit.stand_in(&wanted) {
                Some(last) => index = last,
                None => return Ok(Some((&stage.job, index, Some(unit)))),
            }
        }
    }
}
