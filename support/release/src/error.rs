//! Why a release or one of its files cannot be used.

use std::io;
use std::path::{Path, PathBuf};

use manyhands_os::advice;

use crate::version::Version;

/// An invalid or unavailable release. A `location` or `address` is as a source shows it.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum ReleaseError {
    #[error("invalid minisign public key: expected 56 characters, starting with RW")]
    Key,
    #[error("{location} has no release: SHA256SUMS is missing{}", url_hint(location))]
    NoList { location: String },
    #[error("{location} has no release: its SHA256SUMS names no file of Manyhands")]
    NoVersion { location: String },
    #[error("refusing the release in {location}: it is not signed with the release key")]
    Unsigned { location: String },
    #[error("{location} has version {found}, but this program needs {wanted}")]
    OtherVersion { location: String, found: Version, wanted: Version },
    #[error("the release in {location} has none of the files that it lists")]
    Empty { location: String },
    #[error("the grid has another build of {version}; to delete that, pass --replace")]
    OtherBuild { version: Version },
    #[error("the release in {location} has no {name}")]
    Absent { location: String, name: String },
    #[error("cannot read {address}: {}", advice::file(source))]
    Read { address: String, source: io::Error },
    #[error("refusing {address}: it is truncated or altered, as its SHA-256 is not the listed one")]
    Corrupt { address: String },
    #[error("cannot write {}: {}", path.display(), advice::file(source))]
    Write { path: PathBuf, source: io::Error },
}

fn url_hint(location: &str) -> &'static str {
    let is_site = location.split_once("://").is_some_and(|(_, rest)| !rest.contains('/'));
    if is_site { "; a grid's releases are at /releases" } else { "" }
}

impl ReleaseError {
    /// Converts the errors of writing to `path`.
    pub fn writing(path: &Path) -> impl Fn(io::Error) -> Self {
        |source| Self::Write { path: path.to_owned(), source }
    }
}
