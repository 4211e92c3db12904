//! Converts the reason why a guest stopped into the outcome of its run, for any engine.

use manyhands_prepare::backtrace::Frame;

use crate::errno::Stop;
use crate::failure::{AppError, AppErrorKind, HostError, Limit};
use crate::host::HostState;
use crate::outcome::{Outcome, RunReport, Usage};

/// How much of the guest's standard error an app error includes.
const MESSAGE_BYTES_MAX: usize = 2 << 10;

/// How much of a failed guest's standard output its report includes.
const STDOUT_TAIL_BYTES: usize = 64 << 10;

/// The reason why a guest will not be called again.
#[derive(Debug, Clone)]
pub(crate) enum Termination {
    Success,
    AppError(AppErrorKind),
    /// A trap or a stack overflow, with the active calls.
    Trap(AppErrorKind, Vec<Frame>),
    HostError(HostError),
}

impl From<Stop> for Termination {
    fn from(stop: Stop) -> Self {
        match stop {
            Stop::Exit(0) => Self::Success,
            Stop::Exit(code) => Self::AppError(AppErrorKind::Exit(code)),
            Stop::Limit(limit) => Self::AppError(AppErrorKind::Limit(limit)),
        }
    }
}

impl From<HostError> for Termination {
    fn from(error: HostError) -> Self {
        Self::HostError(error)
    }
}

impl Termination {
    pub(crate) fn into_outcome(self, host: &mut HostState) -> Outcome {
        let (kind, stack) = match self {
            Self::HostError(error) => return Outcome::HostError(error),
            Self::AppError(kind) => (kind, Vec::new()),
            Self::Trap(kind, stack) => (kind, stack),
            Self::Success => match host.take_outputs() {
                Ok(outputs) => return Outcome::Success(outputs),
                Err(limit) => (AppErrorKind::Limit(limit), Vec::new()),
            },
        };
        host.discard_files();
        // The depth of a stack overflow depends on the CPU, and so does the log up to that point.
        let is_portable = kind != AppErrorKind::Limit(Limit::Calls);
        let message = if is_portable { host.log.tail(MESSAGE_BYTES_MAX) } else { String::new() };
        let memory_limit_bytes =
            (is_portable && host.hit_memory_limit).then_some(host.limits.memory_bytes);
        Outcome::AppError(AppError { kind, message, memory_limit_bytes, stack })
    }
}

impl HostState {
    /// The report of a run that has ended with this outcome.
    pub(crate) fn report(&mut self, outcome: Outcome, usage: Usage) -> RunReport {
        let stdout = if matches!(outcome, Outcome::AppError(_)) { &self.stdout[..] } else { &[] };
        let tail = &stdout[stdout.len().saturating_sub(STDOUT_TAIL_BYTES)..];
        let stdout_tail = String::from_utf8_lossy(tail).into_owned();
        let left = std::mem::take(&mut self.discarded_files);
        RunReport { outcome, usage, state_hash: None, log: self.log.text(), stdout_tail, left }
    }
}
