//! A copy of a running guest's logs and memory size, for other threads.
//!
//! A guest cannot be interrupted, so this is all that remains of one that is killed.

use std::sync::{Mutex, MutexGuard, PoisonError};

use crate::failure::{AppError, AppErrorKind, Limit};
use crate::log::Log;
use crate::outcome::{Outcome, RunReport, Usage};

/// How much of each stream is kept: half from its start, and half from its end.
const STREAM_BYTES_MAX: u32 = 16 << 10;

#[derive(Debug)]
pub(crate) struct Monitor(Mutex<Observed>);

#[derive(Debug)]
pub(crate) struct Observed {
    pub(crate) stderr: Log,
    pub(crate) stdout: Log,
    pub(crate) memory_bytes: u64,
}

impl Default for Monitor {
    fn default() -> Self {
        let log = || Log::new(STREAM_BYTES_MAX);
        Self(Mutex::new(Observed { stderr: log(), stdout: log(), memory_bytes: 0 }))
    }
}

impl Monitor {
    pub(crate) fn lock(&self) -> MutexGuard<'_, Observed> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The report of the run, if it were stopped now at its limit of CPU time. It has no times.
    pub(crate) fn timeout_report(&self) -> RunReport {
        let observed = self.lock();
        let error = AppError {
            kind: AppErrorKind::Limit(Limit::CpuTime),
            message: String::new(),
            memory_limit_bytes: None,
            stack: Vec::new(),
        };
        RunReport {
            outcome: Outcome::AppError(error),
            usage: Usage { memory_bytes_peak: observed.memory_bytes, ..Usage::default() },
            state_hash: None,
            log: observed.stderr.text(),
            stdout_tail: observed.stdout.text(),
            left: Vec::new(),
        }
    }
}
