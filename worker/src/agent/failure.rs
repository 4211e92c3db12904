//! Maps local errors to the failure kinds that the state machine distinguishes.

use std::io::ErrorKind;

use manyhands_core::worker::protocol::{Failure, FailureKind};
use manyhands_sandbox::internal::OVER_DISK_LIMIT;
use manyhands_sandbox::{HostError, HostErrorKind};

use super::job::JobError;
use super::run_spec::RunSpecError;
use super::source::FetchError;
use crate::cache::{CacheError, DownloadError, UploadError};
use crate::slots::native::StoreError;

pub(super) fn from_cache(error: &CacheError) -> Failure {
    Failure::new(cache_kind(error), error)
}

pub(super) fn from_job(error: &JobError) -> Failure {
    let kind = match error {
        JobError::Blob(error) => download_kind(error),
        JobError::Cache(error) => cache_kind(error),
        JobError::Memory(_) => FailureKind::Declined,
        JobError::Image(StoreError::Full) => FailureKind::CacheFull,
        JobError::Image(StoreError::Io(error)) if error.kind() == ErrorKind::StorageFull => {
            FailureKind::DiskFull
        }
        JobError::Image(StoreError::Invalid(_)) => FailureKind::Program,
        JobError::Module(_) | JobError::Profile { .. } | JobError::Kind { .. } => {
            FailureKind::Program
        }
        _ if error.to_string().contains(OVER_DISK_LIMIT) => FailureKind::Declined,
        _ => FailureKind::Host,
    };
    Failure::new(kind, error)
}

pub(super) fn from_fetch(error: &FetchError) -> Failure {
    match error {
        FetchError::Blob(download) => Failure::new(download_kind(download), error),
        FetchError::NoSuchUnit(_) | FetchError::List(_) => Failure::new(FailureKind::Host, error),
        FetchError::Memory(_) => Failure::new(FailureKind::Declined, error),
        FetchError::Outdated => Failure::new(FailureKind::Outdated, error), // inputs withdrawn
        FetchError::Unreachable => Failure::new(FailureKind::Transient, error),
    }
}

pub(super) fn from_spec(error: &RunSpecError) -> Failure {
    let is_declined = matches!(error, RunSpecError::Memory(_));
    Failure::new(if is_declined { FailureKind::Declined } else { FailureKind::Host }, error)
}

pub(super) fn from_run(error: &HostError) -> Failure {
    let kind = match error.kind {
        _ if error.message.contains(OVER_DISK_LIMIT) => FailureKind::Declined,
        HostErrorKind::Module | HostErrorKind::Input => FailureKind::CacheCorrupt,
        HostErrorKind::Disk => FailureKind::DiskFull,
        HostErrorKind::Checkpoint => FailureKind::BadCheckpoint,
        HostErrorKind::Memory | HostErrorKind::Engine | HostErrorKind::Slot => FailureKind::Host,
    };
    Failure::new(kind, error)
}

pub(super) fn from_output(error: &CacheError) -> Failure {
    let kind = match error {
        CacheError::DiskFull(_) => FailureKind::DiskFull,
        CacheError::OverDisk(_) => FailureKind::Declined,
        _ => FailureKind::Host,
    };
    Failure { kind, message: format!("cannot store an output: {error}") }
}

pub(super) fn from_upload(error: &UploadError) -> Failure {
    let kind = match error {
        UploadError::Interrupted | UploadError::Postponed(_) | UploadError::Waits => {
            FailureKind::Transient
        }
        UploadError::OverTraffic { .. } => FailureKind::Declined,
        UploadError::Refused(_) | UploadError::Unreadable(_) => FailureKind::CacheCorrupt,
    };
    Failure { kind, message: format!("cannot upload an output: {error}") }
}

fn download_kind(error: &DownloadError) -> FailureKind {
    match error {
        DownloadError::Cache(error) => cache_kind(error),
        error if error.is_transient() => FailureKind::Transient,
        _ => FailureKind::Host,
    }
}

fn cache_kind(error: &CacheError) -> FailureKind {
    match error {
        CacheError::Full { .. } | CacheError::OverDisk(_) => FailureKind::CacheFull,
        CacheError::DiskFull(_) => FailureKind::DiskFull,
        CacheError::Io { .. } => FailureKind::CacheCorrupt,
        CacheError::TooSmall { .. } | CacheError::OverTraffic { .. } => FailureKind::Declined,
        CacheError::Postponed => FailureKind::Transient,
    }
}
