//! Resolves a guest's paths in the in-memory file system.

use crate::files::{Files, NAME_BYTES_MAX, NodeId, NodeKind, PATH_BYTES_MAX, ROOT};
use crate::wasi::errno::Errno;

/// Most links on the way to one place, as on Linux.
const LINKS_MAX: u32 = 40;

/// The result of path resolution: an existing node, or a free name in a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct ResolvedPath {
    /// The directory and the name in it; `None` if the path ends in the directory it began with or in
    /// `..`, which can be opened but neither made nor removed.
    pub(crate) slot: Option<(NodeId, String)>,
    /// What is there.
    pub(crate) node: Option<NodeId>,
    /// Whether the path ended with a slash.
    pub(crate) must_be_directory: bool,
}

/// Whether `name` could be the name of a file.
pub(crate) fn is_plain(name: &str) -> bool {
    !matches!(name, "" | "." | "..") && name.len() <= NAME_BYTES_MAX && !name.contains(['/', '\0'])
}

/// The names on a path, the last one first.
fn parts(path: &str) -> impl Iterator<Item = &str> {
    path.rsplit('/').filter(|part| !matches!(*part, "" | "."))
}

impl Files {
    /// Follows `path` from `base`, and never above it. If the last name is a link, it is followed only if the path `follows`.
    pub(crate) fn resolve(
        &self,
        base: NodeId,
        path: &str,
        follows: bool,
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
        let mut left: Vec<&str> = parts(path).collect();
        let (mut base, mut here, mut links) = (base, base, 0);
        while let Some(part) = left.pop() {
            if part == ".." {
                here = self.above(base, here)?;
                continue;
            }
            let is_last = left.is_empty();
            let node = self.children(here)?.get(part);
            match node.and_then(|node| self.target(*node).ok()) {
                Some(target) if !is_last || follows || must_be_directory => {
                    links += 1;
                    if links > LINKS_MAX {
                        return Err(Errno::LOOP);
                    }
                    // A link may lead anywhere, as on Linux: there is nothing here that the guest may not see.
                    base = ROOT;
                    left.extend(parts(target));
                }
                _ if is_last => return self.last(here, part, must_be_directory),
                _ => here = self.enter(here, part)?,
            }
        }
        self.children(here)?;
        Ok(ResolvedPath { slot: None, node: Some(here), must_be_directory })
    }

    fn above(&self, base: NodeId, here: NodeId) -> Result<NodeId, Errno> {
        if here == ROOT && self.is_furnished {
            return Ok(ROOT);
        }
        if here == base {
            return Err(Errno::NOTCAPABLE);
        }
        self.node(here)?.parent.ok_or(Errno::NOTCAPABLE)
    }

    fn enter(&self, here: NodeId, part: &str) -> Result<NodeId, Errno> {
        let next = *self.children(here)?.get(part).ok_or(Errno::NOENT)?;
        match self.kind(next)? {
            NodeKind::Directory => Ok(next),
            _ => Err(Errno::NOTDIR),
        }
    }

    fn last(
        &self,
        here: NodeId,
        name: &str,
        must_be_directory: bool,
    ) -> Result<ResolvedPath, Errno> {
        let node = self.children(here)?.get(name).copied();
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
        Ok(ResolvedPath { slot: Some((here, name.to_owned())), node, must_be_directory })
    }
}
