//! Where a grid is stored, and `manyhands coordinator migrate`, which moves it.

use std::fmt;
use std::path::PathBuf;

use clap::Args;
use manyhands_coordinator::Config;
use manyhands_coordinator::migrate::{MigrateError, migrate, migrate_to_folder};
use manyhands_coordinator::progress::OnProgress;

use crate::context::shown;
use crate::failure::Failure;

/// The options that name a grid's storage.
#[derive(Debug, Args)]
pub(super) struct Storage {
    /// The configuration file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The data folder [default: as in the configuration, or manyhands-data]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// A PostgreSQL database, as postgres://USER@HOST/NAME; PGPASSWORD may have the password
    #[arg(long, value_name = "URL", env = "MANYHANDS_DATABASE", hide_env_values = true)]
    database: Option<Secret>,
    /// An S3 bucket for the blobs, as s3://BUCKET/PREFIX; the AWS_ variables name the server and
    /// the credentials
    #[arg(long, value_name = "URL")]
    blobs: Option<Secret>,
}

/// A text that may have credentials. It is parsed later, because clap quotes what it refuses.
#[derive(Clone)]
struct Secret(String);

impl From<String> for Secret {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("…")
    }
}

impl Storage {
    /// The configuration file, with these options on top.
    pub(super) fn config(self) -> Result<Config, Failure> {
        let mut config = match &self.config {
            Some(path) => Config::load(path)?,
            None => Config::in_folder(PathBuf::from("manyhands-data")),
        };
        config.data_dir = self.data.unwrap_or(config.data_dir);
        config.database = parsed(self.database)?.or(config.database);
        config.blobs.bucket = parsed(self.blobs)?.or(config.blobs.bucket);
        Ok(config)
    }
}

/// An empty value counts as none, as for a variable that a template left empty.
fn parsed<T: std::str::FromStr<Err: ToString>>(text: Option<Secret>) -> Result<Option<T>, Failure> {
    let parsed = text.filter(|it| !it.0.trim().is_empty()).map(|it| it.0.parse::<T>());
    parsed.transpose().map_err(|error| Failure::bad_input(error.to_string()))
}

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
}

impl Migrate {
    /// Returns what to tell the operator, and the blobs that could not be copied.
    pub(super) fn run(self, progress: OnProgress<'_>) -> Result<(String, Vec<String>), Failure> {
        let config = self.storage.config()?;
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
            _ => Self::failed(error.to_string()),
        }
    }
}
