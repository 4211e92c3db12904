//! Writes a tree as an image. Equal trees give equal bytes.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, BufWriter, Cursor, Read, Seek as _, Write};
use std::path::Path;

use manyhands_core::internal::Isa;
use tar::{Builder, EntryType, Header};

use crate::error::{ImageError, at};
use crate::format::{MAGIC, MODIFIED, PATH_BYTES_MAX, UNPACKED_BYTES_MAX, disk_bytes, invalid};
use crate::tree::{FileNode, Node, Tree};

const ZSTD_LEVEL: i32 = 3;

/// The room for a path in a tar header. A longer one gets an entry of its own.
const NAME_BYTES: usize = 100;

/// Writes the image to `path`, and returns the disk space that it needs when unpacked.
pub(crate) fn pack(tree: &Tree, path: &Path) -> Result<u64, ImageError> {
    let mut file = File::create(path).map_err(at(path))?;
    file.write_all(&[MAGIC, [0; 8]].concat()).map_err(at(path))?;
    let encoder = zstd::Encoder::new(BufWriter::new(&file), ZSTD_LEVEL).map_err(at(path))?;
    let mut packer = Packer { tar: Builder::new(encoder), stored: BTreeMap::new(), bytes: 0 };
    for (name, node) in &tree.0 {
        match node {
            Node::Folder => packer.add_empty(EntryType::Directory, name, b"").map_err(at(path)),
            Node::Link(to) => packer.add_empty(EntryType::Symlink, name, to).map_err(at(path)),
            Node::File(node) => packer.add_file(tree, name, node).map_err(|error| {
                let is_full = error.kind() == io::ErrorKind::StorageFull;
                at(if is_full { path } else { &node.source })(error)
            }),
        }?;
    }
    let Packer { tar, bytes, .. } = packer;
    let finish = || {
        tar.into_inner()?.finish()?.flush()?;
        let mut file = &file;
        file.rewind()?;
        file.write_all(&[MAGIC, bytes.to_le_bytes()].concat())?;
        file.sync_all()
    };
    finish().map(|()| bytes).map_err(at(path))
}

/// The instruction set of the first program in the tree's usual folders, or else anywhere in it.
pub(crate) fn isa(tree: &Tree) -> Option<Isa> {
    let machine = |(_, node): (&Vec<u8>, &Node)| {
        let Node::File(file @ FileNode { is_executable: true, .. }) = node else { return None };
        let mut header = [0; 20];
        file.open().and_then(|mut file| file.read_exact(&mut header)).ok()?;
        match header {
            [0x7F, b'E', b'L', b'F', .., 62, 0] => Some(Isa::X86_64),
            [0x7F, b'E', b'L', b'F', .., 183, 0] => Some(Isa::Aarch64),
            _ => None,
        }
    };
    let usual =
        tree.0.iter().filter(|(it, _)| it.starts_with(b"bin/") || it.starts_with(b"usr/bin/"));
    usual.chain(&tree.0).find_map(machine)
}

struct Packer<'a, W: Write> {
    tar: Builder<W>,
    /// The first path of each content, by its hash and whether it is executable.
    stored: BTreeMap<([u8; 32], bool), &'a [u8]>,
    /// The disk space that the entries need so far.
    bytes: u64,
}

impl<'a, W: Write> Packer<'a, W> {
    fn add_file(&mut self, tree: &Tree, name: &'a [u8], node: &FileNode) -> io::Result<()> {
        let rewritten = match rewrite(tree, name, node)? {
            Rewritten::Dropped => return Ok(()),
            Rewritten::Unchanged => None,
            Rewritten::Content(content) => Some(content),
        };
        let size = rewritten.as_ref().map_or(node.size_bytes, |content| content.len() as u64);
        let open = || -> io::Result<Box<dyn Read + '_>> {
            Ok(match &rewritten {
                Some(content) => Box::new(Cursor::new(content)),
                None => Box::new(node.open()?),
            })
        };
        let mut hasher = blake3::Hasher::new();
        if hasher.update_reader(open()?)?.count() != size {
            return Err(invalid("it is truncated, or changed while it was read"));
        }
        // Small files are not linked, because they may be too many for one inode.
        let first =
            *self.stored.entry((hasher.finalize().into(), node.is_executable)).or_insert(name);
        if first != name && disk_bytes(size) > disk_bytes(0) {
            return self.add_empty(EntryType::Link, name, first);
        }
        let mut header = self.header(EntryType::Regular, name, size)?;
        header.set_mode(if node.is_executable { 0o755 } else { 0o644 });
        header.set_cksum();
        self.tar.append(&header, open()?)
    }

    fn add_empty(&mut self, kind: EntryType, name: &[u8], target: &[u8]) -> io::Result<()> {
        let target = self.fit(EntryType::GNULongLink, target)?;
        let mut header = self.header(kind, name, 0)?;
        header.as_old_mut().linkname = target;
        header.set_cksum();
        self.tar.append(&header, io::empty())
    }

    fn header(&mut self, kind: EntryType, name: &[u8], size: u64) -> io::Result<Header> {
        self.bytes = self.bytes.saturating_add(disk_bytes(size));
        if self.bytes > UNPACKED_BYTES_MAX {
            return Err(invalid("the image would need more than 64 GiB"));
        }
        Ok(header(kind, self.fit(EntryType::GNULongName, name)?, size))
    }

    /// Returns a header's field for `path`, after writing an entry for it if it is too long.
    fn fit(&mut self, kind: EntryType, path: &[u8]) -> io::Result<[u8; NAME_BYTES]> {
        if path.len() as u64 >= PATH_BYTES_MAX {
            return Err(invalid("a path is longer than Linux allows"));
        }
        if path.len() > NAME_BYTES {
            let mut header = header(kind, field(b"././@LongLink"), path.len() as u64 + 1);
            header.set_cksum();
            self.tar.append(&header, path.chain(&[0][..]))?;
        }
        Ok(field(path))
    }
}

fn field(path: &[u8]) -> [u8; NAME_BYTES] {
    std::array::from_fn(|at| path.get(at).copied().unwrap_or(0))
}

fn header(kind: EntryType, name: [u8; NAME_BYTES], size: u64) -> Header {
    let mut header = Header::new_gnu();
    header.as_old_mut().name = name;
    header.set_entry_type(kind);
    header.set_size(size);
    header.set_mode(0o755);
    header.set_uid(0);
    header.set_gid(0);
    header.set_mtime(MODIFIED.into());
    header
}

enum Rewritten {
    Unchanged,
    Content(Vec<u8>),
    Dropped,
}

/// Relocates a file. Python's bytecode records its source's time, which changes in the image.
fn rewrite(tree: &Tree, name: &[u8], node: &FileNode) -> io::Result<Rewritten> {
    let source = python_source(tree, name);
    if node.relocation.is_none() && source.is_none() {
        return Ok(Rewritten::Unchanged);
    }
    let mut content = Vec::new();
    if node.open()?.read_to_end(&mut content)? as u64 != node.size_bytes {
        return Ok(Rewritten::Unchanged); // the caller reports that
    }
    let moved = node.relocation.as_ref().and_then(|relocation| relocation.apply(&content));
    let Some(source) = source else { return Ok(Rewritten::Content(moved.unwrap_or(content))) };
    // Since Python 3.7: a magic number, flags that are 0 if it is checked by time, and that time.
    if let [_, _, b'\r', b'\n', 0, 0, 0, 0, rest @ ..] = &mut content[..]
        && let Some(time) = rest.first_chunk_mut::<4>()
    {
        if time[..] != source.modified.to_le_bytes()[..4] {
            return Ok(Rewritten::Dropped);
        }
        *time = MODIFIED.to_le_bytes();
    }
    // Its strings have lengths, so they cannot be padded.
    Ok(if moved.is_some() { Rewritten::Dropped } else { Rewritten::Content(content) })
}

/// The file `a/b.py`, if `name` is `a/__pycache__/b.TAG.pyc`.
fn python_source<'a>(tree: &'a Tree, name: &[u8]) -> Option<&'a FileNode> {
    let name = str::from_utf8(name.strip_suffix(b".pyc")?).ok()?;
    let (folder, file) = name.rsplit_once("/__pycache__/")?;
    let (module, _) = file.split_once('.')?;
    match tree.0.get(format!("{folder}/{module}.py").as_bytes())? {
        Node::File(source) => Some(source),
        Node::Folder | Node::Link(_) => None,
    }
}
