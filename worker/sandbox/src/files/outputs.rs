//! What a run leaves.

use std::collections::BTreeMap;

use crate::files::{Body, DEV, Files, HOME, IN, NodeId, OUT, ROOT, TMP};

impl Files {
    /// Every file that the guest leaves, by its path: below `/out`, and in a furnished tree also in the working folder, where
    /// those that it did not change are none. Of two with one path, that below `/out` counts.
    pub(crate) fn outputs(&self) -> BTreeMap<String, &[u8]> {
        let mut found = BTreeMap::new();
        if self.is_furnished {
            self.gather(ROOT, "", &mut found);
        }
        self.gather(OUT, "", &mut found);
        found
    }

    /// Adds what is below `folder`, which is no deeper than [`DEPTH_MAX`](super::DEPTH_MAX).
    fn gather<'a>(&'a self, folder: NodeId, before: &str, found: &mut BTreeMap<String, &'a [u8]>) {
        let Ok(children) = self.children(folder) else { return };
        for (name, id) in children {
            let path = || format!("{before}{name}");
            match self.nodes.get(id).map(|node| &node.body) {
                Some(Body::Directory(_))
                    if folder != ROOT || !matches!(*id, IN | OUT | TMP | HOME | DEV) =>
                {
                    self.gather(*id, &format!("{before}{name}/"), found);
                }
                Some(Body::File(bytes)) => {
                    found.insert(path(), bytes);
                }
                // People who link to their result mean the result.
                Some(Body::Link(_)) => {
                    let target = self.resolve(folder, name, true).ok().and_then(|it| it.node);
                    let target = target.and_then(|id| self.nodes.get(&id));
                    if let Some(Body::File(bytes)) = target.map(|node| &node.body) {
                        found.insert(path(), bytes);
                    }
                }
                Some(Body::Directory(_) | Body::Input(_) | Body::Copy(_) | Body::Device(_))
                | None => {}
            }
        }
    }
}
