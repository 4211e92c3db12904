//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use manyhands_store::postgres::Postgres;

use crate::config::Config;
use crate::serving::Coordinator;
use crate::storage::Location;

pub use crate::maintenance::backup::BackupError::NotOne as InvalidSource;
pub use crate::maintenance::backup::BackupError::Other as BackupOfOtherGrid;
pub use crate::maintenance::backup::BackupError::Taken as TargetNotEmpty;

pub use crate::serving::site::announce_upload;

/// Whether the grid's PostgreSQL database has an earlier release's format. A backup of it has this
/// release's format. Blocks.
#[must_use]
pub fn backup_changes_format(config: &Config) -> bool {
    let url = Location::find(config).ok().and_then(|grid| grid.database.url().cloned());
    url.is_some_and(|url| matches!(Postgres::new(&url).is_current(), Ok(false)))
}

impl Coordinator {
    /// Offers the running executable, which must be `manyhands`, to machines of its kind.
    pub fn offer_own_program(&self) {
        self.shared.releases.offer_own_program();
    }
}
