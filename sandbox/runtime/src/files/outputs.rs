//! Collects the files that a finished guest has written.

use std::collections::BTreeMap;

use crate::files::{Body, DEV, Files, HOME, IN, NodeId, OUT, ROOT, TMP};

/// The node and size of each file, by path.
type FileList = BTreeMap<String, (NodeId, u64)>;

impl Files {
    /// Moves a file's content out, after the guest has ended.
    pub(crate) fn take_content(&mut self, id: NodeId) -> Vec<u8> {
        match self.nodes.get_mut(&id).map(|node| &mut node.body) {
            Some(Body::File(bytes)) => std::mem::take(bytes),
            _ => Vec::new(),
        }
    }

    /// Lists the files below `/out` and in the working folder, except unchanged copies of inputs.
    /// If a path exists in both, the file below `/out` wins.
    pub(crate) fn outputs(&self) -> FileList {
        let mut files = BTreeMap::new();
        if self.has_working_folder {
            self.collect_files(ROOT, "", &mut files);
        }
        self.collect_files(OUT, "", &mut files);
        files
    }

    /// Adds the files below `folder`. [`DEPTH_MAX`](super::DEPTH_MAX) bounds the recursion.
    fn collect_files(&self, folder: NodeId, prefix: &str, files: &mut FileList) {
        let Ok(children) = self.children(folder) else { return };
        for (name, id) in children {
            let path = || format!("{prefix}{name}");
            match self.nodes.get(id).map(|node| &node.body) {
                Some(Body::Directory(_))
                    if folder != ROOT || !matches!(*id, IN | OUT | TMP | HOME | DEV) =>
                {
                    self.collect_files(*id, &format!("{prefix}{name}/"), files);
                }
                Some(Body::File(bytes)) => {
                    files.insert(path(), (*id, bytes.len() as u64));
                }
                // A symbolic link to a file is collected as that file.
                Some(Body::Link(_)) => {
                    let target = self.resolve(folder, name, true).ok().and_then(|link| link.node);
                    if let Some(id) = target
                        && let Some(Body::File(bytes)) = self.nodes.get(&id).map(|node| &node.body)
                    {
                        files.insert(path(), (id, bytes.len() as u64));
                    }
                }
                Some(Body::Directory(_) | Body::Input(_) | Body::Copy(_) | Body::Device(_))
                | None => {}
            }
        }
    }
}
