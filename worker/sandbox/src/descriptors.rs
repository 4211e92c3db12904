//! The guest's open files.

use std::collections::BTreeMap;
use std::io::{self, Read, Write};

use crate::codec::{Decoder, Encoder, malformed};
use crate::files::{Device, Entry, IN, NAME_BYTES_MAX, NodeId, NodeKind, OUT, ROOT, TMP};
use crate::wasi::errno::Errno;

/// Most open files at one time.
pub(crate) const DESCRIPTORS_MAX: usize = 1024;

/// Most entries in the listings of all open directories together.
pub(crate) const LISTED_MAX: usize = 1 << 19;

/// Directories that are open from the beginning, as descriptors 3, 4, and so on.
const PREOPENED: [(NodeId, &str); 4] = [(IN, "/in"), (OUT, "/out"), (TMP, "/tmp"), (ROOT, "/")];

/// One open file.
#[derive(Debug, Clone)]
pub(crate) enum Descriptor {
    Stdin {
        offset: u64,
    },
    Stdout,
    Stderr,
    File(OpenFile),
    Directory(OpenDirectory),
    /// A device that is none of the three streams.
    Device(Device),
}

/// A file of the tree, opened.
#[derive(Debug, Clone)]
pub(crate) struct OpenFile {
    pub(crate) node: NodeId,
    pub(crate) offset: u64,
    /// How it was opened; in the first profile no more is known than whether it is written at its end.
    pub(crate) flags: u16,
    pub(crate) readable: bool,
    pub(crate) writable: bool,
}

/// A directory of the tree, opened.
#[derive(Debug, Clone)]
pub(crate) struct OpenDirectory {
    pub(crate) node: NodeId,
    /// Whether it was open from the beginning.
    pub(crate) preopened: bool,
    /// The listing as of the last time that it was read from its beginning, so that a guest which
    /// removes files while it lists them still sees each once.
    pub(crate) listing: Vec<Entry>,
}

/// The flag of a file that is written at its end.
pub(crate) const APPEND: u16 = 1;
/// All flags: others ask for synchronous or non-blocking access, which all access here is.
pub(crate) const FLAGS: u16 = 0x1f;

impl OpenFile {
    /// Whether it is written at its end.
    pub(crate) const fn appends(&self) -> bool {
        self.flags & APPEND != 0
    }
}

impl OpenDirectory {
    /// The name under which a preopened directory is known.
    pub(crate) fn preopened_name(&self) -> Option<&'static str> {
        let known = PREOPENED.iter().find(|(node, _)| *node == self.node)?;
        self.preopened.then_some(known.1)
    }
}

impl Descriptor {
    /// The node it stands for, if any.
    pub(crate) fn node(&self) -> Option<NodeId> {
        match self {
            Self::Stdin { .. } | Self::Stdout | Self::Stderr | Self::Device(_) => None,
            Self::File(file) => Some(file.node),
            Self::Directory(directory) => Some(directory.node),
        }
    }
}

/// What may be done with a descriptor, and with what is opened through it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Rights {
    pub(crate) own: u64,
    pub(crate) inherited: u64,
}

/// All open files, by number.
#[derive(Debug)]
pub(crate) struct Descriptors {
    open: BTreeMap<u32, Descriptor>,
    /// Rights of those of which the guest gave some up.
    limited: BTreeMap<u32, Rights>,
}

impl Descriptors {
    /// The standard streams and the preopened directories.
    pub(crate) fn new() -> Self {
        let directories = PREOPENED.map(|(node, _)| {
            Descriptor::Directory(OpenDirectory { node, preopened: true, listing: Vec::new() })
        });
        let streams = [Descriptor::Stdin { offset: 0 }, Descriptor::Stdout, Descriptor::Stderr];
        let open = (0..).zip(streams.into_iter().chain(directories)).collect();
        Self { open, limited: BTreeMap::new() }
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

    /// Keeps what `fd` lists, unless all listings together became too long.
    pub(crate) fn keep_listing(&mut self, fd: u32, listing: Vec<Entry>) -> Result<(), Errno> {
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

    /// Gives the lowest free number, as POSIX does.
    pub(crate) fn open(&mut self, descriptor: Descriptor) -> Result<u32, Errno> {
        if self.open.len() >= DESCRIPTORS_MAX {
            return Err(Errno::MFILE);
        }
        let free = (0..).find(|fd| !self.open.contains_key(fd)).ok_or(Errno::MFILE)?;
        self.open.insert(free, descriptor);
        Ok(free)
    }

    pub(crate) fn close(&mut self, fd: u32) -> Result<Descriptor, Errno> {
        self.limited.remove(&fd);
        self.open.remove(&fd).ok_or(Errno::BADF)
    }

    /// Moves `from` to the number `to`, and returns what was there.
    pub(crate) fn renumber(&mut self, from: u32, to: u32) -> Result<Option<Descriptor>, Errno> {
        self.get(to)?;
        let limited = self.limited.get(&from).copied();
        let moved = self.close(from)?;
        self.limited.remove(&to);
        self.limited.extend(limited.map(|rights| (to, rights)));
        Ok(self.open.insert(to, moved))
    }

    /// What may be done with `fd`, of all that it began with.
    pub(crate) fn limited(&self, fd: u32, all: Rights) -> Rights {
        self.limited.get(&fd).copied().unwrap_or(all)
    }

    /// Whether the guest kept this right.
    pub(crate) fn check_may(&self, fd: u32, right: u64) -> Result<(), Errno> {
        match self.limited.get(&fd) {
            Some(rights) if rights.own & right == 0 => Err(Errno::NOTCAPABLE),
            Some(_) | None => Ok(()),
        }
    }

    /// Keeps what is left of its rights.
    pub(crate) fn limit(&mut self, fd: u32, rights: Rights) {
        self.limited.insert(fd, rights);
    }

    /// Whether any open file stands for `node`.
    pub(crate) fn refer_to(&self, node: NodeId) -> bool {
        self.open.values().any(|descriptor| descriptor.node() == Some(node))
    }

    pub(crate) fn nodes(&self) -> impl Iterator<Item = NodeId> + '_ {
        self.open.values().filter_map(Descriptor::node)
    }

    pub(crate) fn encode<W: Write>(&self, to: &mut Encoder<W>) -> io::Result<()> {
        to.length(self.open.len())?;
        for (fd, descriptor) in &self.open {
            to.u32(*fd)?;
            if let Some(rights) = self.limited.get(fd) {
                to.u8(LIMITED)?;
                to.u64(rights.own)?;
                to.u64(rights.inherited)?;
            }
            encode(descriptor, to)?;
        }
        Ok(())
    }

    pub(crate) fn decode<R: Read>(from: &mut Decoder<R>) -> io::Result<Self> {
        let count = from.length(DESCRIPTORS_MAX as u64)?;
        let (mut open, mut limited) = (BTreeMap::new(), BTreeMap::new());
        for _ in 0..count {
            let fd = from.u32()?;
            let mut tag = from.u8()?;
            if tag == LIMITED {
                limited.insert(fd, Rights { own: from.u64()?, inherited: from.u64()? });
                tag = from.u8()?;
            }
            open.insert(fd, decode(tag, from)?);
        }
        Ok(Self { open, limited })
    }
}

/// Stands before a descriptor of which the guest gave up some rights.
const LIMITED: u8 = 6;

fn encode<W: Write>(descriptor: &Descriptor, to: &mut Encoder<W>) -> io::Result<()> {
    match descriptor {
        Descriptor::Stdin { offset } => {
            to.u8(0)?;
            to.u64(*offset)
        }
        Descriptor::Stdout => to.u8(1),
        Descriptor::Stderr => to.u8(2),
        Descriptor::File(file) => {
            to.u8(3)?;
            to.u32(file.node)?;
            to.u64(file.offset)?;
            to.u8(u8::try_from(file.flags & FLAGS).unwrap_or_default())?;
            to.u8(file.readable.into())?;
            to.u8(file.writable.into())
        }
        Descriptor::Directory(directory) => {
            to.u8(4)?;
            to.u32(directory.node)?;
            to.u8(directory.preopened.into())?;
            to.length(directory.listing.len())?;
            for entry in &directory.listing {
                to.bytes(entry.name.as_bytes())?;
                to.u32(entry.node)?;
                encode_kind(entry.kind, to)?;
            }
            Ok(())
        }
        Descriptor::Device(device) => {
            to.u8(5)?;
            to.u8(device.number())
        }
    }
}

fn decode<R: Read>(tag: u8, from: &mut Decoder<R>) -> io::Result<Descriptor> {
    Ok(match tag {
        0 => Descriptor::Stdin { offset: from.u64()? },
        1 => Descriptor::Stdout,
        2 => Descriptor::Stderr,
        3 => Descriptor::File(OpenFile {
            node: from.u32()?,
            offset: from.u64()?,
            flags: u16::from(from.u8()?) & FLAGS,
            readable: from.flag()?,
            writable: from.flag()?,
        }),
        4 => {
            let node = from.u32()?;
            let preopened = from.flag()?;
            let count = from.length(LISTED_MAX as u64)?;
            let mut listing = Vec::new();
            for _ in 0..count {
                listing.push(decode_entry(from)?);
            }
            Descriptor::Directory(OpenDirectory { node, preopened, listing })
        }
        5 => Descriptor::Device(device(from.u8()?)?),
        _ => return Err(malformed("a descriptor of an unknown kind")),
    })
}

/// Devices come behind the kinds that the first profile has.
const FIRST_DEVICE: u8 = 3;

fn encode_kind<W: Write>(kind: NodeKind, to: &mut Encoder<W>) -> io::Result<()> {
    to.u8(match kind {
        NodeKind::File => 0,
        NodeKind::Directory => 1,
        NodeKind::Link => 2,
        NodeKind::Device(device) => FIRST_DEVICE + device.number(),
    })
}

fn decode_kind(number: u8) -> io::Result<NodeKind> {
    Ok(match number {
        0 => NodeKind::File,
        1 => NodeKind::Directory,
        2 => NodeKind::Link,
        _ => NodeKind::Device(device(number - FIRST_DEVICE)?),
    })
}

fn device(number: u8) -> io::Result<Device> {
    Device::from_number(number).ok_or_else(|| malformed("a device of an unknown kind"))
}

fn decode_entry<R: Read>(from: &mut Decoder<R>) -> io::Result<Entry> {
    let name = from.string(NAME_BYTES_MAX as u64)?;
    let node = from.u32()?;
    let kind = decode_kind(from.u8()?)?;
    Ok(Entry { name, node, kind })
}
