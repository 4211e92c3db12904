//! How a job is connected to other jobs. `engine/WORKFLOWS.md` describes the design.

use std::borrow::Cow;

use crate::base::id::{JobId, UnitId};
use crate::base::key::Key;
use crate::job::manifest::output_pattern::matches;
use crate::job::manifest::{Dependencies, Manifest, Stop};

/// The part of a job's row that concerns workflows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[expect(clippy::struct_excessive_bools, reason = "the flags are independent")]
pub struct WorkflowState {
    /// Whether its units read other units. It then has [`Links`].
    pub is_dependent: bool,
    /// The number of units in one generation, if it has generations.
    pub generation_units: Option<u32>,
    /// The other jobs that it reads.
    pub sources: Vec<JobId>,
    /// The jobs that read it, except deleted ones.
    pub readers: Vec<JobId>,
    /// Whether a workflow has this job's id: it is a header, or else the workflow's newest stage.
    pub is_workflow: bool,
    /// That workflow's other stages, in dependency order.
    pub stages: Vec<JobId>,
    /// The workflows that have it among their `stages`, or the deferred stage that it expands.
    pub member_of: Vec<JobId>,
    /// Patterns of the outputs that are discarded once their readers have finished.
    pub temporary: Vec<String>,
    /// From this unit index on, outputs have no readers in the workflow and are never temporary.
    pub temporary_until: u32,
    /// Whether the temporary outputs of all its units have been discarded.
    pub is_discarded: bool,
    /// The number of queued [`Update`]s of its units. The job cannot finish until they are done.
    pub updates: u32,
    /// Whether it reads a job that has temporary outputs, which may be the job itself.
    pub reads_temporary: bool,
    /// The progress towards the conditions that stop the whole job, if it has any.
    pub stop: Option<Box<StopState>>,
    /// Set if it is a deferred stage. It then has one unit, which ends when the stage is expanded.
    pub deferral: Option<Box<Deferral>>,
    /// Whether it is an expansion, and the results that decided its units have changed since.
    pub is_stale: bool,
}

/// The verified results that count towards stopping a job.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct StopState {
    /// The conditions.
    pub rule: Stop,
    /// The number of units that wrote the rule's output. Always 0 in a job with generations.
    pub hits: u32,
    /// The number of units that failed by themselves.
    pub failures: u32,
}

/// The state of a stage whose units depend on results.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Deferral {
    /// The job from whose outputs it takes an axis, unless it only reads other deferred stages.
    pub fan_out: Option<JobId>,
    /// Increases whenever a result that decides its units changes.
    pub revision: u32,
    /// The job that has its units, as they were last decided.
    pub expansion: Option<JobId>,
    /// All its expansions so far.
    pub expansions: Vec<JobId>,
}

impl StopState {
    /// Whether the job stops.
    #[must_use]
    pub fn is_met(&self) -> bool {
        self.hits > 0 || self.rule.failures.is_some_and(|max| self.failures >= max)
    }
}

impl WorkflowState {
    /// Returns a test for the temporary outputs of unit `index`. `links` must be the job's, if it
    /// has any, since they fill the placeholders.
    pub fn temporary_outputs<'a>(
        &'a self,
        links: Option<&Links>,
        index: u32,
    ) -> impl Fn(&str) -> bool + use<'a> {
        let patterns = if index < self.temporary_until { &self.temporary[..] } else { &[] };
        let manifest = links.and_then(|links| links.manifest.as_ref());
        let patterns =
            manifest.map_or(Cow::Borrowed(patterns), |it| it.fill_outputs(patterns, index));
        move |name| patterns.iter().any(|pattern| matches(pattern, name))
    }

    /// The value of `temporary_until` for a job of `units_total` units. If no stage reads it, the
    /// outputs of its last generation are kept.
    pub(crate) fn temporary_end(&self, units_total: u32, is_read: bool) -> u32 {
        if is_read {
            units_total
        } else {
            units_total - self.generation_units.unwrap_or(units_total)
        }
    }

    /// The jobs that are [members](Self::member_of) of this one: its stages or its expansions.
    #[must_use]
    pub fn members(&self) -> &[JobId] {
        self.deferral.as_ref().map_or(&self.stages, |deferral| &deferral.expansions)
    }

    /// The pattern of the output with which a unit ends its trajectory.
    #[must_use]
    pub fn convergence(&self) -> Option<&str> {
        self.stop.as_ref().filter(|_| self.generation_units.is_some())?.rule.output.as_deref()
    }
}

/// The command that groups submitted jobs into a workflow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DefineWorkflow {
    /// The submitter of the jobs.
    pub by: Key,
    /// Each stage's job, and the patterns of its temporary outputs.
    pub stages: Vec<(JobId, Vec<String>)>,
    /// With a name, the workflow gets a header with its own number. Otherwise it has the number of
    /// its newest stage.
    pub name: Option<String>,
}

/// A job's edges. They never change and may be large, so they have a separate row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Links {
    /// The dependencies of its manifest.
    pub dependencies: Dependencies,
    /// For each dependency, the job that it reads.
    pub jobs: Vec<JobId>,
    /// Its manifest, if the engine needs its units' parameters: for paths, or to reuse results.
    pub manifest: Option<Manifest>,
}

/// Queued work on dependent units that was too large for one command.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Update {
    /// The job whose units are updated.
    pub job: JobId,
    /// The affected units, and the progress through them.
    pub scope: Scope,
}

/// The operation and the units of an [`Update`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// Evaluates the units that read one unit.
    Dependents {
        /// The predecessor unit.
        of: UnitId,
        /// Whether its result is new or withdrawn, and not just confirmed.
        is_changed: bool,
        /// The next dependency to process.
        dependency: u32,
        /// The next of that dependency's units to process.
        nth: u32,
    },
    /// Evaluates a range of units.
    Units {
        /// The first unit index.
        from: u32,
        /// The exclusive end of the range.
        until: u32,
    },
    /// Recomputes the discarded inputs of this unit, which has to be computed again.
    RestoreInputs(u32),
    /// Recomputes this unit, whose discarded outputs are needed again.
    Recompute(u32),
    /// Discards the temporary outputs of the units from this one on.
    Discard(u32),
    /// Discards a done unit's temporary inputs, unless another unit still needs them.
    DiscardInputs {
        /// The unit's index.
        index: u32,
        /// The next of its predecessors to process.
        nth: u32,
    },
    /// Recomputes the discarded outputs that are no longer temporary, from this unit on.
    Restore(u32),
    /// Looks up results for the units that have not started, from this one on.
    Reuse(u32),
    /// Skips the running units from this one on if the job is stopped, and otherwise resumes them.
    ApplyStop(u32),
}

impl Update {
    /// Whether the job must stay open until this update is done.
    #[must_use]
    pub fn delays_end(&self) -> bool {
        !matches!(self.scope, Scope::Discard(_) | Scope::DiscardInputs { .. })
    }
}
