//! A file that holds disk space back. If another program fills the disk, removing it lets the
//! coordinator start, and record the deletion of a job.

use std::fs::{self, File};
use std::io;
use std::path::Path;

use fs4::FileExt as _;

const NAME: &str = "spare-space";
const BYTES: u64 = 4 << 20;

/// Creates the file in a data folder, unless it exists or space is short. Blocks.
pub(crate) fn reserve(data: &Path) -> io::Result<()> {
    let path = data.join(NAME);
    if path.exists() || fs4::available_space(data)? < 4 * BYTES {
        return Ok(());
    }
    File::create(path)?.allocate(BYTES)
}

/// Removes the file if the disk is full. Blocks.
pub(crate) fn release_if_full(data: &Path) {
    if fs4::available_space(data).is_ok_and(|free| free < BYTES / 4) {
        // Without the file, the next write reports the full disk.
        drop(fs::remove_file(data.join(NAME)));
    }
}
