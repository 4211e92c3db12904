//! How a copy leaves disk and processor to whoever writes to the original.

use std::fs;
use std::path::PathBuf;
use std::thread::sleep;
use std::time::{Duration, Instant, SystemTime};

use rusqlite::Connection;

/// Work between two rests, at the least.
const WORK: Duration = Duration::from_millis(2);

/// A copy works for a quarter of the time; for more of it where its own disk is slow.
const REST_OVER_WORK: u32 = 3;
const REST_MAX: Duration = Duration::from_millis(50);

/// A writer counts as busy for so long after it wrote.
const BUSY: Duration = Duration::from_millis(100);

/// Steps of SQLite between two looks at the clock.
const STEPS: i32 = 200;

/// Rests while a log is being written to, and not otherwise.
pub(super) struct Pace {
    log: PathBuf,
    modified: Option<SystemTime>,
    busy_at: Instant,
    rested_at: Instant,
}

impl Pace {
    pub(super) fn beside(log: PathBuf) -> Self {
        let now = Instant::now();
        Self { log, modified: None, busy_at: now, rested_at: now }
    }

    /// Rests, if it is time to.
    pub(super) fn keep(&mut self) {
        let worked = self.rested_at.elapsed();
        if worked < WORK {
            return;
        }
        let modified = fs::metadata(&self.log).and_then(|log| log.modified()).ok();
        if modified != self.modified {
            (self.modified, self.busy_at) = (modified, Instant::now());
        }
        if self.busy_at.elapsed() < BUSY {
            sleep((worked * REST_OVER_WORK).min(REST_MAX));
        }
        self.rested_at = Instant::now();
    }

    /// Has whoever uses this connection keep the pace.
    pub(super) fn impose(mut self, connection: &Connection) -> Result<(), rusqlite::Error> {
        let is_to_stop = move || {
            self.keep();
            false
        };
        connection.progress_handler(STEPS, Some(is_to_stop))
    }
}
