//! Finds the unit with the same parameters in another sweep, axis by axis.

use std::borrow::Cow;
use std::collections::BTreeSet;

use super::axis::{Axis, Values, positions};
use super::seed::{cells, repeat_at, repeats};

/// Maps the units of a target sweep to those of a source sweep. Its size grows with the lengths of
/// the axes, not with the number of units.
#[derive(Debug)]
pub(crate) struct GridMap(Vec<AxisMap>);

#[derive(Debug)]
struct AxisMap {
    /// The index of the target's axis with the same parameter names.
    target: usize,
    /// For each column of the source's axis, its index in the target's axis.
    columns: Vec<usize>,
    /// The source's positions, sorted by value and then by position. Empty for a range.
    sorted: Vec<u32>,
    /// The repeat numbers of the target's positions.
    repeats: Vec<u32>,
}

/// The parameter names of each axis, in no particular order.
pub(crate) fn parameter_names(axes: &[Axis]) -> BTreeSet<BTreeSet<&str>> {
    axes.iter().map(|axis| axis.titles().collect()).collect()
}

impl GridMap {
    /// Both sweeps must have the same [`parameter_names`].
    pub(crate) fn new(source: &[Axis], target: &[Axis]) -> Option<Self> {
        source.iter().map(|axis| AxisMap::new(axis, target)).collect::<Option<_>>().map(Self)
    }

    /// The source's unit with the parameters of the target's unit `index`. The nth replicate maps
    /// to the nth replicate, so no source unit is used twice.
    pub(crate) fn find(&self, source: &[Axis], target: &[Axis], index: u32) -> Option<u32> {
        let positions = positions(target, index);
        let mut source_index = 0;
        for (map, axis) in self.0.iter().zip(source) {
            let (target, position) = positions.get(map.target)?;
            source_index = source_index * axis.values.count()
                + map.find(&axis.values, &target.values, *position)?;
        }
        source_index.try_into().ok()
    }
}

impl AxisMap {
    fn new(source: &Axis, targets: &[Axis]) -> Option<Self> {
        let (target, columns) = targets.iter().enumerate().find_map(|(at, axis)| {
            let column = |name| axis.titles().position(|title| title == name);
            Some((at, source.titles().map(column).collect::<Option<_>>()?))
        })?;
        let values = &source.values;
        let listed = if matches!(values, Values::Range { .. }) { 0 } else { values.count() };
        let mut sorted: Vec<u32> = (0..listed.try_into().ok()?).collect();
        sorted.sort_by(|a, b| cells(values, (*a).into()).cmp(cells(values, (*b).into())));
        Some(Self { target, columns, sorted, repeats: repeats(&targets[target].values) })
    }

    fn find(&self, source: &Values, target: &Values, position: u64) -> Option<u64> {
        let row: Vec<_> = cells(target, position).collect();
        let key = || self.columns.iter().map(|column| Cow::Borrowed(row[*column].as_ref()));
        let repeat = repeat_at(&self.repeats, position);
        let source_index = if let Values::Range { start, step, .. } = source {
            let value: i64 = row.first().filter(|_| repeat == 0)?.parse().ok()?;
            let distance = i128::from(value) - i128::from(*start);
            u32::try_from(distance.checked_div((*step).into())?).ok()?
        } else {
            let first = self.sorted.partition_point(|at| cells(source, (*at).into()).lt(key()));
            *self.sorted.get(first + repeat as usize)?
        };
        cells(source, source_index.into()).eq(key()).then_some(source_index.into())
    }
}
