//! Symbolic links, hard links and timestamps, which exist from sandbox profile 3 on.

use crate::errno::{Errno, Fault};
use crate::files::{Body, Files, NodeId, NodeKind, ResolvedPath, Times};

impl Files {
    /// Creates a symbolic link. Its target need not exist.
    pub(crate) fn create_symlink(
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

    /// Creates a hard link to `id`.
    pub(crate) fn create_hard_link(
        &mut self,
        id: NodeId,
        resolved: &ResolvedPath,
    ) -> Result<(), Errno> {
        if self.kind(id)? == NodeKind::Directory || id < self.first_guest_node {
            return Err(Errno::PERM);
        }
        let Some((parent, name)) = &resolved.entry else { return Err(Errno::EXIST) };
        if resolved.node.is_some() {
            return Err(Errno::EXIST);
        }
        if resolved.must_be_directory {
            return Err(Errno::NOENT);
        }
        self.check_can_add_entry(*parent)?;
        self.add_entry(id, *parent, name);
        Ok(())
    }

    pub(crate) fn link_count(&self, id: NodeId) -> u64 {
        self.nodes.get(&id).map_or(1, |node| 1 + node.extra_links.len() as u64)
    }

    /// The timestamps of a node. They are zero in profile 2.
    pub(crate) fn times(&self, id: NodeId) -> Times {
        self.nodes.get(&id).map(|node| node.times).unwrap_or_default()
    }

    /// Sets the timestamps of one of the guest's nodes. Does nothing in profile 2.
    pub(crate) fn set_times(&mut self, id: NodeId, times: Times) {
        let is_settable = self.has_working_folder && id >= self.first_guest_node;
        if let Some(node) = self.nodes.get_mut(&id).filter(|_| is_settable) {
            node.times = times;
        }
    }

    /// Sets the initial timestamps of all nodes.
    pub(crate) fn init_times(&mut self, now_ns: u64) {
        if self.has_working_folder {
            let times = Times { accessed_ns: now_ns, modified_ns: now_ns };
            self.nodes.values_mut().for_each(|node| node.times = times);
        }
    }

    /// Marks a node as modified now.
    pub(crate) fn touch(&mut self, id: NodeId, now_ns: u64) {
        self.set_times(id, Times { accessed_ns: now_ns, modified_ns: now_ns });
    }
}
