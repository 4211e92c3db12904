//! One project's unpacked images, which are evicted in LRU order.
//!
//! An image's folder has `root` and the file `size`, whose modification time is that of its last
//! use. It gets its name only when it is complete and on disk.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use manyhands_core::base::digest::Digest;
use manyhands_core::base::size::Size;
use manyhands_image::{format, remove_tree};
use manyhands_os::advice;

/// The folder of the image that is being unpacked or removed.
const STAGING: &str = "staging";
const SIZE: &str = "size";

/// Unpacks an image into a new folder.
type Unpack = fn(&Path, &Path) -> io::Result<()>;

/// Why an image cannot be unpacked.
#[derive(Debug, thiserror::Error)]
pub(crate) enum StoreError {
    #[error("the job's image is invalid: {0}")]
    Invalid(io::Error),
    #[error("the job's image needs {needed} unpacked, but this host's `images` setting is {limit}")]
    TooLarge { needed: Size, limit: Size },
    #[error("the images of other jobs leave no space for this job's")]
    Full,
    #[error("cannot unpack the job's image: {}", advice::file(.0))]
    Io(io::Error),
}

impl From<io::Error> for StoreError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::InvalidData | io::ErrorKind::UnexpectedEof => Self::Invalid(error),
            _ => Self::Io(error),
        }
    }
}

/// An image that is not evicted while this value exists.
#[derive(Debug)]
pub(crate) struct UnpackedImage {
    pub(crate) root: PathBuf,
}

#[derive(Debug)]
pub(crate) struct ImageStore {
    folder: PathBuf,
    bytes_max: u64,
    unpack: Unpack,
    /// The images that are in use, by folder.
    pinned: Mutex<BTreeMap<PathBuf, Weak<UnpackedImage>>>,
    /// Held while [`STAGING`] is in use.
    staging: Mutex<()>,
}

impl ImageStore {
    pub(crate) fn new(folder: PathBuf, bytes_max: u64, unpack: Unpack) -> Self {
        Self { folder, bytes_max, unpack, pinned: Mutex::default(), staging: Mutex::default() }
    }

    /// Returns the image if it is unpacked. A confidential job's image serves no other kind of job.
    pub(crate) fn get(&self, digest: Digest, is_confidential: bool) -> Option<Arc<UnpackedImage>> {
        let folder = self.folder_of(digest, is_confidential);
        let mut pinned = lock(&self.pinned);
        let size = File::options().write(true).open(folder.join(SIZE)).ok()?;
        // This updates the modification time, and needs no free space.
        size.metadata().and_then(|it| size.set_len(it.len())).ok()?;
        let root = Some(folder.join("root")).filter(|root| root.is_dir())?;
        let image = pinned.get(&folder).and_then(Weak::upgrade);
        let image = image.unwrap_or_else(|| Arc::new(UnpackedImage { root }));
        pinned.insert(folder, Arc::downgrade(&image));
        Some(image)
    }

    /// Unpacks the image in the file `blob`, unless that has happened meanwhile. Blocks.
    pub(crate) fn add(
        &self,
        blob: &Path,
        digest: Digest,
        is_confidential: bool,
    ) -> Result<Arc<UnpackedImage>, StoreError> {
        let _staging = lock(&self.staging);
        if let Some(image) = self.get(digest, is_confidential) {
            return Ok(image);
        }
        let bytes = format::unpacked_bytes(&mut File::open(blob)?)?;
        if bytes > self.bytes_max {
            return Err(StoreError::TooLarge { needed: Size(bytes), limit: Size(self.bytes_max) });
        }
        let (staging, folder) =
            (self.folder.join(STAGING), self.folder_of(digest, is_confidential));
        fs::create_dir_all(&self.folder)?;
        remove_tree(&staging).and_then(|()| remove_tree(&folder))?;
        self.evict_to(self.bytes_max - bytes)?;
        let unpack = || {
            fs::create_dir(&staging)?;
            fs::write(staging.join(SIZE), bytes.to_string())?;
            (self.unpack)(blob, &staging.join("root"))?;
            fs::rename(&staging, &folder)
        };
        unpack().inspect_err(|_| drop(remove_tree(&staging)))?;
        self.get(digest, is_confidential)
            .ok_or_else(|| StoreError::Io(io::ErrorKind::NotFound.into()))
    }

    fn evict_to(&self, bytes_max: u64) -> Result<(), StoreError> {
        let describe = |entry: fs::DirEntry| {
            let path = entry.path().join(SIZE);
            let bytes: u64 = fs::read_to_string(&path).ok()?.parse().ok()?;
            Some((path.metadata().and_then(|it| it.modified()).ok()?, bytes, entry.path()))
        };
        let mut images: Vec<_> = self.folder.read_dir()?.flatten().filter_map(describe).collect();
        images.sort();
        let mut total: u64 = images.iter().map(|(_, bytes, _)| bytes).sum();
        for (_, bytes, folder) in images {
            let mut pinned = lock(&self.pinned);
            pinned.retain(|_, image| image.strong_count() > 0);
            if total > bytes_max && !pinned.contains_key(&folder) {
                fs::rename(&folder, self.folder.join(STAGING))?;
                drop(pinned);
                remove_tree(&self.folder.join(STAGING))?;
                total -= bytes;
            }
        }
        if total > bytes_max { Err(StoreError::Full) } else { Ok(()) }
    }

    fn folder_of(&self, digest: Digest, is_confidential: bool) -> PathBuf {
        self.folder.join(format!("{digest}{}", if is_confidential { ".confidential" } else { "" }))
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::time::{Duration, UNIX_EPOCH};

    use super::*;

    /// Adds an image that declares `bytes`, and was last used at second `number`.
    fn add(store: &ImageStore, number: u8, bytes: u64) -> Result<Arc<UnpackedImage>, StoreError> {
        let blob = store.folder.with_file_name("blob");
        let header = [[0x50, 0x2A, 0x4D, 0x18, 8, 0, 0, 0], bytes.to_le_bytes()].concat();
        fs::write(&blob, header).unwrap();
        let image = store.add(&blob, Digest([number; 32]), false)?;
        let size = File::options().write(true).open(image.root.with_file_name(SIZE)).unwrap();
        size.set_modified(UNIX_EPOCH + Duration::from_secs(number.into())).unwrap();
        Ok(image)
    }

    #[test]
    fn least_recently_used_images_are_evicted_unless_pinned() {
        let folder = tempfile::tempdir().unwrap();
        let store = ImageStore::new(folder.path().join("images"), 30, |_, to| fs::create_dir(to));
        let has = |number| store.folder_of(Digest([number; 32]), false).exists();
        let first = add(&store, 1, 10).unwrap();
        for number in [2, 3] {
            add(&store, number, 10).unwrap();
        }
        assert!(store.get(Digest([2; 32]), false).is_some());
        assert!(store.get(Digest([2; 32]), true).is_none());
        add(&store, 4, 10).unwrap();
        assert_eq!([1, 2, 3, 4].map(has), [true, true, false, true]);
        assert!(matches!(add(&store, 5, 30), Err(StoreError::Full)));
        assert!(matches!(add(&store, 5, 31), Err(StoreError::TooLarge { .. })));
        drop(first);
        add(&store, 5, 30).unwrap();
        assert_eq!(store.folder.read_dir().unwrap().count(), 1);
    }
}
