//! `manyhands worker site`: signs the volunteer in to each project's website.

use std::path::Path;

use crate::{failure, settings};
use clap::Args;
use manyhands_console::browser;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::plain;
use manyhands_proto::site::is_link;
use manyhands_worker::control::{self, ControlError, Request, Snapshot};
use manyhands_worker::joined_projects;
use manyhands_worker::personal_data::{CoordinatorLookup, Folder};

use crate::context::Context;
use crate::selector::WorkerSelector;

/// Sign in to the project's website to see your work and your computers, or add another computer
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker site")]
pub(crate) struct Site {
    #[command(flatten)]
    worker: WorkerSelector,
}

impl Site {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let folder = self.worker.folder(context)?;
        let snapshot = match control::call(&folder, Request::Snapshot).await {
            Err(ControlError::NoWorker(_)) => return sign_in_directly(&folder, context).await,
            result => result.map_err(Failure::failed)?,
        };
        let snapshot: Snapshot = serde_json::from_str(&snapshot).unwrap_or_default();
        if snapshot.projects.iter().any(|project| !project.coordinator.is_connected) {
            // The worker may wait a while before it reconnects.
            return sign_in_directly(&folder, context).await;
        }
        let mut projects: Vec<usize> = snapshot.sites.iter().map(|site| site.number).collect();
        if projects.is_empty() {
            // Request a link anyway, so that the worker explains why there is none.
            projects.push(snapshot.projects.first().map_or(0, |project| project.number));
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

/// Asks the coordinators with the folder's keys, when the worker cannot.
async fn sign_in_directly(folder: &Path, context: &Context) -> Result<(), Failure> {
    let raw = settings::read_folder_settings(folder).unwrap_or_default();
    settings::apply_proxy(&raw);
    let invites = [raw.invites(), joined_projects(folder)].concat();
    let lookup = CoordinatorLookup { invites, lan: raw.lan.unwrap_or(true) };
    let mut result = Ok(());
    for host in Folder::peek(folder).map_err(failure::data)?.hosts {
        match host.login_link(&lookup).await {
            Ok(link) => browser::sign_in(context.terminal, &link)?,
            Err(error) => result = Err(Failure::failed(plain(&error.to_string()))),
        }
    }
    result
}
