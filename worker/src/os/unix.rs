//! File permissions and path encoding on Unix, where a path is an arbitrary byte string.

use std::ffi::OsStr;
use std::fs::{File, Metadata};
use std::io;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown};
use std::path::{Path, PathBuf};

use bytes::Bytes;

/// The text that `doctor` prints after the path of a private file or folder.
pub(crate) const PRIVATE_DETAIL: &str = "is accessible only to its owner";

/// Returns the permission bits if other users have any access, and `None` if the file is private.
pub(crate) fn exposed_mode(metadata: &Metadata) -> Option<u32> {
    let mode = metadata.permissions().mode() & 0o777;
    (mode & 0o077 != 0).then_some(mode)
}

/// Makes a new file belong to the owner of `folder`. Only root can, and only root needs to.
pub(crate) fn give_to_owner_of(folder: &Path, file: &File) {
    drop(folder.metadata().and_then(|it| fchown(file, Some(it.uid()), Some(it.gid()))));
}

/// Accepts every path, because any Unix path can be sent to a slot.
pub(crate) fn check_name(_path: &Path) -> io::Result<()> {
    Ok(())
}

/// Encodes a path for a message to or from a slot.
pub(crate) fn encode_path(path: &Path) -> Bytes {
    Bytes::copy_from_slice(path.as_os_str().as_bytes())
}

/// The inverse of [`encode_path`].
pub(crate) fn decode_path(bytes: &[u8]) -> PathBuf {
    OsStr::from_bytes(bytes).into()
}
