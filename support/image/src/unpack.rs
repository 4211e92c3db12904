//! Unpacks an untrusted image.
//!
//! An entry is created only in a folder that this code has created before, and never replaces
//! anything. So no path can lead through a link, and nothing outside the target can change.

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs::{self, DirBuilder, OpenOptions};
use std::io::{self, Read};
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::fs::{DirBuilderExt as _, OpenOptionsExt as _, symlink};
use std::path::{Path, PathBuf};
use std::time::{Duration, UNIX_EPOCH};

use tar::{Archive, Entry, EntryType};

use crate::format::{
    HOST_FOLDERS, MODIFIED, PATH_BYTES_MAX, disk_bytes, invalid, is_reserved, unpacked_bytes,
};

/// The most bytes of folder names that are held in memory.
const FOLDER_BYTES_MAX: usize = 64 << 20;

/// Unpacks `image` into the new folder `root`. It takes no more space than the image declares.
///
/// # Errors
/// [`io::ErrorKind::InvalidData`] if the image is malformed. The caller removes what was unpacked.
pub fn unpack(mut image: impl Read, root: &Path) -> io::Result<()> {
    let bytes_left = unpacked_bytes(&mut image)?;
    let mut target = Target { root, folders: BTreeSet::new(), folder_bytes: 0, bytes_left };
    for folder in [""].into_iter().chain(HOST_FOLDERS) {
        target.create_folder(folder.into())?;
    }
    let mut archive = Archive::new(zstd::Decoder::new(image)?);
    let (mut long_name, mut long_link) = (None, None);
    // Otherwise the library would read a long name of any size into memory.
    for entry in archive.entries().map_err(malformed)?.raw(true) {
        let mut entry = entry.map_err(malformed)?;
        match entry.header().entry_type() {
            EntryType::GNULongName if long_name.is_none() => long_name = Some(path(&mut entry)?),
            EntryType::GNULongLink if long_link.is_none() => long_link = Some(path(&mut entry)?),
            _ => {
                let name = long_name.take().unwrap_or_else(|| entry.path_bytes().into_owned());
                let short_link = || entry.link_name_bytes().unwrap_or_default().into_owned();
                let link = long_link.take().unwrap_or_else(short_link);
                target.create(name, &link, &mut entry).map_err(malformed)?;
            }
        }
    }
    Ok(())
}

/// Blames the image for every error except those of the disk.
fn malformed(error: io::Error) -> io::Error {
    use io::ErrorKind::{AlreadyExists, InvalidFilename, NotFound, TooManyLinks};
    let is_caused =
        matches!(error.kind(), AlreadyExists | InvalidFilename | NotFound | TooManyLinks);
    if is_caused || error.raw_os_error().is_none() { invalid(&error.to_string()) } else { error }
}

fn path(entry: &mut Entry<'_, impl Read>) -> io::Result<Vec<u8>> {
    if entry.size() > PATH_BYTES_MAX {
        return Err(invalid("a path is too long"));
    }
    let mut path = Vec::new();
    entry.read_to_end(&mut path).map_err(malformed)?;
    path.pop_if(|last| *last == 0);
    Ok(path)
}

struct Target<'a> {
    root: &'a Path,
    /// The folders that were created.
    folders: BTreeSet<Vec<u8>>,
    folder_bytes: usize,
    bytes_left: u64,
}

impl Target<'_> {
    fn create(
        &mut self,
        name: Vec<u8>,
        link: &[u8],
        entry: &mut Entry<'_, impl Read>,
    ) -> io::Result<()> {
        let bytes_left = self.bytes_left.checked_sub(disk_bytes(entry.size()));
        self.bytes_left = bytes_left.ok_or_else(|| invalid("it is larger than it declares"))?;
        let path = self.locate(&name)?;
        match entry.header().entry_type() {
            EntryType::Directory if self.folders.contains(&name) => Ok(()),
            EntryType::Directory => self.create_folder(name),
            EntryType::Symlink => symlink(OsStr::from_bytes(link), path),
            EntryType::Link => {
                let original = self.locate(link)?;
                if !original.symlink_metadata()?.is_file() {
                    return Err(invalid("a hard link's target is not a file"));
                }
                fs::hard_link(original, path)
            }
            EntryType::Regular => {
                let mode = if entry.header().mode()? & 0o111 == 0 { 0o644 } else { 0o755 };
                let mut file =
                    OpenOptions::new().write(true).create_new(true).mode(mode).open(path)?;
                if io::copy(entry, &mut file)? != entry.size() {
                    return Err(invalid("it is truncated"));
                }
                file.set_modified(UNIX_EPOCH + Duration::from_secs(MODIFIED.into()))
            }
            _ => Err(invalid("it has a special file")),
        }
    }

    fn create_folder(&mut self, name: Vec<u8>) -> io::Result<()> {
        self.folder_bytes += name.len();
        if self.folder_bytes > FOLDER_BYTES_MAX {
            return Err(invalid("it has too many folders"));
        }
        DirBuilder::new().mode(0o755).create(self.root.join(OsStr::from_bytes(&name)))?;
        self.folders.insert(name);
        Ok(())
    }

    /// The place of an entry, if it is directly in a folder that was created.
    fn locate(&self, name: &[u8]) -> io::Result<PathBuf> {
        let slash = memchr::memrchr(b'/', name);
        let (folder, file) = slash.map_or((&[][..], name), |at| (&name[..at], &name[at + 1..]));
        let is_plain = !matches!(file, b"" | b"." | b"..") && !name.starts_with(b"/");
        if !is_plain || is_reserved(name) || !self.folders.contains(folder) {
            let name: String = String::from_utf8_lossy(name).chars().take(200).collect();
            return Err(invalid(&format!("the path {name:?} is not allowed")));
        }
        Ok(self.root.join(OsStr::from_bytes(name)))
    }
}
