//! `manyhands coordinator migrate`.

use std::path::PathBuf;

use clap::Args;
use manyhands_coordinator::migrate::{
    MigrateError, migrate, migrate_taking_over, migrate_to_folder,
};
use manyhands_coordinator::progress::OnProgress;

use super::storage::{self, Storage};
use crate::context::shown;
use crate::failure::Failure;

/// Move a stopped grid to PostgreSQL and S3, or back into a folder
///
/// Without --to, the grid of the data folder moves to the database, the bucket, or both. With --to,
/// it is copied from wherever it is into a new folder. Nothing is deleted, and an interrupted
/// migration can be run again.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands coordinator migrate --data grid \
                        --database postgres://grid@db/grid --blobs s3://science/grid")]
pub(super) struct Migrate {
    #[command(flatten)]
    storage: Storage,
    /// A new data folder that gets the whole grid, and needs no server
    #[arg(long, value_name = "DIR")]
    to: Option<PathBuf>,
    /// Use the bucket's prefix although another copy of this grid owns it
    #[arg(long, conflicts_with = "to")]
    take_over: bool,
}

impl Migrate {
    /// Returns what to tell the operator, and the blobs that could not be copied.
    pub(super) fn run(self, progress: OnProgress<'_>) -> Result<(String, Vec<String>), Failure> {
        let config = self.storage.config()?;
        let migrate = if self.take_over { migrate_taking_over } else { migrate };
        let (migrated, next) = match &self.to {
            Some(to) => (
                migrate_to_folder(&config, to, progress)?,
                format!(
                    "start one coordinator with --data {}, and none on the old storage",
                    shown(to)
                ),
            ),
            None if config.database.is_some() => (
                migrate(&config, progress)?,
                "start the coordinator with the same --data and --database".to_owned(),
            ),
            None => (migrate(&config, progress)?, "start the coordinator as before".to_owned()),
        };
        Ok((format!("copied {migrated}; {next}"), migrated.problems))
    }
}

impl From<MigrateError> for Failure {
    fn from(error: MigrateError) -> Self {
        match error {
            MigrateError::NoGrid(_)
            | MigrateError::Nothing
            | MigrateError::OtherBucket(_)
            | MigrateError::Occupied(_) => Self::bad_input(error.to_string()),
            MigrateError::Storage(error) => storage::failure(&error),
            _ => Self::failed(error.to_string()),
        }
    }
}
