//! Peer records, and *witnesses*: signatures of other hosts that have reached the peer.

use super::address::{PeerAddress, Reach};
use super::{ADDRESSES_MAX, RECORD_LIFE_MAX, SKEW_MAX, VISIT_LIFE_MAX, WITNESSES_MAX};
use crate::base::digest::Digest;
use crate::base::key::{Key, Signature};
use crate::base::time::Timestamp;

/// The addresses at which a host claims to accept connections.
///
/// All addresses have the same [`Reach`], because a signed record cannot be split to hide the
/// private ones. A host with both private and public addresses signs two records.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Record {
    project: Key,
    key: Key,
    addresses: Vec<PeerAddress>,
    reach: Reach,
    seq: u64,
    expires_at: Timestamp,
}

/// Why a record is malformed or rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecordError {
    /// The record has no addresses, or too many.
    #[error("a peer announced {0} addresses; it must announce 1 to {ADDRESSES_MAX}")]
    Addresses(usize),
    /// The addresses are not in canonical order.
    #[error("a peer's addresses must be sorted, without duplicates")]
    Order,
    /// The addresses differ in their [`Reach`].
    #[error("a peer cannot announce a mix of public, private and loopback addresses")]
    Mixed,
    /// The record has too many witnesses.
    #[error("a peer sent {0} confirmations of its addresses; the limit is {WITNESSES_MAX}")]
    Witnesses(usize),
    /// A witness is duplicated, out of order, the peer itself, or for an unlisted address.
    #[error("a peer sent an invalid list of the hosts that confirmed its addresses")]
    Witness,
    /// The record belongs to another project.
    #[error("the peer belongs to a different project")]
    Project,
    /// The record has expired.
    #[error("the addresses that a peer announced expired {} ago", .0)]
    Expired(crate::base::time::Span),
    /// The expiry is too far in the future.
    #[error("a peer's addresses claim to be valid for {}; the limit is {RECORD_LIFE_MAX}", .0)]
    LivesTooLong(crate::base::time::Span),
}

impl Record {
    /// Validates and creates a record.
    ///
    /// # Errors
    /// If `addresses` is empty, too long, unsorted or of mixed reach.
    pub fn new(
        project: Key,
        key: Key,
        addresses: Vec<PeerAddress>,
        seq: u64,
        expires_at: Timestamp,
    ) -> Result<Self, RecordError> {
        let first = addresses.first().filter(|_| addresses.len() <= ADDRESSES_MAX);
        let reach = first.ok_or(RecordError::Addresses(addresses.len()))?.reach();
        if !addresses.is_sorted_by(|a, b| a < b) {
            return Err(RecordError::Order);
        }
        if addresses.iter().any(|address| address.reach() != reach) {
            return Err(RecordError::Mixed);
        }
        Ok(Self { project, key, addresses, reach, seq, expires_at })
    }

    /// Checks that the record is valid for `project` at `now`, tolerating [`SKEW_MAX`].
    ///
    /// # Errors
    /// If the project differs, or the expiry is past or too far ahead.
    pub fn check(&self, project: &Key, now: Timestamp) -> Result<(), RecordError> {
        if self.project != *project {
            return Err(RecordError::Project);
        }
        if self.has_expired(now) {
            return Err(RecordError::Expired(now.since(self.expires_at)));
        }
        let ahead = self.expires_at.since(now);
        if ahead.0 > RECORD_LIFE_MAX.0.saturating_add(SKEW_MAX.0) {
            return Err(RecordError::LivesTooLong(ahead));
        }
        Ok(())
    }

    /// Whether the record has expired, allowing for clock skew.
    #[must_use]
    pub fn has_expired(&self, now: Timestamp) -> bool {
        now > self.expires_at.plus(SKEW_MAX)
    }

    /// The project's key.
    #[must_use]
    pub fn project(&self) -> &Key {
        &self.project
    }

    /// The peer's key.
    #[must_use]
    pub fn key(&self) -> &Key {
        &self.key
    }

    /// The peer's addresses, in ascending order.
    #[must_use]
    pub fn addresses(&self) -> &[PeerAddress] {
        &self.addresses
    }

    /// The scope that all addresses share.
    #[must_use]
    pub fn reach(&self) -> Reach {
        self.reach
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

    /// The digest that the peer signs. Fields are fixed-size or length-prefixed, so the encoding is
    /// unambiguous.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(b"manyhands peer record v1\0");
        hasher.update(self.project.as_bytes());
        hasher.update(self.key.as_bytes());
        self.addresses.iter().for_each(|address| address.hash_into(&mut hasher));
        hasher.update(&[0]);
        hasher.update(&self.seq.to_le_bytes());
        hasher.update(&self.expires_at.0.to_le_bytes());
        Digest(hasher.finalize().into())
    }
}

/// A successful dial: the peer authenticated with its key at an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Visit {
    /// The project of both hosts.
    pub project: Key,
    /// The key of the dialled peer.
    pub key: Key,
    /// The dialled address.
    pub address: PeerAddress,
    /// The time of the dial.
    pub seen_at: Timestamp,
}

impl Visit {
    /// The digest that the dialling host signs.
    #[must_use]
    pub fn digest(&self) -> Digest {
        let mut hasher = blake3::Hasher::new();
        hasher.update(b"manyhands peer visit v1\0");
        hasher.update(self.project.as_bytes());
        hasher.update(self.key.as_bytes());
        self.address.hash_into(&mut hasher);
        hasher.update(&self.seen_at.0.to_le_bytes());
        Digest(hasher.finalize().into())
    }
}

/// A [`Visit`] signed by the dialling host. Each host decides which witnesses it trusts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Witness {
    /// The dialling host's key.
    pub by: Key,
    /// The dialled address.
    pub address: PeerAddress,
    /// The time of the dial.
    pub seen_at: Timestamp,
    /// The dialling host's signature of [`Visit::digest`].
    pub signature: Signature,
}

impl Witness {
    /// Whether the visit is recent enough to be valid. Does not check who signed it.
    #[must_use]
    pub fn is_fresh(&self, now: Timestamp) -> bool {
        self.seen_at <= now.plus(SKEW_MAX)
            && now.since(self.seen_at).0 <= VISIT_LIFE_MAX.0.saturating_add(SKEW_MAX.0)
    }
}

/// A record with its peer's signature and its witnesses. All signatures have been verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SignedRecord {
    record: Record,
    signature: Signature,
    witnesses: Vec<Witness>,
}

impl SignedRecord {
    /// Combines a record with its signatures.
    ///
    /// # Errors
    /// If there are too many witnesses, or one is invalid for this record.
    pub fn new(
        record: Record,
        signature: Signature,
        witnesses: Vec<Witness>,
    ) -> Result<Self, RecordError> {
        if witnesses.len() > WITNESSES_MAX {
            return Err(RecordError::Witnesses(witnesses.len()));
        }
        let order = |witness: &Witness| (witness.address, witness.by);
        let is_sorted = witnesses.is_sorted_by(|a, b| order(a) < order(b));
        let is_foreign = |witness: &Witness| {
            witness.by == record.key || !record.addresses.contains(&witness.address)
        };
        if !is_sorted || witnesses.iter().any(is_foreign) {
            return Err(RecordError::Witness);
        }
        Ok(Self { record, signature, witnesses })
    }

    /// The signed content.
    #[must_use]
    pub fn record(&self) -> &Record {
        &self.record
    }

    /// The peer's signature of [`Record::digest`].
    #[must_use]
    pub fn signature(&self) -> &Signature {
        &self.signature
    }

    /// The witnesses, sorted by address and key.
    #[must_use]
    pub fn witnesses(&self) -> &[Witness] {
        &self.witnesses
    }

    /// The visit that a witness signed.
    #[must_use]
    pub fn visit(&self, witness: &Witness) -> Visit {
        Visit {
            project: self.record.project,
            key: self.record.key,
            address: witness.address,
            seen_at: witness.seen_at,
        }
    }

    /// Separates the record from its witnesses.
    pub(super) fn split_witnesses(mut self) -> (Self, Vec<Witness>) {
        let witnesses = std::mem::take(&mut self.witnesses);
        (self, witnesses)
    }

    /// Merges in the `others` that pass `is_accepted`, keeping the latest visit per witness and
    /// address. Existing witnesses are dropped only if they fail `is_accepted`, never to free
    /// space. Witnesses of unlisted addresses are ignored.
    pub(super) fn merge(&mut self, others: &[Witness], is_accepted: impl Fn(&Witness) -> bool) {
        self.witnesses.retain(&is_accepted);
        for other in others.iter().filter(|other| is_accepted(other)) {
            let order = |witness: &Witness| (witness.address, witness.by);
            match self.witnesses.binary_search_by_key(&order(other), order) {
                Ok(at) if self.witnesses[at].seen_at < other.seen_at => self.witnesses[at] = *other,
                Ok(_) => {}
                Err(at) => {
                    let is_listed = self.record.addresses.contains(&other.address);
                    if is_listed
                        && other.by != self.record.key
                        && self.witnesses.len() < WITNESSES_MAX
                    {
                        self.witnesses.insert(at, *other);
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests;
