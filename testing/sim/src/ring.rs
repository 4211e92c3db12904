//! The shared state of colluding hosts: which units they hold, and which results they agreed on.
//!
//! Hosts are identified by their index in the simulation.

use std::collections::BTreeMap;

use manyhands_core::base::id::{ReplicaId, UnitId};

#[doc(hidden)]
pub use crate::compat::Pact;
use crate::scenario::{Accomplices, Population};
use crate::workload::Variant;

/// A group of colluding hosts. A liar without accomplices is a ring of one.
#[derive(Debug)]
pub struct Ring {
    /// The wrong result that all members report.
    pub lie: Variant,
    units: BTreeMap<UnitId, UnitRecord>,
    /// For each member, the number of its lies that an honest host may still audit.
    at_risk: BTreeMap<u32, u32>,
    /// For each member, the leases that it let expire on purpose.
    expired: BTreeMap<u32, Vec<ReplicaId>>,
}

/// A ring's knowledge of one unit.
#[derive(Clone, Copy, Debug, Default)]
pub struct UnitRecord {
    /// The number of replicas that members hold or have reported.
    pub holding: u8,
    /// Whether a member dropped the unit's first replica on purpose.
    pub is_dropped: bool,
    /// The result that the members agreed to report.
    pub said: Option<Variant>,
    /// The member that computes the unit for the others to copy.
    pub worker: Option<u32>,
    /// The result for the other members to copy, once it is computed.
    pub answer: Option<Variant>,
    /// The member that lied first, until an accomplice receives the unit.
    first_liar: Option<u32>,
}

impl Ring {
    /// The ring's record of a unit, which is created if necessary.
    pub fn record(&mut self, unit: UnitId) -> &mut UnitRecord {
        self.units.entry(unit).or_default()
    }

    /// Records that a member received a replica of the unit. The member will confirm an earlier
    /// lie, so that lie is no longer at risk.
    pub fn on_lease(&mut self, unit: UnitId) {
        let record = self.record(unit);
        record.holding = record.holding.saturating_add(1);
        if let Some(first_liar) = record.first_liar.take() {
            self.at_risk.entry(first_liar).and_modify(|lies| *lies = lies.saturating_sub(1));
        }
    }

    /// Records that a member lets a lease expire on purpose.
    pub fn let_expire(&mut self, replica: ReplicaId, host: u32) {
        self.expired.entry(host).or_default().push(replica);
    }

    /// Removes and returns a member's expired leases on units that the ring now has a result for.
    pub fn take_late_results(&mut self, host: u32) -> Vec<(ReplicaId, Variant)> {
        let Some(expired) = self.expired.get_mut(&host) else { return Vec::new() };
        let late_result = |id: ReplicaId| Some((id, self.units.get(&id.unit)?.agreed_result()?));
        expired.extract_if(.., |id| late_result(*id).is_some()).filter_map(late_result).collect()
    }

    /// Records that a member is the first to lie on the unit.
    pub fn on_first_lie(&mut self, unit: UnitId, host: u32) {
        self.record(unit).first_liar = Some(host);
        *self.at_risk.entry(host).or_default() += 1;
    }

    /// The number of a member's lies that an honest host may still audit, as far as the ring knows.
    #[must_use]
    pub fn at_risk(&self, host: u32) -> u32 {
        self.at_risk.get(&host).copied().unwrap_or(0)
    }

    /// Resets a member's count of lies that may still be audited, after its suspension.
    pub fn clear_at_risk(&mut self, host: u32) {
        self.at_risk.remove(&host);
    }

    /// Records that a member lost a replica of the unit before reporting a result.
    pub fn on_lease_lost(&mut self, unit: UnitId, host: u32) {
        let record = self.record(unit);
        record.holding = record.holding.saturating_sub(1);
        if record.worker == Some(host) {
            record.worker = None;
        }
    }
}

/// All rings of a run, and the mapping from hosts to rings.
#[derive(Debug, Default)]
pub struct Rings {
    rings: Vec<Ring>,
    populations: Vec<Layout>,
}

/// How a population's hosts map to rings.
#[derive(Clone, Copy, Debug)]
struct Layout {
    first_host: u32,
    first_ring: u32,
    /// The number of hosts per ring, or 0 if the population is honest.
    ring_size: u32,
}

impl Rings {
    /// Creates the rings for these populations, whose hosts are numbered consecutively.
    #[must_use]
    pub fn new(populations: &[Population]) -> Self {
        let mut rings = Self::default();
        let mut first_host = 0;
        for population in populations {
            let first_ring = u32::try_from(rings.rings.len()).unwrap_or(u32::MAX);
            let ring_size = match (population.is_hostile(), population.attack.accomplices) {
                (false, _) => 0,
                (true, Accomplices::None) => 1,
                (true, Accomplices::Pairs) => 2,
                (true, Accomplices::All) => population.count,
            };
            rings.populations.push(Layout { first_host, first_ring, ring_size });
            first_host += population.count;
            let count = if ring_size == 0 { 0 } else { population.count.div_ceil(ring_size) };
            let ring = |number| Ring {
                lie: Variant::lie(number),
                units: BTreeMap::new(),
                at_risk: BTreeMap::new(),
                expired: BTreeMap::new(),
            };
            rings.rings.extend((first_ring..first_ring + count).map(ring));
        }
        rings
    }

    /// The ring of a host in the given population, or `None` if the host is honest.
    pub fn get_mut(&mut self, population: usize, host: u32) -> Option<&mut Ring> {
        let layout = *self.populations.get(population)?;
        let ring = (host - layout.first_host).checked_div(layout.ring_size)?;
        self.rings.get_mut((layout.first_ring + ring) as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::scenario::Scenario;

    #[test]
    fn pairs_share_a_ring_and_honest_hosts_have_none() {
        let text = "
            title = ''
            jobs = [{ units = 1, cost = '1s' }]
            hosts = [
                { name = 'honest', count = 2 },
                { name = 'pairs', count = 3, attack = { lies = 'always', accomplices = 'pairs' } },
                { name = 'all', count = 2, attack = { lies = 'always', accomplices = 'all' } },
            ]";
        let mut rings = Rings::new(&Scenario::parse(text).unwrap().hosts);
        let mut lie = |population, host| rings.get_mut(population, host).map(|ring| ring.lie);
        assert_eq!((lie(0, 0), lie(0, 1)), (None, None));
        assert!(lie(1, 2).is_some() && lie(1, 2) == lie(1, 3));
        assert!(lie(1, 4).is_some() && lie(1, 4) != lie(1, 3));
        assert!(lie(2, 5) == lie(2, 6) && lie(2, 5) != lie(1, 4));
    }
}
