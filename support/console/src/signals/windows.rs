//! Stop requests on Windows: console events, and messages to a hidden window.

use std::time::Duration;

use manyhands_os::windows::stop;
use tokio::signal::windows::{CtrlBreak, CtrlC, CtrlClose, ctrl_break, ctrl_c, ctrl_close};
use tokio::sync::Notify;

use crate::failure::Failure;

/// Notified when logoff, shutdown, an installer or another Manyhands process requests a stop.
static REQUESTED: Notify = Notify::const_new();

/// Handlers for Ctrl-C, Ctrl-Break, the closing of the console, and [`REQUESTED`].
#[derive(Debug)]
pub struct Signals {
    interrupt: CtrlC,
    stop: CtrlBreak,
    close: CtrlClose,
}

impl Signals {
    /// Installs the handlers.
    pub fn listen() -> Result<Self, Failure> {
        if let Err(error) = stop::listen(|| REQUESTED.notify_one()) {
            tracing::warn!(%error, "cannot detect logoff or shutdown; unsaved work may be lost");
        }
        Ok(Self { interrupt: ctrl_c()?, stop: ctrl_break()?, close: ctrl_close()? })
    }

    /// Waits for any stop request.
    pub async fn next(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.stop.recv() => {}
            _ = self.close.recv() => {}
            () = REQUESTED.notified() => {}
        }
    }

    /// Waits for a second Ctrl-C or Ctrl-Break, which forces the exit.
    pub async fn forced(&mut self) {
        tokio::select! {
            _ = self.interrupt.recv() => {}
            _ = self.stop.recv() => {}
        }
    }
}

/// Delivers a stop request. A process that has just started may not have its window yet.
pub(super) async fn request_stop(process_id: u32) {
    while !stop::request(process_id) {
        tokio::time::sleep(Duration::from_millis(100)).await;
    }
}
