//! Whose outputs a folder has, so that no job takes the place of another one.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::Path;

use manyhands_core::job::manifest::Manifest;
use manyhands_proto::convert::encode_manifest;

use super::FetchError;

/// Names the job by its manifest's digest. Folders that earlier releases filled have none.
const FILE: &str = ".manyhands-job";

/// No such file is longer.
const BYTES_MAX: u64 = 256;

/// Makes `dir` the job's, when missing with its parents.
pub(super) fn claim(dir: &Path, manifest: &Manifest) -> Result<(), FetchError> {
    let (_, digest) = encode_manifest(manifest)?;
    let (path, digest) = (dir.join(FILE), digest.to_string());
    let failed = |error| FetchError::Index { path: path.clone(), error };
    match File::open(&path) {
        Ok(file) => {
            let mut owner = String::new();
            file.take(BYTES_MAX).read_to_string(&mut owner).map_err(failed)?;
            if owner.trim() == digest { Ok(()) } else { Err(FetchError::Taken(dir.to_owned())) }
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            fs::create_dir_all(dir).map_err(failed)?;
            fs::write(&path, digest + "\n").map_err(failed)
        }
        Err(error) => Err(failed(error)),
    }
}
