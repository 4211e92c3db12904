//! Determines the addresses at which a host dials its coordinator, from the invite and the
//! project's coordinator record.

use std::collections::BTreeSet;

use super::coordinators::{CoordinatorAt, Coordinators, CoordinatorsError, SignedCoordinators};
use crate::base::key::Key;
use crate::base::time::Timestamp;

/// An address to dial, and the key expected there.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct DialTarget {
    /// The key that the coordinator must authenticate with.
    pub key: Key,
    /// `host:port`.
    pub address: String,
}

/// The known addresses and keys of a host's coordinator. `PEERS.md` explains the trust rules.
#[derive(Clone, Debug)]
pub struct CoordinatorLocator {
    /// The coordinator key in the invite.
    invite_key: Key,
    /// The address in the invite, if it has one.
    address: Option<String>,
    /// The project's coordinator record, once one has been received.
    known: Option<Coordinators>,
    last_connected: Option<DialTarget>,
}

impl CoordinatorLocator {
    /// Starts from an invite with a key and an address.
    #[must_use]
    pub fn new(invite: DialTarget) -> Self {
        let DialTarget { key, address } = invite;
        Self { invite_key: key, address: Some(address), known: None, last_connected: None }
    }

    /// Starts from an invite with only a key.
    #[must_use]
    pub fn of(invite_key: Key) -> Self {
        Self { invite_key, address: None, known: None, last_connected: None }
    }

    /// Restores the record that an earlier process stored, even if it has expired.
    pub fn restore(&mut self, stored: SignedCoordinators) {
        self.known = Some(Coordinators::restored(stored));
    }

    /// Processes a record from a coordinator or peer that authenticated as `from`. Returns `true`
    /// if the record is new and should be stored.
    ///
    /// The first record determines the project's key, so the invite's coordinator must have sent or
    /// signed it. Afterwards only that key is accepted, except that a coordinator which signs its
    /// own records may itself announce a separate project key.
    ///
    /// # Errors
    /// If the record is rejected. The stored record is unchanged.
    pub fn insert_record(
        &mut self,
        incoming: SignedCoordinators,
        from: &Key,
        now: Timestamp,
    ) -> Result<bool, CoordinatorsError> {
        let project = *incoming.record.project();
        match &mut self.known {
            Some(known) if *known.project() == project => known.insert_record(incoming, now),
            Some(known) if known.project() != from => Err(CoordinatorsError::Project),
            None if ![*from, project].contains(&self.invite_key) => Err(CoordinatorsError::Project),
            known => {
                let mut replacement = Coordinators::new(project);
                let is_new = replacement.insert_record(incoming, now)?;
                *known = Some(replacement);
                Ok(is_new)
            }
        }
    }

    /// Processes the record file after it changed on disk. Returns `true` if it holds a newer
    /// record of the same project.
    ///
    /// # Errors
    /// If the record is rejected. The stored record is unchanged.
    pub fn reread(
        &mut self,
        stored: SignedCoordinators,
        now: Timestamp,
    ) -> Result<bool, CoordinatorsError> {
        match &mut self.known {
            Some(known) => known.insert_record(stored, now),
            None => {
                self.restore(stored);
                Ok(true)
            }
        }
    }

    /// The project key and sequence number with which to request a newer record from peers.
    #[must_use]
    pub fn record_query(&self) -> (Key, u64) {
        let known = self.known.as_ref();
        let project = known.map_or(self.invite_key, |known| *known.project());
        (project, known.and_then(Coordinators::record).map_or(0, |it| it.record.seq()))
    }

    /// Records an authenticated connection. Its target is dialled first next time.
    pub fn mark_connected(&mut self, target: DialTarget) {
        self.last_connected = Some(target);
    }

    /// The newest record, even if it has expired.
    #[must_use]
    pub fn record(&self) -> Option<&SignedCoordinators> {
        self.known.as_ref()?.record()
    }

    /// Whether `key` is in the record or, if there is no record, is the invite's key.
    #[must_use]
    pub fn is_coordinator(&self, key: &Key) -> bool {
        match self.coordinators() {
            [] => self.invite_key == *key,
            coordinators => coordinators.iter().any(|at| at.key == *key),
        }
    }

    /// The coordinator keys to look for in LAN announcements.
    #[must_use]
    pub fn keys(&self) -> BTreeSet<Key> {
        let coordinators = self.coordinators().iter().map(|at| at.key);
        coordinators.chain([self.invite_key]).filter(|key| self.is_coordinator(key)).collect()
    }

    /// The targets to dial in order, without duplicates: the last successful one, the invite's,
    /// then the record's. Keys that the record omits are excluded.
    #[must_use]
    pub fn dial_targets(&self) -> Vec<DialTarget> {
        let targets_of = |at: &CoordinatorAt| {
            let target = |address: &String| DialTarget { key: at.key, address: address.clone() };
            at.addresses.iter().map(target).collect::<Vec<_>>()
        };
        let invite = |address| DialTarget { key: self.invite_key, address };
        let first = self.last_connected.iter().cloned().chain(self.address.clone().map(invite));
        let mut targets: Vec<DialTarget> = Vec::new();
        for target in first.chain(self.coordinators().iter().flat_map(targets_of)) {
            if self.is_coordinator(&target.key) && !targets.contains(&target) {
                targets.push(target);
            }
        }
        targets
    }

    fn coordinators(&self) -> &[CoordinatorAt] {
        self.known.as_ref().map_or(&[], Coordinators::known)
    }
}

#[cfg(test)]
mod tests;
