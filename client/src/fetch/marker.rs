//! Marks a results folder with its job, so that one job cannot overwrite another's outputs, and
//! locks it against a second fetch.

use std::fs::{self, File, TryLockError};
use std::io::ErrorKind::{NotADirectory, NotFound};
use std::io::{self, Read as _};
use std::path::Path;

use manyhands_core::job::manifest::Manifest;
use manyhands_proto::convert::encode_manifest;

use super::FetchError;
use crate::internal::FolderInUse;

/// Contains the job's manifest digest. Folders written by earlier releases have no marker.
pub(super) const JOB_FILE: &str = ".manyhands-job";

/// In the folder of a stage: contains the name of its workflow.
pub(super) const WORKFLOW_FILE: &str = ".manyhands-workflow";

/// Upper bound on the size of a marker file.
const BYTES_MAX: u64 = 1_024;

/// The text of a marker, if the folder has it.
pub(super) fn read(dir: &Path, name: &str) -> Result<Option<String>, FetchError> {
    let path = dir.join(name);
    let mut text = String::new();
    match File::open(&path).and_then(|file| file.take(BYTES_MAX).read_to_string(&mut text)) {
        Ok(_) => Ok(Some(text.trim().to_owned())),
        Err(error) if matches!(error.kind(), NotFound | NotADirectory) => Ok(None),
        Err(error) => Err(FetchError::Index { path, error }),
    }
}

/// Creates `dir`, and writes a marker.
pub(super) fn write(dir: &Path, name: &str, text: &str) -> Result<(), FetchError> {
    let path = dir.join(name);
    let result = fs::create_dir_all(dir).and_then(|()| fs::write(&path, format!("{text}\n")));
    result.map_err(|error| FetchError::Index { path, error })
}

/// Creates and marks `dir`, or checks that its existing marker belongs to this job. Then locks it.
pub(super) fn claim(dir: &Path, manifest: &Manifest) -> Result<Lock, FetchError> {
    let digest = encode_manifest(manifest)?.1.to_string();
    match read(dir, JOB_FILE)? {
        Some(marker) if marker == digest => {}
        Some(_) => return Err(FolderInUse(dir.to_owned())),
        None => write(dir, JOB_FILE, &digest)?,
    }
    Lock::new(dir, File::options().write(true).open(dir.join(JOB_FILE)))
}

/// Keeps other fetches out of a folder, where the file system has locks.
#[derive(Debug)]
pub(super) struct Lock(Option<File>);

impl Lock {
    pub(super) fn new(dir: &Path, file: io::Result<File>) -> Result<Self, FetchError> {
        let file = file.ok();
        if matches!(file.as_ref().map(File::try_lock), Some(Err(TryLockError::WouldBlock))) {
            let error = io::Error::other("another fetch is writing to this folder; wait for it");
            return Err(FetchError::Index { path: dir.to_owned(), error });
        }
        Ok(Self(file))
    }
}

impl Drop for Lock {
    /// A child process may have inherited the file.
    fn drop(&mut self) {
        drop(self.0.as_ref().map(File::unlock));
    }
}
