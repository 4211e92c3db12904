//! Tracks the local copies of a bucket's blobs, and chooses which to evict.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use manyhands_core::base::digest::Digest;

/// A copy stays at least so long after its last use, so that its reader can open it.
const PINNED: Duration = Duration::from_secs(5);

/// A file takes at least a block.
const FILE_BYTES_MIN: u64 = 4 << 10;

/// See the module. The least recently used copies go first.
#[derive(Debug)]
pub(super) struct Cache {
    bytes_max: u64,
    copies: Mutex<Copies>,
    downloads: Mutex<BTreeSet<Digest>>,
    downloaded: Condvar,
}

#[derive(Debug, Default)]
struct Copies {
    by_digest: BTreeMap<Digest, (Instant, u64)>,
    bytes: u64,
}

/// The right to download one blob.
pub(super) struct Download<'a>(&'a Cache, Digest);

impl Cache {
    pub(super) fn new(bytes_max: u64) -> Self {
        let (copies, downloads, downloaded) = Default::default();
        Self { bytes_max, copies, downloads, downloaded }
    }

    /// Waits until no other thread downloads this blob.
    pub(super) fn download(&self, digest: Digest) -> Download<'_> {
        let waited = self.downloaded.wait_while(lock(&self.downloads), |all| !all.insert(digest));
        drop(waited);
        Download(self, digest)
    }

    /// Records the use of a copy, and calls `remove` for those that no longer fit.
    pub(super) fn touch(&self, digest: Digest, bytes: u64, now: Instant, remove: impl Fn(&Digest)) {
        let (bytes, mut copies) = (bytes.max(FILE_BYTES_MIN), lock(&self.copies));
        if copies.by_digest.insert(digest, (now, bytes)).is_none() {
            copies.bytes += bytes;
            if copies.bytes > self.bytes_max {
                copies.evict(self.bytes_max / 10 * 9, PINNED, now, remove);
            }
        }
    }

    /// Calls `remove` for the copies that were not used for `idle`.
    pub(super) fn expire(&self, idle: Duration, now: Instant, remove: impl Fn(&Digest)) {
        lock(&self.copies).evict(0, idle.max(PINNED), now, remove);
    }
}

impl Copies {
    fn evict(&mut self, until_bytes: u64, idle: Duration, now: Instant, remove: impl Fn(&Digest)) {
        let all = self.by_digest.iter().map(|(digest, (at, bytes))| (*at, *digest, *bytes));
        let oldest: BTreeSet<_> = all.filter(|it| now.duration_since(it.0) >= idle).collect();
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

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use std::cell::RefCell;

    use super::*;

    #[test]
    fn the_least_recently_used_copies_go_unless_they_were_just_used() {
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
