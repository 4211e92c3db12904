//! Reads and writes checkpoint files.

use std::fs::File;
use std::io;
use std::path::Path;

use super::format::{self, Header};
use super::frame::{self, StateReader, StateWriter};
use super::{CheckpointError, Checkpointed, Identity};
use crate::disk_space::GatedWriter;
use crate::file_access::{FileAccess, file_size};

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
    let result = FileAccess::Create.open(&temporary).and_then(|mut file| {
        let Header { state_hash, .. } =
            frame::write(&mut GatedWriter::new(&mut file), identity, step, encode)?;
        file.sync_all()?;
        drop(file);
        let size_bytes = file_size(&FileAccess::Commit.open(&temporary)?)?;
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
    frame::read(FileAccess::Read.open(path).map_err(unreadable)?, identity, decode)
}
