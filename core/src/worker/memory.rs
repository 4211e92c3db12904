//! Admission control by memory: a program may use more than one slot's share, while fewer run.

use super::governor::limits::Limits;
use crate::base::limits::MEMORY_BYTES_MAX;

/// The memory that a worker's programs may use. Each program is given by its memory limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct MemoryBudget {
    /// One slot's share. The governor's slot count already accounts for programs within it.
    share_bytes: u64,
    /// The limit for all programs together, once one of them exceeds its share.
    total_bytes: u64,
}

impl MemoryBudget {
    /// The total fits every allowance under which programs run, so a large program never has to
    /// wait for the machine to become idle.
    #[must_use]
    pub fn new(slots: u32, share_bytes: u64, limits: &Limits) -> Self {
        let total_bytes = [limits.idle, limits.in_use]
            .iter()
            .filter(|allowance| allowance.cores.of(slots) > 0)
            .map(|allowance| allowance.memory_bytes)
            .fold(share_bytes.saturating_mul(u64::from(slots)), u64::min);
        Self { share_bytes, total_bytes }
    }

    /// The largest program that can run.
    #[must_use]
    pub fn program_bytes_max(&self) -> u64 {
        self.total_bytes.min(MEMORY_BYTES_MAX).max(self.share_bytes)
    }

    /// The largest program that can run, if it has no 32-bit address space.
    pub(crate) fn total_bytes(&self) -> u64 {
        self.total_bytes.max(self.share_bytes)
    }

    /// Whether these programs may be in memory together.
    #[must_use]
    pub fn admits(&self, programs: impl IntoIterator<Item = u64>) -> bool {
        self.oversized(programs).is_none_or(|(_, sum)| sum <= self.total_bytes)
    }

    /// How many programs of their average size fit; `None` if all are within their shares.
    #[must_use]
    pub fn concurrency(&self, programs: impl IntoIterator<Item = u64>) -> Option<u32> {
        let (count, sum) = self.oversized(programs)?;
        let fit = self.total_bytes.saturating_mul(count) / sum;
        Some(u32::try_from(fit).unwrap_or(u32::MAX).max(1))
    }

    /// The programs' count and total size, if one of them exceeds its share.
    fn oversized(&self, programs: impl IntoIterator<Item = u64>) -> Option<(u64, u64)> {
        let (mut count, mut sum, mut largest) = (0, 0_u64, 0);
        for bytes in programs {
            (count, sum, largest) = (count + 1, sum.saturating_add(bytes), largest.max(bytes));
        }
        (largest > self.share_bytes).then_some((count, sum))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::worker::governor::limits::Cores;

    const GIB: u64 = 1 << 30;

    /// Sixteen cores and 16 GiB, with the default limits.
    fn laptop() -> MemoryBudget {
        MemoryBudget::new(16, GIB / 2, &Limits::gentle(16 * GIB))
    }

    #[test]
    fn large_programs_are_admitted_up_to_the_total() {
        assert_eq!(laptop().program_bytes_max(), 4 * GIB);
        assert!(laptop().admits([4 * GIB, 3 * GIB, GIB / 2, GIB / 2]));
        assert!(!laptop().admits([4 * GIB, 4 * GIB, 1]));
        assert!(!laptop().admits([u64::MAX, u64::MAX]));
    }

    #[test]
    fn programs_within_their_shares_are_left_to_the_governor() {
        assert!(laptop().admits([GIB / 2; 17]));
        assert_eq!(laptop().concurrency([GIB / 2; 16]), None);
        assert_eq!(laptop().concurrency([]), None);
    }

    #[test]
    fn concurrency_follows_the_average_size() {
        assert_eq!(laptop().concurrency([3 * GIB]), Some(2));
        assert_eq!(laptop().concurrency([3 * GIB, GIB / 2, GIB / 2]), Some(6));
        assert_eq!(laptop().concurrency([9 * GIB]), Some(1));
    }

    #[test]
    fn smallest_allowance_with_cores_bounds_the_total() {
        let mut limits = Limits::gentle(16 * GIB);
        let largest = |limits: &Limits| MemoryBudget::new(4, GIB, limits).program_bytes_max();
        (limits.idle.memory_bytes, limits.in_use.memory_bytes) = (3 * GIB, 2 * GIB);
        assert_eq!(largest(&limits), 3 * GIB);
        limits.in_use.cores = Cores::Count(1);
        assert_eq!(largest(&limits), 2 * GIB);
        limits.in_use.memory_bytes = 0;
        assert_eq!(largest(&limits), GIB, "a program within its share waits for the governor");
    }
}
