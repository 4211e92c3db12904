//! Divides a machine's slots among projects, to decide how much work each one fetches.

/// The number of slots for which a project should hold leases, given its share and the shares of
/// the other projects that have work.
///
/// The result is rounded up, so every project with a share has work for at least one slot, and the
/// total exceeds `slots` by at most one per project. A project with a share of 0 fetches nothing
/// while a project with a share has work.
#[must_use]
pub fn slots_for(share: u32, others: &[u32], slots: u32) -> u32 {
    let others_have_share = others.iter().any(|other| *other > 0);
    let (share, others): (u64, u64) = match (share, others_have_share) {
        (0, true) => return 0,
        // Projects that all have a share of 0 split the slots equally.
        (0, false) => (1, others.len() as u64),
        (share, _) => (share.into(), others.iter().map(|other| u64::from(*other)).sum()),
    };
    let portion = (u64::from(slots) * share).div_ceil(share + others);
    u32::try_from(portion).unwrap_or(slots)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slots_are_divided_by_shares_and_rounded_up() {
        assert_eq!([slots_for(3, &[1], 8), slots_for(1, &[3], 8)], [6, 2]);
        assert_eq!([slots_for(3, &[1], 2), slots_for(1, &[3], 2)], [2, 1]);
        assert_eq!(slots_for(1, &[1_000_000], 64), 1);
    }

    #[test]
    fn only_project_gets_all_slots() {
        assert_eq!([slots_for(1, &[], 8), slots_for(0, &[], 8)], [8, 8]);
        assert_eq!(slots_for(1, &[0, 0], 8), 8);
        assert_eq!(slots_for(5, &[5], 0), 0);
    }

    #[test]
    fn zero_share_fetches_only_if_all_shares_are_zero() {
        assert_eq!(slots_for(0, &[1], 8), 0);
        assert_eq!(slots_for(0, &[0], 8), 4);
    }
}
