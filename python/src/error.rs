//! Maps the client library's errors to Python exceptions.

use std::error::Error as _;

use manyhands::download::DownloadError;
use manyhands::fetch::FetchError;
use manyhands::following::FollowError;
use manyhands::job_file::JobFileError;
use manyhands::profile::ProfileError;
use manyhands::submission::SubmitError;
use manyhands::upload::UploadError;
use pyo3::PyErr;
use pyo3::exceptions::{
    PyConnectionError, PyLookupError, PyOSError, PyPermissionError, PyRuntimeError, PyValueError,
};
use tonic::{Code, Status};

/// A Python exception. Transient failures become a `ConnectionError`, which the package retries.
pub(crate) struct Error(PyErr);

impl From<Error> for PyErr {
    fn from(error: Error) -> Self {
        error.0
    }
}

impl From<Status> for Error {
    fn from(status: Status) -> Self {
        let message = status.message().to_owned();
        Self(match status.code() {
            Code::Unavailable
            | Code::ResourceExhausted
            | Code::Cancelled
            | Code::DeadlineExceeded => PyConnectionError::new_err(message),
            // Transport errors have a source; statuses sent by the coordinator do not.
            _ if status.source().is_some() => PyConnectionError::new_err(message),
            Code::InvalidArgument | Code::FailedPrecondition => PyValueError::new_err(message),
            Code::NotFound => PyLookupError::new_err(message),
            Code::PermissionDenied | Code::Unauthenticated => PyPermissionError::new_err(message),
            _ => PyRuntimeError::new_err(message),
        })
    }
}

impl From<ProfileError> for Error {
    fn from(error: ProfileError) -> Self {
        Self(match error {
            ProfileError::NotJoined => PyLookupError::new_err(error.to_string()),
            _ => PyOSError::new_err(error.to_string()),
        })
    }
}

impl From<FollowError> for Error {
    fn from(error: FollowError) -> Self {
        match error {
            FollowError::Profile(error) => error.into(),
            FollowError::Link(error) => Self(PyConnectionError::new_err(error.to_string())),
        }
    }
}

impl From<JobFileError> for Error {
    fn from(error: JobFileError) -> Self {
        Self(PyValueError::new_err(error.to_string()))
    }
}

impl From<SubmitError> for Error {
    fn from(error: SubmitError) -> Self {
        match error {
            SubmitError::Refused(status) | SubmitError::Upload(UploadError::Refused(status)) => {
                status.into()
            }
            SubmitError::Lost(_) => Self(PyConnectionError::new_err(error.to_string())),
            SubmitError::Upload(error) => Self(PyOSError::new_err(error.to_string())),
        }
    }
}

impl From<FetchError> for Error {
    fn from(error: FetchError) -> Self {
        match error {
            FetchError::Refused(status) | FetchError::Download(DownloadError::Refused(status)) => {
                status.into()
            }
            error => Self(PyRuntimeError::new_err(error.to_string())),
        }
    }
}

impl From<PyErr> for Error {
    fn from(error: PyErr) -> Self {
        Self(error)
    }
}
