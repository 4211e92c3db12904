//! Encodes and restores the guest's nodes for checkpoints.
//!
//! Nodes that the unit fixes, such as inputs, are omitted: they are the same wherever it resumes.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};

use crate::codec::{Decoder, Encoder, malformed};
use crate::files::{
    Body, DEPTH_MAX, Files, NAME_BYTES_MAX, Node, NodeId, PATH_BYTES_MAX, ROOT, Times,
    is_valid_name,
};

const DIRECTORY: u8 = 1;
const FILE: u8 = 2;
const COPY: u8 = 3;
const LINK: u8 = 4;

impl Files {
    pub(crate) fn encode<W: Write>(&self, encoder: &mut Encoder<W>) -> io::Result<()> {
        encoder.u32(self.next_id)?;
        encoder.length(self.nodes.range(self.first_guest_node..).count())?;
        for (id, node) in self.nodes.range(self.first_guest_node..) {
            encoder.u32(*id)?;
            encoder.u8(node.parent.is_some().into())?;
            if let Some(parent) = node.parent {
                encoder.u32(parent)?;
            }
            encoder.bytes(node.name.as_bytes())?;
            match &node.body {
                Body::Directory(_) => encoder.u8(DIRECTORY)?,
                Body::File(bytes) => {
                    encoder.u8(FILE)?;
                    encoder.bytes(bytes)?;
                }
                Body::Copy(input) => {
                    encoder.u8(COPY)?;
                    encoder.u32(*input)?;
                }
                Body::Link(target) => {
                    encoder.u8(LINK)?;
                    encoder.bytes(target.as_bytes())?;
                }
                Body::Input(_) | Body::Device(_) => {
                    return Err(malformed("an input or device is saved as an ordinary file"));
                }
            }
            if self.has_working_folder {
                encoder.u64(node.times.accessed_ns)?;
                encoder.u64(node.times.modified_ns)?;
                encoder.length(node.extra_links.len())?;
                for (parent, name) in &node.extra_links {
                    encoder.u32(*parent)?;
                    encoder.bytes(name.as_bytes())?;
                }
            }
        }
        Ok(())
    }

    /// Restores the nodes of a checkpoint into a newly built file system.
    pub(crate) fn restore<R: Read>(&mut self, decoder: &mut Decoder<R>) -> io::Result<()> {
        self.remove_guest_nodes();
        self.next_id = decoder.u32()?;
        let count = decoder.length(self.guest_nodes_max as u64)?;
        for _ in 0..count {
            let id = decoder.u32()?;
            if id < self.first_guest_node || id >= self.next_id || self.nodes.contains_key(&id) {
                return Err(malformed("invalid inode number"));
            }
            let node = self.restore_node(decoder)?;
            self.nodes.insert(id, node);
        }
        self.link_nodes()
    }

    /// Removes the working folder's initial copies of the inputs.
    fn remove_guest_nodes(&mut self) {
        for node in self.nodes.split_off(&self.first_guest_node).into_values() {
            if let Some(siblings) = node.parent.and_then(|parent| self.children_mut(parent)) {
                siblings.remove(&node.name);
            }
        }
    }

    fn restore_node<R: Read>(&mut self, decoder: &mut Decoder<R>) -> io::Result<Node> {
        let parent = if decoder.flag()? { Some(decoder.u32()?) } else { None };
        let name = decode_name(decoder)?;
        let body = match decoder.u8()? {
            DIRECTORY => Body::Directory(BTreeMap::new()),
            FILE => {
                let bytes = decoder.bytes(self.stored_bytes_max - self.stored_bytes)?;
                self.stored_bytes += bytes.len() as u64;
                Body::File(bytes)
            }
            COPY if self.has_working_folder => Body::Copy(self.restore_copy(decoder)?),
            LINK if self.has_working_folder => {
                let free_bytes = self.stored_bytes_max - self.stored_bytes;
                let target = decoder.string(free_bytes.min(PATH_BYTES_MAX as u64))?;
                self.stored_bytes += target.len() as u64;
                Body::Link(target)
            }
            _ => return Err(malformed("unknown file type")),
        };
        let (mut times, mut extra_links) = (Times::default(), BTreeSet::new());
        if self.has_working_folder {
            times = Times { accessed_ns: decoder.u64()?, modified_ns: decoder.u64()? };
            // Directories cannot have hard links, which could form a cycle.
            let links_max =
                if matches!(body, Body::Directory(_)) { 0 } else { self.guest_nodes_max };
            for _ in 0..decoder.length(links_max as u64)? {
                extra_links.insert((decoder.u32()?, decode_name(decoder)?));
            }
        }
        Ok(Node { parent, name, extra_links, times, body })
    }

    fn restore_copy<R: Read>(&self, decoder: &mut Decoder<R>) -> io::Result<NodeId> {
        let input = decoder.u32()?;
        match self.nodes.get(&input).map(|node| &node.body) {
            Some(Body::Input(_)) => Ok(input),
            _ => Err(malformed("a saved file refers to a missing input")),
        }
    }

    /// Adds each restored node to its directories. This must wait until all nodes exist, because
    /// after a rename a parent can have a higher id than its child.
    fn link_nodes(&mut self) -> io::Result<()> {
        let links = |(id, node): (&NodeId, &Node)| {
            let first = node.parent.map(|parent| (parent, node.name.clone()));
            let id = *id;
            let links = first.into_iter().chain(node.extra_links.iter().cloned());
            links.map(move |(parent, name)| (id, parent, name)).collect::<Vec<_>>()
        };
        let entries: Vec<_> = self.nodes.range(self.first_guest_node..).flat_map(links).collect();
        for (id, parent, name) in &entries {
            let writable = self.is_writable(*parent);
            let siblings = self.children_mut(*parent).filter(|_| writable);
            let siblings = siblings.ok_or_else(|| malformed("a saved file has no valid folder"))?;
            if siblings.insert(name.clone(), *id).is_some() {
                return Err(malformed("duplicate file name"));
            }
        }
        for (id, _, _) in &entries {
            self.check_reaches_root(*id)?;
        }
        Ok(())
    }

    fn check_reaches_root(&self, id: NodeId) -> io::Result<()> {
        let mut current = id;
        for _ in 0..=DEPTH_MAX + 1 {
            match self.nodes.get(&current).and_then(|node| node.parent) {
                Some(parent) => current = parent,
                None if current == ROOT => return Ok(()),
                None => break,
            }
        }
        Err(malformed("a saved file is outside the program's folders"))
    }
}

fn decode_name<R: Read>(decoder: &mut Decoder<R>) -> io::Result<String> {
    let name = decoder.string(NAME_BYTES_MAX as u64)?;
    if is_valid_name(&name) { Ok(name) } else { Err(malformed("invalid file name")) }
}
