//! `manyhands worker page`: prints the address of the worker's web page.

use clap::Args;
use manyhands_console::browser::open;
use manyhands_console::failure::Failure;
use manyhands_worker::control::{self, Request};

use crate::context::Context;
use crate::selector::WorkerSelector;

/// Print the address of the worker's web page, which shows its status, history and settings
///
/// The page is only available on this machine. Keep its address secret: anyone who has it can pause
/// the worker and change your settings. The worker starts serving the page when you first run this
/// command, or at startup if `[page]` in the settings file sets an address.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker page --open")]
pub(crate) struct Page {
    /// Also open the page in your browser
    #[arg(long)]
    open: bool,
    #[command(flatten)]
    worker: WorkerSelector,
}

impl Page {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let folder = self.worker.folder(context)?;
        let response = control::call(&folder, Request::Page).await.map_err(Failure::failed)?;
        if !response.starts_with("http://") {
            return Err(Failure::failed(response));
        }
        context.terminal.line(&response)?;
        if self.open { open(&response) } else { Ok(()) }
    }
}
