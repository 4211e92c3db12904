//! Matches units of two jobs by the values of their parameters, as a database's hash join does.

use std::collections::BTreeMap;

use crate::job::manifest::axis::{Axis, positions, texts};
use crate::job::manifest::parameters::{self, Parameters};
use crate::job::shape::GridAxis;

/// One job's side of a join. A *cell* is a combination of positions on the axes that take part, and
/// a *group* is the set of cells with equal keys. Both sides number their groups alike.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Groups {
    /// The axes that take part, slowest first.
    axes: Vec<GridAxis>,
    /// Each cell's group.
    of_cell: Vec<u32>,
    /// For each group, what its cells add to a unit's index.
    offsets: Vec<Vec<u32>>,
}

/// The axes of one side, with their places in the job's grid.
pub(super) type JoinedAxes<'a> = [(&'a Axis, GridAxis)];

/// The number of cells that a join of these axes has to read.
pub(super) fn cells(axes: &JoinedAxes<'_>) -> u32 {
    axes.iter().map(|(_, place)| place.count).product()
}

/// Returns the groups of the reader and of the source. Each condition has the name of a source's
/// parameter, and its required value with placeholders for the reader's parameters.
pub(super) fn join(
    reader: &JoinedAxes<'_>,
    source: &JoinedAxes<'_>,
    conditions: &[&(String, String)],
) -> (Groups, Groups) {
    let mut numbers = BTreeMap::new();
    let reader = Groups::new(reader, &mut numbers, |values| {
        conditions.iter().map(|(_, text)| parameters::fill(text, values).into_owned()).collect()
    });
    let source = Groups::new(source, &mut numbers, |values| {
        let value = |name| parameters::value(values, name).unwrap_or_default().to_owned();
        conditions.iter().map(|(name, _)| value(name)).collect()
    });
    (reader, source)
}

impl Groups {
    fn new(
        axes: &JoinedAxes<'_>,
        numbers: &mut BTreeMap<Vec<String>, u32>,
        key: impl Fn(&Parameters<'_>) -> Vec<String>,
    ) -> Self {
        let places: Vec<GridAxis> = axes.iter().map(|(_, place)| *place).collect();
        let (mut of_cell, mut offsets) = (Vec::new(), Vec::<Vec<u32>>::new());
        for cell in 0..cells(axes) {
            let next = u32::try_from(numbers.len()).unwrap_or(u32::MAX);
            let values = texts(&positions(axes.iter().map(|(axis, _)| *axis), cell));
            let group = *numbers.entry(key(&values)).or_insert(next);
            offsets.resize(offsets.len().max(group as usize + 1), Vec::new());
            offsets[group as usize].push(offset(&places, cell));
            of_cell.push(group);
        }
        Self { axes: places, of_cell, offsets }
    }

    /// The offsets of the `other` side's cells that match the unit `index` of this side.
    pub(super) fn matches<'a>(&self, other: &'a Self, index: u32) -> &'a [u32] {
        let cell = self.axes.iter().fold(0, |cell, axis| cell * axis.count + axis.value(index));
        other.offsets.get(self.of_cell[cell as usize] as usize).map_or(&[], Vec::as_slice)
    }

    /// One unit of each cell.
    pub(super) fn units(&self) -> impl Iterator<Item = u32> {
        (0..).zip(&self.of_cell).map(|(cell, _)| offset(&self.axes, cell))
    }
}

/// What the `nth` combination of positions on these axes adds to a unit's index.
pub(super) fn offset(axes: &[GridAxis], nth: u32) -> u32 {
    let offsets = axes.iter().rev().scan(nth, |rest, axis| {
        let position = *rest % axis.count;
        *rest /= axis.count;
        Some(position * axis.stride)
    });
    offsets.sum()
}
