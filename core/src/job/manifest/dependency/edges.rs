//! The edges of one dependency: from a unit to its predecessors, and back.

use super::join::{self, Groups};
use super::{AxisMatch, DependencyError, Origin, Selection};
use crate::base::limits::{AXES_MAX, JOINED_VALUES_MAX, UNITS_MAX};
use crate::job::manifest::axis::Axis;
use crate::job::shape::GridAxis;

#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(
    target_pointer_width = "64",
    expect(clippy::large_enum_variant, reason = "nearly all edges are of the large kind")
)]
pub(super) enum Edges {
    /// With generations, `source` is the job itself, shifted by one generation.
    Grid {
        target: Side,
        source: Side,
        units: [u32; 2],
        generation_units: Option<u32>,
    },
    Listed {
        forward: Vec<(u32, u32)>,
        backward: Vec<(u32, u32)>,
        source_units: u32,
    },
}

/// The roles that the axes of one job's grid have in a dependency.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Side {
    /// Axes that both jobs have, in the same order on both sides.
    shared: Vec<GridAxis>,
    /// Axes on which only one position takes part.
    pinned: Vec<(GridAxis, u32)>,
    /// Axes that are matched by value.
    joined: Option<Groups>,
    /// The other axes, slowest first.
    free: Vec<GridAxis>,
}

/// The job whose dependencies are being indexed.
pub(super) struct Reader<'a> {
    pub(super) lengths: &'a [u32],
    /// Empty if the job's profile has no joins.
    pub(super) axes: &'a [Axis],
    /// The number of values that its joins have read so far.
    pub(super) joined_values: usize,
}

impl Edges {
    pub(super) fn new(reader: &mut Reader<'_>, origin: &Origin) -> Result<Self, DependencyError> {
        let (target, units_total) = grid(reader.lengths)?;
        match origin {
            Origin::Previous { gathered, .. } => {
                let generations = target.first().ok_or(DependencyError::NoGenerations)?;
                let same: Vec<AxisMatch> = (0..target.len()).map(AxisMatch::Same).collect();
                let matches = if gathered.is_empty() { &same } else { gathered };
                let lengths = matches.iter().map(|it| it.length(reader.lengths));
                if matches[0] != AxisMatch::Same(0) || lengths.ne(reader.lengths.iter().copied()) {
                    return Err(DependencyError::Axes);
                }
                Self::from_grid(reader, matches, false, Some(generations.stride))
            }
            Origin::Stage { selection: Selection::Grid(matches), is_first_only, .. } => {
                Self::from_grid(reader, matches, *is_first_only, None)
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
        reader: &mut Reader<'_>,
        matches: &[AxisMatch],
        is_first_only: bool,
        generation_units: Option<u32>,
    ) -> Result<Self, DependencyError> {
        let (target_axes, target_units) = grid(reader.lengths)?;
        let lengths: Vec<u32> = matches.iter().map(|it| it.length(reader.lengths)).collect();
        let (source_axes, source_units) = grid(&lengths)?;
        let mut unused: Vec<Option<GridAxis>> = target_axes.into_iter().map(Some).collect();
        let mut take = |number: usize| {
            unused.get_mut(number).and_then(Option::take).ok_or(DependencyError::Axes)
        };
        let (mut target, mut source) = (Side::default(), Side::default());
        if is_first_only {
            target.pinned.push((take(0)?, 0));
        }
        let (mut joined_source, mut conditions) = (Vec::new(), Vec::new());
        for (place, matched) in source_axes.into_iter().zip(matches) {
            match matched {
                AxisMatch::Same(number) => {
                    target.shared.push(take(*number)?);
                    source.shared.push(place);
                }
                AxisMatch::At { position, .. } => source.pinned.push((place, *position)),
                AxisMatch::All(_) => source.free.push(place),
                AxisMatch::Where { axis, conditions: more } => {
                    joined_source.push((axis, place));
                    conditions.extend(more);
                }
            }
        }
        if !joined_source.is_empty() {
            let mut joined_target = Vec::new();
            for (number, axis) in reader.axes.iter().enumerate() {
                if conditions.iter().any(|(_, text)| axis.is_mentioned(text)) {
                    joined_target.push((axis, take(number)?));
                }
            }
            let cells = join::cells(&joined_target) + join::cells(&joined_source);
            reader.count_joined(cells as usize * conditions.len().max(1))?;
            let groups = join::join(&joined_target, &joined_source, &conditions);
            (target.joined, source.joined) = (Some(groups.0), Some(groups.1));
        }
        target.free = unused.into_iter().flatten().collect();
        Ok(Self::Grid { target, source, units: [target_units, source_units], generation_units })
    }

    pub(super) fn generation_units(&self) -> Option<u32> {
        match self {
            Self::Grid { generation_units, .. } => *generation_units,
            Self::Listed { .. } => None,
        }
    }

    pub(super) fn source_units(&self) -> u32 {
        match self {
            Self::Grid { units: [_, source_units], .. } | Self::Listed { source_units, .. } => {
                *source_units
            }
        }
    }

    fn shift(&self) -> u32 {
        self.generation_units().unwrap_or(0)
    }

    /// The number of a unit's predecessors.
    pub(super) fn fan_in(&self, index: u32) -> u32 {
        match self {
            Self::Grid { .. } if index < self.shift() => 0,
            Self::Grid { target, source, .. } => target.degree(source, index),
            Self::Listed { forward, .. } => count(pairs_from(forward, index)),
        }
    }

    /// The number of units that read a predecessor.
    pub(super) fn fan_out(&self, index: u32) -> u32 {
        match self {
            Self::Grid { units: [_, units], .. } if index + self.shift() >= *units => 0,
            Self::Grid { target, source, .. } => source.degree(target, index),
            Self::Listed { backward, .. } => count(pairs_from(backward, index)),
        }
    }

    /// Units with their number of predecessors, such that every unit that has this input is like
    /// one of them.
    pub(super) fn fan_ins(&self) -> Vec<(u32, u32)> {
        match self {
            Self::Grid { target, source, .. } => {
                let units =
                    target.joined.as_ref().map_or_else(|| vec![0], |it| it.units().collect());
                units.into_iter().map(|unit| (unit, target.degree(source, unit))).collect()
            }
            Self::Listed { forward, .. } => {
                forward.chunk_by(|a, b| a.0 == b.0).map(|it| (it[0].0, count(it))).collect()
            }
        }
    }

    /// The largest number of predecessors of any unit.
    pub(super) fn fan_in_max(&self) -> u64 {
        self.fan_ins().into_iter().map(|(_, count)| count).max().unwrap_or(0).into()
    }

    /// An upper bound on the number of edges, which is at least the number of `units`.
    pub(super) fn size(&self, units: u64) -> u64 {
        let fan_ins = self.fan_ins();
        let sum: u64 = fan_ins.iter().map(|(_, count)| u64::from(*count)).sum();
        units.max(match self {
            Self::Grid { .. } => units / fan_ins.len() as u64 * sum,
            Self::Listed { .. } => sum,
        })
    }

    pub(super) fn predecessor(&self, index: u32, nth: u32) -> Option<u32> {
        match self {
            Self::Grid { target, source, .. } => {
                target.linked_unit(source, index.checked_sub(self.shift())?, nth)
            }
            Self::Listed { forward, .. } => {
                pairs_from(forward, index).get(nth as usize).map(|pair| pair.1)
            }
        }
    }

    pub(super) fn dependent(&self, index: u32, nth: u32) -> Option<u32> {
        match self {
            Self::Grid { target, source, units: [units, _], .. } => {
                let reader = source.linked_unit(target, index, nth)? + self.shift();
                (reader < *units).then_some(reader)
            }
            Self::Listed { backward, .. } => {
                pairs_from(backward, index).get(nth as usize).map(|pair| pair.1)
            }
        }
    }
}

impl Reader<'_> {
    fn count_joined(&mut self, values: usize) -> Result<(), DependencyError> {
        self.joined_values += values;
        let (what, count, max) = ("values to match", self.joined_values, JOINED_VALUES_MAX);
        if count > max { Err(DependencyError::TooMany { what, count, max }) } else { Ok(()) }
    }
}

impl Side {
    /// The offsets of the other side's joined positions for the unit `index` of this one.
    fn matches<'a>(&self, other: &'a Self, index: u32) -> &'a [u32] {
        if self.pinned.iter().any(|(axis, position)| axis.value(index) != *position) {
            return &[];
        }
        let groups = self.joined.as_ref().zip(other.joined.as_ref());
        groups.map_or(&[0], |(own, other)| own.matches(other, index))
    }

    fn free_units(&self) -> u32 {
        self.free.iter().map(|axis| axis.count).product()
    }

    /// The number of units of the other side that are connected with the unit `index` of this one.
    fn degree(&self, other: &Self, index: u32) -> u32 {
        count(self.matches(other, index)) * other.free_units()
    }

    /// The `nth` of those units.
    fn linked_unit(&self, other: &Self, index: u32, nth: u32) -> Option<u32> {
        let free_units = other.free_units();
        let joined = *self.matches(other, index).get((nth / free_units) as usize)?;
        let shared = self.shared.iter().zip(&other.shared);
        let shared = shared.map(|(axis, other_axis)| axis.value(index) * other_axis.stride);
        let pinned = other.pinned.iter().map(|(axis, position)| position * axis.stride);
        Some(shared.chain(pinned).sum::<u32>() + joined + join::offset(&other.free, nth))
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

fn count<T>(items: &[T]) -> u32 {
    u32::try_from(items.len()).unwrap_or(u32::MAX)
}
