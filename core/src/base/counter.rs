//! Subtraction for counters that must never go below zero.

use std::fmt::Debug;
use std::ops::Sub;

/// `count - by`. An underflow means that the counter has drifted: a debug build panics, and a
/// release build returns zero so that the coordinator keeps running.
#[track_caller]
pub(crate) fn minus<T: Copy + Debug + Ord + Sub<Output = T>>(count: T, by: T) -> T {
    debug_assert!(count >= by, "a counter has drifted: {count:?} - {by:?}");
    count - by.min(count)
}
