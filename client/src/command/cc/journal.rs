//! The file in which the compilers of a build under `--run` record what they did, so that advice
//! is not lost among the build's output.

use std::collections::BTreeSet;
use std::env;
use std::fs::{File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// Names the file.
pub(super) const VARIABLE: &str = "MANYHANDS_CC_JOURNAL";

const BYTES_MAX: u64 = 64 << 20;

/// One line of the file.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Entry {
    /// A difference from the native program.
    Warning(String),
    /// Why a compilation failed, or what to do about it.
    Remedy(String),
    /// Clang ran, and succeeded or not.
    Compiled(bool),
    /// A program was linked at this absolute path.
    Linked(PathBuf),
}

impl Entry {
    /// Appends the entry to the journal. Returns false if there is none.
    pub(super) fn record(&self) -> bool {
        let append = || {
            let line = serde_json::to_string(self).ok()? + "\n";
            let mut file = OpenOptions::new().append(true).open(env::var_os(VARIABLE)?).ok()?;
            file.write_all(line.as_bytes()).ok()
        };
        append().is_some()
    }
}

/// The distinct entries of a journal.
pub(super) fn read(file: &File) -> io::Result<BTreeSet<Entry>> {
    let mut bytes = Vec::new();
    file.take(BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(bytes.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice).collect())
}
