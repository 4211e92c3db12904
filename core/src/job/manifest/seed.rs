//! The `seed` of a job: random numbers that do not depend on a unit's position in the sweep.

use std::borrow::Cow;
use std::collections::BTreeMap;

use super::axis::{Axis, Values};

/// A job's seed, with what is needed to derive the seed of each unit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Seed {
    pub(super) value: u64,
    /// The [`repeats`] of each axis.
    repeats: Vec<Vec<u32>>,
}

impl Seed {
    pub(super) fn new(value: u64, axes: &[Axis]) -> Self {
        Self { value, repeats: axes.iter().map(|axis| repeats(&axis.values)).collect() }
    }

    /// The seed of the unit at these positions. Parameters are hashed in the order of their names,
    /// so the order of axes and columns does not matter. Replicates differ by their repeat number.
    pub(super) fn of_unit(&self, positions: &[(&Axis, u64)]) -> [u8; 32] {
        let mut parameters = BTreeMap::new();
        for ((axis, position), repeats) in positions.iter().zip(&self.repeats) {
            let repeat = repeat_at(repeats, *position);
            let cells = cells(&axis.values, *position).map(|cell| (cell, repeat));
            parameters.extend(axis.titles().zip(cells));
        }
        let mut hasher = blake3::Hasher::new_derive_key("manyhands 2026 seed from parameters v1");
        hasher.update(&self.value.to_le_bytes());
        for (name, (value, repeat)) in &parameters {
            for text in [*name, value.as_ref()] {
                hasher.update(&(text.len() as u64).to_le_bytes()).update(text.as_bytes());
            }
            hasher.update(&repeat.to_le_bytes());
        }
        hasher.finalize().into()
    }
}

/// The parameter values at `position`, in the order of [`Axis::titles`].
pub(super) fn cells(values: &Values, position: u64) -> impl Iterator<Item = Cow<'_, str>> {
    let (text, row) = match values {
        Values::Table(table) => (None, Some(table.row(position))),
        Values::List(_) | Values::Range { .. } | Values::Files(_) => (values.text(position), None),
    };
    text.map(Cow::Owned).into_iter().chain(row.into_iter().flatten().map(Cow::Borrowed))
}

/// For each position, how many earlier positions have the same value. Empty for a range, which
/// never repeats.
pub(super) fn repeats(values: &Values) -> Vec<u32> {
    if matches!(values, Values::Range { .. }) {
        return Vec::new();
    }
    let at = |position: u32| cells(values, position.into());
    let mut sorted: Vec<u32> = (0..u32::try_from(values.count()).unwrap_or(0)).collect();
    sorted.sort_by(|a, b| at(*a).cmp(at(*b)));
    let mut repeats = vec![0; sorted.len()];
    for equal in sorted.chunk_by(|a, b| at(*a).eq(at(*b))) {
        equal.iter().zip(0..).for_each(|(position, repeat)| repeats[*position as usize] = repeat);
    }
    repeats
}

/// Looks a position up in the result of [`repeats`].
pub(super) fn repeat_at(repeats: &[u32], position: u64) -> u32 {
    usize::try_from(position).ok().and_then(|at| repeats.get(at)).copied().unwrap_or(0)
}
