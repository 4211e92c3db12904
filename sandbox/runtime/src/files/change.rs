//! Operations that modify the file system. Growth is charged to the limits before it happens.

use std::collections::BTreeMap;

use crate::errno::{Errno, Fault};
use crate::failure::Limit;
use crate::files::{Body, DEPTH_MAX, Files, NodeId, NodeKind, ROOT, ResolvedPath};

impl Files {
    pub(crate) fn create_file(&mut self, resolved: &ResolvedPath) -> Result<NodeId, Fault> {
        if resolved.must_be_directory {
            return Err(Errno::ISDIR.into());
        }
        self.create(resolved, Body::File(Vec::new()))
    }

    pub(crate) fn create_directory(&mut self, resolved: &ResolvedPath) -> Result<NodeId, Fault> {
        self.create(resolved, Body::Directory(BTreeMap::new()))
    }

    pub(super) fn create(&mut self, resolved: &ResolvedPath, body: Body) -> Result<NodeId, Fault> {
        let Some((parent, name)) = &resolved.entry else { return Err(Errno::EXIST.into()) };
        if resolved.node.is_some() {
            return Err(Errno::EXIST.into());
        }
        self.check_can_add_entry(*parent)?;
        if self.depth(*parent) >= DEPTH_MAX {
            return Err(Errno::NAMETOOLONG.into());
        }
        if self.guest_node_count() >= self.guest_nodes_max || self.next_id == NodeId::MAX {
            return Err(Limit::Files.into());
        }
        Ok(self.add(Some(*parent), name, body))
    }

    /// Checks that `directory` is writable, and was not removed while it was open.
    pub(super) fn check_can_add_entry(&self, directory: NodeId) -> Result<(), Errno> {
        if !self.is_writable(directory) {
            return Err(Errno::ROFS);
        }
        match self.node(directory)?.parent {
            None if directory != ROOT => Err(Errno::NOENT),
            Some(_) | None => Ok(()),
        }
    }

    /// Writes at `offset`, and fills any gap before it with zeros.
    pub(crate) fn write(&mut self, id: NodeId, offset: u64, bytes: &[u8]) -> Result<(), Fault> {
        if bytes.is_empty() {
            return Ok(());
        }
        let end = offset.checked_add(bytes.len() as u64).ok_or(Errno::FBIG)?;
        if end > self.size(id)? {
            self.set_size(id, end)?;
        }
        let start = usize::try_from(offset).map_err(|_too_far| Errno::FBIG)?;
        self.materialize_copy(id)?;
        let file = self.file_mut(id)?;
        file[start..start + bytes.len()].copy_from_slice(bytes);
        Ok(())
    }

    /// Turns a copy-on-write input into a regular file, before the guest changes it.
    fn materialize_copy(&mut self, id: NodeId) -> Result<(), Fault> {
        let Body::Copy(input) = self.node(id)?.body else { return Ok(()) };
        let bytes = self.content(input)?.to_vec();
        self.charge(0, bytes.len() as u64)?;
        if let Some(node) = self.nodes.get_mut(&id) {
            node.body = Body::File(bytes);
        }
        Ok(())
    }

    /// Truncates a file, or extends it with zeros.
    pub(crate) fn set_size(&mut self, id: NodeId, size: u64) -> Result<(), Fault> {
        self.materialize_copy(id)?;
        let size_before = self.file_mut(id)?.len() as u64;
        self.charge(size_before, size)?;
        let size = usize::try_from(size).map_err(|_too_large| Errno::FBIG)?;
        self.file_mut(id)?.resize(size, 0);
        Ok(())
    }

    /// Charges a size change from `before` to `after` bytes. Standard output is charged here too.
    pub(crate) fn charge(&mut self, before: u64, after: u64) -> Result<(), Limit> {
        let total = (self.stored_bytes - before).checked_add(after).ok_or(Limit::FileBytes)?;
        if total > self.stored_bytes_max {
            return Err(Limit::FileBytes);
        }
        self.stored_bytes = total;
        self.stored_bytes_peak = self.stored_bytes_peak.max(total);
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

    /// Checks that `id` is a writable file.
    pub(crate) fn check_can_write(&mut self, id: NodeId) -> Result<(), Errno> {
        match self.node(id)?.body {
            Body::Copy(_) => Ok(()),
            _ => self.file_mut(id).map(drop),
        }
    }

    /// Unlinks a file. It stays accessible through open descriptors.
    pub(crate) fn unlink_file(&mut self, resolved: &ResolvedPath) -> Result<NodeId, Errno> {
        let id = resolved.node.ok_or(Errno::NOENT)?;
        if self.kind(id)? == NodeKind::Directory {
            return Err(Errno::ISDIR);
        }
        self.detach(resolved)?;
        Ok(id)
    }

    /// Removes an empty directory.
    pub(crate) fn remove_directory(&mut self, resolved: &ResolvedPath) -> Result<NodeId, Errno> {
        let id = resolved.node.ok_or(Errno::NOENT)?;
        if resolved.entry.is_none() {
            return Err(Errno::INVAL);
        }
        if !self.children(id)?.is_empty() {
            return Err(Errno::NOTEMPTY);
        }
        self.detach(resolved)?;
        Ok(id)
    }

    fn detach(&mut self, resolved: &ResolvedPath) -> Result<(), Errno> {
        let (parent, name) = resolved.entry.as_ref().ok_or(Errno::INVAL)?;
        if !self.is_writable(*parent) {
            return Err(Errno::ROFS);
        }
        if resolved.node.is_some_and(|id| id < self.first_guest_node) {
            return Err(Errno::PERM);
        }
        self.remove_entry(*parent, name);
        Ok(())
    }

    /// Adds a directory entry for a node, in addition to any that it has.
    pub(super) fn add_entry(&mut self, id: NodeId, parent: NodeId, name: &str) {
        if let Some(siblings) = self.children_mut(parent) {
            siblings.insert(name.to_owned(), id);
        }
        let Some(node) = self.nodes.get_mut(&id) else { return };
        if node.parent.is_none() {
            node.parent = Some(parent);
            name.clone_into(&mut node.name);
        } else {
            node.extra_links.insert((parent, name.to_owned()));
        }
    }

    /// Removes one directory entry of a node.
    fn remove_entry(&mut self, parent: NodeId, name: &str) {
        let id = self.children_mut(parent).and_then(|siblings| siblings.remove(name));
        let Some(node) = id.and_then(|id| self.nodes.get_mut(&id)) else { return };
        if node.parent == Some(parent) && node.name == name {
            node.parent = None;
            if let Some((parent, name)) = node.extra_links.pop_first() {
                (node.parent, node.name) = (Some(parent), name);
            }
        } else {
            node.extra_links.remove(&(parent, name.to_owned()));
        }
    }

    /// Frees a node if it is unlinked. The caller must check that no descriptor refers to it.
    pub(crate) fn release(&mut self, id: NodeId) {
        let is_unlinked =
            id != ROOT && self.nodes.get(&id).is_some_and(|node| node.parent.is_none());
        if is_unlinked && let Some(node) = self.nodes.remove(&id) {
            self.stored_bytes -= match node.body {
                Body::File(bytes) => bytes.len() as u64,
                Body::Link(target) => target.len() as u64,
                _ => 0,
            };
        }
    }

    /// Renames a node, and returns the node that it replaced.
    pub(crate) fn rename(
        &mut self,
        from: &ResolvedPath,
        to: &ResolvedPath,
    ) -> Result<Option<NodeId>, Errno> {
        let id = from.node.ok_or(Errno::NOENT)?;
        let (Some((from_parent, _)), Some((to_parent, to_name))) = (&from.entry, &to.entry) else {
            return Err(Errno::INVAL);
        };
        if !self.is_writable(*from_parent) {
            return Err(Errno::ROFS);
        }
        self.check_can_add_entry(*to_parent)?;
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
        self.add_entry(id, *to_parent, to_name);
        Ok(replaced)
    }

    /// Rejects moving a directory into itself or too deep, and a file to a directory path.
    fn check_can_move(&self, id: NodeId, to: NodeId, needs_directory: bool) -> Result<(), Errno> {
        if needs_directory && self.kind(id)? != NodeKind::Directory {
            return Err(Errno::NOTDIR);
        }
        let mut ancestor = Some(to);
        while let Some(current) = ancestor {
            if current == id {
                return Err(Errno::INVAL);
            }
            ancestor = self.node(current)?.parent;
        }
        if self.depth(to) + 1 + self.height(id) > DEPTH_MAX {
            return Err(Errno::NAMETOOLONG);
        }
        Ok(())
    }

    /// The number of levels below `id`. [`DEPTH_MAX`] bounds the recursion.
    fn height(&self, id: NodeId) -> usize {
        let Ok(children) = self.children(id) else { return 0 };
        children.values().map(|child| 1 + self.height(*child)).max().unwrap_or(0)
    }
}
