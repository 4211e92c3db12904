//! A system clock that a test can step.

use std::fs::{self, File};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::process::{Environment, stderr};

/// The system clock of the processes that start with [`Clock::environment`].
pub struct Clock {
    library: PathBuf,
    offset: PathBuf,
}

impl Clock {
    /// Builds the preload library and its offset file, as `path` with different extensions.
    pub fn new(path: &Path) -> Self {
        let library = path.with_extension("so");
        let offset = path.with_extension("offset");
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/src/clock.c");
        let mut cc = Command::new("cc");
        let output = cc.args(["-shared", "-fPIC", source, "-ldl", "-o"]).arg(&library).output();
        let output = output.unwrap();
        assert!(output.status.success(), "{}", stderr(&output));
        fs::write(&offset, 0_i64.to_ne_bytes()).unwrap();
        Self { library, offset }
    }

    pub fn environment(&self) -> Environment {
        // `LD_PRELOAD` cannot hold a path with a space.
        vec![
            ("LD_LIBRARY_PATH", self.library.parent().unwrap().into()),
            ("LD_PRELOAD", self.library.file_name().unwrap().into()),
            ("CLOCK_OFFSET", self.offset.clone()),
        ]
    }

    /// Sets the clock `ahead_s` seconds ahead of the real one.
    pub fn set(&self, ahead_s: i64) {
        let file = File::options().write(true).open(&self.offset).unwrap();
        file.write_all_at(&ahead_s.to_ne_bytes(), 0).unwrap();
    }
}
