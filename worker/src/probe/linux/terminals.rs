//! Measures the time since the last input on a console or a remote login.
//!
//! The kernel records a terminal's last input as its access time, with a resolution of 8 s, so a
//! pause can lag that long behind terminal input. Elapsed time is measured with the monotonic
//! clock; the wall clock is used only for input from before the first poll.

use std::path::Path;
use std::time::{Duration, Instant, UNIX_EPOCH};

use manyhands_core::base::time::Span;

use super::sysfs::{list, numeric_suffix};
use crate::clock;

/// Tracks the latest input on any terminal.
#[derive(Debug, Default)]
pub(super) struct Terminals {
    last: Option<Input>,
}

#[derive(Debug)]
struct Input {
    /// The device's access time, since the Unix epoch.
    accessed: Duration,
    /// When the input was first observed, and its age at that time.
    observed_at: Instant,
    age: Span,
}

impl Terminals {
    /// Returns the time since the last input, or `None` without a terminal. `dev` is `/dev`.
    pub(super) fn idle_time(&mut self, dev: &Path) -> Option<Span> {
        let accessed = latest_access(dev)?;
        if self.last.as_ref().is_none_or(|last| last.accessed != accessed) {
            let accessed_ms = u64::try_from(accessed.as_millis()).unwrap_or(u64::MAX);
            let age = Span(clock::now().0.saturating_sub(accessed_ms));
            // A changed access time counts as input just now, even if the wall clock was changed.
            let age = if self.last.is_none() { age } else { Span::ZERO };
            self.last = Some(Input { accessed, observed_at: Instant::now(), age });
        }
        let Input { observed_at, age, .. } = self.last.as_ref()?;
        let elapsed_ms = u64::try_from(observed_at.elapsed().as_millis()).unwrap_or(u64::MAX);
        Some(age.plus(Span(elapsed_ms)))
    }
}

/// Returns the latest access time of any terminal, since the Unix epoch.
fn latest_access(dev: &Path) -> Option<Duration> {
    let remote = list(&dev.join("pts"), |name| numeric_suffix(name, "").is_some());
    let local = list(dev, |name| numeric_suffix(name, "tty").is_some());
    let accessed = remote
        .into_iter()
        .chain(local)
        .filter_map(|path| path.metadata().ok()?.accessed().ok()?.duration_since(UNIX_EPOCH).ok());
    accessed.max()
}

#[cfg(test)]
mod tests {
    use std::fs::{File, FileTimes};

    use super::*;

    fn touch(dev: &Path, name: &str, ago_s: i64) {
        let now_s = i64::try_from(clock::now().0 / 1_000).unwrap();
        let time = UNIX_EPOCH + Duration::from_secs(u64::try_from(now_s - ago_s).unwrap());
        let file = File::create(dev.join(name)).unwrap();
        file.set_times(FileTimes::new().set_accessed(time)).unwrap();
    }

    #[test]
    fn latest_input_of_any_terminal_is_used() {
        let folder = tempfile::tempdir().unwrap();
        let dev = folder.path();
        let mut terminals = Terminals::default();
        assert_eq!(terminals.idle_time(dev), None);
        std::fs::create_dir(dev.join("pts")).unwrap();
        touch(dev, "tty1", 5_000);
        touch(dev, "pts/3", 1_000);
        touch(dev, "pts/ptmx", 1);
        touch(dev, "ttyprintk", 1);
        let idle = terminals.idle_time(dev).unwrap();
        assert!((Span::seconds(1_000)..Span::seconds(1_500)).contains(&idle), "{idle}");
        touch(dev, "tty1", 0);
        assert!(terminals.idle_time(dev).unwrap() < Span::seconds(500));
    }

    #[test]
    fn idle_time_advances_after_the_clock_is_set_back() {
        let folder = tempfile::tempdir().unwrap();
        let dev = folder.path();
        touch(dev, "tty1", 2_000);
        let mut terminals = Terminals::default();
        let idle = terminals.idle_time(dev).unwrap();
        assert!(idle >= Span::seconds(2_000));
        // Simulate a clock that was set back: the input now appears to be in the future.
        touch(dev, "tty2", -9_000);
        assert!(terminals.idle_time(dev).unwrap() < Span::seconds(500));
        let Some(Input { observed_at, .. }) = &mut terminals.last else { panic!("no input") };
        *observed_at = observed_at.checked_sub(Duration::from_secs(3)).unwrap();
        assert!(terminals.idle_time(dev).unwrap() >= Span::seconds(3));
    }
}
