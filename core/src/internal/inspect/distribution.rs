//! A histogram with logarithmic buckets, each at most an eighth as wide as its values.

use std::collections::BTreeMap;

/// The distribution of a figure over many units.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Distribution {
    /// The number and the sum of the values, by the bucket's lower bound.
    buckets: BTreeMap<u64, (u32, u64)>,
    /// The largest value.
    pub max: u64,
}

impl Distribution {
    pub(super) fn add(&mut self, value: u64) {
        let dropped_bits = (u64::BITS - value.leading_zeros()).saturating_sub(4);
        let (count, sum) = self.buckets.entry(value >> dropped_bits << dropped_bits).or_default();
        (*count, *sum) = (count.saturating_add(1), sum.saturating_add(value));
        self.max = self.max.max(value);
    }

    /// The mean and the number of the values in each bucket, in ascending order.
    pub fn buckets(&self) -> impl Iterator<Item = (u64, u32)> {
        self.buckets.values().map(|(count, sum)| (sum / u64::from(*count), *count))
    }

    /// The median, to the width of a bucket. `None` if there are no values.
    #[must_use]
    pub fn median(&self) -> Option<u64> {
        let total: u64 = self.buckets().map(|(_, count)| u64::from(count)).sum();
        let mut seen = 0;
        let middle = self.buckets().find(|(_, count)| {
            seen += u64::from(*count);
            2 * seen >= total
        });
        middle.map(|(mean, _)| mean)
    }
}
