//! The list of an image's files, and where their contents are.

use std::collections::BTreeMap;
use std::fs::{self, File, Metadata};
use std::io::{self, Read as _, Seek as _, SeekFrom, Take};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::UNIX_EPOCH;

use crate::error::{ImageError, at};
use crate::format::{HOST_FOLDERS, is_reserved};
use crate::relocate::Relocation;

/// A root file system, by path without a leading slash. Every entry's folder is an entry too.
#[derive(Debug, Default)]
pub(crate) struct Tree(pub(crate) BTreeMap<Vec<u8>, Node>);

#[derive(Clone, Debug)]
pub(crate) enum Node {
    Folder,
    Link(Vec<u8>),
    File(FileNode),
}

#[derive(Clone, Debug)]
pub(crate) struct FileNode {
    /// The file or archive that has the content.
    pub(crate) source: PathBuf,
    pub(crate) offset: u64,
    pub(crate) size_bytes: u64,
    pub(crate) is_executable: bool,
    /// Seconds since 1970.
    pub(crate) modified: u64,
    /// How paths in its content must change.
    pub(crate) relocation: Option<Arc<Relocation>>,
}

impl FileNode {
    pub(crate) fn open(&self) -> io::Result<Take<File>> {
        let mut file = File::open(&self.source)?;
        file.seek(SeekFrom::Start(self.offset))?;
        Ok(file.take(self.size_bytes))
    }
}

impl Tree {
    /// Adds or replaces an entry, and adds its missing folders. Ignores a path that the host
    /// provides, or that lies below a file or link.
    pub(crate) fn insert(&mut self, path: Vec<u8>, node: Node) {
        let is_host_folder = HOST_FOLDERS.iter().any(|folder| folder.as_bytes() == path);
        if path.is_empty() || is_reserved(&path) {
            return;
        }
        for end in memchr::memchr_iter(b'/', &path) {
            if !matches!(self.0.entry(path[..end].to_vec()).or_insert(Node::Folder), Node::Folder) {
                return;
            }
        }
        let is_folder = is_host_folder || matches!(self.0.get(&path), Some(Node::Folder));
        self.0.insert(path, if is_folder { Node::Folder } else { node });
    }

    pub(crate) fn link(&mut self, path: &str, target: &str) {
        self.insert(path.into(), Node::Link(target.into()));
    }

    pub(crate) fn contains(&self, path: &str) -> bool {
        self.0.contains_key(path.as_bytes())
    }

    /// Adds `source` and everything below it at `path`, except special files and the paths in
    /// `skipped`. It follows no links below `source`.
    pub(crate) fn add(
        &mut self,
        path: &str,
        source: &Path,
        skipped: &[&str],
        relocation: Option<&Arc<Relocation>>,
    ) -> Result<(), ImageError> {
        let source = source.canonicalize().map_err(at(source))?;
        let mut pending = vec![(path.as_bytes().to_vec(), source)];
        while let Some((path, source)) = pending.pop() {
            if is_reserved(&path) || skipped.iter().any(|it| it.as_bytes() == path) {
                continue;
            }
            let metadata = source.symlink_metadata().map_err(at(&source))?;
            let separator: &[u8] = if path.is_empty() { b"" } else { b"/" };
            if metadata.is_dir() {
                for entry in fs::read_dir(&source).map_err(at(&source))? {
                    let entry = entry.map_err(at(&source))?;
                    let child = [&path, separator, entry.file_name().as_encoded_bytes()].concat();
                    pending.push((child, entry.path()));
                }
                self.insert(path, Node::Folder);
            } else if metadata.is_symlink() {
                let target = fs::read_link(&source).map_err(at(&source))?;
                let target = target.into_os_string().into_encoded_bytes();
                let moved = relocation.and_then(|relocation| relocation.apply(&target));
                self.insert(path, Node::Link(moved.unwrap_or(target)));
            } else if metadata.is_file() {
                self.insert(path, Node::File(file_node(source, &metadata, relocation)));
            }
        }
        Ok(())
    }
}

fn file_node(
    source: PathBuf,
    metadata: &Metadata,
    relocation: Option<&Arc<Relocation>>,
) -> FileNode {
    #[cfg(unix)]
    let is_executable = std::os::unix::fs::MetadataExt::mode(metadata) & 0o111 != 0;
    #[cfg(not(unix))]
    let is_executable = true;
    let age = metadata.modified().ok().and_then(|time| time.duration_since(UNIX_EPOCH).ok());
    FileNode {
        source,
        offset: 0,
        size_bytes: metadata.len(),
        is_executable,
        modified: age.map_or(0, |age| age.as_secs()),
        relocation: relocation.cloned(),
    }
}
