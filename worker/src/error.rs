//! The worker's top-level error.

use std::io;
use std::path::PathBuf;

use manyhands_os::advice;
use manyhands_proto::identity::KeyFileError;

use crate::cache::CacheError;
use crate::data_folder::DataFolderError;
use crate::link::SessionError;
use crate::slots::SlotError;
use crate::spool::{SpoolError, SpoolStopped};

/// An error that stops a worker.
#[derive(Debug, thiserror::Error)]
pub enum WorkerError {
    /// The data folder is unusable.
    #[error(transparent)]
    Home(#[from] DataFolderError),
    /// The host's key file cannot be read or created.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The blob cache failed.
    #[error(transparent)]
    Cache(#[from] CacheError),
    /// The spool failed.
    #[error(transparent)]
    Spool(#[from] SpoolError),
    /// The spool's writer thread exited early.
    #[error(transparent)]
    SpoolStopped(#[from] SpoolStopped),
    /// Slot processes cannot be started.
    #[error(transparent)]
    Slot(#[from] SlotError),
    /// A slot's folder cannot be created.
    #[error("cannot create the folder {}: {}", path.display(), advice::file(source))]
    Folder {
        /// The folder.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The data folder holds leases and reports for a different coordinator.
    #[error(
        "a project's folder belongs to coordinator {theirs}, but the invite is for {ours}: use a \
         different data folder"
    )]
    OtherCoordinator {
        /// The coordinator that the data folder belongs to.
        theirs: String,
        /// The coordinator that the invite names.
        ours: String,
    },
    /// The list of projects is unusable.
    #[error("{0}")]
    Projects(String),
    /// Another machine uses a copy of this data folder. Holds the project's index in the settings.
    #[error("another machine is using a copy of this data folder, so this worker needs a new key")]
    Copied(usize),
    /// A worker with `until_idle` timed out without ever reaching its coordinator.
    #[error("the coordinator was never reached: check the invite and the network")]
    NeverMet,
    /// The coordinator refuses to enrol this host.
    #[error("cannot join the project: {0}")]
    Refused(Box<SessionError>),
}
