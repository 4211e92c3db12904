//! The options that say where a grid is stored.

use std::fmt;
use std::path::PathBuf;

use clap::Args;
use manyhands_coordinator::blobs::BlobError;
use manyhands_coordinator::{Config, StorageError};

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
pub(super) struct Secret(String);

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
pub(super) fn parsed<T: std::str::FromStr<Err: ToString>>(
    text: Option<Secret>,
) -> Result<Option<T>, Failure> {
    let parsed = text.filter(|it| !it.0.trim().is_empty()).map(|it| it.0.parse::<T>());
    parsed.transpose().map_err(|error| Failure::bad_input(error.to_string()))
}

/// A failure of a command that has the option `--take-over`.
pub(super) fn failure(error: &StorageError) -> Failure {
    match error {
        StorageError::Blobs(BlobError::NotOwner(_)) => Failure::failed(error.to_string()).hint(
            "if that grid is gone for good, add --take-over; for a trial, use another prefix",
        ),
        StorageError::Occupied(_) => Failure::bad_input(error.to_string()),
        _ => Failure::failed(error.to_string()),
    }
}
