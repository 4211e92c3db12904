//! The guest's file descriptor table, and its encoding in checkpoints.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};

use crate::codec::{Decoder, Encoder, malformed};
use crate::errno::Errno;
use crate::files::{Device, Entry, IN, NAME_BYTES_MAX, NodeId, NodeKind, OUT, ROOT, TMP};

/// The maximum number of open descriptors.
pub(crate) const DESCRIPTORS_MAX: usize = 1024;

/// The maximum total number of entries in the cached listings of all open directories.
pub(crate) const LISTED_MAX: usize = 1 << 19;

/// The preopened directories, which get descriptors 3, 4 and so on.
const PREOPENED: [(NodeId, &str); 4] = [(IN, "/in"), (OUT, "/out"), (TMP, "/tmp"), (ROOT, "/")];

#[derive(Debug, Clone)]
pub(crate) enum Descriptor {
    Stdin {
        offset: u64,
    },
    Stdout,
    Stderr,
    File(OpenFile),
    Directory(OpenDirectory),
    /// A device other than the standard streams.
    Device(Device),
}

#[derive(Debug, Clone)]
pub(crate) struct OpenFile {
    pub(crate) node: NodeId,
    pub(crate) offset: u64,
    /// WASI's `fdflags`. Sandbox profile 2 stores only [`APPEND`].
    pub(crate) flags: u16,
    pub(crate) readable: bool,
    pub(crate) writable: bool,
}

#[derive(Debug, Clone)]
pub(crate) struct OpenDirectory {
    pub(crate) node: NodeId,
    pub(crate) preopened: bool,
    /// A snapshot of the entries, taken whenever the guest reads from the start. A guest that
    /// removes files while it iterates therefore still sees each entry once.
    pub(crate) listing: Vec<Entry>,
}

/// WASI's append flag.
pub(crate) const APPEND: u16 = 1;
/// All `fdflags`. The others request synchronous or non-blocking I/O, which is always the case.
pub(crate) const FLAGS: u16 = 0x1f;

impl OpenDirectory {
    /// The path of this directory, if it is preopened.
    pub(crate) fn preopened_name(&self) -> Option<&'static str> {
        let (_, name) = PREOPENED.into_iter().find(|(node, _)| *node == self.node)?;
        self.preopened.then_some(name)
    }
}

impl Descriptor {
    /// The file system node that this descriptor refers to, if any.
    pub(crate) fn node(&self) -> Option<NodeId> {
        match self {
            Self::Stdin { .. } | Self::Stdout | Self::Stderr | Self::Device(_) => None,
            Self::File(file) => Some(file.node),
            Self::Directory(directory) => Some(directory.node),
        }
    }
}

/// The WASI rights of a descriptor, and of the descriptors that are opened through it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Rights {
    pub(crate) base: u64,
    pub(crate) inheriting: u64,
}

#[derive(Debug)]
pub(crate) struct Descriptors {
    open: BTreeMap<u32, Descriptor>,
    /// The remaining rights of the descriptors whose rights the guest has reduced.
    reduced: BTreeMap<u32, Rights>,
}

impl Descriptors {
    /// Creates a table with the standard streams and the preopened directories.
    pub(crate) fn new() -> Self {
        let directories = PREOPENED.map(|(node, _)| {
            Descriptor::Directory(OpenDirectory { node, preopened: true, listing: Vec::new() })
        });
        let streams = [Descriptor::Stdin { offset: 0 }, Descriptor::Stdout, Descriptor::Stderr];
        let open = (0..).zip(streams.into_iter().chain(directories)).collect();
        Self { open, reduced: BTreeMap::new() }
    }

    pub(crate) fn get(&self, fd: u32) -> Result<&Descriptor, Errno> {
        self.open.get(&fd).ok_or(Errno::BADF)
    }

    pub(crate) fn get_mut(&mut self, fd: u32) -> Result<&mut Descriptor, Errno> {
        self.open.get_mut(&fd).ok_or(Errno::BADF)
    }

    pub(crate) fn file_mut(&mut self, fd: u32) -> Result<&mut OpenFile, Errno> {
        match self.get_mut(fd)? {
            Descriptor::File(file) => Ok(file),
            Descriptor::Directory(_) => Err(Errno::ISDIR),
            Descriptor::Device(_) => Err(Errno::INVAL),
            Descriptor::Stdin { .. } | Descriptor::Stdout | Descriptor::Stderr => Err(Errno::SPIPE),
        }
    }

    pub(crate) fn directory(&self, fd: u32) -> Result<&OpenDirectory, Errno> {
        match self.get(fd)? {
            Descriptor::Directory(directory) => Ok(directory),
            _ => Err(Errno::NOTDIR),
        }
    }

    /// Caches the listing of directory `fd`, unless that would exceed [`LISTED_MAX`].
    pub(crate) fn cache_listing(&mut self, fd: u32, listing: Vec<Entry>) -> Result<(), Errno> {
        let Descriptor::Directory(directory) = self.get_mut(fd)? else { return Err(Errno::NOTDIR) };
        directory.listing = listing;
        let lengths = self.open.values().map(|descriptor| match descriptor {
            Descriptor::Directory(directory) => directory.listing.len(),
            _ => 0,
        });
        if lengths.sum::<usize>() <= LISTED_MAX {
            return Ok(());
        }
        if let Descriptor::Directory(directory) = self.get_mut(fd)? {
            directory.listing = Vec::new();
        }
        Err(Errno::NFILE)
    }

    /// Assigns the lowest free number, as POSIX requires.
    pub(crate) fn open(&mut self, descriptor: Descriptor) -> Result<u32, Errno> {
        if self.open.len() >= DESCRIPTORS_MAX {
            return Err(Errno::MFILE);
        }
        let fd = (0..).find(|fd| !self.open.contains_key(fd)).ok_or(Errno::MFILE)?;
        self.open.insert(fd, descriptor);
        Ok(fd)
    }

    pub(crate) fn close(&mut self, fd: u32) -> Result<Descriptor, Errno> {
        self.reduced.remove(&fd);
        self.open.remove(&fd).ok_or(Errno::BADF)
    }

    /// Moves descriptor `old` to number `new`, and returns the descriptor that it replaces.
    pub(crate) fn renumber(&mut self, old: u32, new: u32) -> Result<Option<Descriptor>, Errno> {
        self.get(new)?;
        let rights = self.reduced.get(&old).copied();
        let descriptor = self.close(old)?;
        self.reduced.remove(&new);
        self.reduced.extend(rights.map(|rights| (new, rights)));
        Ok(self.open.insert(new, descriptor))
    }

    /// The rights of `fd`, or `None` if the guest has not reduced them.
    pub(crate) fn reduced_rights(&self, fd: u32) -> Option<Rights> {
        self.reduced.get(&fd).copied()
    }

    /// Fails if the guest has dropped `right` from `fd`.
    pub(crate) fn check_right(&self, fd: u32, right: u64) -> Result<(), Errno> {
        match self.reduced.get(&fd) {
            Some(rights) if rights.base & right == 0 => Err(Errno::NOTCAPABLE),
            Some(_) | None => Ok(()),
        }
    }

    pub(crate) fn reduce_rights(&mut self, fd: u32, rights: Rights) {
        self.reduced.insert(fd, rights);
    }

    pub(crate) fn refers_to(&self, node: NodeId) -> bool {
        self.open.values().any(|descriptor| descriptor.node() == Some(node))
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.open.values().filter_map(Descriptor::node)
    }

    pub(crate) fn encode<W: Write>(&self, encoder: &mut Encoder<W>) -> io::Result<()> {
        encoder.length(self.open.len())?;
        for (fd, descriptor) in &self.open {
            encoder.u32(*fd)?;
            if let Some(rights) = self.reduced.get(fd) {
                encoder.u8(REDUCED_RIGHTS_TAG)?;
                encoder.u64(rights.base)?;
                encoder.u64(rights.inheriting)?;
            }
            encode(descriptor, encoder)?;
        }
        Ok(())
    }

    pub(crate) fn decode<R: Read>(decoder: &mut Decoder<R>) -> io::Result<Self> {
        let count = decoder.length(DESCRIPTORS_MAX as u64)?;
        let (mut open, mut reduced) = (BTreeMap::new(), BTreeMap::new());
        for _ in 0..count {
            let fd = decoder.u32()?;
            let mut tag = decoder.u8()?;
            if tag == REDUCED_RIGHTS_TAG {
                reduced.insert(fd, Rights { base: decoder.u64()?, inheriting: decoder.u64()? });
                tag = decoder.u8()?;
            }
            open.insert(fd, decode(tag, decoder)?);
        }
        Ok(Self { open, reduced })
    }
}

/// The tag that precedes a descriptor with reduced rights.
const REDUCED_RIGHTS_TAG: u8 = 6;

fn encode<W: Write>(descriptor: &Descriptor, encoder: &mut Encoder<W>) -> io::Result<()> {
    match descriptor {
        Descriptor::Stdin { offset } => {
            encoder.u8(0)?;
            encoder.u64(*offset)
        }
        Descriptor::Stdout => encoder.u8(1),
        Descriptor::Stderr => encoder.u8(2),
        Descriptor::File(file) => {
            encoder.u8(3)?;
            encoder.u32(file.node)?;
            encoder.u64(file.offset)?;
            encoder.u8(u8::try_from(file.flags & FLAGS).unwrap_or_default())?;
            encoder.u8(file.readable.into())?;
            encoder.u8(file.writable.into())
        }
        Descriptor::Directory(directory) => {
            encoder.u8(4)?;
            encoder.u32(directory.node)?;
            encoder.u8(directory.preopened.into())?;
            encoder.length(directory.listing.len())?;
            for entry in &directory.listing {
                encoder.bytes(entry.name.as_bytes())?;
                encoder.u32(entry.node)?;
                encode_kind(entry.kind, encoder)?;
            }
            Ok(())
        }
        Descriptor::Device(device) => {
            encoder.u8(5)?;
            encoder.u8(device.number())
        }
    }
}

fn decode<R: Read>(tag: u8, decoder: &mut Decoder<R>) -> io::Result<Descriptor> {
    Ok(match tag {
        0 => Descriptor::Stdin { offset: decoder.u64()? },
        1 => Descriptor::Stdout,
        2 => Descriptor::Stderr,
        3 => Descriptor::File(OpenFile {
            node: decoder.u32()?,
            offset: decoder.u64()?,
            flags: u16::from(decoder.u8()?) & FLAGS,
            readable: decoder.flag()?,
            writable: decoder.flag()?,
        }),
        4 => {
            let node = decoder.u32()?;
            let preopened = decoder.flag()?;
            let count = decoder.length(LISTED_MAX as u64)?;
            let listing = (0..count).map(|_| decode_entry(decoder)).collect::<io::Result<_>>()?;
            Descriptor::Directory(OpenDirectory { node, preopened, listing })
        }
        5 => Descriptor::Device(device(decoder.u8()?)?),
        _ => return Err(malformed("unknown descriptor type")),
    })
}

/// Device tags follow the tags of the other node kinds.
const FIRST_DEVICE_TAG: u8 = 3;

fn encode_kind<W: Write>(kind: NodeKind, encoder: &mut Encoder<W>) -> io::Result<()> {
    encoder.u8(match kind {
        NodeKind::File => 0,
        NodeKind::Directory => 1,
        NodeKind::Link => 2,
        NodeKind::Device(device) => FIRST_DEVICE_TAG + device.number(),
    })
}

fn decode_kind(number: u8) -> io::Result<NodeKind> {
    Ok(match number {
        0 => NodeKind::File,
        1 => NodeKind::Directory,
        2 => NodeKind::Link,
        _ => NodeKind::Device(device(number - FIRST_DEVICE_TAG)?),
    })
}

fn device(number: u8) -> io::Result<Device> {
    Device::from_number(number).ok_or_else(|| malformed("unknown device"))
}

fn decode_entry<R: Read>(decoder: &mut Decoder<R>) -> io::Result<Entry> {
    let name = decoder.string(NAME_BYTES_MAX as u64)?;
    let node = decoder.u32()?;
    let kind = decode_kind(decoder.u8()?)?;
    Ok(Entry { name, node, kind })
}
