//! What only a furnished tree has: files with several names, links, and times.

use crate::files::{Body, Files, NodeId, NodeKind, ResolvedPath};
use crate::wasi::errno::{Errno, Fault};

/// When a file was last read, as far as the guest says so, and changed, on the guest's clock.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Times {
    pub(crate) accessed_ns: u64,
    pub(crate) modified_ns: u64,
}

impl Files {
    /// Makes a link at a free place. Whether there is anything at its target is found out by who follows it.
    pub(crate) fn create_link(
        &mut self,
        target: &str,
        resolved: &ResolvedPath,
    ) -> Result<NodeId, Fault> {
        if resolved.must_be_directory {
            return Err(Errno::NOENT.into());
        }
        let link = self.create(resolved, Body::Link(target.to_owned()))?;
        self.charge(0, target.len() as u64)?;
        Ok(link)
    }

    /// Where a link leads.
    pub(crate) fn target(&self, id: NodeId) -> Result<&str, Errno> {
        match &self.node(id)?.body {
            Body::Link(target) => Ok(target),
            _ => Err(Errno::INVAL),
        }
    }

    /// Gives a file one more name.
    pub(crate) fn link(&mut self, id: NodeId, resolved: &ResolvedPath) -> Result<(), Errno> {
        if self.kind(id)? == NodeKind::Directory || id < self.first_own {
            return Err(Errno::PERM);
        }
        let Some((parent, name)) = &resolved.slot else { return Err(Errno::EXIST) };
        if resolved.node.is_some() {
            return Err(Errno::EXIST);
        }
        if resolved.must_be_directory {
            return Err(Errno::NOENT);
        }
        self.check_can_hold(*parent)?;
        self.hang(id, *parent, name);
        Ok(())
    }

    /// Enters a node into a directory, beside the names that it has.
    pub(super) fn hang(&mut self, id: NodeId, parent: NodeId, name: &str) {
        if let Some(siblings) = self.children_mut(parent) {
            siblings.insert(name.to_owned(), id);
        }
        let Some(node) = self.nodes.get_mut(&id) else { return };
        if node.parent.is_none() {
            node.parent = Some(parent);
            name.clone_into(&mut node.name);
        } else {
            node.also.insert((parent, name.to_owned()));
        }
    }

    /// Takes one name from a node.
    pub(super) fn unhang(&mut self, parent: NodeId, name: &str) {
        let id = self.children_mut(parent).and_then(|siblings| siblings.remove(name));
        let Some(node) = id.and_then(|id| self.nodes.get_mut(&id)) else { return };
        if node.parent == Some(parent) && node.name == name {
            node.parent = None;
            if let Some((parent, name)) = node.also.pop_first() {
                (node.parent, node.name) = (Some(parent), name);
            }
        } else {
            node.also.remove(&(parent, name.to_owned()));
        }
    }

    /// How many names a node has.
    pub(crate) fn names(&self, id: NodeId) -> u64 {
        self.nodes.get(&id).map_or(1, |node| 1 + node.also.len() as u64)
    }

    /// When it was read and changed; never, where there is no time.
    pub(crate) fn times(&self, id: NodeId) -> Times {
        self.nodes.get(&id).map(|node| node.times).unwrap_or_default()
    }

    /// Sets its times, where there is any.
    pub(crate) fn set_times(&mut self, id: NodeId, times: Times) {
        let is_own = self.is_furnished && id >= self.first_own;
        if let Some(node) = self.nodes.get_mut(&id).filter(|_| is_own) {
            node.times = times;
        }
    }

    /// All that is there was made at this time.
    pub(crate) fn date(&mut self, now_ns: u64) {
        if self.is_furnished {
            let times = Times { accessed_ns: now_ns, modified_ns: now_ns };
            self.nodes.values_mut().for_each(|node| node.times = times);
        }
    }

    /// It was changed just now.
    pub(crate) fn touch(&mut self, id: NodeId, now_ns: u64) {
        self.set_times(id, Times { accessed_ns: now_ns, modified_ns: now_ns });
    }
}
