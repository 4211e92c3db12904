//! The format of an image, which `tar --zstd` can list.
//!
//! It starts with a skippable zstd frame that holds the disk space which it needs when unpacked. A
//! compressed GNU tar archive follows. Its entries are folders, files, symbolic links, and hard
//! links to earlier files, sorted by path. They have no owners, and one modification time.

use std::io::{self, Read};

/// The most disk space that an unpacked image may need.
pub const UNPACKED_BYTES_MAX: u64 = 64 << 30;

/// The longest path, as on Linux.
pub(crate) const PATH_BYTES_MAX: u64 = 4_096;

/// The modification time of every file, in seconds since 1970. Zip files need one after 1980.
pub(crate) const MODIFIED: u32 = 1_000_000_000;

/// The start of the skippable frame: its magic number and its length.
pub(crate) const MAGIC: [u8; 8] = [0x50, 0x2A, 0x4D, 0x18, 8, 0, 0, 0];

const BLOCK_BYTES: u64 = 4_096;

/// The paths that a host provides. No image has anything at or below them.
const RESERVED: [&str; 15] = [
    ".manyhands",
    "dev",
    "etc/group",
    "etc/hostname",
    "etc/hosts",
    // It would load the image's code into the process that sets up the isolation.
    "etc/ld.so.preload",
    "etc/nsswitch.conf",
    "etc/passwd",
    "in",
    "out",
    "proc",
    "scratch",
    "sys",
    "tmp",
    "var/tmp",
];

/// The folders that hold reserved paths. They exist in every unpacked image.
pub const HOST_FOLDERS: [&str; 2] = ["etc", "var"];

pub(crate) fn is_reserved(path: &[u8]) -> bool {
    let is_below = |name: &&str| {
        path.strip_prefix(name.as_bytes()).is_some_and(|rest| matches!(rest, [] | [b'/', ..]))
    };
    RESERVED.iter().any(is_below)
}

/// The disk space that is charged for an entry with this much content.
pub(crate) fn disk_bytes(size_bytes: u64) -> u64 {
    size_bytes.div_ceil(BLOCK_BYTES).max(1).saturating_mul(BLOCK_BYTES)
}

/// Reads the start of an image, and returns the disk space that it needs when unpacked.
///
/// # Errors
/// If it is not an image, or exceeds [`UNPACKED_BYTES_MAX`].
pub fn unpacked_bytes(image: &mut impl Read) -> io::Result<u64> {
    let (mut magic, mut size) = ([0; 8], [0; 8]);
    image.read_exact(&mut magic).and_then(|()| image.read_exact(&mut size))?;
    match u64::from_le_bytes(size) {
        _ if magic != MAGIC => Err(invalid("it is not an image")),
        bytes @ ..=UNPACKED_BYTES_MAX => Ok(bytes),
        _ => Err(invalid("it needs more than 64 GiB")),
    }
}

pub(crate) fn invalid(problem: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, problem)
}
