//! Counts the reported and accepted lies of each identity. An identity is one epoch of a host,
//! which lasts until the host is suspended. A *lie* is a wrong result.

use std::collections::BTreeMap;

use manyhands_core::base::id::HostId;
use manyhands_core::unit::WorkUnit;

use super::PopulationReport;
use crate::clusters::Clusters;
use crate::workload::{Variant, result_variant};

/// Lie counts by host and epoch.
#[derive(Debug, Default)]
pub(super) struct LiesByIdentity(BTreeMap<(HostId, u32), LieCounts>);

#[derive(Clone, Copy, Debug, Default)]
struct LieCounts {
    reported: u64,
    accepted: u64,
}

impl LiesByIdentity {
    /// Records the results for a unit. If the accepted result is wrong, it is attributed to the
    /// identity that reported it first, or that wrote the checkpoint from which it was computed.
    pub(super) fn record(&mut self, unit: &WorkUnit, is_wrong: bool) {
        for replica in unit.replicas.iter().filter(|replica| replica.verdict().is_some()) {
            let Some(variant) = result_variant(replica) else { continue };
            let lies = self.0.entry((replica.host, replica.epoch())).or_default();
            lies.reported += u64::from(variant != Variant::TRUTH);
        }
        let first = unit.first_valid().filter(|_| is_wrong);
        if let Some(origin) = first.and_then(|first| unit.replica(first.chain)) {
            self.0.entry((origin.host, origin.epoch())).or_default().accepted += 1;
        }
    }

    /// Adds each identity's counts to its population's report.
    pub(super) fn add_to(
        self,
        populations: &mut [PopulationReport],
        population: impl Fn(HostId) -> Option<usize>,
    ) {
        for ((host, _), LieCounts { reported, accepted }) in self.0 {
            let report = population(host).and_then(|index| populations.get_mut(index));
            if let Some(report) = report {
                report.clusters = report.clusters.plus(Clusters::identity(reported, accepted));
            }
        }
    }
}
