//! Replaces this executable with a new version, and restores the previous one.
//!
//! The `self-replace` crate is unsuitable: it finds the file by `current_exe`, which on Linux is
//! a deleted file after the first replacement, so a failed update could not be rolled back.

#[cfg(unix)]
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{fs, io};

use manyhands_os::{advice, disk};
use manyhands_release::Version;

/// Executables in this folder belong to the package manager.
const PACKAGE_FOLDER: &str = "/usr/bin";

/// The extension of the file in which the install script keeps the backup's origin.
const EARLIER_ORIGIN: &str = "origin.before";

/// On Windows, a worker that has updated itself keeps running as the parent of its successor.
const RUNNING_VERSIONS_MAX: u32 = 100;

/// The file that this process was started from.
#[derive(Clone, Debug)]
pub(crate) struct Installed {
    path: PathBuf,
}

/// A failure to replace the executable, which is left unchanged.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ProgramError {
    #[error("{} is managed by a package manager", .0.display())]
    Packaged(PathBuf),
    #[error("{} belongs to a Python package: run `pip install -U manyhands-grid`", .0.display())]
    FromPip(PathBuf),
    #[error("cannot replace {}: {}", path.display(), advice::file(source))]
    File { path: PathBuf, source: io::Error },
    #[error("manyhands {0} does not start on this machine: nothing was changed")]
    DoesNotStart(Version),
    #[error("no previous version of {} was saved", .0.display())]
    NoBackup(PathBuf),
}

impl Installed {
    /// Locates the executable. Call this before replacing it.
    pub(crate) fn locate() -> Result<Self, ProgramError> {
        let io_error = |source| ProgramError::File { path: "manyhands".into(), source };
        let path = std::env::current_exe().map_err(io_error)?;
        // Linux adds this after another process has replaced the file.
        let replaced =
            path.to_str().and_then(|it| it.strip_suffix(" (deleted)")).map(PathBuf::from);
        let path = replaced.unwrap_or(path);
        if path.parent() == Some(Path::new(PACKAGE_FOLDER)) || is_in_program_files(&path) {
            return Err(ProgramError::Packaged(path));
        }
        if is_from_pip(&path) {
            return Err(ProgramError::FromPip(path));
        }
        Ok(Self { path })
    }

    /// Waits for other updates in the executable's folder, where the system can lock a folder.
    pub(crate) fn lock(&self) -> Option<fs::File> {
        fs::File::open(self.path.parent()?).ok().filter(|folder| folder.lock().is_ok())
    }

    /// Whether the file has this version now, as after another process's update.
    pub(crate) fn has_version(&self, version: Version) -> bool {
        reports_version(&self.path, version)
    }

    pub(crate) fn path(&self) -> &Path {
        &self.path
    }

    /// The path of the previous version's backup.
    pub(crate) fn backup_path(&self) -> PathBuf {
        self.path.with_extension("before")
    }

    /// Installs `program` if it runs and reports `version`. Keeps the current executable as a
    /// backup.
    pub(crate) fn replace(&self, program: &[u8], version: Version) -> Result<(), ProgramError> {
        let staged = self.path.with_extension("new");
        let io_error = |source| ProgramError::File { path: self.path.clone(), source };
        write(&staged, program)
            .inspect_err(|_| drop(fs::remove_file(&staged)))
            .map_err(io_error)?;
        if !reports_version(&staged, version) {
            fs::remove_file(&staged).map_err(io_error)?;
            return Err(ProgramError::DoesNotStart(version));
        }
        if cfg!(windows) {
            self.discard(&self.backup_path()).map_err(io_error)?;
            return self.swap(&staged, &self.backup_path()).map_err(io_error);
        }
        // If the backup were a link to the executable, copying onto it would truncate both.
        disk::remove_file(&self.backup_path()).map_err(io_error)?;
        if let Err(error) = fs::copy(&self.path, self.backup_path()) {
            // `--undo` must never find a part of the program.
            drop([&staged, &self.backup_path()].map(fs::remove_file));
            return Err(io_error(error));
        }
        #[cfg(unix)]
        copy_access(&self.path, &staged).map_err(io_error)?;
        disk::remove_file(&self.path.with_extension(EARLIER_ORIGIN)).map_err(io_error)?;
        fs::rename(&staged, &self.path).map_err(io_error)
    }

    /// Moves the executable to `old`, and `new` to its path. Windows can rename a running
    /// executable, but not overwrite it.
    fn swap(&self, new: &Path, old: &Path) -> io::Result<()> {
        disk::rename(&self.path, old)?;
        disk::rename(new, &self.path).inspect_err(|_| drop(disk::rename(old, &self.path)))
    }

    /// Removes an earlier version. A running version is only renamed, for a later update to remove.
    fn discard(&self, earlier: &Path) -> io::Result<()> {
        let names =
            (0..RUNNING_VERSIONS_MAX).map(|it| self.path.with_extension(format!("old-{it}")));
        let free: Vec<PathBuf> = names.filter(|name| disk::remove_file(name).is_ok()).collect();
        disk::remove_file(earlier)
            .or_else(|error| disk::rename(earlier, free.first().ok_or(error)?))
    }

    /// Restores the backup. Automatic updates then skip the rolled-back `version`.
    pub(crate) fn roll_back(&self, version: Version) -> Result<(), ProgramError> {
        if !self.backup_path().is_file() {
            return Err(ProgramError::NoBackup(self.path.clone()));
        }
        let restore = || {
            disk::replace(&self.rollback_marker(), version.to_string().as_bytes())?;
            #[cfg(unix)]
            fs::set_permissions(self.rollback_marker(), fs::Permissions::from_mode(0o644))?;
            if cfg!(windows) {
                let rolled_back = self.path.with_extension("new");
                self.discard(&rolled_back)?;
                return self
                    .swap(&self.backup_path(), &rolled_back)
                    .and_then(|()| self.discard(&rolled_back));
            }
            let earlier_origin = self.path.with_extension(EARLIER_ORIGIN);
            if earlier_origin.exists() {
                fs::rename(earlier_origin, self.path.with_extension("origin"))?;
            }
            fs::rename(self.backup_path(), &self.path)
        };
        restore().map_err(|source| ProgramError::File { path: self.path.clone(), source })
    }

    /// The last version that was rolled back.
    pub(crate) fn rolled_back_version(&self) -> Option<Version> {
        fs::read_to_string(self.rollback_marker()).ok()?.trim().parse().ok()
    }

    fn rollback_marker(&self) -> PathBuf {
        self.path.with_extension("undone")
    }
}

/// Whether `path` is in Program Files, where the MSI installs and only administrators can write.
pub(crate) fn is_in_program_files(path: &Path) -> bool {
    let lowered = |path: &Path| PathBuf::from(path.to_string_lossy().to_lowercase());
    let folder = std::env::var_os("ProgramFiles").filter(|it| cfg!(windows) && !it.is_empty());
    folder.is_some_and(|folder| lowered(path).starts_with(lowered(Path::new(&folder))))
}

/// Whether pip has installed the executable, with a Python package that must keep its version.
fn is_from_pip(path: &Path) -> bool {
    let Some(prefix) = path.ancestors().nth(2) else { return false };
    let record = format!("site-packages/manyhands_grid-{}.dist-info", Version::current());
    let mut libraries = disk::entries(&prefix.join("lib")).unwrap_or_default();
    libraries.push(prefix.join("Lib"));
    !path.with_extension("origin").exists() && libraries.iter().any(|it| it.join(&record).is_dir())
}

#[cfg(unix)]
fn copy_access(from: &Path, to: &Path) -> io::Result<()> {
    let metadata = fs::metadata(from)?;
    // Only root can give a file away.
    drop(std::os::unix::fs::chown(to, Some(metadata.uid()), Some(metadata.gid())));
    fs::set_permissions(to, metadata.permissions())
}

fn write(path: &Path, program: &[u8]) -> io::Result<()> {
    disk::remove_file(path)?;
    fs::write(path, program)?;
    #[cfg(unix)]
    fs::set_permissions(path, fs::Permissions::from_mode(0o755))?;
    // Windows can only flush a file that is open for writing.
    fs::File::options().write(true).open(path)?.sync_all()
}

fn reports_version(program: &Path, version: Version) -> bool {
    let mut command = Command::new(program);
    command.arg("--version").stdin(Stdio::null()).stderr(Stdio::null());
    let expected = format!("manyhands {version}");
    command.output().is_ok_and(|output| {
        output.status.success() && String::from_utf8_lossy(&output.stdout).trim() == expected
    })
}
