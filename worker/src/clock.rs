//! The worker's clocks and its seeded random generator.

use std::sync::LazyLock;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use jiff::tz::TimeZone;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::worker::governor::hours::{Day, LocalTime};
use rand_chacha::ChaCha8Rng;
use rand_core::SeedableRng;

/// The wall-clock time.
pub(crate) fn now() -> Timestamp {
    #[expect(clippy::disallowed_methods, reason = "the crate's only read of the system time")]
    let elapsed = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or(Duration::ZERO);
    Timestamp(u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX))
}

static PROCESS_START: LazyLock<tokio::time::Instant> = LazyLock::new(tokio::time::Instant::now);

/// The state machines' time: tokio's monotonic clock, counted from its first use in this process.
pub(crate) fn monotonic() -> Timestamp {
    Timestamp(u64::try_from(PROCESS_START.elapsed().as_millis()).unwrap_or(u64::MAX))
}

/// The instant at which [`monotonic`] reaches `at`.
pub(crate) fn instant(at: Timestamp) -> tokio::time::Instant {
    *PROCESS_START + Duration::from_millis(at.0)
}

/// The date and time of day in the machine's time zone.
pub(crate) fn local() -> LocalTime {
    const DAY_MS: i64 = 24 * 60 * 60 * 1_000;
    let now_ms = i64::try_from(now().0).unwrap_or(i64::MAX);
    let instant = jiff::Timestamp::from_millisecond(now_ms).unwrap_or(jiff::Timestamp::UNIX_EPOCH);
    let offset_s = TimeZone::system().to_offset(instant).seconds();
    let local_ms = now_ms.saturating_add(i64::from(offset_s) * 1_000);
    let day = i32::try_from(local_ms.div_euclid(DAY_MS)).unwrap_or(i32::MAX);
    let of_day = u64::try_from(local_ms.rem_euclid(DAY_MS)).unwrap_or(0);
    LocalTime { day: Day(day), of_day: Span(of_day) }
}

/// The time since boot, on a monotonic clock that keeps counting while the machine sleeps.
#[cfg(unix)]
pub(crate) fn uptime() -> Span {
    use nix::time::{ClockId, clock_gettime};
    #[cfg(target_os = "linux")]
    let clock = ClockId::CLOCK_BOOTTIME;
    #[cfg(not(target_os = "linux"))]
    let clock = ClockId::CLOCK_MONOTONIC;
    let elapsed = clock_gettime(clock).map(Duration::from).unwrap_or_default();
    Span(u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX))
}

/// The time since boot, on a monotonic clock that keeps counting while the machine sleeps.
#[cfg(windows)]
pub(crate) fn uptime() -> Span {
    let elapsed = manyhands_os::windows::sensors::uptime();
    Span(u64::try_from(elapsed.as_millis()).unwrap_or(u64::MAX))
}

pub(crate) const fn duration(span: Span) -> Duration {
    Duration::from_millis(span.0)
}

/// A generator with a seed from the operating system.
pub(crate) fn seeded_rng() -> ChaCha8Rng {
    let mut seed = [0; 32];
    if let Err(error) = getrandom::fill(&mut seed) {
        // Nothing cryptographic depends on this generator, so a weak seed is acceptable.
        tracing::warn!(%error, "cannot get random bytes from the operating system");
        seed[..8].copy_from_slice(&now().0.to_le_bytes());
    }
    ChaCha8Rng::from_seed(seed)
}
