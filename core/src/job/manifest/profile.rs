//! Sandbox profiles, which define a program's environment and the features that a job may use.
//!
//! A worker gets only jobs whose profile it supports. A job specifies the lowest profile that it
//! needs, so that older workers can still compute it.

use super::axis::Values;
use super::draft::Draft;
use super::output_pattern::is_pattern;
use super::template::Template;

/// The first released profile: `/in`, `/out` and `/tmp`, and no environment variables.
pub const FIRST: u32 = 2;
/// Adds a working folder, environment variables, devices and exceptions.
pub const WORKING_FOLDER: u32 = 3;
#[doc(hidden)]
pub use WORKING_FOLDER as FURNISHED;
/// Adds the job's seed.
pub const SEEDED: u32 = 4;
/// Adds inputs that are outputs of other units.
pub const DEPENDENT: u32 = 5;
/// Adds [named inputs](super::Dependencies::is_named), files in tables, lists of inputs in
/// arguments, placeholders in paths, and conditions that stop a job.
pub const PIPELINE: u32 = 6;
/// A unit gets the outputs that match a pattern in their natural order, not alphabetically.
pub const NATURAL_ORDER: u32 = 7;

/// The first profile's limit on a unit's inputs, and on its outputs including standard output.
pub const INPUTS_FIRST_MAX: usize = 64;
/// Largest module of the first profile.
pub const MODULE_BYTES_FIRST_MAX: u64 = 64 * 1_024 * 1_024;

/// Whether programs have a working folder.
#[must_use]
pub fn has_working_folder(profile: u32) -> bool {
    profile >= WORKING_FOLDER
}

/// Describes a feature of the draft that the first profile lacks, for an error message.
#[must_use]
pub fn need(draft: &Draft) -> Option<&'static str> {
    let has_table = draft.axes.iter().any(|axis| matches!(axis.values, Values::Table(_)));
    let needs = [
        (has_table, "a table"),
        (!draft.env.is_empty(), "environment variables"),
        (draft.outputs.iter().any(|pattern| is_pattern(pattern)), "patterns in `outputs`"),
        (draft.outputs.len() >= INPUTS_FIRST_MAX, "more than 63 outputs"),
        (draft.inputs.len() > INPUTS_FIRST_MAX, "more than 64 inputs per unit"),
        (draft.app.module_bytes > MODULE_BYTES_FIRST_MAX, "a program larger than 64 MiB"),
    ];
    needs.into_iter().find_map(|(is_needed, feature)| is_needed.then_some(feature))
}

/// Whether the draft's texts have a meaning that they get only in [`PIPELINE`].
#[must_use]
pub fn has_pipeline_placeholders(draft: &Draft) -> bool {
    let is_parameter = |name: &str| draft.axes.iter().any(|axis| axis.defines(name));
    let lists_inputs =
        |arg: Template| arg.input_patterns().next().is_some() && !arg.axes().all(is_parameter);
    let mut paths = draft.outputs.iter().chain(draft.inputs.iter().map(|input| &input.path));
    paths.any(|path| draft.axes.iter().any(|axis| axis.is_mentioned(path)))
        || draft.args.iter().filter_map(|arg| Template::parse(arg).ok()).any(lists_inputs)
}

/// Whether a table's cells name files, which needs [`PIPELINE`].
#[must_use]
pub fn has_table_files(draft: &Draft) -> bool {
    draft
        .axes
        .iter()
        .any(|it| matches!(&it.values, Values::Table(table) if !table.files().is_empty()))
}
