//! The *watermark* records the database's progress outside the database, to detect lost commits.
//!
//! SQLite treats a missing, truncated or damaged write-ahead log as a crash, and silently continues
//! from an earlier state. The watermark is written only after its state is durable, so a database
//! that is behind it has lost commits. PostgreSQL can lose commits in a failover to an asynchronous
//! standby.

use std::path::Path;
use std::{fmt, fs};

use manyhands_core::store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use super::folder::{DATABASE, WATERMARK};

/// The counts of jobs, hosts and ledger rows, which never decrease.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Watermark(pub(crate) [u64; 3]);

impl Watermark {
    pub(crate) fn of(store: &dyn Store) -> Result<Self, StoreError> {
        let last = store.last_ids()?;
        Ok(Self([last.job, last.host, store.ledger_head()?.rows]))
    }

    /// Reads a data folder's watermark. Call this before querying the database, which may be
    /// growing.
    pub(crate) fn read(data: &Path) -> Self {
        let bytes = fs::read(data.join(WATERMARK)).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    pub(crate) fn is_behind(self, other: Self) -> bool {
        self.0.iter().zip(other.0).any(|(count, other)| *count < other)
    }

    /// Describes the loss, if the database is behind this watermark.
    pub(crate) fn check(self, store: &dyn Store) -> Option<String> {
        let current = Self::of(store).ok().filter(|current| current.is_behind(self))?;
        Some(format!(
            "the database had {self}, but now has {current}; {DATABASE}-wal was removed or \
             damaged, or the database was replaced by an older one"
        ))
    }
}

impl fmt::Display for Watermark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [jobs, hosts, rows] = self.0;
        write!(f, "{jobs} job(s), {hosts} host(s) and {rows} ledger row(s)")
    }
}
