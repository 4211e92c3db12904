//! Records outside the database how far it has come.
//!
//! SQLite takes a log that is missing, cut or damaged for one that a crash interrupted, and goes on
//! silently from an earlier state. The watermark is written only after that state was on disk, so a
//! database that is behind it has lost commits. PostgreSQL loses them in a failover to an
//! asynchronous standby.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, fs};

use manyhands_core::store::{Store, StoreError};
use serde::{Deserialize, Serialize};

use crate::folder::{DATABASE, WATERMARK};
use crate::rpc::Shared;

/// A loss of only the commits since the last write is not noticed.
const WRITE_EVERY: Duration = Duration::from_secs(1);

/// The numbers of jobs, hosts and ledger rows, which never fall.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Watermark([u64; 3]);

impl Watermark {
    pub(crate) fn of(store: &dyn Store) -> Result<Self, StoreError> {
        let last = store.last_ids()?;
        Ok(Self([last.job, last.host, store.ledger_head()?.rows]))
    }

    /// The one in a data folder. Read it before the database, which may be growing.
    pub(crate) fn read(data: &Path) -> Self {
        let bytes = fs::read(data.join(WATERMARK)).unwrap_or_default();
        serde_json::from_slice(&bytes).unwrap_or_default()
    }

    pub(crate) fn is_behind(self, other: Self) -> bool {
        self.0.iter().zip(other.0).any(|(own, other)| *own < other)
    }

    /// Describes the loss, if the database is behind this watermark.
    pub(crate) fn check(self, store: &dyn Store) -> Option<String> {
        let found = Self::of(store).ok().filter(|found| found.is_behind(self))?;
        Some(format!(
            "it had {self}, and now has {found}; {DATABASE}-wal was removed or damaged, or the \
             database was replaced by an older one"
        ))
    }
}

impl fmt::Display for Watermark {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [jobs, hosts, rows] = self.0;
        write!(f, "{jobs} jobs, {hosts} hosts and {rows} ledger rows")
    }
}

/// Runs until dropped.
pub(crate) async fn run(shared: Arc<Shared>) {
    let data = &shared.config.data_dir;
    let (path, mut written) = (data.join(WATERMARK), Watermark::read(data));
    loop {
        if let Ok(mark) = shared.reader.read(|store| Watermark::of(store)).await
            && mark != written
            && tokio::fs::write(&path, format!("{:?}\n", mark.0)).await.is_ok()
        {
            if mark.is_behind(written) {
                tracing::error!(
                    "the database had {written}, and now has {mark}: it was restored, or has lost \
                     commits in a failover"
                );
            }
            written = mark;
        }
        tokio::time::sleep(WRITE_EVERY).await;
    }
}
