//! The axis lengths of a job's parameter grid. The engine stores nothing else of the grid.

use crate::base::limits::AXES_MAX;

/// The lengths of a grid's axes, slowest first, omitting axes of length 1. Their product is the
/// number of units.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Shape([u32; AXES_MAX]);

/// One axis of a job's parameter grid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct GridAxis {
    /// The number of consecutive units with the same value.
    pub stride: u32,
    /// The number of values.
    pub count: u32,
}

impl Shape {
    /// The shape of a grid with axes of these lengths, the slowest first.
    #[must_use]
    pub fn new(lengths: impl IntoIterator<Item = u32>) -> Self {
        let mut shape = Self::default();
        let long = lengths.into_iter().filter(|length| *length > 1);
        shape.0.iter_mut().zip(long).for_each(|(slot, length)| *slot = length);
        shape
    }

    /// The lengths, as [`new`](Self::new) takes them.
    pub fn lengths(&self) -> impl DoubleEndedIterator<Item = u32> {
        self.0.iter().copied().filter(|length| *length > 1)
    }

    /// The axes, the fastest first.
    pub fn axes(&self) -> impl Iterator<Item = GridAxis> {
        self.lengths().rev().scan(1_u32, |stride, count| {
            let axis = GridAxis { stride: *stride, count };
            *stride = stride.saturating_mul(count);
            Some(axis)
        })
    }
}

/// The units whose position on one axis lies in a range.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Band {
    /// The axis.
    pub place: GridAxis,
    /// The start of the range.
    pub from: u32,
    /// The exclusive end of the range.
    pub to: u32,
}

impl Band {
    /// The number of units in the band, in a job of `units_total` units.
    #[must_use]
    pub fn units(self, units_total: u32) -> u32 {
        units_total / self.place.count.max(1) * (self.to - self.from)
    }

    /// The index of the band's `nth` unit; `None` on overflow.
    #[must_use]
    pub fn unit(self, nth: u32) -> Option<u32> {
        let GridAxis { stride, count } = self.place;
        let width = stride.checked_mul(self.to - self.from)?.max(1);
        let block = (nth / width).checked_mul(stride.checked_mul(count)?)?;
        block.checked_add(self.from.checked_mul(stride)?)?.checked_add(nth % width)
    }
}

impl GridAxis {
    /// The position of unit `index` on this axis.
    #[must_use]
    pub fn value(self, index: u32) -> u32 {
        index / self.stride.max(1) % self.count.max(1)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_has_its_value_on_each_axis() {
        let shape = Shape::new([4, 1, 3, 5]);
        assert_eq!(shape.lengths().collect::<Vec<_>>(), [4, 3, 5]);
        let values = |index| shape.axes().map(|axis| axis.value(index)).collect::<Vec<_>>();
        assert_eq!((values(0), values(59)), (vec![0, 0, 0], vec![4, 2, 3]));
        assert_eq!(values(5 + 2), [2, 1, 0]);
    }

    #[test]
    fn a_band_has_all_units_with_its_values() {
        for axis in Shape::new([4, 3, 5]).axes() {
            let band = Band { place: axis, from: 1, to: 3 };
            let units: Vec<u32> = (0..band.units(60)).filter_map(|nth| band.unit(nth)).collect();
            let is_in = |index: &u32| (1..3).contains(&axis.value(*index));
            assert_eq!(units, (0..60).filter(is_in).collect::<Vec<_>>());
        }
    }

    #[test]
    fn one_unit_has_no_axes() {
        assert_eq!(Shape::new([1, 1]), Shape::default());
        assert_eq!(Shape::default().axes().count(), 0);
    }
}
