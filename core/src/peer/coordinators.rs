//! The coordinator record: a project's signed list of coordinators, which any peer may relay.

use std::collections::BTreeSet;

use super::SKEW_MAX;
use crate::base::digest::Digest;
use crate::base::key::{Key, Signature};
use crate::base::time::{Span, Timestamp};

/// Maximum coordinators per project.
pub const COORDINATORS_MAX: usize = 8;
/// Maximum addresses per coordinator.
pub const COORDINATOR_ADDRESSES_MAX: usize = 4;
/// Longest address: a host name of 253 bytes, a colon and a port.
pub const COORDINATOR_ADDRESS_BYTES_MAX: usize = 259;
/// Maximum lifetime of a coordinator record. It is much longer than a peer record's, because the
/// project's key may be stored offline.
pub const COORDINATOR_LIFE_MAX: Span = Span::hours(400 * 24);

/// A coordinator's key and addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CoordinatorAt {
    /// The key that the coordinator must authenticate with.
    pub key: Key,
    /// `host:port` addresses in order of preference. Host names and all ports are allowed, since
    /// the holder of the project's key may direct its hosts anywhere.
    pub addresses: Vec<String>,
}

/// The list of a project's coordinators, which the project's key signs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CoordinatorRecord {
    project: Key,
    coordinators: Vec<CoordinatorAt>,
    seq: u64,
    expires_at: Timestamp,
}

/// Why a coordinator record is malformed or rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum CoordinatorsError {
    /// The record has no coordinators, or too many.
    #[error("the list of coordinators has {0} entries; it must have 1 to {COORDINATORS_MAX}")]
    Coordinators(usize),
    /// A coordinator has no addresses, or too many.
    #[error("a coordinator has {0} addresses; it must have 1 to {COORDINATOR_ADDRESSES_MAX}")]
    Addresses(usize),
    /// An address is empty or too long.
    #[error("an address is {0} bytes long; it must be 1 to {COORDINATOR_ADDRESS_BYTES_MAX} bytes")]
    AddressBytes(usize),
    /// The coordinators are not in canonical order.
    #[error("the list of coordinators must be sorted by key, without duplicates")]
    Order,
    /// The record belongs to another project.
    #[error("the list of coordinators belongs to a different project")]
    Project,
    /// The record has expired.
    #[error("the list of coordinators expired {0} ago")]
    Expired(Span),
    /// The expiry is too far in the future.
    #[error("the list of coordinators expires in {0}; the maximum is {COORDINATOR_LIFE_MAX}")]
    LivesTooLong(Span),
    /// A different record with the same or a higher sequence number is stored.
    #[error("version {seq} of the list of coordinators is not newer than stored version {known}")]
    Replayed {
        /// The stored record's sequence number.
        known: u64,
        /// The rejected record's sequence number.
        seq: u64,
    },
}

impl CoordinatorRecord {
    /// Validates and creates a record.
    ///
    /// # Errors
    /// If a list is empty, too long or unsorted, or an address has an invalid length.
    pub fn new(
        project: Key,
        coordinators: Vec<CoordinatorAt>,
        seq: u64,
        expires_at: Timestamp,
    ) -> Result<Self, CoordinatorsError> {
        if coordinators.is_empty() || coordinators.len() > COORDINATORS_MAX {
            return Err(CoordinatorsError::Coordinators(coordinators.len()));
        }
        if !coordinators.is_sorted_by(|a, b| a.key < b.key) {
            return Err(CoordinatorsError::Order);
        }
        for CoordinatorAt { addresses, .. } in &coordinators {
            if addresses.is_empty() || addresses.len() > COORDINATOR_ADDRESSES_MAX {
                return Err(CoordinatorsError::Addresses(addresses.len()));
            }
            let is_bad = |bytes: &usize| *bytes == 0 || *bytes > COORDINATOR_ADDRESS_BYTES_MAX;
            if let Some(bytes) = addresses.iter().map(String::len).find(is_bad) {
                return Err(CoordinatorsError::AddressBytes(bytes));
            }
        }
        Ok(Self { project, coordinators, seq, expires_at })
    }

    /// The project's key, which signs the record.
    #[must_use]
    pub fn project(&self) -> &Key {
        &self.project
    }

    /// The coordinators, in the order of their keys.
    #[must_use]
    pub fn coordinators(&self) -> &[CoordinatorAt] {
        &self.coordinators
    }

    /// The sequence number. The highest wins.
    #[must_use]
    pub fn seq(&self) -> u64 {
        self.seq
    }

    /// The expiry time.
    #[must_use]
    pub fn expires_at(&self) -> Timestamp {
        self.expires_at
    }

    /// The digest that the project's key signs. Lists and strings are length-prefixed.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        let length = |len: usize| (len as u64).to_le_bytes();
        hasher.update(b"manyhands coordinators v1\0");
        hasher.update(self.project.as_bytes());
        hasher.update(&length(self.coordinators.len()));
        for CoordinatorAt { key, addresses } in &self.coordinators {
            hasher.update(key.as_bytes()).update(&length(addresses.len()));
            for address in addresses {
                hasher.update(&length(address.len())).update(address.as_bytes());
            }
        }
        hasher.update(&self.seq.to_le_bytes()).update(&self.expires_at.0.to_le_bytes());
        Digest(hasher.finalize().into())
    }

    fn check(&self, project: &Key, now: Timestamp) -> Result<(), CoordinatorsError> {
        if self.project != *project {
            return Err(CoordinatorsError::Project);
        }
        if now > self.expires_at.plus(SKEW_MAX) {
            return Err(CoordinatorsError::Expired(now.since(self.expires_at)));
        }
        let ahead = self.expires_at.since(now);
        if ahead.0 > COORDINATOR_LIFE_MAX.0.saturating_add(SKEW_MAX.0) {
            return Err(CoordinatorsError::LivesTooLong(ahead));
        }
        Ok(())
    }
}

/// A coordinator record whose signature has been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedCoordinators {
    /// The signed content.
    pub record: CoordinatorRecord,
    /// The project's signature of [`CoordinatorRecord::digest`].
    pub signature: Signature,
}

/// Stores the newest coordinator record that a host has accepted for its project.
#[derive(Clone, Debug)]
pub struct Coordinators {
    project: Key,
    newest: Option<SignedCoordinators>,
}

impl Coordinators {
    /// Starts without a record.
    #[must_use]
    pub fn new(project: Key) -> Self {
        Self { project, newest: None }
    }

    /// Restores a record from local storage, without checking its expiry.
    #[must_use]
    pub fn restored(stored: SignedCoordinators) -> Self {
        Self { project: *stored.record.project(), newest: Some(stored) }
    }

    /// The project's key.
    #[must_use]
    pub fn project(&self) -> &Key {
        &self.project
    }

    /// The newest record, even if it has expired.
    #[must_use]
    pub fn record(&self) -> Option<&SignedCoordinators> {
        self.newest.as_ref()
    }

    /// Processes a record from any source. Returns `true` if it is new, and so should be stored and
    /// relayed.
    ///
    /// The sequence number never decreases, even after expiry, so replaying an old record cannot
    /// redirect hosts.
    ///
    /// # Errors
    /// If the record is rejected. The stored record is unchanged.
    pub fn insert_record(
        &mut self,
        incoming: SignedCoordinators,
        now: Timestamp,
    ) -> Result<bool, CoordinatorsError> {
        incoming.record.check(&self.project, now)?;
        if let Some(known) = &self.newest {
            if known.record == incoming.record {
                return Ok(false);
            }
            let (known, seq) = (known.record.seq, incoming.record.seq);
            if seq <= known {
                return Err(CoordinatorsError::Replayed { known, seq });
            }
        }
        self.newest = Some(incoming);
        Ok(true)
    }

    /// The newest record, unless it has expired.
    #[must_use]
    pub fn newest(&self, now: Timestamp) -> Option<&SignedCoordinators> {
        self.newest.as_ref().filter(|it| it.record.check(&self.project, now).is_ok())
    }

    /// The response to a request for a record of `project` that is newer than `seq`.
    #[must_use]
    pub fn newer(&self, project: &Key, seq: u64, now: Timestamp) -> Option<&SignedCoordinators> {
        let newest = self.newest(now).filter(|it| it.record.project() == project);
        newest.filter(|it| it.record.seq() > seq)
    }

    /// The coordinators to dial, even if their record has expired.
    #[must_use]
    pub fn known(&self) -> &[CoordinatorAt] {
        self.newest.as_ref().map_or(&[], |it| it.record.coordinators())
    }

    /// The trusted keys, for [`Table::set_coordinators`](super::Table::set_coordinators). Empty
    /// once the record has expired, because a key that the project may have dropped must not verify
    /// peers.
    #[must_use]
    pub fn trusted_keys(&self, now: Timestamp) -> BTreeSet<Key> {
        let newest = self.newest(now).map(|it| it.record.coordinators());
        newest.unwrap_or_default().iter().map(|it| it.key).collect()
    }
}

#[cfg(test)]
mod tests;
