//! `manyhands worker leave`: withdraws the volunteer's consent.

use std::path::PathBuf;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_worker::config::RawConfig;
use manyhands_worker::consent as consents;
use manyhands_worker::internal::ConsentFolderError;
use manyhands_worker::{DataFolderError, joined_projects};

use super::{consent, settings};
use crate::context::Context;
use crate::failure;
use crate::running;

/// Withdraw your consent: the worker stops, and does not start until you agree again
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands worker leave\n\n\
    The data folder is kept, including the key and the consent history.")]
pub(crate) struct Leave {
    /// Leave only this project: its name in the settings file, or a prefix of its coordinator's key
    #[arg(long, value_name = "NAME")]
    project: Option<String>,
    /// The settings file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The worker's data folder [default: the folder that `manyhands worker` uses]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
}

impl Leave {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        let raw = settings::read_config(self.config.as_deref())?;
        let data_dir = settings::data_dir(self.data, &raw, context)?;
        let mut consents = consent::read(&data_dir)?;
        if consents.records().is_empty() {
            let message = format!("the data folder {} has no consent records", data_dir.display());
            return Err(Failure::bad_input(message).hint("pass the worker's folder with --data"));
        }
        let filter = self.project.as_ref();
        let is_selected = |key: &str| filter.is_none_or(|name| matches_project(key, name, &raw));
        let projects = match consents.withdraw(is_selected, consent::withdrawal) {
            Err(ConsentFolderError(DataFolderError::Busy(_))) => {
                running::check_stoppable(&data_dir).await?;
                let projects = consents.withdraw_unlocked(is_selected, consent::withdrawal);
                let projects = projects.map_err(failure::consent)?;
                // The worker starts again by itself if it has other projects.
                running::stop(&data_dir, context).await;
                projects
            }
            result => result.map_err(failure::consent)?,
        };
        let record = consents.path();
        if projects.is_empty() {
            let message = format!("there is no consent to withdraw in {}", record.display());
            return context.terminal.line(&message);
        }
        let known = [raw.invites(), joined_projects(&data_dir)].concat();
        for project in projects {
            let invite = known.iter().find(|invite| consents::project(invite) == project);
            let name = match invite {
                Some(invite) => format!("at {}", invite.endpoint()),
                None => format!("with key {project}"),
            };
            context.terminal.line(&format!("withdrew consent for the project {name}"))?;
        }
        context.terminal.note(&format!("recorded in {}", record.display()));
        context.terminal.note("to remove an installed service, run `manyhands worker uninstall`");
        Ok(())
    }
}

/// The shortest key prefix that selects a project.
const KEY_DIGITS_MIN: usize = 8;

/// Whether `name` is the configured name or a key prefix of the project with this `key`.
fn matches_project(key: &str, name: &str, raw: &RawConfig) -> bool {
    let mut by_name = raw.project.iter().filter(|it| it.name.as_deref() == Some(name));
    by_name.any(|project| consents::project(&project.invite) == key)
        || (name.len() >= KEY_DIGITS_MIN && key.starts_with(name))
}
