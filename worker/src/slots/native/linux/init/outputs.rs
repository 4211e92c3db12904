//! Collects a unit's outputs after its processes have ended. This happens inside the container,
//! where no link can lead to a file of the host.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};

use manyhands_core::base::limits::OUTPUTS_MAX;
use manyhands_core::job::manifest::output_pattern::{folder, matches};

use super::disk::walk;
use crate::slots::native::linux::layout::{OUTPUTS, SCRATCH, STDOUT, UNIT_FOLDERS, WORK};
use crate::slots::native::linux::messages::{End, Launch, OutputFile, Resource};

/// The number of files that matched no pattern which a report names.
const LEFT_MAX: usize = 20;

/// Changes whenever a file is written or replaced.
type Stamp = (u64, u64, i64, i64, i64);

fn stamp(file: &Metadata) -> Stamp {
    (file.ino(), file.len(), file.mtime(), file.ctime(), file.ctime_nsec())
}

fn work() -> PathBuf {
    Path::new(SCRATCH).join(WORK)
}

pub(super) struct Collector<'a> {
    launch: &'a Launch,
    /// The inputs as they were before the unit started.
    inputs: BTreeMap<&'a str, Stamp>,
    /// The inodes that leftover processes were still writing when they were killed.
    pub(super) unfinished: BTreeSet<u64>,
    /// The first files that matched no pattern.
    pub(super) left: Vec<String>,
}

/// A file to return.
struct Found {
    name: String,
    path: PathBuf,
    size_bytes: u64,
    /// Whether it must stay where it is: it is a link's target, or a mounted input.
    must_copy: bool,
}

impl<'a> Collector<'a> {
    pub(super) fn new(launch: &'a Launch) -> Self {
        let stamped =
            |path: &'a String| Some((&**path, stamp(&work().join(path).metadata().ok()?)));
        let inputs = launch.inputs.iter().filter_map(stamped).collect();
        Self { launch, inputs, unfinished: BTreeSet::new(), left: Vec::new() }
    }

    /// Moves the outputs to their folder, sorted by name.
    pub(super) fn collect(&mut self) -> io::Result<End> {
        let mut found = match self.find() {
            Ok(found) => found,
            Err(problem) => return Ok(End::Failed(1, format!("the program's output {problem}"))),
        };
        if found.len() >= OUTPUTS_MAX {
            return Ok(End::Exceeded(Resource::OutputFiles));
        }
        let path = Path::new(SCRATCH).join(STDOUT);
        if let size_bytes @ 1.. = path.metadata().map_or(0, |it| it.len()) {
            found.push(Found { name: STDOUT.to_owned(), path, size_bytes, must_copy: false });
        }
        let total = found.iter().fold(0_u64, |sum, file| sum.saturating_add(file.size_bytes));
        if total > self.launch.limits.output_bytes {
            return Ok(End::Exceeded(Resource::OutputBytes));
        }
        let folder = Path::new(SCRATCH).join(OUTPUTS);
        fs::create_dir(&folder)?;
        found.sort_by(|a, b| a.name.cmp(&b.name));
        let mut order: Vec<_> = found.iter().enumerate().collect();
        order.sort_by_key(|(_, file)| !file.must_copy);
        order
            .into_iter()
            .try_for_each(|(index, file)| take(file, &folder.join(index.to_string())))?;
        let describe = |(index, Found { name, size_bytes, .. })| {
            let file = File::open(folder.join(usize::to_string(&index)))?;
            let digest = blake3::Hasher::new().update_reader(file)?.finalize().into();
            Ok(OutputFile { name, digest, size_bytes })
        };
        found.into_iter().enumerate().map(describe).collect::<io::Result<_>>().map(End::Success)
    }

    /// The files that match. The error names one that cannot be returned.
    fn find(&mut self) -> Result<Vec<Found>, String> {
        let (mut matched, root) = (Vec::new(), work());
        walk(&root, |path, metadata| {
            let name = path.strip_prefix(&root).unwrap_or(&path).to_string_lossy().into_owned();
            let patterns = || self.launch.outputs.iter();
            let is_input = self.inputs.get(&*name) == Some(&stamp(metadata));
            // A link may stand where a pattern has a folder.
            let leads_to =
                |it: &String| format!("{}/", folder(it)).starts_with(&format!("{name}/"));
            if is_input && !patterns().any(|pattern| *pattern == name) {
            } else if patterns()
                .any(|it| matches(it, &name) || metadata.is_symlink() && leads_to(it))
            {
                matched.extend((matched.len() < OUTPUTS_MAX).then_some((name, path)));
            } else if self.left.len() < LEFT_MAX {
                self.left.push(name);
            }
        });
        self.left.sort();
        let resolve = |(name, path): (String, PathBuf)| {
            self.resolve(&name, &path).map_err(|problem| format!("{name:?} {problem}"))
        };
        matched.into_iter().map(resolve).collect()
    }

    fn resolve(&self, name: &str, path: &Path) -> Result<Found, &'static str> {
        let is_own = |it: &PathBuf| {
            UNIT_FOLDERS.iter().any(|own| it.starts_with(Path::new(SCRATCH).join(own)))
        };
        let target = path.canonicalize().ok().filter(is_own);
        let target = target.ok_or("is a link that leads to none of the unit's own files")?;
        let metadata = target.metadata().ok().filter(Metadata::is_file);
        let metadata = metadata.ok_or("is a special file, or a link to a folder")?;
        if path.to_str().is_none() {
            return Err("has a name that is not UTF-8");
        }
        if self.unfinished.contains(&metadata.ino()) {
            return Err(
                "was still being written by a background process; end the script with `wait`",
            );
        }
        let must_copy = target != path || self.inputs.contains_key(name);
        Ok(Found {
            name: format!("out/{name}"),
            path: target,
            size_bytes: metadata.len(),
            must_copy,
        })
    }
}

fn take(file: &Found, to: &Path) -> io::Result<()> {
    // The unit may have taken these permissions away. A mounted input keeps its own.
    drop(fs::set_permissions(&file.path, Permissions::from_mode(0o600)));
    drop(
        file.path.parent().map(|folder| fs::set_permissions(folder, Permissions::from_mode(0o700))),
    );
    if file.must_copy { fs::copy(&file.path, to).map(drop) } else { fs::rename(&file.path, to) }
}
