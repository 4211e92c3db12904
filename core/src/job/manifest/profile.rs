//! Which workers can compute a job: a profile names what a program finds around it, and what a job may ask for.
//!
//! A worker offers the profiles that it knows, and gets no job of another one. So a job names the lowest that has all that it
//! needs, and workers of earlier releases go on with every job that they always could do.

use super::axis::Values;
use super::draft::Draft;
use super::kept;

/// The first that was released: a program finds `/in`, `/out` and `/tmp`, and an empty environment.
pub const FIRST: u32 = 2;
/// A program finds a working folder, an environment and devices, and may throw exceptions.
pub const FURNISHED: u32 = 3;
/// As [`FURNISHED`], and the job may have a seed.
pub const SEEDED: u32 = 4;
/// As [`SEEDED`], and units may read the outputs of other units.
pub const DEPENDENT: u32 = 5;

/// Most inputs, and fewer outputs of a unit in the first profile.
pub const INPUTS_FIRST_MAX: usize = 64;
/// Largest module of the first profile.
pub const MODULE_BYTES_FIRST_MAX: u64 = 64 * 1_024 * 1_024;

/// Whether programs have a working folder.
#[must_use]
pub fn has_working_folder(profile: u32) -> bool {
    profile >= FURNISHED
}

/// What a draft asks for that the first profile does not have, in words that follow "it has"; `None` if it is content with that one.
#[must_use]
pub fn need(draft: &Draft) -> Option<&'static str> {
    let has_table = draft.axes.iter().any(|axis| matches!(axis.values, Values::Table(_)));
    let needs = [
        (has_table, "a table"),
        (!draft.env.is_empty(), "an environment"),
        (draft.outputs.iter().any(|written| kept::is_pattern(written)), "patterns in `outputs`"),
        (draft.outputs.len() >= INPUTS_FIRST_MAX, "more than 63 outputs"),
        (draft.inputs.len() > INPUTS_FIRST_MAX, "more than 64 inputs a unit"),
        (draft.app.module_bytes > MODULE_BYTES_FIRST_MAX, "a module of more than 64 MiB"),
    ];
    needs.into_iter().find_map(|(is_needed, words)| is_needed.then_some(words))
}
