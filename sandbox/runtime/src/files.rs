//! The guest's in-memory file system, which exposes nothing of the real machine.
//!
//! `/in` holds the read-only inputs; `/out` and `/tmp` start empty. Listings are sorted, and nodes
//! are numbered in creation order, so both are equal on every machine.
//!
//! Sandbox profile 2 has nothing else, and all its timestamps are zero. Later profiles resemble
//! Linux: the root is a writable *working folder* that starts with a copy of the inputs, and there
//! are `/home`, `/dev`, hard links, symbolic links and timestamps.

mod change;
mod devices;
mod links;
mod outputs;
mod path;
mod state;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;

use self::devices::DEVICES;
pub(crate) use self::devices::Device;
pub(crate) use self::path::ResolvedPath;
use crate::errno::Errno;
use crate::unit::{Input, Limits, UnitError};

/// The maximum length of a file name.
pub(crate) const NAME_BYTES_MAX: usize = 255;
/// The maximum length of a path that a guest may pass.
pub(crate) const PATH_BYTES_MAX: usize = 4096;
/// The maximum directory depth, which bounds every tree walk.
pub(crate) const DEPTH_MAX: usize = 32;

/// A node's id. Ids are never reused within a run, so a descriptor cannot alias another file.
pub(crate) type NodeId = u32;

pub(crate) const ROOT: NodeId = 0;
pub(crate) const IN: NodeId = 1;
pub(crate) const OUT: NodeId = 2;
pub(crate) const TMP: NodeId = 3;
/// `/home` and `/dev` exist only if there is a working folder.
const HOME: NodeId = 4;
const DEV: NodeId = 5;

#[derive(Debug)]
struct Node {
    /// `None` for the root, and for a node that was unlinked while open.
    parent: Option<NodeId>,
    name: String,
    /// The directory and name of each further hard link.
    extra_links: BTreeSet<(NodeId, String)>,
    times: Times,
    body: Body,
}

/// When a node was last accessed and modified, on the guest's clock. Reads do not update these.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Times {
    pub(crate) accessed_ns: u64,
    pub(crate) modified_ns: u64,
}

#[derive(Debug)]
enum Body {
    Directory(BTreeMap<String, NodeId>),
    File(Vec<u8>),
    Input(Bytes),
    /// A copy-on-write copy of an input, in the working folder.
    Copy(NodeId),
    /// A symbolic link with its target path.
    Link(String),
    Device(Device),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum NodeKind {
    Directory,
    File,
    Link,
    Device(Device),
}

/// An entry of a directory listing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Entry {
    pub(crate) name: String,
    pub(crate) node: NodeId,
    pub(crate) kind: NodeKind,
}

#[derive(Debug)]
pub(crate) struct Files {
    nodes: BTreeMap<NodeId, Node>,
    /// Nodes with lower ids are fixed by the unit, and are never removed.
    first_guest_node: NodeId,
    next_id: NodeId,
    /// The total size of the guest's files, symbolic links and standard output.
    pub(crate) stored_bytes: u64,
    /// The peak of `stored_bytes` in this run. Not in checkpoints.
    pub(crate) stored_bytes_peak: u64,
    stored_bytes_max: u64,
    guest_nodes_max: usize,
    has_working_folder: bool,
}

impl Files {
    /// Builds the initial file system of a unit.
    pub(crate) fn new(
        inputs: &[Input],
        limits: &Limits,
        has_working_folder: bool,
    ) -> Result<Self, UnitError> {
        let mut files = Self {
            nodes: BTreeMap::new(),
            first_guest_node: 0,
            next_id: 0,
            stored_bytes: 0,
            stored_bytes_peak: 0,
            stored_bytes_max: limits.output_bytes.saturating_add(limits.scratch_bytes),
            guest_nodes_max: limits.files as usize,
            has_working_folder,
        };
        files.add(None, "", Body::Directory(BTreeMap::new()));
        for name in ["in", "out", "tmp"] {
            files.add(Some(ROOT), name, Body::Directory(BTreeMap::new()));
        }
        if has_working_folder {
            files.add(Some(ROOT), "home", Body::Directory(BTreeMap::new()));
            files.add(Some(ROOT), "dev", Body::Directory(BTreeMap::new()));
            for (name, device) in DEVICES {
                files.add(Some(DEV), name, Body::Device(device));
            }
        }
        let mut inputs: Vec<&Input> = inputs.iter().collect();
        inputs.sort_by(|a, b| a.path().cmp(b.path()));
        let mut paths = BTreeSet::new();
        for input in inputs {
            if !paths.insert(input.path()) || files.add_input(input).is_none() {
                return Err(UnitError::InputPath { path: input.path().to_owned() });
            }
        }
        files.first_guest_node = files.next_id;
        if has_working_folder {
            files.copy_tree(IN, ROOT);
            files.guest_nodes_max += files.guest_node_count();
        }
        Ok(files)
    }

    /// Recursively adds copy-on-write copies of the entries of `source` to `target`, skipping names
    /// that already exist.
    fn copy_tree(&mut self, source: NodeId, target: NodeId) {
        let children = self.children(source).cloned().unwrap_or_default();
        for (name, id) in children {
            if self.children(target).is_ok_and(|entries| entries.contains_key(&name)) {
                continue;
            }
            if self.children(id).is_ok() {
                let folder = self.add(Some(target), &name, Body::Directory(BTreeMap::new()));
                self.copy_tree(id, folder);
            } else {
                self.add(Some(target), &name, Body::Copy(id));
            }
        }
    }

    /// Whether the Linux-like features of sandbox profile 3 and later are available.
    pub(crate) const fn has_working_folder(&self) -> bool {
        self.has_working_folder
    }

    fn guest_node_count(&self) -> usize {
        self.nodes.len() - self.first_guest_node as usize
    }

    fn add_input(&mut self, input: &Input) -> Option<()> {
        let (directories, name) = match input.path().rsplit_once('/') {
            Some((directories, name)) => (directories.split('/').collect(), name),
            None => (Vec::new(), input.path()),
        };
        if directories.len() >= DEPTH_MAX - 1 || !is_valid_name(name) {
            return None;
        }
        let mut current = IN;
        for component in directories {
            current = match self.children(current).ok()?.get(component) {
                Some(node) => *node,
                None if is_valid_name(component) => {
                    self.add(Some(current), component, Body::Directory(BTreeMap::new()))
                }
                None => return None,
            };
        }
        if self.children(current).ok()?.contains_key(name) {
            return None;
        }
        self.add(Some(current), name, Body::Input(input.bytes().clone()));
        Some(())
    }

    fn add(&mut self, parent: Option<NodeId>, name: &str, body: Body) -> NodeId {
        let id = self.next_id;
        self.next_id += 1;
        if let Some(siblings) = parent.and_then(|parent| self.children_mut(parent)) {
            siblings.insert(name.to_owned(), id);
        }
        let (name, extra_links, times) = (name.to_owned(), BTreeSet::new(), Times::default());
        self.nodes.insert(id, Node { parent, name, extra_links, times, body });
        id
    }

    fn node(&self, id: NodeId) -> Result<&Node, Errno> {
        self.nodes.get(&id).ok_or(Errno::NOENT)
    }

    fn children(&self, id: NodeId) -> Result<&BTreeMap<String, NodeId>, Errno> {
        match &self.node(id)?.body {
            Body::Directory(children) => Ok(children),
            _ => Err(Errno::NOTDIR),
        }
    }

    fn children_mut(&mut self, id: NodeId) -> Option<&mut BTreeMap<String, NodeId>> {
        match &mut self.nodes.get_mut(&id)?.body {
            Body::Directory(children) => Some(children),
            _ => None,
        }
    }

    pub(crate) fn kind(&self, id: NodeId) -> Result<NodeKind, Errno> {
        Ok(match self.node(id)?.body {
            Body::Directory(_) => NodeKind::Directory,
            Body::File(_) | Body::Input(_) | Body::Copy(_) => NodeKind::File,
            Body::Link(_) => NodeKind::Link,
            Body::Device(device) => NodeKind::Device(device),
        })
    }

    /// The size of a file, or the number of entries of a directory.
    pub(crate) fn size(&self, id: NodeId) -> Result<u64, Errno> {
        Ok(match &self.node(id)?.body {
            Body::Directory(children) => children.len() as u64,
            Body::File(bytes) => bytes.len() as u64,
            Body::Input(bytes) => bytes.len() as u64,
            Body::Copy(input) => self.size(*input)?,
            Body::Link(target) => target.len() as u64,
            Body::Device(_) => 0,
        })
    }

    fn content(&self, id: NodeId) -> Result<&[u8], Errno> {
        match &self.node(id)?.body {
            Body::Directory(_) => Err(Errno::ISDIR),
            Body::File(bytes) => Ok(bytes),
            Body::Input(bytes) => Ok(bytes),
            Body::Copy(input) => self.content(*input),
            Body::Link(_) | Body::Device(_) => Err(Errno::INVAL),
        }
    }

    /// Copies the content from `offset` into `buffer`, and returns the number of bytes copied.
    pub(crate) fn read(&self, id: NodeId, offset: u64, buffer: &mut [u8]) -> Result<usize, Errno> {
        Ok(copy_at(self.content(id)?, offset, buffer))
    }

    pub(crate) fn link_target(&self, id: NodeId) -> Result<&str, Errno> {
        match &self.node(id)?.body {
            Body::Link(target) => Ok(target),
            _ => Err(Errno::INVAL),
        }
    }

    /// Lists a directory: `.` and `..`, followed by the entries sorted by name.
    pub(crate) fn list(&self, id: NodeId) -> Result<Vec<Entry>, Errno> {
        let children = self.children(id)?;
        let parent = self.node(id)?.parent.unwrap_or(id);
        let directory =
            |name: &str, node| Entry { name: name.to_owned(), node, kind: NodeKind::Directory };
        let mut entries = vec![directory(".", id), directory("..", parent)];
        for (name, node) in children {
            entries.push(Entry { name: name.clone(), node: *node, kind: self.kind(*node)? });
        }
        Ok(entries)
    }

    /// Whether the guest may modify `id`. That covers `/out`, `/tmp`, its own nodes and, if there
    /// is a working folder, the root and `/home`.
    fn is_writable(&self, id: NodeId) -> bool {
        matches!(id, OUT | TMP)
            || id >= self.first_guest_node
            || self.has_working_folder && matches!(id, ROOT | HOME)
    }

    /// The number of ancestors of `id`.
    fn depth(&self, id: NodeId) -> usize {
        let mut depth = 0;
        let mut current = id;
        while let Some(parent) = self.nodes.get(&current).and_then(|node| node.parent) {
            current = parent;
            depth += 1;
        }
        depth
    }
}

/// Whether `name` is valid as a single path component.
fn is_valid_name(name: &str) -> bool {
    !matches!(name, "" | "." | "..") && name.len() <= NAME_BYTES_MAX && !name.contains(['/', '\0'])
}

/// Copies `bytes[offset..]` into `buffer` as far as it fits, and returns the number of bytes.
pub(crate) fn copy_at(bytes: &[u8], offset: u64, buffer: &mut [u8]) -> usize {
    let rest = usize::try_from(offset).ok().and_then(|start| bytes.get(start..)).unwrap_or(&[]);
    let length = rest.len().min(buffer.len());
    buffer[..length].copy_from_slice(&rest[..length]);
    length
}
