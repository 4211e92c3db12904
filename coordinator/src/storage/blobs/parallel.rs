//! Runs blocking work on several threads.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc;
use std::thread;

/// Runs `work` for each item on `threads` threads, and passes each result to `on_done` on the
/// calling thread. Stops at the first error from `on_done`.
pub(crate) fn run_parallel<I: Sync, T: Send, E>(
    items: &[I],
    threads: usize,
    work: impl Fn(&I) -> T + Sync,
    mut on_done: impl FnMut(&I, T) -> Result<(), E>,
) -> Result<(), E> {
    let next_index = AtomicUsize::new(0);
    let next = || items.get(next_index.fetch_add(1, Ordering::Relaxed));
    thread::scope(|scope| {
        let (results, receiver) = mpsc::sync_channel(0);
        for _ in 0..threads.min(items.len()) {
            let (results, work) = (results.clone(), &work);
            scope.spawn(move || {
                std::iter::from_fn(next).all(|item| results.send((item, work(item))).is_ok())
            });
        }
        drop(results);
        receiver.into_iter().try_for_each(|(item, result)| on_done(item, result))
    })
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn items_run_concurrently_and_an_error_stops_the_rest() {
        let (items, barrier, mut sum) = (Vec::from_iter(1..=1_000), Barrier::new(4), 0);
        let add = |item: &u32, _| {
            sum += item;
            Ok::<_, ()>(())
        };
        run_parallel(&items[..4], 4, |_| barrier.wait(), add).unwrap();
        assert_eq!(sum, 10);

        let started = AtomicUsize::new(0);
        let start = |_: &u32| started.fetch_add(1, Ordering::Relaxed);
        assert_eq!(run_parallel(&items, 4, start, |_, _| Err("full")), Err("full"));
        assert!(started.into_inner() <= 5);
    }
}
