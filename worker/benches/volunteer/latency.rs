//! Measures the wake-up latency of a thread that wakes 1000 times per second, like an audio thread.

use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use super::Failure;

const PERIOD: Duration = Duration::from_millis(1);

/// Latency percentiles, in microseconds.
#[derive(Debug, Clone, Copy)]
pub(super) struct Latency {
    pub(super) p50: f64,
    pub(super) p99: f64,
}

/// Measures latency while `work` runs, and also returns its result.
pub(super) fn measure_during<T>(
    work: impl FnOnce() -> Result<T, Failure>,
) -> Result<(T, Latency), Failure> {
    let should_stop = AtomicBool::new(false);
    thread::scope(|scope| {
        let probe = scope.spawn(|| wake_until(&should_stop));
        let result = work();
        should_stop.store(true, Ordering::Relaxed);
        let delays = probe.join().map_err(|_panic| "a thread panicked")??;
        Ok((result?, summarize(delays)))
    })
}

/// Measures latency for `duration`, without a workload.
pub(super) fn measure_idle(duration: Duration) -> Result<Latency, Failure> {
    measure_during(|| {
        thread::sleep(duration);
        Ok(())
    })
    .map(|((), delays)| delays)
}

fn wake_until(should_stop: &AtomicBool) -> Result<Vec<f64>, Failure> {
    // Prevent the kernel from coalescing this thread's timers with others.
    nix::sys::prctl::set_timerslack(1)?;
    let mut delays = Vec::new();
    let mut due = Instant::now() + PERIOD;
    while !should_stop.load(Ordering::Relaxed) {
        thread::sleep(due.saturating_duration_since(Instant::now()));
        let now = Instant::now();
        delays.push(now.saturating_duration_since(due).as_secs_f64() * 1e6);
        // Skip missed periods instead of catching up.
        due = (due + PERIOD).max(now);
    }
    Ok(delays)
}

fn summarize(mut delays: Vec<f64>) -> Latency {
    delays.sort_by(f64::total_cmp);
    let percentile =
        |percent: usize| delays.get(delays.len() * percent / 100).copied().unwrap_or_default();
    Latency { p50: percentile(50), p99: percentile(99) }
}
