//! The names of files in a blob folder.

use std::path::{Path, PathBuf};

use manyhands_core::base::digest::Digest;

/// The name of the record that says which database owns the blobs.
pub(super) const OWNER: &str = "owner";

/// A folder with blobs at `ab/cdef…`, and unfinished uploads in `incoming`.
#[derive(Debug)]
pub(super) struct Files(pub(super) PathBuf);

impl Files {
    pub(super) fn path(&self, digest: &Digest) -> PathBuf {
        self.0.join(relative_path(digest))
    }

    /// The hash tree that proves a blob's pieces.
    pub(super) fn outboard(&self, digest: &Digest) -> PathBuf {
        self.path(digest).with_extension("bao")
    }

    pub(super) fn incoming(&self) -> PathBuf {
        self.0.join("incoming")
    }

    /// The folder of the uploads that can be resumed.
    pub(super) fn partial(&self) -> PathBuf {
        self.0.join("partial")
    }
}

/// A blob's path relative to the store's folder.
pub(crate) fn relative_path(digest: &Digest) -> PathBuf {
    let name = digest.to_string();
    Path::new(&name[..2]).join(&name[2..])
}
