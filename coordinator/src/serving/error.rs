//! The error type for starting and running a coordinator.

use std::io;
use std::net::SocketAddr;

use manyhands_net::link::{AddressError, NotLoopback};
use manyhands_os::advice;
use manyhands_proto::identity::KeyFileError;
use manyhands_site::SiteError;
use manyhands_store::{OpenError, TransactionError};

use crate::engine::OpenEngineError;
use crate::storage::StorageError;
use crate::storage::blobs::BlobError;
use crate::storage::folder::FolderError;
use crate::storage::project::ProjectError;

/// Why a coordinator failed to start, or stopped with an error.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The data folder is in use, or cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The key cannot be read or created.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The coordinator record cannot be used.
    #[error(transparent)]
    Project(#[from] ProjectError),
    /// The database cannot be used.
    #[error(transparent)]
    Database(#[from] OpenError),
    /// PostgreSQL or the bucket cannot be used, or does not fit the data folder.
    #[error(transparent)]
    Storage(StorageError),
    /// The blob store cannot be used.
    #[error(transparent)]
    Blobs(#[from] BlobError),
    /// The engine cannot start.
    #[error(transparent)]
    Desk(#[from] OpenEngineError),
    /// The system's random number generator failed.
    #[error("cannot get random bytes from the system: {0}")]
    Entropy(#[from] getrandom::Error),
    /// The address cannot be listened on.
    #[error("cannot listen on {address}: {}", advice::listen(source))]
    Listen {
        /// The configured address.
        address: SocketAddr,
        /// The I/O error.
        source: io::Error,
    },
    /// `plain` is set for an address other than loopback.
    #[error(transparent)]
    Plain(#[from] NotLoopback),
    /// The `public` setting is not a valid address.
    #[error("invalid `public` in the configuration: {0}")]
    Public(#[from] AddressError),
    /// The `advertise` setting is not a valid address.
    #[error("invalid `advertise` in the configuration: {0}")]
    Advertise(AddressError),
    /// TLS cannot be configured.
    #[error("cannot set up TLS: {0}")]
    Tls(String),
    /// The service descriptors for gRPC reflection are invalid.
    #[error("cannot set up gRPC reflection: {0}")]
    Reflection(#[from] tonic_reflection::server::Error),
    /// The gRPC server stopped unexpectedly.
    #[error("the server stopped: {0}")]
    Serve(#[from] tonic::transport::Error),
    /// The engine stopped unexpectedly.
    #[error("the scheduler stopped unexpectedly: check the log, then restart the coordinator")]
    Engine,
    /// The website cannot start.
    #[error(transparent)]
    Site(#[from] SiteError),
    /// The database was not closed cleanly. All acknowledged data is safe.
    #[error("the database was not closed cleanly: {0}")]
    Close(#[from] TransactionError),
}

impl From<StorageError> for RunError {
    fn from(error: StorageError) -> Self {
        match error {
            StorageError::Folder(error) => Self::Folder(error),
            StorageError::Key(error) => Self::Key(error),
            other => Self::Storage(other),
        }
    }
}
