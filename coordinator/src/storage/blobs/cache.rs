//! Tracks the locally cached files of a bucket's blobs, and evicts the least recently used.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Condvar, Mutex};
use std::time::{Duration, Instant};

use manyhands_core::base::digest::Digest;

use crate::sync::lock;

/// A file is not evicted for this long after its last use, so that its reader can open it.
const PINNED: Duration = Duration::from_secs(5);

/// A file occupies at least one disk block.
const FILE_BYTES_MIN: u64 = 4 << 10;

#[derive(Debug)]
pub(super) struct Cache {
    bytes_max: u64,
    entries: Mutex<Entries>,
    downloads: Mutex<BTreeSet<Digest>>,
    downloaded: Condvar,
}

#[derive(Debug, Default)]
struct Entries {
    by_digest: BTreeMap<Digest, (Instant, u64)>,
    bytes: u64,
}

/// A guard for the exclusive download of one blob.
pub(super) struct Download<'a>(&'a Cache, Digest);

impl Cache {
    pub(super) fn new(bytes_max: u64) -> Self {
        let (entries, downloads, downloaded) = Default::default();
        Self { bytes_max, entries, downloads, downloaded }
    }

    /// Waits until no other thread downloads this blob.
    pub(super) fn download(&self, digest: Digest) -> Download<'_> {
        drop(self.downloaded.wait_while(lock(&self.downloads), |active| !active.insert(digest)));
        Download(self, digest)
    }

    /// Records the use of a file, and calls `remove` for each file that it evicts.
    pub(super) fn touch(&self, digest: Digest, bytes: u64, now: Instant, remove: impl Fn(&Digest)) {
        let (bytes, mut entries) = (bytes.max(FILE_BYTES_MIN), lock(&self.entries));
        if entries.by_digest.insert(digest, (now, bytes)).is_none() {
            entries.bytes += bytes;
            if entries.bytes > self.bytes_max {
                entries.evict(self.bytes_max / 10 * 9, PINNED, now, remove);
            }
        }
    }

    /// Calls `remove` for each file that was not used for `idle`.
    pub(super) fn expire(&self, idle: Duration, now: Instant, remove: impl Fn(&Digest)) {
        lock(&self.entries).evict(0, idle.max(PINNED), now, remove);
    }
}

impl Entries {
    fn evict(&mut self, until_bytes: u64, idle: Duration, now: Instant, remove: impl Fn(&Digest)) {
        let files = self.by_digest.iter().map(|(digest, (at, bytes))| (*at, *digest, *bytes));
        let oldest: BTreeSet<_> = files.filter(|file| now.duration_since(file.0) >= idle).collect();
        for (_, digest, bytes) in oldest {
            if self.bytes <= until_bytes {
                break;
            }
            self.by_digest.remove(&digest);
            self.bytes -= bytes;
            remove(&digest);
        }
    }
}

impl Drop for Download<'_> {
    fn drop(&mut self) {
        lock(&self.0.downloads).remove(&self.1);
        self.0.downloaded.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn evicts_least_recently_used_unless_just_used() {
        let (cache, start, removed) = (Cache::new(35_000), Instant::now(), RefCell::new(vec![]));
        let remove = |digest: &Digest| removed.borrow_mut().push(digest.0[0]);
        let at = |seconds| start + Duration::from_secs(seconds);
        for (blob, second) in [(1, 0), (2, 1), (3, 2), (4, 3), (1, 4)] {
            cache.touch(Digest([blob; 32]), 10_000, at(second), remove);
        }
        assert_eq!(removed.take(), [0_u8; 0]);
        cache.touch(Digest([5; 32]), 10_000, at(60), remove);
        assert_eq!(removed.take(), [2, 3]);
        cache.expire(Duration::from_secs(30), at(61), remove);
        assert_eq!(removed.take(), [4, 1]);
    }
}
