//! Computes which units of a job read the same input file.

use crate::job::shape::{Band, GridAxis};

/// The axis of a grid whose values are the largest files that its units read. Units are numbered
/// with the first axis changing slowest, so a unit's file is one digit of its index.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileAxis {
    /// The number of consecutive units with the same file; at least 1.
    pub stride: u32,
    /// The number of files; at least 1.
    pub files: u32,
}

impl FileAxis {
    /// The file of unit `index`.
    #[must_use]
    pub fn file_of(self, index: u32) -> u32 {
        index / self.stride.max(1) % self.files.max(1)
    }

    /// The units that read this file.
    #[must_use]
    pub fn band(self, file: u32) -> Band {
        let axis = GridAxis { stride: self.stride, count: self.files };
        Band { place: axis, from: file, to: file.saturating_add(1) }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn files_partition_the_units() {
        // Two passes over four files, with three consecutive units per file.
        let (axis, total) = (FileAxis { stride: 3, files: 4 }, 24);
        assert_eq!(axis.band(1).units(total), 6);
        let units = |file| (0..6).map(|nth| axis.band(file).unit(nth).unwrap()).collect::<Vec<_>>();
        assert_eq!(units(1), [3, 4, 5, 15, 16, 17]);
        let mut all = BTreeSet::new();
        for file in 0..4 {
            assert!(units(file).iter().all(|index| axis.file_of(*index) == file));
            all.extend(units(file));
        }
        assert_eq!(all, (0..total).collect());
    }

    #[test]
    fn overflowing_index_gives_no_unit() {
        let axis = FileAxis { stride: u32::MAX, files: 2 };
        assert_eq!((axis.band(1).unit(0), axis.band(1).unit(1)), (None, None));
    }
}
