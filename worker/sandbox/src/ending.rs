//! Turns the end of a guest into the outcome of its run, whatever engine ran it.

use crate::failure::{AppError, AppErrorKind, HostError, Limit};
use crate::host::Host;
use crate::outcome::Outcome;
use crate::wasi::errno::End;

/// How much of the guest's standard error an error carries.
const MESSAGE_BYTES_MAX: usize = 2 << 10;

/// Why a guest will not be called again.
#[derive(Debug, Clone)]
pub(crate) enum Ended {
    /// It is done.
    Well,
    App(AppErrorKind),
    Host(HostError),
}

impl From<End> for Ended {
    fn from(end: End) -> Self {
        match end {
            End::Exit(0) => Self::Well,
            End::Exit(code) => Self::App(AppErrorKind::Exit(code)),
            End::Limit(limit) => Self::App(AppErrorKind::Limit(limit)),
        }
    }
}

/// The outcome of a guest that ended so.
pub(crate) fn outcome(ended: Ended, host: &mut Host) -> Outcome {
    let app_error = |kind, host: &Host| {
        // How deep a program came depends on the processor, and so does what it said until then.
        let is_equal = kind != AppErrorKind::Limit(Limit::Calls);
        let message = if is_equal { host.log.tail(MESSAGE_BYTES_MAX) } else { String::new() };
        let memory_limit_bytes =
            (is_equal && host.hit_memory_limit).then_some(host.limits.memory_bytes);
        Outcome::AppError(AppError { kind, message, memory_limit_bytes })
    };
    match ended {
        Ended::Host(error) => Outcome::HostError(error),
        Ended::App(kind) => app_error(kind, host),
        Ended::Well => match host.outputs() {
            Ok(outputs) => Outcome::Success(outputs),
            Err(limit) => app_error(AppErrorKind::Limit(limit), host),
        },
    }
}
