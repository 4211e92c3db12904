//! Random selection of the peer records for a response.

use std::collections::BTreeMap;

use rand_core::Rng;

use super::ANSWER_MAX;
use super::address::{PeerAddress, Reach};
use super::record::SignedRecord;
use crate::base::backoff::below;

/// Maximum records from one public subnet in a response.
const PER_SUBNET_MAX: usize = 2;

/// Picks up to [`ANSWER_MAX`] random records, limited per public subnet. Each candidate is paired
/// with the address at which its peer was last reached.
pub(super) fn sample_records(
    mut candidates: Vec<(PeerAddress, &SignedRecord)>,
    rng: &mut impl Rng,
) -> Vec<SignedRecord> {
    let mut subnets = BTreeMap::new();
    let mut sample = Vec::new();
    while !candidates.is_empty() && sample.len() < ANSWER_MAX {
        let index = usize::try_from(below(candidates.len() as u64, rng)).unwrap_or(0);
        let (address, record) = candidates.swap_remove(index);
        let count: &mut usize = subnets.entry(address.subnet()).or_default();
        *count += 1;
        if *count <= PER_SUBNET_MAX || address.reach() != Reach::PUBLIC {
            sample.push(record.clone());
        }
    }
    sample
}
