//! What can be wrong with stages, and with inputs from other units.

use manyhands_core::base::limits::STAGES_MAX;
use thiserror::Error;

/// Names that a message offers.
const CHOICES_MAX: usize = 12;

/// A mistake in the stages of a job file, or in an input from other units.
#[derive(Debug, Error)]
pub enum WorkflowError {
    /// The caller expects a single job.
    #[error("this file has several stages, and one job is expected here")]
    NotOneJob,
    /// Too many stages.
    #[error("the file has {0} stages; the most is {STAGES_MAX}")]
    TooManyStages(usize),
    /// A stage has stages.
    #[error("a stage cannot have stages")]
    Nested,
    /// A key that stages do not inherit.
    #[error(
        "`{0}` belongs to one stage: write it below its `[[stage]]`, and a table as `[[stage.{0}]]`"
    )]
    OutsideStage(&'static str),
    /// A stage's name is no safe folder name.
    #[error(
        "stage.name: {0:?} must consist of letters, digits, `-` and `_`; it names a folder of results"
    )]
    StageName(String),
    /// Two stages have one name.
    #[error("stage.name: two stages are called {0:?}")]
    StageTwice(String),
    /// No stage has this name.
    #[error("input.stage: there is no stage {name:?}; the file has {known}")]
    UnknownStage {
        /// The name.
        name: String,
        /// The stages there are.
        known: String,
    },
    /// The stages form a cycle.
    #[error(
        "the stages form a cycle: {0}; to repeat a step, give its stage generations with `previous`"
    )]
    Cycle(String),
    /// The job's manifest was not provided.
    #[error("input.job: job {0} cannot be read from here; use `manyhands submit`")]
    UnknownJob(u64),
    /// The predecessors do not keep this output.
    #[error("input.output: {origin} has no output {name:?}; it has {known}")]
    UnknownOutput {
        /// The stage or job.
        origin: String,
        /// The name.
        name: String,
        /// Its outputs.
        known: String,
    },
    /// No output is named, and there are several.
    #[error("input: say which `output` of {origin} to read; it has {known}")]
    WhichOutput {
        /// The stage or job.
        origin: String,
        /// Its outputs.
        known: String,
    },
    /// A pattern or folder where one file is needed.
    #[error("input.output: {0:?} must be one file; write one input for each file")]
    NotOneFile(String),
    /// No axis has this name.
    #[error("input.{key}: {origin} has no axis {name:?}; it has {known}")]
    UnknownAxis {
        /// The key.
        key: &'static str,
        /// The stage or job.
        origin: String,
        /// The name.
        name: String,
        /// Its axes.
        known: String,
    },
    /// An axis does not have this value.
    #[error(
        "input.at: axis {axis:?} has no value {value:?}; give one of its values, \"first\" or \"last\""
    )]
    UnknownValue {
        /// The axis.
        axis: String,
        /// The value.
        value: String,
    },
    /// Two axes have one name and different values.
    #[error(
        "input: {origin} has an axis {axis:?}, and this stage has another one of that name; choose \
         a value with `at = {{ {axis} = \"last\" }}`, gather it, or rename one of them"
    )]
    AxisConflict {
        /// The stage or job.
        origin: String,
        /// The axis.
        axis: String,
    },
    /// Generations are counted on two axes.
    #[error("input.previous: only one axis can count generations, and {0:?} does already")]
    TwoGenerationAxes(String),
    /// A key does not go with the others.
    #[error("input: `{key}` cannot be used {place}")]
    Misplaced {
        /// The key.
        key: &'static str,
        /// Where it was written.
        place: &'static str,
    },
    /// A temporary output that nothing reads would simply be lost.
    #[error(
        "temporary: no later unit reads {name:?}, so it would be lost unused; they read {read}"
    )]
    UnreadTemporary {
        /// The name.
        name: String,
        /// The outputs that are read.
        read: String,
    },
}

/// The first names of a list, for a message.
pub(super) fn choices<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let names: Vec<String> =
        names.into_iter().take(CHOICES_MAX).map(|it| format!("{it:?}")).collect();
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}
