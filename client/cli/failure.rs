//! Converts library errors into a [`Failure`], which adds an exit code and a hint. The orphan rule
//! forbids `From` implementations here, so each error type has a function for `map_err`.

use std::fmt::Display;

use manyhands::fetch::FetchError;
use manyhands::following::FollowError;
use manyhands::internal::{ExportTargetInUse, FolderInUse};
use manyhands::ledger::ExportError;
use manyhands::local_run::LocalRunError;
use manyhands::profile::ProfileError;
use manyhands::receipt::ReceiptError;
use manyhands::submission::SubmitError;
use manyhands::upload::UploadError;
use manyhands_console::failure::Failure;
use manyhands_coordinator::StorageError;
use manyhands_coordinator::backup::BackupError;
use manyhands_coordinator::blobs::BlobError;
use manyhands_coordinator::internal::{BackupOfOtherGrid, InvalidSource, TargetNotEmpty};
use manyhands_coordinator::migrate::MigrateError;
use manyhands_coordinator::reconcile::ReconcileError;

pub(crate) fn invalid_response(error: impl Display) -> Failure {
    Failure::failed(format!("invalid response from the coordinator: {error}"))
}

pub(crate) fn local_run(error: LocalRunError) -> Failure {
    match error {
        LocalRunError::NoSuchUnit { .. } => Failure::bad_input(error),
        _ => Failure::failed(error),
    }
}

pub(crate) fn migrate(error: MigrateError) -> Failure {
    match error {
        MigrateError::NoGrid(_)
        | MigrateError::Nothing // already migrated
        | MigrateError::OtherBucket(_)
        | MigrateError::Occupied(_) => Failure::bad_input(error),
        MigrateError::Storage(error) => storage(&error),
        _ => Failure::failed(error),
    }
}

pub(crate) fn reconcile(error: ReconcileError) -> Failure {
    match error {
        ReconcileError::Storage(error) => storage(&error),
        ReconcileError::UnknownInputs => Failure::failed(error),
        ReconcileError::Local | ReconcileError::OtherBucket(_) => Failure::bad_input(error),
    }
}

pub(crate) fn backup(error: BackupError) -> Failure {
    match error {
        InvalidSource { .. }
        | TargetNotEmpty(_)
        | BackupOfOtherGrid(_)
        | BackupError::Live(_)
        | BackupError::Overlap(..)
        | BackupError::Ahead { .. } // the backup has more data than the source
        | BackupError::Linked(_) // the target contains a symlink
        | BackupError::Postgres(_)
        | BackupError::Newer(_) => Failure::bad_input(error),
        BackupError::Storage(error) => storage(&error),
        _ => Failure::failed(error),
    }
}

pub(crate) fn fetch(error: FetchError) -> Failure {
    match error {
        FetchError::Refused(status) => status.into(),
        FolderInUse(_) => Failure::bad_input(error).hint("choose another folder with --to"),
        FetchError::Incomplete(_) => Failure::failed(error)
            .hint("the grid will restore or recompute these files; fetch again later"),
        _ => Failure::failed(error)
            .hint("downloaded files are kept; run the same command again to get the rest"),
    }
}

pub(crate) fn export(error: ExportError) -> Failure {
    match error {
        ExportError::Refused(status) => status.into(),
        ExportTargetInUse(_) => Failure::bad_input(error),
        _ => Failure::failed(error),
    }
}

pub(crate) fn receipt(error: ReceiptError) -> Failure {
    match error {
        ReceiptError::Refused(status) => status.into(),
        _ => Failure::failed(error),
    }
}

pub(crate) fn submit(error: SubmitError) -> Failure {
    match error {
        SubmitError::Refused(status) | SubmitError::Upload(UploadError::Refused(status)) => {
            status.into()
        }
        SubmitError::Upload(_) | SubmitError::Lost(_) => Failure::failed(error),
    }
}

pub(crate) fn profile(error: ProfileError) -> Failure {
    match error {
        ProfileError::NotJoined | ProfileError::NoHome => Failure::bad_input(error),
        _ => Failure::failed(error),
    }
}

pub(crate) fn follow(error: FollowError) -> Failure {
    match error {
        FollowError::Profile(error) => profile(error),
        FollowError::Link(error) => error.into(),
    }
}

/// Only for commands that have `--take-over`, which the hint mentions.
fn storage(error: &StorageError) -> Failure {
    match error {
        StorageError::Blobs(BlobError::NotOwner(_)) => Failure::failed(error).hint(
            "if the grid that owns the bucket is permanently gone, add --take-over. To test a copy \
             of the grid, use another prefix in --blobs",
        ),
        StorageError::Occupied(_) => Failure::bad_input(error),
        _ => Failure::failed(error),
    }
}
