//! `manyhands worker site`: signs the volunteer in to each project's website.

use clap::Args;
use manyhands_console::browser;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_proto::site::is_link;
use manyhands_worker::control::{self, Request, Snapshot};

use crate::context::Context;
use crate::control_command::WorkerSelector;

/// Sign in to the project's website to see your verified work, badges, team and certificate
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker site")]
pub(crate) struct Site {
    #[command(flatten)]
    worker: WorkerSelector,
}

impl Site {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let folder = self.worker.folder(context)?;
        let snapshot = control::call(&folder, Request::Snapshot).await.map_err(Failure::failed)?;
        let snapshot: Snapshot = serde_json::from_str(&snapshot).unwrap_or_default();
        let mut projects: Vec<usize> = snapshot.sites.iter().map(|site| site.number).collect();
        if projects.is_empty() {
            // Request a link anyway, so that the worker explains why there is none.
            projects.push(0);
        }
        let mut result = Ok(());
        for project in projects {
            let response = control::call(&folder, Request::Site { project }).await;
            match response.map_err(Failure::failed)? {
                link if is_link(&link) => browser::sign_in(context.terminal, &link)?,
                reason => result = Err(Failure::failed(plain(&reason))),
            }
        }
        result
    }
}
