//! Errors in a workflow's stages, and in inputs from other units.

use manyhands_core::base::limits::STAGES_MAX;
use thiserror::Error;

/// Maximum number of alternatives that a message lists.
const CHOICES_MAX: usize = 12;

/// An error in the stages of a job file, or in an input from other units.
#[derive(Debug, Error)]
pub enum WorkflowError {
    /// The caller expects a single job.
    #[error("expected a single job, but this file has several stages")]
    NotOneJob,
    /// Too many stages.
    #[error("the file has {0} stages; the limit is {STAGES_MAX}")]
    TooManyStages(usize),
    /// A stage contains stages.
    #[error("stages cannot be nested")]
    Nested,
    /// A key that stages do not inherit is set at the top level.
    #[error(
        "`{0}` must be set in a stage: move it below `[[stage]]`, or write `[[stage.{0}]]` for a \
         table"
    )]
    OutsideStage(&'static str),
    /// A stage's name is not a safe folder name.
    #[error(
        "stage.name: {0:?} must consist of letters, digits, `-` and `_`, because it is used \
         as a folder name"
    )]
    StageName(String),
    /// Two stages have the same name.
    #[error("stage.name: two stages are named {0:?}")]
    StageTwice(String),
    /// No stage has this name.
    #[error("input.stage: there is no stage {name:?}; available stages: {known}")]
    UnknownStage {
        /// The unknown name.
        name: String,
        /// The existing stages.
        known: String,
    },
    /// The stages form a cycle.
    #[error("the stages form a cycle: {0}; to iterate, use `previous` within one stage")]
    Cycle(String),
    /// The job's manifest was not provided.
    #[error("input.job: inputs from job {0} are supported only by `manyhands submit`")]
    UnknownJob(u64),
    /// The stage or job does not have this output.
    #[error("input.output: {origin} has no output {name:?}; available outputs: {known}")]
    UnknownOutput {
        /// The stage or job.
        origin: String,
        /// The unknown name.
        name: String,
        /// The available outputs.
        known: String,
    },
    /// The `output` key is missing, and there are several outputs.
    #[error("input: set `output` to choose an output of {origin}; available outputs: {known}")]
    WhichOutput {
        /// The stage or job.
        origin: String,
        /// The available outputs.
        known: String,
    },
    /// `output` is a pattern or a folder. Only earlier releases refuse that.
    #[error("input.output: {0:?} must be a single file; add one input for each file")]
    NotOneFile(String),
    /// No axis has this name.
    #[error("input.{key}: {origin} has no axis {name:?}; available axes: {known}")]
    UnknownAxis {
        /// The key.
        key: &'static str,
        /// The stage or job.
        origin: String,
        /// The unknown name.
        name: String,
        /// The available axes.
        known: String,
    },
    /// An axis does not have this value.
    #[error(
        "input.at: axis {axis:?} has no value {value:?}; use one of its values, \"first\" or \
         \"last\""
    )]
    UnknownValue {
        /// The axis.
        axis: String,
        /// The value.
        value: String,
    },
    /// Two axes have the same name but different values.
    #[error(
        "input: {origin} and this stage have different axes named {axis:?}; rename one, or choose \
         a value with `at = {{ {axis} = \"last\" }}`, or read all values with `gather`"
    )]
    AxisConflict {
        /// The stage or job.
        origin: String,
        /// The axis.
        axis: String,
    },
    /// Generations are counted on two axes.
    #[error("input.previous: a stage can iterate over only one axis, and already uses {0:?}")]
    TwoGenerationAxes(String),
    /// A key is not allowed in this context.
    #[error("input: `{key}` cannot be used {place}")]
    Misplaced {
        /// The key.
        key: &'static str,
        /// The context, such as ``without `previous` ``.
        place: &'static str,
    },
    /// No unit reads a temporary output, so it would be discarded unused.
    #[error(
        "temporary: no later unit reads {name:?}, so it would be discarded unused; the outputs \
         that later units do read are: {read}"
    )]
    UnreadTemporary {
        /// The temporary output.
        name: String,
        /// The outputs that are read.
        read: String,
    },
}

/// Formats the first few names as a quoted list.
pub(super) fn choices<'a>(names: impl IntoIterator<Item = &'a str>) -> String {
    let names: Vec<String> =
        names.into_iter().take(CHOICES_MAX).map(|it| format!("{it:?}")).collect();
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}
