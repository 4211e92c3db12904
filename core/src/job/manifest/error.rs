//! Errors from validating a job's draft.

use super::template::TemplateError;
use crate::base::limits::{EDGES_MAX, INPUTS_MAX};
use crate::base::path::PathError;
use crate::job::policy::PolicyError;

/// The first problem found in a draft.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ManifestError {
    /// A text is too long.
    #[error("{field} has {bytes} bytes; the limit is {max}")]
    TooLong {
        /// The field.
        field: String,
        /// The actual length.
        bytes: usize,
        /// The maximum length.
        max: usize,
    },
    /// A required text is empty.
    #[error("{field} is empty")]
    Empty {
        /// The field.
        field: String,
    },
    /// A text cannot be passed to a program or shown.
    #[error("{field} contains a control character")]
    Control {
        /// The field.
        field: String,
    },
    /// A list is too long.
    #[error("{field} has {count} entries; the limit is {max}")]
    TooMany {
        /// The field.
        field: String,
        /// The actual number of entries.
        count: usize,
        /// The maximum number of entries.
        max: usize,
    },
    /// A number is out of its bounds.
    #[error("{field} is {value}; it must be between {min} and {max}")]
    OutOfBounds {
        /// The field.
        field: &'static str,
        /// The actual value.
        value: u64,
        /// The minimum.
        min: u64,
        /// The maximum.
        max: u64,
    },
    /// Two entries of a list have the same name.
    #[error("{field}: {name:?} appears twice")]
    Twice {
        /// The field.
        field: &'static str,
        /// The name.
        name: String,
    },
    /// An axis has no values.
    #[error("axis {axis:?} has no values, so the job would have no units")]
    EmptyAxis {
        /// The axis.
        axis: String,
    },
    /// The grid is too large.
    #[error("the job would have {units} units; the limit is {max}")]
    TooManyUnits {
        /// How many units the grid has.
        units: u128,
        /// The maximum number of units.
        max: u32,
    },
    /// A placeholder or source refers to an axis that does not exist.
    #[error("{field} refers to axis {axis:?}, which the job does not have: {known}")]
    UnknownAxis {
        /// The field.
        field: String,
        /// The name that it refers to.
        axis: String,
        /// A phrase that lists the available names.
        known: String,
    },
    /// A source refers to an axis whose values are not files.
    #[error("{field} reads a file from axis {axis:?}, whose values are not files")]
    NoFiles {
        /// The field.
        field: String,
        /// The axis.
        axis: String,
    },
    /// An argument cannot be parsed.
    #[error("{field}: {source}")]
    Template {
        /// The field.
        field: String,
        /// The syntax error.
        source: TemplateError,
    },
    /// A path is not safe.
    #[error("{field}: {source}")]
    Path {
        /// The field.
        field: String,
        /// The problem with the path.
        source: PathError,
    },
    /// An environment variable has an invalid name.
    #[error("env: {name:?} is not a valid variable name: it is empty or contains `=`")]
    Variable {
        /// The name.
        name: String,
    },
    /// The job uses a feature that its sandbox profile lacks.
    #[error("app.profile is {profile}, but the job has {need}, which needs profile {needed}")]
    Profile {
        /// The draft's profile.
        profile: u32,
        /// The unsupported feature.
        need: &'static str,
        /// The first profile that has it.
        needed: u32,
    },
    /// An input is private and the job has no secret.
    #[error("{name:?} is private, but the job was submitted without an encryption secret")]
    NoSecret {
        /// Its name.
        name: String,
    },
    /// An input from other units is invalid.
    #[error(transparent)]
    Dependency(#[from] DependencyError),
    /// A stage cannot work as it is written.
    #[error(transparent)]
    Stage(#[from] StageError),
    /// A policy setting is out of range.
    #[error(transparent)]
    Policy(#[from] PolicyError),
}

/// Why a job's dependencies are invalid. Keys are those of the job file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DependencyError {
    /// A job with generations has no axis.
    #[error("an input reads the previous generation, but the job has no axis to count generations")]
    NoGenerations,
    /// The axes of the two jobs cannot be matched.
    #[error("an input reads another job's outputs, but the two jobs' axes do not match")]
    Axes,
    /// The path of gathered files names an axis on which they do not differ.
    #[error(
        "`path` cannot use `{{{0}}}`: all the files that a unit gathers have the same value on \
         that axis; use an axis on which they differ"
    )]
    NotGathered(String),
    /// Listed pairs are out of range or out of order.
    #[error("`pairs` must refer to existing units, without duplicates and in ascending order")]
    Pairs,
    /// One unit has too many inputs.
    #[error(
        "a unit would read {0} files; the limit is {INPUTS_MAX}: combine them in two stages, the \
         first one with `group_by`"
    )]
    FanIn(u64),
    /// All units together have too many inputs.
    #[error("all units together would read {0} outputs of other units; the limit is {EDGES_MAX}")]
    Edges(u64),
    /// There are too many dependencies, or listed pairs.
    #[error("the job has {count} {what}; the limit is {max}")]
    TooMany {
        /// The kind of item.
        what: &'static str,
        /// The number of items.
        count: usize,
        /// The limit.
        max: usize,
    },
    /// The job does not save an output that its next generation reads.
    #[error("an input reads {0:?} from the previous generation, but `outputs` does not list it")]
    NotKept(String),
    /// Several files would be the standard input.
    #[error("stdin is one file, so it cannot gather the outputs of several units, or a folder")]
    GatheredStdin,
    /// No error bound is known for dependent units.
    #[error(
        "`confidence` cannot be used when units read the outputs of other units, because one \
         undetected error would spread to all later units; use `quorum.size` instead"
    )]
    Confidence,
}

/// Why a stage cannot work. Keys are those of the job file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum StageError {
    /// A unit finds no predecessor, or several for an input that takes one.
    #[error("input: the unit with {unit} {}", match .found {
        0 => "has no matching unit to read; correct `at` or `group_by`, or set `optional = true`",
        _ => "matches several units; make their values distinct, or read them with `gather`",
    })]
    Match {
        /// The unit's parameters.
        unit: String,
        /// The number of its predecessors.
        found: u32,
    },
    /// A unit names a predecessor that does not exist.
    #[error(
        "input.at: the unit with {unit} refers to {name} = {value:?}, which no unit has; correct \
         the value, or leave it empty"
    )]
    Reference {
        /// The unit's parameters.
        unit: String,
        /// The predecessor's parameter.
        name: String,
        /// Its value.
        value: String,
    },
    /// The stage has no unit for a source's unit with these parameters.
    #[error(
        "input: no unit would read the one with {0}, because the other inputs lack these values; \
         to match only some parameters or units, name those parameters in `at`, as in \
         `at = {{ sample = \"{{sample}}\" }}`"
    )]
    Unread(String),
    /// An input depends on which value of this axis the last generation has.
    #[error(
        "input: the stage that is read may stop early, so its last value of {0:?} is unknown; read \
         it with `at = {{ {0} = \"last\" }}`, and without `{{{0}}}` in `output` and `path`"
    )]
    LastGeneration(String),
    /// A unit reads an output that its predecessor does not keep.
    #[error("input.output: a unit would read {output:?}, but its source keeps only {kept}")]
    NotWritten {
        /// The output.
        output: String,
        /// The predecessor's outputs.
        kept: String,
    },
    /// A list of inputs in an argument is always empty.
    #[error("args: `{{input:{0}}}` matches no input's path")]
    NoSuchInput(String),
    /// The output that would stop a job is not kept.
    #[error("stop.output: {0:?} must be listed in `outputs`, or be \"stdout\"")]
    StopOutput(String),
    /// Results under a confidence are verified only at the job's end.
    #[error(
        "`stop` cannot be used with `confidence`, which verifies results only when all units have \
         ended; use `quorum.size` instead"
    )]
    StopWithConfidence,
    /// Keys are combined in a way that has no meaning.
    #[error("{0}")]
    Unsupported(&'static str),
    /// A name in `optional` or `temporary`, or a column, does not fit the rest of the stage.
    #[error("{key}: {name:?} {problem}")]
    Entry {
        /// The key.
        key: &'static str,
        /// The entry.
        name: String,
        /// What is wrong with it.
        problem: String,
    },
}
