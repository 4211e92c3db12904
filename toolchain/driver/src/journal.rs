//! The journal: a file in which each compiler invocation under `--run` records its warnings and
//! outcome, so that advice is not lost in the build's output.

use std::collections::BTreeSet;
use std::env;
use std::fs::{File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::path::PathBuf;

use serde::{Deserialize, Serialize};

/// The environment variable with the journal's path.
pub(crate) const VARIABLE: &str = "MANYHANDS_CC_JOURNAL";

const BYTES_MAX: u64 = 64 << 20;

/// One line of the file.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) enum Entry {
    /// The note that an edited copy of a file was compiled.
    EditedCopy(String),
    /// A warning that the program may behave differently from a native build.
    Warning(String),
    /// The cause of a failed compilation, or a hint for fixing it.
    Remedy(String),
    /// Clang ran; the value is whether it succeeded.
    Compiled(bool),
    /// A program was linked at this absolute path.
    Linked(PathBuf),
}

impl Entry {
    /// Appends the entry to the journal. Returns false if no journal can be written.
    pub(crate) fn record(&self) -> bool {
        let append = || {
            let line = serde_json::to_string(self).ok()? + "\n";
            let mut file = OpenOptions::new().append(true).open(env::var_os(VARIABLE)?).ok()?;
            file.write_all(line.as_bytes()).ok()
        };
        append().is_some()
    }
}

/// The distinct entries of a journal.
pub(crate) fn read(file: &File) -> io::Result<BTreeSet<Entry>> {
    let mut bytes = Vec::new();
    file.take(BYTES_MAX).read_to_end(&mut bytes)?;
    Ok(bytes.split(|byte| *byte == b'\n').flat_map(serde_json::from_slice).collect())
}
