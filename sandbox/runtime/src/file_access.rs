//! The files that a run opens. A process that may not open any gets them from a *broker* instead.

use std::fs::File;
use std::io::{self, Seek as _, SeekFrom};
use std::path::Path;
use std::sync::OnceLock;

use manyhands_os::disk;

/// Returns a file as if [`FileAccess::perform`] had been called.
pub type Broker = dyn Fn(FileAccess, &Path) -> io::Result<File> + Send + Sync;

static BROKER: OnceLock<Box<Broker>> = OnceLock::new();

/// Sends all further file accesses of this process to `broker`. Only the first call has an effect.
pub fn use_broker(broker: Box<Broker>) {
    drop(BROKER.set(broker));
}

/// A way to get a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileAccess {
    /// Opens a file for reading.
    Read,
    /// Creates or empties a file, and opens it for writing.
    Create,
    /// Durably renames a file to its name without the extension, and opens it for reading.
    Commit,
}

impl FileAccess {
    /// Asks the broker for the file, or performs the access if there is none.
    ///
    /// # Errors
    /// If the operating system or the broker refuses.
    pub fn open(self, path: &Path) -> io::Result<File> {
        BROKER.get().map_or_else(|| self.perform(path), |broker| broker(self, path))
    }

    /// Performs the access in this process.
    ///
    /// # Errors
    /// If the operating system refuses.
    pub fn perform(self, path: &Path) -> io::Result<File> {
        match self {
            Self::Read => File::open(path),
            Self::Create => File::create(path),
            Self::Commit => {
                let target = path.with_extension("");
                disk::rename(path, &target)?;
                path.parent().map_or(Ok(()), disk::sync_folder)?;
                File::open(target)
            }
        }
    }
}

/// Returns the size of `file`, and moves to its start. A process with a broker cannot read
/// metadata, because those system calls also take paths.
///
/// # Errors
/// If the file is not seekable.
pub fn file_size(mut file: &File) -> io::Result<u64> {
    let size = file.seek(SeekFrom::End(0))?;
    file.rewind()?;
    Ok(size)
}
