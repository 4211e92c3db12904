//! `manyhands worker remote`: allows or forbids remote control.

use clap::{Args, ValueEnum};
use manyhands_console::failure::Failure;
use manyhands_worker::control::{self, ControlError, Request};

use crate::context::Context;
use crate::selector::WorkerSelector;
use crate::{consent, running};

/// Allow or forbid pausing and resuming this worker from your page on the project's website
///
/// While this is on, your projects learn whether the worker computes or why it does not, such as
/// "this machine is in use". They can pause it or let it finish, but never exceed your limits, nor
/// end a pause that was started on this machine.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker remote on")]
pub(crate) struct Remote {
    /// Whether to allow it
    switch: Switch,
    #[command(flatten)]
    worker: WorkerSelector,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Switch {
    On,
    Off,
}

impl Remote {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let (folder, is_allowed) = (self.worker.folder(context)?, self.switch == Switch::On);
        match control::call(&folder, Request::Remote(is_allowed)).await {
            Ok(response) if response.trim().is_empty() => {}
            Ok(_unknown) => return Err(running::too_old()),
            Err(ControlError::NoWorker(_)) if !consent::read(&folder)?.records().is_empty() => {
                control::allow_remote(&folder, is_allowed);
            }
            Err(error) => return Err(Failure::failed(error)),
        }
        context.terminal.line(match is_allowed {
            true => "remote control is allowed; open your page with `manyhands worker site`",
            false => "remote control is off",
        })
    }
}
