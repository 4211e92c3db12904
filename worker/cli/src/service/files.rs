//! File operations and system commands for installing and uninstalling a service.

use std::fs;
use std::io::{self, Write as _};
use std::path::{Path, PathBuf};
use std::process::Command;

use manyhands_console::failure::Failure;
use manyhands_os::advice;
use tempfile::NamedTempFile;

use super::definition::is_generated;

#[derive(Debug)]
pub(super) struct PlannedFile {
    pub(super) path: PathBuf,
    pub(super) text: String,
    /// Unix permissions.
    pub(super) mode: u32,
}

impl PlannedFile {
    /// Writes the file atomically, creating its parent folders.
    pub(super) fn write(&self) -> Result<(), Failure> {
        let write = || {
            let folder = self.path.parent().unwrap_or_else(|| Path::new("/"));
            fs::create_dir_all(folder)?;
            let mut file = new_file(folder, self.mode)?;
            file.write_all(self.text.as_bytes())?;
            file.as_file().sync_all()?;
            file.persist(&self.path).map_err(|error| error.error)?;
            Ok(())
        };
        write().map_err(|error| failure(&self.path, &error))
    }
}

/// Creates a temporary file with these permissions.
fn new_file(folder: &Path, mode: u32) -> io::Result<NamedTempFile> {
    use std::os::unix::fs::PermissionsExt as _;
    let mode = fs::Permissions::from_mode(mode);
    tempfile::Builder::new().permissions(mode).tempfile_in(folder)
}

/// Fails if the file exists and was not written by `install`.
pub(super) fn check_generated(path: &Path) -> Result<(), Failure> {
    match fs::read_to_string(path) {
        Ok(text) if is_generated(&text) => Ok(()),
        Ok(_) => Err(Failure::bad_input(format!(
            "refusing to change {}: it was not written by `manyhands worker install`",
            path.display()
        ))
        .hint("remove the file yourself if you no longer need it")),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(failure(path, &error)),
    }
}

/// Runs a command with inherited standard streams.
pub(super) fn run(argv: &[String]) -> Result<(), Failure> {
    let Some((program, args)) = argv.split_first() else {
        return Ok(());
    };
    let command_line = argv.join(" ");
    match Command::new(program).args(args).status() {
        Ok(status) if status.success() => Ok(()),
        Ok(status) => Err(Failure::failed(format!("`{command_line}` failed with {status}"))),
        Err(error) => Err(Failure::failed(format!(
            "cannot run `{command_line}`: {}",
            advice::describe(&error)
        ))),
    }
}

pub(super) fn failure(path: &Path, error: &io::Error) -> Failure {
    Failure::failed(format!("{}: {}", path.display(), advice::file(error)))
}
