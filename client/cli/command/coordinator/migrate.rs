//! `manyhands coordinator migrate`: move a grid between storage backends.

use std::path::PathBuf;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_coordinator::migrate::{migrate, migrate_taking_over, migrate_to_folder};
use manyhands_coordinator::progress::OnProgress;

use super::storage::Storage;
use crate::failure;

/// Move a stopped grid to PostgreSQL and S3, or back into a folder
///
/// Without --to, moves the grid from the data folder to the database, the bucket, or both. With
/// --to, copies it from its current storage into a new folder. Nothing is deleted, and an
/// interrupted migration can be run again.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands coordinator migrate --data /var/lib/manyhands-coordinator \
                  --database postgres://grid@db/grid --blobs s3://science/grid"
)]
pub(super) struct Migrate {
    #[command(flatten)]
    storage: Storage,
    /// Copy the entire grid into this new data folder, which needs no database server or bucket
    #[arg(long, value_name = "DIR")]
    to: Option<PathBuf>,
    /// Use the S3 location in --blobs even if another copy of this grid owns it
    #[arg(long, conflicts_with = "to")]
    take_over: bool,
}

impl Migrate {
    /// Returns a summary for the operator, and the blobs that could not be copied.
    pub(super) fn run(self, progress: OnProgress<'_>) -> Result<(String, Vec<String>), Failure> {
        let config = self.storage.config()?;
        let migrate = if self.take_over { migrate_taking_over } else { migrate };
        let migrated = match &self.to {
            Some(to) => migrate_to_folder(&config, to, progress),
            None => migrate(&config, progress),
        };
        let migrated = migrated.map_err(failure::migrate)?;
        let next = match self.to.as_ref().map(|to| to.display()) {
            Some(to) => {
                format!("start one coordinator with --data {to}; do not use the old storage again")
            }
            None if config.database.is_some() => {
                "start the coordinator with the same --data and --database".to_owned()
            }
            None => "start the coordinator as before".to_owned(),
        };
        Ok((format!("copied {migrated}; {next}"), migrated.problems))
    }
}
