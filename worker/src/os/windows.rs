//! File permissions and path encoding on Windows, where paths are sent to slots as UTF-8.
//!
//! Files inherit their folder's access list. By default the data folder is inside the user profile,
//! which only that user, the system and administrators can access.

use std::fs::{File, Metadata};
use std::io;
use std::path::{Path, PathBuf};

use bytes::Bytes;

/// The text that `doctor` prints after the path of a private file or folder.
pub(crate) const PRIVATE_DETAIL: &str =
    "was not checked for access by other users; it is private if it is in your user profile";

/// Always returns `None`, because access lists are not inspected.
pub(crate) fn exposed_mode(_metadata: &Metadata) -> Option<u32> {
    None
}

/// Does nothing, because a new file inherits its folder's access list.
pub(crate) fn give_to_owner_of(_folder: &Path, _file: &File) {}

/// Rejects a path that is not valid Unicode, because it cannot be sent to a slot.
pub(crate) fn check_name(path: &Path) -> io::Result<()> {
    let error = || io::Error::new(io::ErrorKind::InvalidFilename, "the path is not valid Unicode");
    path.to_str().map(drop).ok_or_else(error)
}

/// Encodes a path for a slot message. Only paths that [`check_name`] rejects lose information.
pub(crate) fn encode_path(path: &Path) -> Bytes {
    Bytes::copy_from_slice(path.to_string_lossy().as_bytes())
}

/// The inverse of [`encode_path`].
pub(crate) fn decode_path(bytes: &[u8]) -> PathBuf {
    String::from_utf8_lossy(bytes).into_owned().into()
}
