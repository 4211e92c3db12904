//! Removing the blobs that nothing refers to any more.

use std::fs::{self, Metadata};
use std::io;
use std::path::Path;
use std::sync::PoisonError;
use std::time::{SystemTime, UNIX_EPOCH};

use manyhands_core::base::digest::Digest;
use manyhands_os::disk;

use super::{BlobError, BlobStats, Blobs, outboard};
use crate::clock;

/// What a sweep did.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Swept {
    /// What it removed.
    pub removed: BlobStats,
    /// What it left.
    pub left: BlobStats,
}

impl Blobs {
    /// Removes each blob for which `referred` is false and whose grace is over.
    ///
    /// A blob that somebody put or asked about within the grace stays even when nothing refers to
    /// it yet: a submission may be under way that will.
    ///
    /// # Errors
    /// When the file system fails; what was removed until then stays removed.
    pub fn sweep(&self, referred: impl Fn(&Digest) -> bool) -> Result<Swept, BlobError> {
        self.sweep_since(clock::file_time(), referred)
    }

    /// The same with references that were read after `began_at`, however long ago that was.
    pub(crate) fn sweep_since(
        &self,
        began_at: SystemTime,
        referred: impl Fn(&Digest) -> bool,
    ) -> Result<Swept, BlobError> {
        let before = began_at.checked_sub(self.shared.grace).unwrap_or(UNIX_EPOCH);
        if let Some(remote) = self.remote() {
            return remote.sweep(clock::timestamp(before), referred);
        }
        let mut swept = Swept::default();
        self.for_each(|digest, metadata| {
            let is_removed = !referred(&digest)
                && metadata.modified()? < before
                && self.remove(&digest, before)?;
            let stats = if is_removed { &mut swept.removed } else { &mut swept.left };
            stats.blobs += 1;
            stats.bytes += metadata.len();
            Ok(())
        })?;
        self.clear_quarantine(|digest| !referred(digest) || self.contains(digest))?;
        Ok(swept)
    }

    /// The blobs whose digests begin with this byte.
    pub(crate) fn shard(&self, first: u8) -> Result<Vec<Digest>, BlobError> {
        if let Some(remote) = self.remote() {
            return remote.digests(&format!("{first:02x}"));
        }
        let paths = disk::entries(&self.shared.root.join(format!("{first:02x}")))?;
        Ok(paths.iter().filter_map(|path| digest_of(path)).collect())
    }

    /// The blobs of a shard that the background scrub reads. Reading a bucket costs money, so with
    /// the first shard it is listed, and only the objects that are not as expected are read.
    pub(crate) fn to_scrub(&self, first: u8) -> Result<Vec<Digest>, BlobError> {
        match self.remote() {
            Some(remote) if first == 0 => remote.unlisted(),
            Some(_) => Ok(Vec::new()),
            None => self.shard(first),
        }
    }

    /// Removes the blob unless it was used since `before`.
    fn remove(&self, digest: &Digest, before: SystemTime) -> Result<bool, BlobError> {
        let _alone = self.shared.presence.write().unwrap_or_else(PoisonError::into_inner);
        let path = self.path(digest);
        match fs::metadata(&path) {
            Ok(metadata) if metadata.modified()? < before => {
                fs::remove_file(&path)?;
                disk::remove_file(&outboard(&path))?;
            }
            Ok(_) => return Ok(false),
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(false),
            Err(error) => return Err(error.into()),
        }
        Ok(true)
    }

    /// Calls `visit` with each blob; files that are no blobs are passed over.
    pub(super) fn for_each(
        &self,
        mut visit: impl FnMut(Digest, Metadata) -> Result<(), BlobError>,
    ) -> Result<(), BlobError> {
        for dir in fs::read_dir(&self.shared.root)? {
            let dir = dir?.path();
            if dir == self.incoming_dir() || !dir.is_dir() {
                continue;
            }
            for entry in fs::read_dir(&dir)? {
                let path = entry?.path();
                if let (Some(digest), Some(metadata)) = (digest_of(&path), present(&path)?) {
                    visit(digest, metadata)?;
                }
            }
        }
        Ok(())
    }
}

/// The digest that a path stands for.
fn digest_of(path: &Path) -> Option<Digest> {
    let rest = path.file_name()?.to_str()?;
    let start = path.parent()?.file_name()?.to_str()?;
    format!("{start}{rest}").parse().ok()
}

/// What is known of a file, if it is still there.
fn present(path: &Path) -> Result<Option<Metadata>, BlobError> {
    match fs::metadata(path) {
        Ok(metadata) => Ok(Some(metadata)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}
