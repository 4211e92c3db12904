//! What a guest can do to its files. Every growth is charged before it happens.

use std::collections::BTreeMap;

use crate::failure::Limit;
use crate::files::{Body, DEPTH_MAX, Files, NodeId, NodeKind, ROOT, ResolvedPath};
use crate::wasi::errno::{Errno, Fault};

impl Files {
    /// Makes an empty file at a free place.
    pub(crate) fn create_file(&mut self, resolved: &ResolvedPath) -> Result<NodeId, Fault> {
        if resolved.must_be_directory {
            return Err(Errno::ISDIR.into());
        }
        self.create(resolved, Body::File(Vec::new()))
    }

    /// Makes an empty directory at a free place.
    pub(crate) fn create_directory(&mut self, resolved: &ResolvedPath) -> Result<NodeId, Fault> {
        self.create(resolved, Body::Directory(BTreeMap::new()))
    }

    pub(super) fn create(&mut self, resolved: &ResolvedPath, body: Body) -> Result<NodeId, Fault> {
        let Some((parent, name)) = &resolved.slot else { return Err(Errno::EXIST.into()) };
        if resolved.node.is_some() {
            return Err(Errno::EXIST.into());
        }
        self.check_can_hold(*parent)?;
        if self.depth(*parent) >= DEPTH_MAX {
            return Err(Errno::NAMETOOLONG.into());
        }
        if self.own_nodes() >= self.own_nodes_max || self.next == NodeId::MAX {
            return Err(Limit::Files.into());
        }
        Ok(self.add(Some(*parent), name, body))
    }

    /// A directory that the guest may change and that was not removed while it was open.
    pub(super) fn check_can_hold(&self, directory: NodeId) -> Result<(), Errno> {
        if !self.is_writable(directory) {
            return Err(Errno::ROFS);
        }
        match self.node(directory)?.parent {
            None if directory != ROOT => Err(Errno::NOENT),
            Some(_) | None => Ok(()),
        }
    }

    /// Writes at `offset`, filling a gap before it with zeros.
    pub(crate) fn write(&mut self, id: NodeId, offset: u64, bytes: &[u8]) -> Result<(), Fault> {
        if bytes.is_empty() {
            return Ok(());
        }
        let end = offset.checked_add(bytes.len() as u64).ok_or(Errno::FBIG)?;
        if end > self.size(id)? {
            self.set_size(id, end)?;
        }
        let start = usize::try_from(offset).map_err(|_too_far| Errno::FBIG)?;
        self.own(id)?;
        let file = self.file_mut(id)?;
        file[start..start + bytes.len()].copy_from_slice(bytes);
        Ok(())
    }

    /// Makes an input of the working folder a file of the guest's own, before it is changed.
    fn own(&mut self, id: NodeId) -> Result<(), Fault> {
        let Body::Copy(input) = self.node(id)?.body else { return Ok(()) };
        let bytes = self.content(input)?.to_vec();
        self.charge(0, bytes.len() as u64)?;
        if let Some(node) = self.nodes.get_mut(&id) {
            node.body = Body::File(bytes);
        }
        Ok(())
    }

    /// Cuts a file, or lengthens it with zeros.
    pub(crate) fn set_size(&mut self, id: NodeId, size: u64) -> Result<(), Fault> {
        self.own(id)?;
        let size_before = self.file_mut(id)?.len() as u64;
        self.charge(size_before, size)?;
        let size = usize::try_from(size).map_err(|_too_large| Errno::FBIG)?;
        self.file_mut(id)?.resize(size, 0);
        Ok(())
    }

    /// Accounts for something that had `before` bytes and now has `after`; standard output uses it too.
    pub(crate) fn charge(&mut self, before: u64, after: u64) -> Result<(), Limit> {
        let stored = (self.stored_bytes - before).checked_add(after).ok_or(Limit::FileBytes)?;
        if stored > self.stored_bytes_max {
            return Err(Limit::FileBytes);
        }
        self.stored_bytes = stored;
        self.stored_bytes_peak = self.stored_bytes_peak.max(stored);
        Ok(())
    }

    fn file_mut(&mut self, id: NodeId) -> Result<&mut Vec<u8>, Errno> {
        match &mut self.nodes.get_mut(&id).ok_or(Errno::NOENT)?.body {
            Body::Directory(_) => Err(Errno::ISDIR),
            Body::Input(_) | Body::Copy(_) => Err(Errno::ROFS),
            Body::File(bytes) => Ok(bytes),
            Body::Link(_) | Body::Device(_) => Err(Errno::INVAL),
        }
    }

    /// Whether `id` is a file that can be written to.
    pub(crate) fn check_can_write(&mut self, id: NodeId) -> Result<(), Errno> {
        match self.node(id)?.body {
            Body::Copy(_) => Ok(()),
            _ => self.file_mut(id).map(drop),
        }
    }

    /// Takes a file out of its directory; it stays readable for those who have it open.
    pub(crate) fn unlink_file(&mut self, resolved: &ResolvedPath) -> Result<NodeId, Errno> {
        let id = resolved.node.ok_or(Errno::NOENT)?;
        if self.kind(id)? == NodeKind::Directory {
            return Err(Errno::ISDIR);
        }
        self.detach(resolved)?;
        Ok(id)
    }

    /// Takes an empty directory out of its directory.
    pub(crate) fn remove_directory(&mut self, resolved: &ResolvedPath) -> Result<NodeId, Errno> {
        let id = resolved.node.ok_or(Errno::NOENT)?;
        if resolved.slot.is_none() {
            return Err(Errno::INVAL);
        }
        if !self.children(id)?.is_empty() {
            return Err(Errno::NOTEMPTY);
        }
        self.detach(resolved)?;
        Ok(id)
    }

    fn detach(&mut self, resolved: &ResolvedPath) -> Result<(), Errno> {
        let (parent, name) = resolved.slot.as_ref().ok_or(Errno::INVAL)?;
        if !self.is_writable(*parent) {
            return Err(Errno::ROFS);
        }
        if resolved.node.is_some_and(|id| id < self.first_own) {
            return Err(Errno::PERM);
        }
        self.unhang(*parent, name);
        Ok(())
    }

    /// Forgets a node that was unlinked, once nobody has it open.
    pub(crate) fn release(&mut self, id: NodeId) {
        let unlinked = id != ROOT && self.nodes.get(&id).is_some_and(|node| node.parent.is_none());
        if unlinked && let Some(node) = self.nodes.remove(&id) {
            self.stored_bytes -= match node.body {
                Body::File(bytes) => bytes.len() as u64,
                Body::Link(target) => target.len() as u64,
                _ => 0,
            };
        }
    }

    /// Moves a node to another name; returns the node that was there before.
    pub(crate) fn rename(
        &mut self,
        from: &ResolvedPath,
        to: &ResolvedPath,
    ) -> Result<Option<NodeId>, Errno> {
        let id = from.node.ok_or(Errno::NOENT)?;
        let (Some((from_parent, _)), Some((to_parent, to_name))) = (&from.slot, &to.slot) else {
            return Err(Errno::INVAL);
        };
        if !self.is_writable(*from_parent) {
            return Err(Errno::ROFS);
        }
        self.check_can_hold(*to_parent)?;
        if to.node == Some(id) {
            return Ok(None);
        }
        self.check_can_move(id, *to_parent, to.must_be_directory)?;
        let replaced = match (to.node, self.kind(id)?) {
            (None, _) => None,
            (Some(_), NodeKind::Directory) => Some(self.remove_directory(to)?),
            (Some(_), _) => Some(self.unlink_file(to)?),
        };
        self.detach(from)?;
        self.hang(id, *to_parent, to_name);
        Ok(replaced)
    }

    /// Not into itself, not too deep, and no file where a directory was named.
    fn check_can_move(&self, id: NodeId, to: NodeId, directory: bool) -> Result<(), Errno> {
        if directory && self.kind(id)? != NodeKind::Directory {
            return Err(Errno::NOTDIR);
        }
        let mut above = Some(to);
        while let Some(here) = above {
            if here == id {
                return Err(Errno::INVAL);
            }
            above = self.node(here)?.parent;
        }
        if self.depth(to) + 1 + self.height(id) > DEPTH_MAX {
            return Err(Errno::NAMETOOLONG);
        }
        Ok(())
    }

    /// How many levels lie below `id`; at most [`DEPTH_MAX`] calls deep.
    fn height(&self, id: NodeId) -> usize {
        match self.children(id) {
            Ok(children) => children.values().map(|c| 1 + self.height(*c)).max().unwrap_or(0),
            Err(_) => 0,
        }
    }
}
