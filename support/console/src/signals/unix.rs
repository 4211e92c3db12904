//! Shutdown signals on Unix.

use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::failure::Failure;

/// Handlers for Ctrl-C and SIGTERM, which replace the default of terminating the process.
#[derive(Debug)]
pub struct Signals {
    interrupt: Signal,
    terminate: Signal,
}

impl Signals {
    /// Installs the handlers.
    pub fn listen() -> Result<Self, Failure> {
        let interrupt = signal(SignalKind::interrupt())?;
        let terminate = signal(SignalKind::terminate())?;
        Ok(Self { interrupt, terminate })
    }

    /// Waits for either signal.
    pub async fn next(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.terminate.recv() => {}
        }
    }

    /// Waits for a second Ctrl-C, which forces the exit. A repeated SIGTERM does not count: Slurm
    /// sends it to every process of a job, and the job's script may also forward it.
    pub async fn forced(&mut self) {
        self.interrupt.recv().await;
    }
}

/// Sends SIGTERM.
pub(super) async fn request_stop(process_id: u32) {
    let process = nix::unistd::Pid::from_raw(process_id.cast_signed());
    if let Err(error) = nix::sys::signal::kill(process, nix::sys::signal::Signal::SIGTERM) {
        tracing::debug!(%error, "cannot send a signal to a process that has already exited");
    }
}
