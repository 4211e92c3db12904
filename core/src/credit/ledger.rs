//! The credit ledger: a hash chain of grants and revocations.
//!
//! The ledger is append-only. Each row hashes its content and the previous row's hash, so the last
//! hash reveals any changed, dropped, added or moved row. An invalid grant is revoked by a new row.

mod replay;

use std::fmt;

pub use replay::{Account, Replay, RowError};

use crate::base::digest::Digest;
use crate::base::id::{HostId, ReplicaId, VolunteerId};
use crate::base::time::Timestamp;
use crate::credit::MicroCredits;

/// The hash domain. Change it if the row layout changes.
const CHAIN: &str = "manyhands 2026 row of the ledger v1";

/// Whether a row grants or revokes credit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Kind {
    /// The host gets the amount.
    Grant,
    /// The host's grant for this replica is revoked.
    TakeBack,
}

/// The content of a ledger row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// Grant or revocation.
    pub kind: Kind,
    /// The replica that earned the credit.
    pub replica: ReplicaId,
    /// The host that gains or loses the credit.
    pub host: HostId,
    /// The host's owner.
    pub volunteer: VolunteerId,
    /// The amount of credit.
    pub amount: MicroCredits,
    /// The time of the entry.
    pub at: Timestamp,
}

/// An entry with its sequence number and chain hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LedgerRow {
    /// The sequence number, from 1 without gaps.
    pub seq: u64,
    /// The row's content.
    pub entry: Entry,
    /// The hash over this row and all earlier rows.
    pub chain: Digest,
}

/// The end of a ledger, which identifies its entire content.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Head {
    /// The number of rows.
    pub rows: u64,
    /// The chain hash of the last row.
    pub chain: Digest,
}

impl Head {
    /// The head of a ledger without rows.
    pub const EMPTY: Self = Self { rows: 0, chain: Digest([0; 32]) };

    /// Builds the next row from `entry`, and advances the head to it.
    pub fn append(&mut self, entry: Entry) -> LedgerRow {
        self.rows = self.rows.saturating_add(1);
        self.chain = chain(&self.chain, self.rows, &entry);
        LedgerRow { seq: self.rows, entry, chain: self.chain }
    }

    /// Verifies that `row` is the next row, and advances the head to it.
    ///
    /// # Errors
    /// The row's number or hash is wrong. The head is unchanged.
    pub fn follow(&mut self, row: &LedgerRow) -> Result<(), BrokenChain> {
        let mut next = *self;
        let expected = next.append(row.entry);
        if row.seq != expected.seq {
            return Err(BrokenChain::Seq { found: row.seq, expected: expected.seq });
        }
        if row.chain != expected.chain {
            return Err(BrokenChain::Hash);
        }
        *self = next;
        Ok(())
    }
}

/// A row that does not follow the one before it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum BrokenChain {
    /// The sequence number is wrong.
    #[error("expected row {expected} but found row {found}: rows are missing or were moved")]
    Seq {
        /// The row's number.
        found: u64,
        /// The expected number.
        expected: u64,
    },
    /// The chain hash is wrong.
    #[error("the chain hash does not match: this row or an earlier one was changed")]
    Hash,
}

/// BLAKE3 over the previous hash, the sequence number and all fields. The fields are little-endian
/// and of fixed width, so different rows have different encodings.
fn chain(before: &Digest, seq: u64, entry: &Entry) -> Digest {
    let Entry { kind, replica, host, volunteer, amount, at } = entry;
    let kind = match *kind {
        Kind::Grant => 0,
        Kind::REVOCATION => 1,
    };
    let mut hasher = blake3::Hasher::new_derive_key(CHAIN);
    hasher.update(before.as_bytes());
    hasher.update(&seq.to_le_bytes());
    hasher.update(&[kind]);
    hasher.update(&replica.unit.job.0.to_le_bytes());
    hasher.update(&replica.unit.index.to_le_bytes());
    hasher.update(&replica.number.to_le_bytes());
    hasher.update(&host.0.to_le_bytes());
    hasher.update(&volunteer.0.to_le_bytes());
    hasher.update(&amount.0.to_le_bytes());
    hasher.update(&at.0.to_le_bytes());
    Digest(hasher.finalize().into())
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Grant => "grant",
            Self::TakeBack => "take-back",
        })
    }
}

#[cfg(test)]
mod tests;
