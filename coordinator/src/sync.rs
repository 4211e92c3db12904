//! Locking that ignores poisoning.

use std::sync::{Mutex, MutexGuard, PoisonError};

/// This crate's mutexes guard caches, hints and connections, which stay usable after a panic.
pub(crate) fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
