//! The worker's side of a unit's scratch folder: puts the inputs in, and takes the outputs out. No
//! process of the unit exists meanwhile.

use std::fs::{self, File, OpenOptions};
use std::io::{self, Read as _, Write as _};
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::limits::{INLINE_BYTES_MAX, OUTPUTS_MAX};
use manyhands_core::base::path;
use manyhands_image::remove_tree;
use manyhands_proto::private::Cipher;
use manyhands_sandbox::{Content, Output};

use super::layout::{OUTPUTS, SCRATCH, STDIN, UNIT_FOLDERS, WORK};
use super::messages::OutputFile;
use crate::slots::command::InputFile;
use crate::slots::native::spec::{InputSource, NativeInput};

/// An input that all units share is mounted read-only from this size on. Others are copied, so that
/// a program may change or delete them.
const MOUNTED_BYTES_MIN: u64 = 64 << 20;

/// Each mount takes longer than the one before.
const MOUNTS_MAX: usize = 200;

/// The modification time of every input, in seconds since 1970. It is after that of an image.
const MODIFIED: Duration = Duration::from_secs(1_500_000_000);

/// Creates the scratch folder. Returns the inputs to mount, each with its path in the container.
///
/// The error is [`io::ErrorKind::InvalidData`] if a blob is corrupt.
pub(super) fn prepare(
    scratch: &Path,
    inputs: &[NativeInput],
) -> io::Result<Vec<(PathBuf, PathBuf)>> {
    remove_tree(scratch)?;
    UNIT_FOLDERS.iter().try_for_each(|folder| fs::create_dir_all(scratch.join(folder)))?;
    let mut mounts = Vec::new();
    for NativeInput { path, source } in inputs {
        let is_stdin = path == InputFile::STDIN;
        if !is_stdin {
            path::check(path).map_err(io::Error::other)?;
        }
        let relative = if is_stdin { STDIN.into() } else { Path::new(WORK).join(path) };
        let target = scratch.join(&relative);
        target.parent().map_or(Ok(()), fs::create_dir_all)?;
        // A job does not say which of its inputs are scripts.
        let mut file = OpenOptions::new().write(true).create_new(true).mode(0o755).open(target)?;
        match source {
            InputSource::Memory(bytes) => file.write_all(bytes)?,
            InputSource::Blob { path, key: None, is_common: true, .. }
                if mounts.len() < MOUNTS_MAX && path.metadata()?.len() >= MOUNTED_BYTES_MIN =>
            {
                fs::set_permissions(path, file.metadata()?.permissions())?;
                mounts.push((path.clone(), Path::new(SCRATCH).join(relative)));
            }
            InputSource::Blob { path, digest, key, .. } => {
                copy(path, &mut file, *digest, key.as_ref().map(Cipher::new))?;
            }
        }
        file.set_modified(UNIX_EPOCH + MODIFIED)?;
    }
    Ok(mounts)
}

fn copy(
    blob: &Path,
    file: &mut File,
    digest: Digest,
    mut cipher: Option<Cipher>,
) -> io::Result<()> {
    let (mut blob, mut hasher) = (File::open(blob)?, blake3::Hasher::new());
    let mut buffer = vec![0; 256 << 10];
    while let length @ 1.. = blob.read(&mut buffer)? {
        let chunk = &mut buffer[..length];
        hasher.update(chunk);
        cipher.iter_mut().for_each(|cipher| cipher.apply(chunk));
        file.write_all(chunk)?;
    }
    if Digest(hasher.finalize().into()) != digest {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "a cached input is corrupt"));
    }
    Ok(())
}

/// Reads the small outputs, and moves the others to the folder `to`. The init that listed them may
/// have been taken over, so this accepts only regular files, and follows no link.
pub(super) fn take_outputs(
    scratch: &Path,
    files: Vec<OutputFile>,
    to: &Path,
) -> io::Result<Vec<Output>> {
    let (folder, invalid) = (scratch.join(OUTPUTS), || io::Error::other("an output is invalid"));
    if files.len() > OUTPUTS_MAX || !folder.symlink_metadata()?.is_dir() {
        return Err(invalid());
    }
    let take = |(index, OutputFile { name, digest, size_bytes })| {
        let path = folder.join(usize::to_string(&index));
        let metadata = path.symlink_metadata()?;
        if !metadata.is_file() || metadata.len() != size_bytes {
            return Err(invalid());
        }
        if size_bytes <= INLINE_BYTES_MAX as u64 {
            return Ok(Output::inline(name, fs::read(path)?.into()));
        }
        let moved = to.join(format!("output-{index}"));
        fs::rename(path, &moved)?;
        Ok(Output { name, digest, size_bytes, content: Content::File(moved) })
    };
    files.into_iter().enumerate().map(take).collect()
}
