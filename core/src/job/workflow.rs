//! How a job is connected to other jobs. `engine/WORKFLOWS.md` describes the design.

use crate::base::id::{JobId, UnitId};
use crate::base::key::Key;
use crate::job::manifest::Dependencies;

/// The part of a job's row that concerns workflows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct WorkflowState {
    /// Whether its units read other units. It then has [`Links`].
    pub is_dependent: bool,
    /// The number of units in one generation, if it has generations.
    pub generation_units: Option<u32>,
    /// The other jobs that it reads.
    pub sources: Vec<JobId>,
    /// The jobs that read it, except deleted ones.
    pub readers: Vec<JobId>,
    /// Whether it is the newest stage of a workflow. The workflow then has this job's id.
    pub is_workflow: bool,
    /// That workflow's other stages, in ascending order.
    pub stages: Vec<JobId>,
    /// The workflows that have it among their `stages`.
    pub member_of: Vec<JobId>,
    /// Patterns of the outputs that are discarded once their readers have finished.
    pub temporary: Vec<String>,
    /// From this unit index on, outputs have no readers in the workflow and are never temporary.
    pub temporary_until: u32,
    /// Whether the temporary outputs of all its units have been discarded.
    pub is_discarded: bool,
    /// The number of queued [`Update`]s of its units. The job cannot finish until they are done.
    pub updates: u32,
}

/// The command that groups submitted jobs into a workflow.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DefineWorkflow {
    /// The submitter of the jobs.
    pub by: Key,
    /// Each stage's job, and the patterns of its temporary outputs.
    pub stages: Vec<(JobId, Vec<String>)>,
}

/// A dependent job's edges. They never change and may be large, so they have a separate row.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Links {
    /// The dependencies of its manifest.
    pub dependencies: Dependencies,
    /// For each dependency, the job that it reads.
    pub jobs: Vec<JobId>,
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
}

impl Update {
    /// Whether the job must stay open until this update is done.
    #[must_use]
    pub fn delays_end(&self) -> bool {
        !matches!(self.scope, Scope::Discard(_))
    }
}
