//! Shutdown signals on Unix.

use std::mem::MaybeUninit;
use std::ptr;

use nix::libc;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::failure::Failure;

/// Handlers for Ctrl-C, SIGTERM and SIGHUP, which replace the default of terminating the process.
#[derive(Debug)]
pub struct Signals {
    interrupt: Signal,
    terminate: Signal,
    /// The closing of the terminal. `None` under `nohup`.
    hangup: Option<Signal>,
}

impl Signals {
    /// Installs the handlers.
    pub fn listen() -> Result<Self, Failure> {
        let interrupt = signal(SignalKind::interrupt())?;
        let terminate = signal(SignalKind::terminate())?;
        let hangup = (!is_hangup_ignored()).then(|| signal(SignalKind::hangup())).transpose()?;
        Ok(Self { interrupt, terminate, hangup })
    }

    /// Waits for any of the signals.
    pub async fn next(&mut self) {
        let hangup = async { self.hangup.as_mut()?.recv().await };
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
            Some(()) = hangup => {}
        }
    }

    /// Waits for a second Ctrl-C, which forces the exit. A repeated SIGTERM does not count: Slurm
    /// sends it to every process of a job, and the job's script may also forward it.
    pub async fn forced(&mut self) {
        self.interrupt.recv().await;
    }
}

/// Whether this process ignores SIGHUP.
#[expect(unsafe_code, reason = "nix can read a signal's action only by replacing it")]
fn is_hangup_ignored() -> bool {
    let mut action = MaybeUninit::<libc::sigaction>::zeroed();
    // SAFETY: Without a new action, the call only writes to `action`, for which zeros are valid.
    unsafe {
        libc::sigaction(libc::SIGHUP, ptr::null(), action.as_mut_ptr());
        action.assume_init().sa_sigaction == libc::SIG_IGN
    }
}

/// Sends SIGTERM.
pub(super) async fn request_stop(process_id: u32) {
    let process = nix::unistd::Pid::from_raw(process_id.cast_signed());
    if let Err(error) = nix::sys::signal::kill(process, nix::sys::signal::Signal::SIGTERM) {
        tracing::debug!(%error, "cannot send a signal to a process that has already exited");
    }
}
