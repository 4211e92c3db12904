//! Maps the worker library's errors to exit codes: bad input, or an ordinary failure.

use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_worker::consent::ConsentError;
use manyhands_worker::internal::{ConsentFolderError, CorruptConsentFile, ListError};
use manyhands_worker::personal_data::DataError;

pub(crate) fn consent(error: ConsentError) -> Failure {
    match error {
        // The consent file is corrupt.
        CorruptConsentFile { .. } => Failure::bad_input(error),
        ConsentError::Io { .. } | ConsentFolderError(_) => Failure::failed(error),
    }
}

pub(crate) fn data(error: DataError) -> Failure {
    match error {
        // The folder has no worker data, or belongs to a coordinator.
        DataError::Nothing(_) | DataError::Shared(_) => Failure::bad_input(error),
        DataError::Consent(error) => consent(error),
        DataError::Worker(_) | DataError::Io { .. } => Failure::failed(error),
    }
}

pub(crate) fn list(error: ListError) -> Failure {
    match error {
        ListError::Consent(error) => consent(error),
        ListError::Io(..) => Failure::failed(error),
        // The message may have the names that projects gave themselves.
        _ => Failure::bad_input(plain(&error.to_string())),
    }
}
