//! Downloads third-party sources: from a URL, or by package name through apt or pip.

use std::path::Path;
use std::process::{Command, Stdio};
use std::{fs, io};

use data_encoding::HEXLOWER;
use manyhands_console::failure::Failure;
use manyhands_console::mirror::Mirror;
use manyhands_toolchain::internal::SysrootError;
use sha2::{Digest as _, Sha256};

const SCRIPT: &str = include_str!("../../../../deploy/sources/download.sh");

/// The download size limit: a little more than Boost's archive, which is the largest.
pub(crate) const FILE_BYTES_MAX: u64 = 128 << 20;

/// Downloads the files of `origin` into `folder`. The caller verifies them, even after an error: a
/// package client may fail on a file that is not needed.
pub(crate) fn download(origin: &str, folder: &Path) -> Result<(), String> {
    if !origin.contains("://") {
        return shell(SCRIPT, &[origin.as_ref()], folder).map_err(|it| format!("{origin}: {it}"));
    }
    let (site, file) = origin.rsplit_once('/').unwrap_or_default();
    let bytes = Mirror::new(site, None).read(file, FILE_BYTES_MAX).map_err(|it| it.to_string())?;
    let result = fs::create_dir_all(folder).and_then(|()| fs::write(folder.join(file), bytes));
    result.map_err(|error| format!("cannot write to {}: {error}", folder.display()))
}

pub(crate) fn cannot_write(path: &Path, source: io::Error) -> Failure {
    Failure::failed(SysrootError::Write { path: path.into(), source })
}

/// Runs a shell script in `folder`. The error is the last line of its standard error.
pub(crate) fn shell(script: &str, arguments: &[&Path], folder: &Path) -> Result<(), String> {
    let mut shell = Command::new("sh");
    shell.args(["-c", script, "sh"]).args(arguments).current_dir(folder).stdin(Stdio::null());
    let output = shell.output().map_err(|error| format!("cannot run sh: {error}"))?;
    if output.status.success() {
        return Ok(());
    }
    let errors = String::from_utf8_lossy(&output.stderr);
    Err(errors.lines().last().map_or_else(|| output.status.to_string(), str::to_owned))
}

/// The content of the file, if it has this SHA-256.
pub(crate) fn read_verified(path: &Path, sha256: &str) -> Option<Vec<u8>> {
    let file = Mirror::Folder(path.parent()?.into());
    let bytes = file.read(path.file_name()?.to_str()?, FILE_BYTES_MAX).ok()?;
    has_digest(&bytes, sha256).then_some(bytes)
}

pub(crate) fn has_digest(bytes: &[u8], sha256: &str) -> bool {
    HEXLOWER.encode(&Sha256::digest(bytes)) == sha256
}
