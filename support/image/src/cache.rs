//! Builds images on the scientist's machine, and keeps them, so that an unchanged source always
//! gives the same image.
//!
//! Each source has a folder that is named by its digest. `image.json` is written last.

use std::collections::BTreeMap;
use std::ffi::OsStr;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_core::base::digest::Digest;
use manyhands_core::internal::{IMAGE_BYTES_MAX, Isa};
use serde::{Deserialize, Serialize};

use crate::conda::{self, Environment};
use crate::error::{ImageError, at, bad_source};
use crate::remove::remove_tree;
use crate::tree::{Node, Tree};
use crate::{archive, pack};

/// Above this total size, the images that were used longest ago are removed.
const CACHE_BYTES_MAX: u64 = 20 << 30;

/// An image that was used this recently may still be uploading.
const IN_USE: Duration = Duration::from_secs(24 * 3_600);

const IMAGE: &str = "image.tar.zst";
const RECORD: &str = "image.json";
/// Locked during a build. Its modification time is that of the last use.
const LOCK: &str = "lock";

/// A built image.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Image {
    /// Its file in the cache.
    pub path: PathBuf,
    /// The file's digest.
    pub digest: Digest,
    /// The file's size.
    pub size_bytes: u64,
    /// The disk space that a host needs for it.
    pub unpacked_bytes: u64,
    /// The instruction set of its programs.
    pub isa: Isa,
    /// Whether it has `bash`.
    pub has_bash: bool,
    /// The variables that activate its conda environment.
    pub variables: BTreeMap<String, String>,
}

/// The stored form of an [`Image`].
#[derive(Serialize, Deserialize)]
struct Record {
    digest: [u8; 32],
    size_bytes: u64,
    unpacked_bytes: u64,
    isa: String,
    has_bash: bool,
    variables: BTreeMap<String, String>,
}

enum Source<'a> {
    /// glibc and the usual command-line tools.
    Base,
    Conda(&'a Path),
    Folder(Tree),
    Archive(&'a Path),
}

/// The folder of built images.
#[derive(Clone, Debug)]
pub struct ImageCache(PathBuf);

impl ImageCache {
    /// The cache in `folder`.
    #[must_use]
    pub const fn new(folder: PathBuf) -> Self {
        Self(folder)
    }

    /// The user's cache.
    ///
    /// # Errors
    /// If the user has no home folder.
    pub fn of_user() -> Result<Self, ImageError> {
        let problem = "there is no folder for images: set HOME or XDG_CACHE_HOME";
        manyhands_os::user_cache::folder("images").map(Self).ok_or(ImageError::Unsupported(problem))
    }

    /// Returns the image of `source`, or without one the base image. Builds it unless it is cached.
    ///
    /// # Errors
    /// If the source is unreadable or of no known kind, or its packages cannot be installed.
    pub fn build(&self, source: Option<&Path>) -> Result<Image, ImageError> {
        self.obtain(source, false)
    }

    /// Like [`build`](Self::build), but an environment is solved again.
    ///
    /// # Errors
    /// As [`build`](Self::build).
    pub fn rebuild(&self, source: Option<&Path>) -> Result<Image, ImageError> {
        self.obtain(source, true)
    }

    fn obtain(&self, path: Option<&Path>, is_fresh: bool) -> Result<Image, ImageError> {
        let source = path.map_or(Ok(Source::Base), Source::at)?;
        let folder = self.0.join(source.key()?.to_string());
        fs::create_dir_all(&folder).map_err(at(&folder))?;
        // Conda writes the real path into the files that it installs.
        let folder = folder.canonicalize().map_err(at(&folder))?;
        let lock = File::create(folder.join(LOCK)).map_err(at(&folder))?;
        lock.lock().map_err(at(&folder))?;
        if let Some(image) = cached(&folder).filter(|_| !is_fresh) {
            return Ok(image);
        }
        match path {
            Some(path) => tracing::info!("building the image of {}", path.display()),
            None => tracing::info!("building the base image"),
        }
        let work = folder.join("work");
        remove_tree(&work).and_then(|()| fs::create_dir(&work)).map_err(at(&work))?;
        let built = self.write(source, &work).and_then(|record| publish(&record, &work, &folder));
        remove_tree(&work).map_err(at(&work))?;
        built?;
        self.evict(&lock);
        cached(&folder).ok_or_else(|| bad_source(&folder, "it changed during the build"))
    }

    /// Writes the image into `work`.
    fn write(&self, source: Source<'_>, work: &Path) -> Result<Record, ImageError> {
        let mut environment = None;
        let tree = match source {
            Source::Base => conda::base(work)?,
            Source::Folder(tree) => tree,
            Source::Archive(path) => archive::read(path, work)?,
            Source::Conda(file) => {
                let mut tree = archive::read(&self.build(None)?.path, work)?;
                environment.insert(Environment::install(file, work)?).add_to(&mut tree)?;
                tree
            }
        };
        let path = work.join(IMAGE);
        let unpacked_bytes = pack::pack(&tree, &path)?;
        let (digest, size_bytes) = hash(&path)?;
        if size_bytes > IMAGE_BYTES_MAX {
            return Err(ImageError::Unsupported("the compressed image would exceed 16 GiB"));
        }
        let isa = pack::isa(&tree).ok_or(ImageError::Unsupported(
            "the image has no Linux program for x86-64 or 64-bit Arm; it must be a whole root file \
             system, with /bin and /lib",
        ))?;
        Ok(Record {
            digest,
            size_bytes,
            unpacked_bytes,
            isa: isa.name().to_owned(),
            has_bash: tree.contains("bin/bash") || tree.contains("usr/bin/bash"),
            variables: environment.map(|it| it.variables()).transpose()?.unwrap_or_default(),
        })
    }

    /// Removes old images until the rest fit. An error only leaves the cache larger.
    fn evict(&self, newest: &File) {
        let Ok(now) = newest.metadata().and_then(|it| it.modified()) else { return };
        let describe = |entry: fs::DirEntry| {
            let used = entry.path().join(LOCK).metadata().and_then(|it| it.modified()).ok()?;
            Some((used, cached(&entry.path())?.size_bytes, entry.path()))
        };
        let entries = fs::read_dir(&self.0).into_iter().flatten().flatten();
        let mut images: Vec<_> = entries.filter_map(describe).collect();
        images.sort();
        let mut kept_bytes = 0;
        for (used, bytes, folder) in images.into_iter().rev() {
            kept_bytes += bytes;
            if kept_bytes > CACHE_BYTES_MAX && now.duration_since(used).is_ok_and(|it| it > IN_USE)
            {
                drop(remove_tree(&folder));
            }
        }
    }
}

impl<'a> Source<'a> {
    fn at(path: &'a Path) -> Result<Self, ImageError> {
        let metadata = path.metadata().map_err(at(path))?;
        let extension = path.extension().and_then(OsStr::to_str).unwrap_or_default();
        let lower_case = extension.to_lowercase();
        if path.join("conda-meta").is_dir() {
            let problem = "it is an installed conda environment; give `image` its environment \
                           file, or the lock file that `conda list --explicit` prints";
            Err(bad_source(path, problem))
        } else if metadata.is_dir() {
            let mut tree = Tree::default();
            tree.add("", path, &[], None).map(|()| Self::Folder(tree))
        } else if !metadata.is_file() {
            Err(bad_source(path, "it is neither a file nor a folder"))
        } else if metadata.len() == 0 {
            Err(bad_source(path, "it is empty"))
        } else if !["lock", "txt", "yaml", "yml"].contains(&&*lower_case) {
            Ok(Self::Archive(path))
        } else if extension == lower_case {
            Ok(Self::Conda(path))
        } else {
            Err(bad_source(path, format!("conda needs its name to end in `.{lower_case}`")))
        }
    }

    /// A digest of everything that decides the image, except for what conda's channels offer.
    fn key(&self) -> Result<Digest, ImageError> {
        let mut hasher = blake3::Hasher::new_derive_key("manyhands 2027 source of an image v1");
        if let Self::Base | Self::Conda(_) = self {
            hasher.update(format!("{:?} {:?}", conda::isa()?, conda::BASE_PACKAGES).as_bytes());
        }
        match self {
            Self::Base => {}
            Self::Conda(file) => drop(hasher.update(b"c").update(&conda::definition(file)?)),
            Self::Archive(path) => drop(hasher.update(b"a").update(&hash(path)?.0)),
            Self::Folder(tree) => {
                for (path, node) in &tree.0 {
                    hasher.update(format!("{path:?} {node:?} {:?}\n", changed(node)).as_bytes());
                }
            }
        }
        Ok(Digest(hasher.finalize().into()))
    }
}

/// When a file last changed. Unlike the modification time, programs cannot set it on Unix.
fn changed(node: &Node) -> Option<impl std::fmt::Debug> {
    let Node::File(file) = node else { return None };
    let metadata = file.source.metadata().ok()?;
    #[cfg(unix)]
    return {
        use std::os::unix::fs::MetadataExt as _;
        Some((metadata.ctime(), metadata.ctime_nsec()))
    };
    #[cfg(not(unix))]
    metadata.modified().ok()
}

fn hash(path: &Path) -> Result<([u8; 32], u64), ImageError> {
    let mut hasher = blake3::Hasher::new();
    File::open(path).and_then(|file| hasher.update_reader(file).map(drop)).map_err(at(path))?;
    Ok((hasher.finalize().into(), hasher.count()))
}

/// Moves a built image from `work` to `folder`. A crash never leaves a record for another image.
fn publish(record: &Record, work: &Path, folder: &Path) -> Result<(), ImageError> {
    let write = || {
        remove_tree(&folder.join(RECORD))?;
        fs::rename(work.join(IMAGE), folder.join(IMAGE))?;
        fs::write(folder.join(RECORD), serde_json::to_vec(record)?)
    };
    write().map_err(at(folder))
}

fn cached(folder: &Path) -> Option<Image> {
    let record: Record = serde_json::from_slice(&fs::read(folder.join(RECORD)).ok()?).ok()?;
    let Record { digest, size_bytes, unpacked_bytes, isa, has_bash, variables } = record;
    let (path, digest, isa) = (folder.join(IMAGE), Digest(digest), Isa::from_name(&isa)?);
    (path.metadata().ok()?.len() == size_bytes).then_some(Image {
        path,
        digest,
        size_bytes,
        unpacked_bytes,
        isa,
        has_bash,
        variables,
    })
}
