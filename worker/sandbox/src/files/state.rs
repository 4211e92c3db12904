//! The guest's own nodes as canonical bytes. What belongs to the unit is not written: it is the same
//! wherever the unit is resumed.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read, Write};

use crate::codec::{Decoder, Encoder, malformed};
use crate::files::{
    Body, DEPTH_MAX, Files, NAME_BYTES_MAX, Node, NodeId, PATH_BYTES_MAX, Times, path,
};

const DIRECTORY: u8 = 1;
const FILE: u8 = 2;
const COPY: u8 = 3;
const LINK: u8 = 4;

impl Files {
    pub(crate) fn encode<W: Write>(&self, to: &mut Encoder<W>) -> io::Result<()> {
        to.u32(self.next)?;
        to.length(self.nodes.range(self.first_own..).count())?;
        for (id, node) in self.nodes.range(self.first_own..) {
            to.u32(*id)?;
            match node.parent {
                Some(parent) => {
                    to.u8(1)?;
                    to.u32(parent)?;
                }
                None => to.u8(0)?,
            }
            to.bytes(node.name.as_bytes())?;
            match &node.body {
                Body::Directory(_) => to.u8(DIRECTORY)?,
                Body::File(bytes) => {
                    to.u8(FILE)?;
                    to.bytes(bytes)?;
                }
                Body::Copy(input) => {
                    to.u8(COPY)?;
                    to.u32(*input)?;
                }
                Body::Link(target) => {
                    to.u8(LINK)?;
                    to.bytes(target.as_bytes())?;
                }
                Body::Input(_) | Body::Device(_) => {
                    return Err(malformed("an input or a device among the guest's own nodes"));
                }
            }
            if self.is_furnished {
                to.u64(node.times.accessed_ns)?;
                to.u64(node.times.modified_ns)?;
                to.length(node.also.len())?;
                for (parent, name) in &node.also {
                    to.u32(*parent)?;
                    to.bytes(name.as_bytes())?;
                }
            }
        }
        Ok(())
    }

    /// Adds the nodes of a checkpoint to a tree that is as the unit began.
    pub(crate) fn restore<R: Read>(&mut self, from: &mut Decoder<R>) -> io::Result<()> {
        self.clear();
        self.next = from.u32()?;
        let count = from.length(self.own_nodes_max as u64)?;
        for _ in 0..count {
            let id = from.u32()?;
            if id < self.first_own || id >= self.next || self.nodes.contains_key(&id) {
                return Err(malformed("a node with an impossible number"));
            }
            let node = self.restore_node(from)?;
            self.nodes.insert(id, node);
        }
        self.hang_nodes()
    }

    /// Takes away what the guest had at its beginning.
    fn clear(&mut self) {
        for node in self.nodes.split_off(&self.first_own).into_values() {
            if let Some(siblings) = node.parent.and_then(|parent| self.children_mut(parent)) {
                siblings.remove(&node.name);
            }
        }
    }

    fn restore_node<R: Read>(&mut self, from: &mut Decoder<R>) -> io::Result<Node> {
        let parent = if from.flag()? { Some(from.u32()?) } else { None };
        let name = from.string(NAME_BYTES_MAX as u64)?;
        if !path::is_plain(&name) {
            return Err(malformed("a node with an impossible name"));
        }
        let body = match from.u8()? {
            DIRECTORY => Body::Directory(BTreeMap::new()),
            FILE => {
                let bytes = from.bytes(self.stored_bytes_max - self.stored_bytes)?;
                self.stored_bytes += bytes.len() as u64;
                Body::File(bytes)
            }
            COPY if self.is_furnished => Body::Copy(self.restore_copy(from)?),
            LINK if self.is_furnished => {
                let room = self.stored_bytes_max - self.stored_bytes;
                let target = from.string(room.min(PATH_BYTES_MAX as u64))?;
                self.stored_bytes += target.len() as u64;
                Body::Link(target)
            }
            _ => return Err(malformed("a node of an unknown kind")),
        };
        let (mut times, mut also) = (Times::default(), BTreeSet::new());
        if self.is_furnished {
            times = Times { accessed_ns: from.u64()?, modified_ns: from.u64()? };
            // A directory in two places might be below itself.
            let most = if matches!(body, Body::Directory(_)) { 0 } else { self.own_nodes_max };
            for _ in 0..from.length(most as u64)? {
                let (parent, name) = (from.u32()?, from.string(NAME_BYTES_MAX as u64)?);
                if !path::is_plain(&name) {
                    return Err(malformed("a node with an impossible name"));
                }
                also.insert((parent, name));
            }
        }
        Ok(Node { parent, name, also, times, body })
    }

    fn restore_copy<R: Read>(&self, from: &mut Decoder<R>) -> io::Result<NodeId> {
        let input = from.u32()?;
        match self.nodes.get(&input).map(|node| &node.body) {
            Some(Body::Input(_)) => Ok(input),
            _ => Err(malformed("a copy of what is no input")),
        }
    }

    /// Enters each restored node into its directory. Parents may have greater numbers than their
    /// children (after a rename), so this comes when all are there.
    fn hang_nodes(&mut self) -> io::Result<()> {
        let names = |(id, node): (&NodeId, &Node)| {
            let first = node.parent.map(|parent| (parent, node.name.clone()));
            let id = *id;
            let names = first.into_iter().chain(node.also.iter().cloned());
            names.map(move |(parent, name)| (id, parent, name)).collect::<Vec<_>>()
        };
        let own: Vec<_> = self.nodes.range(self.first_own..).flat_map(names).collect();
        for (id, parent, name) in &own {
            let writable = self.is_writable(*parent);
            let siblings = self.children_mut(*parent).filter(|_| writable);
            let siblings = siblings.ok_or_else(|| malformed("a node in an impossible place"))?;
            if siblings.insert(name.clone(), *id).is_some() {
                return Err(malformed("two nodes with one name"));
            }
        }
        for (id, _, _) in &own {
            self.check_reaches_root(*id)?;
        }
        Ok(())
    }

    fn check_reaches_root(&self, id: NodeId) -> io::Result<()> {
        let mut here = id;
        for _ in 0..=DEPTH_MAX + 1 {
            match self.nodes.get(&here).and_then(|node| node.parent) {
                Some(parent) => here = parent,
                None if here == super::ROOT => return Ok(()),
                None => break,
            }
        }
        Err(malformed("a node that does not hang from the root"))
    }
}
