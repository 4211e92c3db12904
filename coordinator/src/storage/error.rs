//! The error type for opening and moving a grid's storage.

use std::io;
use std::path::PathBuf;

use manyhands_core::store::StoreError;
use manyhands_os::advice;
use manyhands_proto::identity::KeyFileError;
use manyhands_store::OpenError;

use super::blobs::BlobError;
use super::folder::{FolderError, KEY};

/// Why a grid's storage cannot be used. The grid is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum StorageError {
    /// The grid is in PostgreSQL, but no database URL is configured.
    #[error("this grid's database is {0}: specify it with --database or MANYHANDS_DATABASE")]
    NeedsDatabase(String),
    /// The configured database or bucket is not where the data is.
    #[error(
        "{0}, but the settings specify another location: move them with `manyhands coordinator \
         migrate`, or remove the setting"
    )]
    Elsewhere(String),
    /// The data folder was used with PostgreSQL, but the configured database is empty.
    #[error(
        "the database {named} has no grid data, but this data folder was used with {known}: check \
         the database URL"
    )]
    Empty {
        /// The configured database.
        named: String,
        /// The database that the data folder has recorded.
        known: String,
    },
    /// The database has a grid, and the folder does not have its key.
    #[error(
        "the database belongs to a grid whose key is not in {}: all coordinators of a grid need \
         the same `{KEY}`, and another grid needs a separate database",
        .0.display()
    )]
    OtherKey(PathBuf),
    /// A second coordinator cannot read the first one's folder.
    #[error(
        "this grid's files are in the data folder of its first coordinator: move them to S3 with \
         `manyhands coordinator migrate --blobs` before adding another coordinator"
    )]
    UnsharedBlobs,
    /// A migration was interrupted.
    #[error("a migration of this folder was interrupted: run the `migrate` command again")]
    Interrupted,
    /// The target of a migration or a restore has a grid.
    #[error("{0} already holds a grid's data: choose an empty database")]
    Occupied(String),
    /// A coordinator is using the database.
    #[error("the coordinator at {0} is running: stop all coordinators of this grid first")]
    Running(String),
    /// Objects are missing from the bucket right after they were copied to it.
    #[error(
        "the bucket has lost {0} of the copied objects: check its lifecycle rules, and try \
        again"
    )]
    Vanished(usize),
    /// An SQLite file cannot be opened.
    #[error(transparent)]
    Open(#[from] OpenError),
    /// A file cannot be read or written.
    #[error("{}", advice::file(.0))]
    File(#[from] io::Error),
    /// PostgreSQL failed.
    #[error("{}", store_cause(.0))]
    Postgres(#[from] StoreError),
    /// The bucket or the folder of the blobs failed.
    #[error("{}", blob_cause(.0))]
    Blobs(#[from] BlobError),
    /// The data folder failed.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The key cannot be read or created.
    #[error(transparent)]
    Key(#[from] KeyFileError),
}

/// Omits the prefix of backend errors, which adds nothing for a local operator.
fn store_cause(error: &StoreError) -> String {
    if let StoreError::Backend(cause) = error { cause.to_string() } else { error.to_string() }
}

fn blob_cause(error: &BlobError) -> String {
    let BlobError::Io(cause) = error else { return error.to_string() };
    advice::describe(cause).to_string()
}
