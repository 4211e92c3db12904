//! Gets and unpacks the files of this program's release.

use std::fs::{self, File};
use std::io::{self, BufRead as _, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::{env, error};

use flate2::bufread::GzDecoder;
use manyhands_console::failure::Failure;
use manyhands_os::{advice, disk};

/// The limit of an archive's unpacked size. The compiler has 0.7 GiB.
const UNPACKED_BYTES_MAX: u64 = 8 << 30;

/// Returns the verified file that `manyhands download` knows as `name`, if any source offers it.
pub(crate) fn download(name: &str) -> Result<Option<PathBuf>, Failure> {
    let mut command = Command::new(env::current_exe()?);
    // This executable may be named `manyhands-cc`.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::arg0(&mut command, "manyhands");
    command.args(["download", name, "--if-available"]);
    let output = command.stdin(Stdio::null()).stderr(Stdio::inherit()).output()?;
    if !output.status.success() {
        return Err(Failure::failed(format!(
            "cannot download the {name}, so it was not installed"
        )));
    }
    Ok(String::from_utf8_lossy(&output.stdout).lines().next().map(PathBuf::from))
}

/// Unpacks a `.tar.gz` or `.tar.zst` file with one top folder as `target`, which must not exist.
/// It still does not after a failure.
pub(crate) fn unpack(file: &Path, target: &Path) -> Result<(), String> {
    let scratch = target.with_extension("unpacked");
    let result = extract(file, &scratch).and_then(|()| match disk::entries(&scratch)?.as_slice() {
        [top] if fs::symlink_metadata(top)?.is_dir() => disk::rename(top, target),
        _ => Err(io::Error::other("it is not a file of a release")),
    });
    drop(disk::remove(&scratch));
    result.map_err(|error| advice::file(cause(&error)))
}

/// Unpacks the first of `files` that passes `check` as `target`.
pub(crate) fn unpack_any(
    files: &[&Path],
    target: &Path,
    check: fn(&Path) -> Result<(), String>,
) -> Result<(), String> {
    let mut problems = Vec::new();
    for file in files {
        match unpack(file, target).and_then(|()| check(target)) {
            Ok(()) => return Ok(()),
            Err(problem) => problems.push(unusable(file, &problem)),
        }
        disk::remove(target).map_err(|error| advice::file(&error))?;
    }
    Err(problems.join("; "))
}

pub(crate) fn unusable(file: &Path, problem: &str) -> String {
    format!("cannot use {}: {problem}", file.display())
}

fn extract(file: &Path, folder: &Path) -> io::Result<()> {
    let mut file = BufReader::new(File::open(file)?);
    let reader: Box<dyn Read> = match file.fill_buf()? {
        [0x1f, 0x8b, ..] => Box::new(GzDecoder::new(file)),
        [0x28, 0xb5, 0x2f, 0xfd, ..] => Box::new(zstd::Decoder::with_buffer(file)?),
        _ => return Err(io::Error::other("it is neither a .tar.gz nor a .tar.zst file")),
    };
    let mut archive = tar::Archive::new(reader.take(UNPACKED_BYTES_MAX));
    // Cache cleaners would delete files with the old times of a reproducible archive.
    archive.set_preserve_mtime(false);
    archive.unpack(folder)?;
    // The checksum follows the archive's end.
    io::copy(&mut archive.into_inner(), &mut io::sink()).map(drop)
}

/// The innermost error, such as a full disk. `tar` wraps it in the name of a temporary path.
fn cause(error: &io::Error) -> &io::Error {
    let source = error.get_ref().and_then(|it| error::Error::source(it));
    source.and_then(|it| it.downcast_ref()).map_or(error, cause)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn archive(paths: &[&str]) -> Vec<u8> {
        let mut builder = tar::Builder::new(Vec::new());
        for path in paths {
            let mut header = tar::Header::new_gnu();
            header.as_old_mut().name[..path.len()].copy_from_slice(path.as_bytes());
            header.set_size(4);
            header.set_mode(0o644);
            header.set_cksum();
            builder.append(&header, &b"text"[..]).unwrap();
        }
        builder.into_inner().unwrap()
    }

    fn gzip(bytes: &[u8]) -> Vec<u8> {
        let mut packed = Vec::new();
        let mut encoder = flate2::read::GzEncoder::new(bytes, flate2::Compression::fast());
        encoder.read_to_end(&mut packed).unwrap();
        packed
    }

    /// Returns whether it worked, and the names in the folder afterwards.
    fn try_unpack(bytes: &[u8]) -> (bool, Vec<String>) {
        let dir = tempfile::tempdir().unwrap();
        fs::write(dir.path().join("file"), bytes).unwrap();
        let result = unpack(&dir.path().join("file"), &dir.path().join("target"));
        assert_eq!(result.is_ok(), dir.path().join("target/a").is_file());
        let names = fs::read_dir(dir.path()).unwrap().map(|it| it.unwrap().file_name());
        let mut names: Vec<_> = names.map(|it| it.into_string().unwrap()).collect();
        names.sort();
        (result.is_ok(), names)
    }

    #[test]
    fn archive_is_unpacked_whole_or_not_at_all() {
        let plain = archive(&["top/a", "top/b", "../outside"]);
        let failed = (false, vec!["file".to_owned()]);
        for packed in [gzip(&plain), zstd::encode_all(&plain[..], 1).unwrap()] {
            assert_eq!(try_unpack(&packed), (true, vec!["file".into(), "target".into()]));
            assert_eq!(try_unpack(&packed[..packed.len() - 1]), failed);
        }
        assert_eq!(try_unpack(&gzip(&archive(&["top/a", "other/a"]))), failed);
        assert_eq!(try_unpack(b"<html>"), failed);
    }
}
