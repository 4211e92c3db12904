//! Reads and writes checkpoint files.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use manyhands_os::disk;

use super::format::{self, Header};
use super::frame::{self, StateReader, StateWriter};
use super::{CheckpointError, Checkpointed, Identity};

const FILE_NAME: &str = "checkpoint";

/// Atomically replaces the checkpoint in `folder` with the state that `encode` produces, and syncs
/// it to disk.
pub(crate) fn write(
    folder: &Path,
    identity: &Identity,
    step: u64,
    encode: impl FnOnce(&mut StateWriter<'_>) -> io::Result<()>,
) -> Result<Checkpointed, CheckpointError> {
    let path = folder.join(FILE_NAME);
    let temporary = folder.join("checkpoint.new");
    let result = File::create(&temporary).and_then(|mut file| {
        let Header { state_hash, .. } = frame::write(&mut file, identity, step, encode)?;
        file.sync_all()?;
        drop(file);
        let size_bytes = fs::metadata(&temporary)?.len();
        disk::rename(&temporary, &path)?;
        disk::sync_folder(folder)?;
        Ok(Checkpointed { path: path.clone(), step, state_hash, size_bytes })
    });
    result.map_err(|error| CheckpointError::File { path, error })
}

/// Reads the header of the checkpoint at `path`. The state is verified only when a run resumes.
pub fn inspect(path: &Path) -> Result<Checkpointed, CheckpointError> {
    let unreadable = |error| CheckpointError::File { path: path.to_owned(), error };
    let mut file = File::open(path).map_err(unreadable)?;
    let Header { step, state_hash, .. } = format::read_header(&mut file)?;
    let size_bytes = file.metadata().map_err(unreadable)?.len();
    Ok(Checkpointed { path: path.to_owned(), step, state_hash, size_bytes })
}

/// Calls [`frame::read`] on the checkpoint at `path`.
pub(crate) fn read(
    path: &Path,
    identity: &Identity,
    decode: impl FnOnce(&mut StateReader<'_>) -> io::Result<u64>,
) -> Result<u64, CheckpointError> {
    let unreadable = |error| CheckpointError::File { path: path.to_owned(), error };
    frame::read(File::open(path).map_err(unreadable)?, identity, decode)
}
