//! Resolves a guest's paths in the in-memory file system.

use crate::errno::Errno;
use crate::files::{Files, NAME_BYTES_MAX, NodeId, NodeKind, PATH_BYTES_MAX, ROOT};

/// The maximum number of symbolic links in one path resolution, as on Linux.
const LINKS_MAX: u32 = 40;

/// The result of path resolution: an existing node, or a free name in a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ResolvedPath {
    /// The parent directory and the final name. `None` if the path ends in `..` or names the base
    /// directory; it can then be opened, but not created or removed.
    pub(crate) entry: Option<(NodeId, String)>,
    /// The node at the path, if it exists.
    pub(crate) node: Option<NodeId>,
    /// Whether the path ended with a slash.
    pub(crate) must_be_directory: bool,
}

/// The components of `path`, in reverse order.
fn reversed_components(path: &str) -> impl Iterator<Item = &str> {
    path.rsplit('/').filter(|name| !matches!(*name, "" | "."))
}

impl Files {
    /// Resolves `path` relative to `base`, which `..` cannot escape. A symbolic link in the last
    /// component is followed if `follow_last` is set or the path ends with a slash.
    pub(crate) fn resolve(
        &self,
        base: NodeId,
        path: &str,
        follow_last: bool,
    ) -> Result<ResolvedPath, Errno> {
        if path.is_empty() {
            return Err(Errno::NOENT);
        }
        if path.len() > PATH_BYTES_MAX {
            return Err(Errno::NAMETOOLONG);
        }
        if path.starts_with('/') {
            return Err(Errno::NOTCAPABLE);
        }
        let must_be_directory = path.ends_with('/');
        let mut remaining: Vec<&str> = reversed_components(path).collect();
        let (mut base, mut current, mut link_count) = (base, base, 0);
        while let Some(name) = remaining.pop() {
            if name == ".." {
                current = self.parent_within(base, current)?;
                continue;
            }
            let is_last = remaining.is_empty();
            let node = self.children(current)?.get(name);
            match node.and_then(|node| self.link_target(*node).ok()) {
                Some(target) if !is_last || follow_last || must_be_directory => {
                    link_count += 1;
                    if link_count > LINKS_MAX {
                        return Err(Errno::LOOP);
                    }
                    // A link may point anywhere, as on Linux: the guest may see the entire tree.
                    base = ROOT;
                    remaining.extend(reversed_components(target));
                }
                _ if is_last => return self.resolve_last(current, name, must_be_directory),
                _ => current = self.subdirectory(current, name)?,
            }
        }
        self.children(current)?;
        Ok(ResolvedPath { entry: None, node: Some(current), must_be_directory })
    }

    fn parent_within(&self, base: NodeId, current: NodeId) -> Result<NodeId, Errno> {
        if current == ROOT && self.has_working_folder {
            return Ok(ROOT);
        }
        if current == base {
            return Err(Errno::NOTCAPABLE);
        }
        self.node(current)?.parent.ok_or(Errno::NOTCAPABLE)
    }

    fn subdirectory(&self, current: NodeId, name: &str) -> Result<NodeId, Errno> {
        let next = *self.children(current)?.get(name).ok_or(Errno::NOENT)?;
        match self.kind(next)? {
            NodeKind::Directory => Ok(next),
            _ => Err(Errno::NOTDIR),
        }
    }

    fn resolve_last(
        &self,
        current: NodeId,
        name: &str,
        must_be_directory: bool,
    ) -> Result<ResolvedPath, Errno> {
        let node = self.children(current)?.get(name).copied();
        if let Some(node) = node
            && must_be_directory
            && self.kind(node)? != NodeKind::Directory
        {
            return Err(Errno::NOTDIR);
        }
        if name.len() > NAME_BYTES_MAX {
            return Err(Errno::NAMETOOLONG);
        }
        if name.contains('\0') {
            return Err(Errno::INVAL);
        }
        Ok(ResolvedPath { entry: Some((current, name.to_owned())), node, must_be_directory })
    }
}
