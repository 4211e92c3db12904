//! Copies blobs between stores, several at a time.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

use manyhands_core::base::digest::Digest;

use super::bucket::repeating;
use super::{BlobError, Blobs};

impl Blobs {
    /// Copies a blob from another store, and verifies it on the way. Returns its size.
    pub(crate) fn copy_from(&self, from: &Self, digest: &Digest) -> Result<u64, BlobError> {
        let bytes = from.size(digest)?.ok_or(BlobError::NotHeld(*digest))?;
        let copied = repeating(|| {
            let mut incoming = self.begin(*digest, bytes)?;
            from.backend().stream(digest, &mut |piece| incoming.write(piece))?;
            incoming.finish()
        });
        match copied {
            Err(BlobError::Mismatch { .. } | BlobError::Size { .. }) => {
                Err(BlobError::Damaged(*digest))
            }
            other => other.map(|()| bytes),
        }
    }

    /// How many blobs are best copied at once between the two stores.
    pub(crate) fn transfers_with(&self, other: &Self) -> usize {
        self.backend().transfers().max(other.backend().transfers())
    }
}

/// Runs `work` for each item on so many threads, and `done` on this one. Stops at its first error.
pub(crate) fn concurrently<I: Sync, T: Send, E>(
    items: &[I],
    threads: usize,
    work: impl Fn(&I) -> T + Sync,
    mut done: impl FnMut(&I, T) -> Result<(), E>,
) -> Result<(), E> {
    let taken = AtomicUsize::new(0);
    let next = || items.get(taken.fetch_add(1, Ordering::Relaxed));
    thread::scope(|scope| {
        let (results, received) = mpsc::sync_channel(0);
        for _ in 0..threads.min(items.len()) {
            let (results, work) = (results.clone(), &work);
            scope.spawn(move || {
                std::iter::from_fn(next).all(|it| results.send((it, work(it))).is_ok())
            });
        }
        drop(results);
        received.into_iter().try_for_each(|(item, result)| done(item, result))
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn items_run_at_once_and_an_error_stops_the_rest() {
        let (items, barrier, mut sum) = (Vec::from_iter(1..=1_000), Barrier::new(4), 0);
        let add = |item: &u32, _| {
            sum += item;
            Ok::<_, ()>(())
        };
        concurrently(&items[..4], 4, |_| barrier.wait(), add).unwrap();
        assert_eq!(sum, 10);

        let started = AtomicUsize::new(0);
        let start = |_: &u32| started.fetch_add(1, Ordering::Relaxed);
        assert_eq!(concurrently(&items, 4, start, |_, _| Err("full")), Err("full"));
        assert!(started.into_inner() <= 5);
    }
}
