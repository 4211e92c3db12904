//! Marks a results folder with its job, so that one job cannot overwrite another's outputs.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;

use manyhands_core::job::manifest::Manifest;
use manyhands_proto::convert::encode_manifest;

use super::FetchError;

/// Contains the job's manifest digest. Folders written by earlier releases have no marker.
const MARKER_FILE: &str = ".manyhands-job";

/// Upper bound on the size of a marker file.
const BYTES_MAX: u64 = 256;

/// Creates and marks `dir`, or checks that its existing marker belongs to this job.
pub(super) fn claim(dir: &Path, manifest: &Manifest) -> Result<(), FetchError> {
    let (_, digest) = encode_manifest(manifest)?;
    let (path, digest) = (dir.join(MARKER_FILE), digest.to_string());
    let io_error = |error| FetchError::Index { path: path.clone(), error };
    match File::open(&path) {
        Ok(file) => {
            let mut marker = String::new();
            file.take(BYTES_MAX).read_to_string(&mut marker).map_err(io_error)?;
            // `Taken`: the folder contains the outputs of another job.
            if marker.trim() == digest { Ok(()) } else { Err(FetchError::Taken(dir.to_owned())) }
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            fs::create_dir_all(dir).map_err(io_error)?;
            fs::write(&path, digest + "\n").map_err(io_error)
        }
        Err(error) => Err(io_error(error)),
    }
}
