//! What a host can see of the world while it handles an event.

use std::collections::BTreeSet;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::UnitId;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::protocol::Peers;

use super::habits::Habits;
use crate::chance::hash;
use crate::hours::Calendars;
use crate::message::Uplink;
use crate::ring::{Ring, Rings};
use crate::scenario::Population;
use crate::tally::PopulationTally;
use crate::workload::Workload;

/// The peers that a host knows.
const PEERS: u32 = 16;

/// The world as one host sees it.
#[derive(Debug)]
pub struct Context<'a> {
    /// The time.
    pub now: Timestamp,
    /// The host's index among all hosts.
    pub place: u32,
    /// Its population's settings.
    pub population: &'a Population,
    /// The index of that population.
    pub population_index: usize,
    /// The interval between its renewals.
    pub heartbeat: Span,
    /// Whether all faults have stopped.
    pub is_calm: bool,
    /// The ground truth.
    pub workload: &'a Workload,
    /// What colluding hosts share.
    pub rings: &'a mut Rings,
    /// What hosts have learned about their availability.
    pub habits: &'a mut Habits,
    /// The calendars of hosts that follow one.
    pub calendars: &'a mut Calendars,
    /// The units that are known to have an answer.
    pub known: &'a mut Known,
    /// Its population's counters.
    pub tally: &'a mut PopulationTally,
    /// Its messages to the coordinator.
    pub out: &'a mut Vec<Uplink>,
}

impl Context<'_> {
    /// The host's ring, if it is an attacker.
    pub(super) fn ring(&mut self) -> Option<&mut Ring> {
        self.rings.of(self.population_index, self.place)
    }
}

impl Peers for Context<'_> {
    fn keys(&self) -> (Key, BTreeSet<Key>) {
        if self.population.attack.flocks {
            return (key(u32::MAX, 0), BTreeSet::new());
        }
        let near = self.place.saturating_sub(PEERS / 2)..=self.place.saturating_add(PEERS / 2);
        (key(self.place, 0), near.map(|place| key(place, 0)).collect())
    }

    fn have_done(&self, manifest: &Digest, unit: u32) -> bool {
        self.workload.job_of(manifest).is_some_and(|job| self.known.units.contains(&job.unit(unit)))
    }
}

/// The units that some host has answered. It stands for the exchange between peers.
#[derive(Debug, Default)]
pub struct Known {
    is_kept: bool,
    units: BTreeSet<UnitId>,
}

impl Known {
    /// An empty set, which stays empty unless `is_kept`.
    #[must_use]
    pub fn new(is_kept: bool) -> Self {
        Self { is_kept, units: BTreeSet::new() }
    }

    pub(super) fn insert(&mut self, unit: UnitId) {
        if self.is_kept {
            self.units.insert(unit);
        }
    }
}

/// The key of a host after so many changes of identity.
pub(super) fn key(place: u32, rebirths: u32) -> Key {
    let mut bytes = [0; 32];
    bytes[..4].copy_from_slice(&place.to_be_bytes());
    bytes[4..8].copy_from_slice(&rebirths.to_be_bytes());
    bytes[8..16].copy_from_slice(&hash(&[place.into(), rebirths.into()]).to_be_bytes());
    Key(bytes)
}
