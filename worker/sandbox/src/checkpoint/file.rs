//! Checkpoints as files.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use manyhands_os::disk;

use super::format::{self, Header};
use super::frame::{self, StateWriter};
use super::{CheckpointError, Checkpointed, Identity, state};
use crate::instance::Running;
use crate::program::Program;

/// Name of a checkpoint within its folder.
const FILE_NAME: &str = "checkpoint";

/// Writes the state after `step` steps to the checkpoint in `folder`, in place of the one before. The
/// file appears whole or not at all, and is on disk when this returns.
pub(crate) fn write(
    folder: &Path,
    identity: &Identity,
    program: &Program,
    running: &mut Running,
    step: u64,
) -> Result<Checkpointed, CheckpointError> {
    put(folder, identity, step, |to| state::encode(to, program, running, step))
}

pub(super) fn put(
    folder: &Path,
    identity: &Identity,
    step: u64,
    encode: impl FnOnce(&mut StateWriter<'_>) -> io::Result<()>,
) -> Result<Checkpointed, CheckpointError> {
    let path = folder.join(FILE_NAME);
    let temporary = folder.join("checkpoint.new");
    let written = write_file(&temporary, identity, step, encode).and_then(|header| {
        let size_bytes = fs::metadata(&temporary)?.len();
        disk::rename(&temporary, &path)?;
        disk::sync_folder(folder)?;
        Ok((header.state_hash, size_bytes))
    });
    let (state_hash, size_bytes) =
        written.map_err(|error| CheckpointError::File { path: path.clone(), error })?;
    Ok(Checkpointed { path, step, state_hash, size_bytes })
}

fn write_file(
    path: &Path,
    identity: &Identity,
    step: u64,
    encode: impl FnOnce(&mut StateWriter<'_>) -> io::Result<()>,
) -> io::Result<Header> {
    let mut file = File::create(path)?;
    let header = frame::write(&mut file, identity, step, encode)?;
    file.sync_all()?;
    Ok(header)
}

/// The state hash after `step` steps, without writing anything; `None` only if the state breaks our own
/// rules, since the hash itself takes everything.
pub(crate) fn state_hash(program: &Program, running: &mut Running, step: u64) -> Option<[u8; 32]> {
    frame::hash(|to| state::encode(to, program, running, step))
}

/// What the checkpoint at `path` says of itself. Its state is not read: that is checked when a run is
/// resumed from it.
pub fn inspect(path: &Path) -> Result<Checkpointed, CheckpointError> {
    let unreadable = |error| CheckpointError::File { path: path.to_owned(), error };
    let mut file = File::open(path).map_err(unreadable)?;
    let Header { step, state_hash, .. } = format::read_header(&mut file)?;
    let size_bytes = file.metadata().map_err(unreadable)?.len();
    Ok(Checkpointed { path: path.to_owned(), step, state_hash, size_bytes })
}

/// Puts the state at `path` into a fresh instance and returns the steps already done. After an error
/// the instance is in no defined state and must not be called.
pub(crate) fn resume(
    path: &Path,
    identity: &Identity,
    program: &Program,
    running: &mut Running,
) -> Result<u64, CheckpointError> {
    let unreadable = |error| CheckpointError::File { path: path.to_owned(), error };
    let mut file = File::open(path).map_err(unreadable)?;
    frame::read(&mut file, identity, |from| state::decode(from, program, running))
}
