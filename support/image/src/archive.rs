//! Reads a tar archive of a root file system, as `docker export` and `podman export` write it.

use std::fs::File;
use std::io::{self, BufReader, Read, Seek as _};
use std::path::{Path, PathBuf};

use tar::{Archive, Entry, EntryType};

use crate::error::{ImageError, at, bad_source};
use crate::format::{MAGIC, UNPACKED_BYTES_MAX, invalid};
use crate::tree::{FileNode, Node, Tree};

const KINDS: &str = "an image is a conda environment file (.yml), a conda lock file (.txt or \
                     .lock), a root folder, or a tar archive, which may be compressed with gzip or \
                     zstd";

/// Lists the archive at `path`. If it is compressed, its contents are left in `work`.
pub(crate) fn read(path: &Path, work: &Path) -> Result<Tree, ImageError> {
    let plain = decompress(path, work).map_err(at(path))?;
    let unreadable = |error| bad_source(path, format!("cannot read it as tar ({error}); {KINDS}"));
    let tree = list(&plain).map_err(unreadable)?;
    if tree.contains("oci-layout") || tree.contains("manifest.json") && !tree.contains("etc") {
        let problem = "it has an image's layers, and no root file system; make that with `docker \
                       export $(docker create IMAGE) > image.tar`, or the same with podman";
        return Err(bad_source(path, problem));
    }
    let mut top = tree.0.keys().filter(|name| !name.contains(&b'/'));
    if let (Some(only), None) = (top.next().map(|it| String::from_utf8_lossy(it)), top.next())
        && !["usr", "opt"].contains(&&*only)
        && tree.contains(&format!("{only}/bin"))
    {
        let problem =
            format!("everything is below `{only}`; pack it with `tar -C {only} -cf FILE .`");
        return Err(bad_source(path, problem));
    }
    Ok(tree)
}

fn decompress(path: &Path, work: &Path) -> io::Result<PathBuf> {
    let (mut file, mut start) = (File::open(path)?, Vec::new());
    file.by_ref().take(4).read_to_end(&mut start)?;
    file.rewind()?;
    let reader: Box<dyn Read> = match start[..] {
        [0x1F, 0x8B, ..] => Box::new(flate2::bufread::MultiGzDecoder::new(BufReader::new(file))),
        [0x28, 0xB5, 0x2F, 0xFD] => Box::new(zstd::Decoder::new(file)?),
        _ if start == MAGIC[..4] => Box::new(zstd::Decoder::new(file)?),
        _ => return Ok(path.to_owned()),
    };
    let plain = work.join("archive.tar");
    match io::copy(&mut reader.take(UNPACKED_BYTES_MAX), &mut File::create(&plain)?)? {
        UNPACKED_BYTES_MAX => Err(invalid("it needs more than 64 GiB")),
        _ => Ok(plain),
    }
}

fn list(path: &Path) -> io::Result<Tree> {
    let mut tree = Tree::default();
    let mut archive = Archive::new(File::open(path)?);
    for entry in archive.entries_with_seek()? {
        let entry = entry?;
        let name = normalise(&entry.path_bytes())?;
        if let Some(node) = node(&entry, path, &tree)? {
            tree.insert(name, node);
        }
    }
    if tree.0.is_empty() { Err(invalid("it is empty")) } else { Ok(tree) }
}

/// `None` for a special file.
fn node(entry: &Entry<'_, File>, archive: &Path, tree: &Tree) -> io::Result<Option<Node>> {
    let (header, target) = (entry.header(), entry.link_name_bytes().unwrap_or_default());
    Ok(match header.entry_type() {
        EntryType::Directory => Some(Node::Folder),
        EntryType::Symlink => Some(Node::Link(target.into_owned())),
        EntryType::Link => tree.0.get(&normalise(&target)?).cloned(),
        EntryType::Regular | EntryType::Continuous => Some(Node::File(FileNode {
            source: archive.to_owned(),
            offset: entry.raw_file_position(),
            size_bytes: entry.size(),
            is_executable: header.mode()? & 0o111 != 0,
            modified: header.mtime()?,
            relocation: None,
        })),
        EntryType::GNUSparse => return Err(invalid("it has sparse files; omit `tar --sparse`")),
        _ => None,
    })
}

/// Drops empty components and `.`.
fn normalise(path: &[u8]) -> io::Result<Vec<u8>> {
    let parts = path.split(|byte| *byte == b'/').filter(|part| !matches!(part, [] | [b'.']));
    let parts: Vec<&[u8]> = parts.collect();
    if parts.contains(&&b".."[..]) {
        return Err(invalid("a path contains `..`"));
    }
    Ok(parts.join(&b'/'))
}
