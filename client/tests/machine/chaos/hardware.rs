//! A disk that a test can fill, and a system clock that it can step.

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::process::{Environment, stderr};

/// A small tmpfs, mounted on a data folder.
pub(super) struct Disk(PathBuf);

impl Disk {
    /// Fails without the right to mount.
    pub(super) fn mount(folder: PathBuf) -> Result<Self, String> {
        fs::create_dir(&folder).unwrap();
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", "size=256m,mode=700", "tmpfs"]).arg(&folder);
        let output = mount.output().map_err(|error| format!("mount: {error}"))?;
        if !output.status.success() {
            return Err(stderr(&output).lines().next().unwrap_or("cannot mount").to_owned());
        }
        Ok(Self(folder))
    }

    pub(super) fn fill(&self) {
        let mut ballast = File::create(self.0.join("ballast")).unwrap();
        let error = io::copy(&mut io::repeat(1), &mut ballast).unwrap_err();
        assert_eq!(error.kind(), ErrorKind::StorageFull);
    }

    pub(super) fn free(&self) {
        fs::remove_file(self.0.join("ballast")).unwrap();
    }

    pub(super) fn erase(&self) {
        for entry in fs::read_dir(&self.0).unwrap() {
            let path = entry.unwrap().path();
            if path.is_dir() { fs::remove_dir_all(path) } else { fs::remove_file(path) }.unwrap();
        }
    }
}

impl Drop for Disk {
    fn drop(&mut self) {
        drop(Command::new("umount").arg("--lazy").arg(&self.0).status());
    }
}

/// The system clock of the processes that start with [`Clock::environment`].
pub(super) struct Clock {
    library: PathBuf,
    offset: PathBuf,
}

impl Clock {
    /// Builds the preload library and its offset file, as `path` with different extensions.
    pub(super) fn new(path: &Path) -> Self {
        let (library, offset) = (path.with_extension("so"), path.with_extension("offset"));
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/machine/chaos/clock.c");
        let mut cc = Command::new("cc");
        let output = cc.args(["-shared", "-fPIC", source, "-ldl", "-o"]).arg(&library).output();
        let output = output.unwrap();
        assert!(output.status.success(), "{}", stderr(&output));
        fs::write(&offset, 0_i64.to_ne_bytes()).unwrap();
        Self { library, offset }
    }

    pub(super) fn environment(&self) -> Environment {
        vec![("LD_PRELOAD", self.library.clone()), ("CLOCK_OFFSET", self.offset.clone())]
    }

    /// Sets the clock `ahead_s` seconds ahead of the real one.
    pub(super) fn set(&self, ahead_s: i64) {
        let file = File::options().write(true).open(&self.offset).unwrap();
        file.write_all_at(&ahead_s.to_ne_bytes(), 0).unwrap();
    }
}
