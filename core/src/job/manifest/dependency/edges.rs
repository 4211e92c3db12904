//! The edges of one dependency: from a unit to its predecessors, and back.

use super::{AxisMatch, DependencyError, Origin, Selection};
use crate::base::limits::{AXES_MAX, UNITS_MAX};
use crate::job::shape::GridAxis;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Edges {
    Previous { generation_units: u32, units_total: u32 },
    Grid { target: Side, source: Side, source_units: u32 },
    Listed { forward: Vec<(u32, u32)>, backward: Vec<(u32, u32)>, source_units: u32 },
}

/// The roles that the axes of one job's grid have in a dependency.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Side {
    /// Axes that both jobs have, in the same order on both sides.
    shared: Vec<GridAxis>,
    /// Axes on which only one position takes part.
    pinned: Vec<(GridAxis, u32)>,
    /// The other axes, slowest first.
    free: Vec<GridAxis>,
}

impl Edges {
    pub(super) fn new(lengths: &[u32], origin: &Origin) -> Result<Self, DependencyError> {
        let (target, units_total) = grid(lengths)?;
        match origin {
            Origin::Previous { .. } => {
                let generations = target.first().ok_or(DependencyError::NoGenerations)?;
                Ok(Self::Previous { generation_units: generations.stride, units_total })
            }
            Origin::Stage { selection: Selection::Grid(matches), is_first_only, .. } => {
                Self::from_grid(&target, matches, *is_first_only)
            }
            Origin::Stage {
                selection: Selection::Listed { units_total: source_units, pairs },
                is_first_only,
                ..
            } => {
                let fits =
                    |(unit, source): &(u32, u32)| *unit < units_total && source < source_units;
                if *is_first_only || !pairs.is_sorted_by(|a, b| a < b) || !pairs.iter().all(fits) {
                    return Err(DependencyError::Pairs);
                }
                let mut backward: Vec<_> = pairs.iter().map(|(a, b)| (*b, *a)).collect();
                backward.sort_unstable();
                Ok(Self::Listed { forward: pairs.clone(), backward, source_units: *source_units })
            }
        }
    }

    fn from_grid(
        target_axes: &[GridAxis],
        matches: &[AxisMatch],
        is_first_only: bool,
    ) -> Result<Self, DependencyError> {
        let length = |it: &AxisMatch| match it {
            AxisMatch::Same(number) => target_axes.get(*number).map_or(0, |axis| axis.count),
            AxisMatch::At { position, length } if position < length => *length,
            AxisMatch::At { .. } => 0,
            AxisMatch::All(axis) => u32::try_from(axis.values.count()).unwrap_or(0),
        };
        let (source_axes, source_units) = grid(&matches.iter().map(length).collect::<Vec<_>>())?;
        let mut unused: Vec<Option<GridAxis>> = target_axes.iter().copied().map(Some).collect();
        let mut take = |number: usize| {
            unused.get_mut(number).and_then(Option::take).ok_or(DependencyError::Axes)
        };
        let (mut target, mut source) = (Side::default(), Side::default());
        if is_first_only {
            target.pinned.push((take(0)?, 0));
        }
        for (axis, matched) in source_axes.into_iter().zip(matches) {
            match matched {
                AxisMatch::Same(number) => {
                    target.shared.push(take(*number)?);
                    source.shared.push(axis);
                }
                AxisMatch::At { position, .. } => source.pinned.push((axis, *position)),
                AxisMatch::All(_) => source.free.push(axis),
            }
        }
        target.free = unused.into_iter().flatten().collect();
        Ok(Self::Grid { target, source, source_units })
    }

    pub(super) fn generation_units(&self) -> Option<u32> {
        match self {
            Self::Previous { generation_units, .. } => Some(*generation_units),
            Self::Grid { .. } | Self::Listed { .. } => None,
        }
    }

    pub(super) fn source_units(&self) -> u32 {
        match self {
            Self::Previous { units_total, .. } => *units_total,
            Self::Grid { source_units, .. } | Self::Listed { source_units, .. } => *source_units,
        }
    }

    /// The number of a unit's predecessors.
    pub(super) fn fan_in(&self, index: u32) -> u32 {
        match self {
            Self::Previous { generation_units, .. } => u32::from(index >= *generation_units),
            Self::Grid { target, source, .. } => {
                if target.contains(index) {
                    source.width()
                } else {
                    0
                }
            }
            Self::Listed { forward, .. } => {
                u32::try_from(pairs_from(forward, index).len()).unwrap_or(u32::MAX)
            }
        }
    }

    /// The largest number of predecessors of any unit.
    pub(super) fn fan_in_max(&self) -> u64 {
        match self {
            Self::Previous { .. } => 1,
            Self::Grid { source, .. } => source.width().into(),
            Self::Listed { forward, .. } => {
                forward.chunk_by(|a, b| a.0 == b.0).map(<[_]>::len).max().unwrap_or(0) as u64
            }
        }
    }

    pub(super) fn predecessor(&self, index: u32, nth: u32) -> Option<u32> {
        match self {
            Self::Previous { generation_units, .. } => {
                index.checked_sub(*generation_units).filter(|_| nth == 0)
            }
            Self::Grid { target, source, .. } => target.linked_unit(source, index, nth),
            Self::Listed { forward, .. } => {
                pairs_from(forward, index).get(nth as usize).map(|pair| pair.1)
            }
        }
    }

    pub(super) fn dependent(&self, index: u32, nth: u32) -> Option<u32> {
        match self {
            Self::Previous { generation_units, units_total } => {
                index.checked_add(*generation_units).filter(|next| nth == 0 && next < units_total)
            }
            Self::Grid { target, source, .. } => source.linked_unit(target, index, nth),
            Self::Listed { backward, .. } => {
                pairs_from(backward, index).get(nth as usize).map(|pair| pair.1)
            }
        }
    }
}

impl Side {
    fn contains(&self, index: u32) -> bool {
        self.pinned.iter().all(|(axis, position)| axis.value(index) == *position)
    }

    fn width(&self) -> u32 {
        self.free.iter().map(|axis| axis.count).product()
    }

    /// The `nth` unit of the other side that is connected with the unit `index` of this one.
    fn linked_unit(&self, other: &Self, index: u32, nth: u32) -> Option<u32> {
        if !self.contains(index) || nth >= other.width() {
            return None;
        }
        let shared = self.shared.iter().zip(&other.shared);
        let shared = shared.map(|(axis, other_axis)| axis.value(index) * other_axis.stride);
        let pinned = other.pinned.iter().map(|(axis, position)| position * axis.stride);
        let free = other.free.iter().rev().scan(nth, |rest, axis| {
            let position = *rest % axis.count;
            *rest /= axis.count;
            Some(position * axis.stride)
        });
        Some(shared.chain(pinned).chain(free).sum())
    }
}

/// The axes of a grid, slowest first, and its number of units.
fn grid(lengths: &[u32]) -> Result<(Vec<GridAxis>, u32), DependencyError> {
    let (mut axes, mut stride) = (Vec::new(), 1_u32);
    for count in lengths.iter().rev().copied() {
        axes.push(GridAxis { stride, count });
        let units = stride.checked_mul(count).filter(|units| (1..=UNITS_MAX).contains(units));
        stride = units.filter(|_| axes.len() <= AXES_MAX).ok_or(DependencyError::Axes)?;
    }
    axes.reverse();
    Ok((axes, stride))
}

/// The sorted pairs that begin with `index`.
fn pairs_from(pairs: &[(u32, u32)], index: u32) -> &[(u32, u32)] {
    let from = pairs.partition_point(|pair| pair.0 < index);
    &pairs[from..pairs.partition_point(|pair| pair.0 <= index)]
}
