//! Reads the CPU time of the current thread.

use std::time::Duration;

/// This is safe to call in a signal handler.
#[cfg(unix)]
pub(super) fn cpu_time() -> Duration {
    let clock = nix::time::ClockId::CLOCK_THREAD_CPUTIME_ID;
    clock.now().map(Duration::from).unwrap_or_default()
}

#[cfg(windows)]
pub(super) fn cpu_time() -> Duration {
    cpu_time::ThreadTime::try_now().map(|time| time.as_duration()).unwrap_or_default()
}
