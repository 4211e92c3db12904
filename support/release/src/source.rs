//! The places from which the files of a release are read.

use std::fmt::{self, Display};
use std::fs::File;
use std::io::{self, Read, Seek as _, SeekFrom};
use std::path::PathBuf;

/// A folder, a web server or a coordinator. It is displayed as its location.
pub trait Source: Display {
    /// Opens `NAME` or `VERSION/NAME` at `offset`, or else at its start. Blocks.
    ///
    /// # Errors
    /// [`NotFound`](io::ErrorKind::NotFound) if it has no such file. Only the kinds of a broken
    /// connection, and [`Other`](io::ErrorKind::Other), are retried.
    fn open(&self, path: &str, offset: u64) -> io::Result<Body<'_>>;

    /// Where a file is, for messages.
    fn address(&self, path: &str) -> String {
        format!("{self}/{path}")
    }
}

/// The content of a file, from an offset on.
#[expect(missing_debug_implementations, reason = "a boxed reader is not `Debug`")]
pub struct Body<'a> {
    /// The position of the reader's first byte.
    pub offset: u64,
    /// The size of the whole file, if it is known.
    pub size_bytes: Option<u64>,
    /// It fails if the transfer ends early.
    pub reader: Box<dyn Read + 'a>,
}

/// A local folder.
#[derive(Clone, Debug)]
pub struct Folder(pub PathBuf);

impl Folder {
    /// Like [`Source::open`], without borrowing the folder.
    ///
    /// # Errors
    /// If the file cannot be opened.
    pub fn open_file(&self, path: &str, offset: u64) -> io::Result<Body<'static>> {
        let mut file = File::open(self.0.join(path))?;
        let size_bytes = file.metadata()?.len();
        let offset = file.seek(SeekFrom::Start(if offset <= size_bytes { offset } else { 0 }))?;
        Ok(Body { offset, size_bytes: Some(size_bytes), reader: Box::new(file) })
    }
}

impl Source for Folder {
    fn open(&self, path: &str, offset: u64) -> io::Result<Body<'_>> {
        self.open_file(path, offset)
    }
}

impl Display for Folder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.display().fmt(f)
    }
}
