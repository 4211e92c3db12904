//! Why a draft is no manifest.

use super::template::TemplateError;
use crate::base::limits::{EDGES_MAX, INPUTS_MAX};
use crate::base::path::PathError;
use crate::job::policy::PolicyError;

/// The first thing that is wrong with a draft: the field, what was found, what is allowed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ManifestError {
    /// A text is too long.
    #[error("{field} has {bytes} bytes; the most is {max}")]
    TooLong {
        /// The field.
        field: String,
        /// How long it is.
        bytes: usize,
        /// How long it may be.
        max: usize,
    },
    /// A text that is needed is empty.
    #[error("{field} is empty")]
    Empty {
        /// The field.
        field: String,
    },
    /// A text cannot be passed to a program or shown.
    #[error("{field} holds a control character")]
    Control {
        /// The field.
        field: String,
    },
    /// A list is too long.
    #[error("{field} has {count} entries; the most is {max}")]
    TooMany {
        /// The field.
        field: String,
        /// How many it has.
        count: usize,
        /// How many it may have.
        max: usize,
    },
    /// A number is out of its bounds.
    #[error("{field} is {value}; it must be between {min} and {max}")]
    OutOfBounds {
        /// The field.
        field: &'static str,
        /// What it is.
        value: u64,
        /// The least that is allowed.
        min: u64,
        /// The most that is allowed.
        max: u64,
    },
    /// Two entries of a list have the same name.
    #[error("{field} names {name:?} twice")]
    Twice {
        /// The field.
        field: &'static str,
        /// The name.
        name: String,
    },
    /// An axis runs through nothing, so there would be no unit.
    #[error("axis {axis:?} has no values, so the job would have no units")]
    EmptyAxis {
        /// The axis.
        axis: String,
    },
    /// The grid is too large.
    #[error("the axes make {units} work units; the most is {max}")]
    TooManyUnits {
        /// How many units the grid has.
        units: u128,
        /// How many it may have.
        max: u32,
    },
    /// A placeholder or source names an axis that is not there.
    #[error("{field} refers to axis {axis:?}, which the job does not have: {known}")]
    UnknownAxis {
        /// The field.
        field: String,
        /// The name that it refers to.
        axis: String,
        /// The names that there are, in words.
        known: String,
    },
    /// A source names an axis whose values are no artefacts.
    #[error("{field} takes its bytes from axis {axis:?}, whose values are not files")]
    NoFiles {
        /// The field.
        field: String,
        /// The axis.
        axis: String,
    },
    /// An argument cannot be read.
    #[error("{field}: {source}")]
    Template {
        /// The field.
        field: String,
        /// What is wrong.
        source: TemplateError,
    },
    /// A path is not safe.
    #[error("{field}: {source}")]
    Path {
        /// The field.
        field: String,
        /// What is wrong.
        source: PathError,
    },
    /// No variable of an environment can be called so.
    #[error("env: {name:?} cannot be the name of a variable: it is empty, or has `=` in it")]
    Variable {
        /// The name.
        name: String,
    },
    /// Workers of its profile do not know what it asks for.
    #[error("app.profile is {profile}, but the job has {need}, which needs {needed}")]
    Profile {
        /// What the draft says.
        profile: u32,
        /// What it asks for.
        need: &'static str,
        /// The first profile that has it.
        needed: u32,
    },
    /// An input is private and the job has no secret.
    #[error("{name:?} is private, but the manifest has no commitment to a secret")]
    NoSecret {
        /// Its name.
        name: String,
    },
    /// An input from other units is invalid.
    #[error(transparent)]
    Dependency(#[from] DependencyError),
    /// A knob of the policy is out of its bounds.
    #[error(transparent)]
    Policy(#[from] PolicyError),
}

/// Why a job's dependencies are invalid. Keys are those of the job file.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum DependencyError {
    /// A job with generations has no axis.
    #[error("an input comes from the previous generation, but the job has no axis")]
    NoGenerations,
    /// The axes of the two jobs cannot be matched.
    #[error("an input's axes do not fit the axes of the job")]
    Axes,
    /// The path of gathered files names an axis on which they do not differ.
    #[error(
        "`path` has `{{{0}}}`, which is not a gathered axis: it can name only axes on which a \
         unit's inputs differ"
    )]
    NotGathered(String),
    /// Listed pairs are out of range or out of order.
    #[error("`pairs` must name units that exist, each pair once and in ascending order")]
    Pairs,
    /// One unit has too many inputs.
    #[error(
        "a unit would read {0} files; the most is {INPUTS_MAX}: combine them in two stages, the \
         first one with `group_by`"
    )]
    FanIn(u64),
    /// All units together have too many inputs.
    #[error("all units together would read {0} outputs of other units; the most is {EDGES_MAX}")]
    Edges(u64),
    /// There are too many dependencies, or listed pairs.
    #[error("the job has {count} {what}; the most is {max}")]
    TooMany {
        /// What there are too many of.
        what: &'static str,
        /// How many there are.
        count: usize,
        /// The limit.
        max: usize,
    },
    /// The job does not keep an output that its next generation reads.
    #[error("the next generation reads {0:?}, which is not in `outputs`")]
    NotKept(String),
    /// Several files would be the standard input.
    #[error("stdin is one file, so it cannot gather the outputs of several units")]
    GatheredStdin,
    /// No error bound is known for dependent units.
    #[error(
        "`confidence` cannot be used by units that read other units: one unaudited error would \
         spread to all later units, so no error bound holds; use `quorum.size`"
    )]
    Confidence,
}
