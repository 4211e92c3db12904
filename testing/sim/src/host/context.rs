//! The shared simulation state that a host can access while it handles an event.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::UnitId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::protocol::Peers;

use super::forecasts::Forecasts;
use crate::calendar::Calendars;
use crate::message::Uplink;
use crate::random::hash;
use crate::ring::{Ring, Rings};
use crate::scenario::Population;
use crate::tally::PopulationTally;
use crate::workload::Workload;

/// The number of peers that each host knows.
const PEERS: u32 = 16;

/// One host's view of the simulation.
#[derive(Debug)]
pub struct Context<'a> {
    /// The current simulated time.
    pub now: Timestamp,
    /// The host's index among all hosts.
    pub place: u32,
    /// The settings of the host's population.
    pub population: &'a Population,
    /// The index of the host's population in the scenario.
    pub population_index: usize,
    /// The interval between the host's lease renewals.
    pub heartbeat: Span,
    /// Whether all faults have stopped.
    pub is_calm: bool,
    /// The true cost and result of each unit.
    pub workload: &'a Workload,
    /// The state that colluding hosts share.
    pub rings: &'a mut Rings,
    /// The hosts' availability forecasts.
    pub habits: &'a mut Forecasts,
    /// The daily schedules of the hosts that have one.
    pub calendars: &'a mut Calendars,
    /// The units for which some host has computed a result.
    pub known: &'a mut CompletedUnits,
    /// The counters of the host's population.
    pub tally: &'a mut PopulationTally,
    /// The outbox for the host's messages to the coordinator.
    pub out: &'a mut Vec<Uplink>,
}

impl Context<'_> {
    pub(super) fn host_index(&self) -> u32 {
        self.place
    }

    pub(super) fn faults_enabled(&self) -> bool {
        !self.is_calm
    }

    /// The host's ring (its group of accomplices), if it is an attacker.
    pub(super) fn ring(&mut self) -> Option<&mut Ring> {
        self.rings.get_mut(self.population_index, self.place)
    }
}

impl Peers for Context<'_> {
    fn keys(&self) -> (Key, BTreeSet<Key>) {
        if self.population.attack.flocks {
            return (key(u32::MAX, 0), BTreeSet::new());
        }
        let peers = self.place.saturating_sub(PEERS / 2)..=self.place.saturating_add(PEERS / 2);
        (key(self.place, 0), peers.map(|peer| key(peer, 0)).collect())
    }

    fn have_done(&self, manifest: &Digest, unit: u32) -> bool {
        let job = self.workload.find_job(manifest);
        job.is_some_and(|job| self.known.units.contains(&job.unit(unit)))
    }
}

/// The units for which some host has computed a result. This replaces the exchange between peers.
#[derive(Debug, Default)]
pub struct CompletedUnits {
    is_enabled: bool,
    units: BTreeSet<UnitId>,
}

impl CompletedUnits {
    /// Creates an empty set, which ignores insertions unless `is_enabled`.
    #[must_use]
    pub fn new(is_enabled: bool) -> Self {
        Self { is_enabled, units: BTreeSet::new() }
    }

    pub(super) fn insert(&mut self, unit: UnitId) {
        if self.is_enabled {
            self.units.insert(unit);
        }
    }
}

/// Derives a host's key from its index and the number of times it has changed its identity.
pub(super) fn key(index: u32, identity_changes: u32) -> Key {
    let mut bytes = [0; 32];
    bytes[..4].copy_from_slice(&index.to_be_bytes());
    bytes[4..8].copy_from_slice(&identity_changes.to_be_bytes());
    bytes[8..16].copy_from_slice(&hash(&[index.into(), identity_changes.into()]).to_be_bytes());
    Key(bytes)
}
