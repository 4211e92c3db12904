//! Which worker's data it is about, and how its coordinator is found.

use std::path::PathBuf;

use clap::Args;
use manyhands_proto::invite::Invite;
use manyhands_worker::config::Written;
use manyhands_worker::personal_data::{DataError, Folder, Way};

use super::settings;
use crate::context::Context;
use crate::failure::Failure;
use crate::unseen::unseen;

/// See the module.
#[derive(Debug, Args)]
pub(super) struct Whose {
    /// The settings file
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
    /// The worker's data folder [default: as for `manyhands worker`]
    #[arg(long, value_name = "DIR")]
    data: Option<PathBuf>,
    /// The invite that the worker joined with; it tells where the coordinator is if the settings file does not
    #[arg(long, value_name = "INVITE", env = "MANYHANDS_INVITE", hide_env_values = true, value_parser = unseen::<Invite>())]
    join: Option<Invite>,
    /// Do not contact the coordinator
    #[arg(long)]
    here_only: bool,
}

/// A folder that no worker uses meanwhile.
pub(super) struct Opened {
    pub(super) path: PathBuf,
    pub(super) folder: Folder,
    /// How to find the coordinator, if it is to be asked.
    pub(super) way: Option<Way>,
}

/// What to do about a coordinator that was not reached.
pub(super) const ELSEWHERE: &str =
    "if the coordinator has moved, give its address with --join INVITE or --config FILE";

impl Whose {
    pub(super) fn open(self, context: &Context) -> Result<Opened, Failure> {
        let named = self.config.as_ref().map(|path| Written::read(path)).transpose()?;
        let is_named = named.is_some();
        let mut written = named.unwrap_or_default();
        let path = settings::data_dir(self.data, &written, context)?;
        if !is_named {
            // What is wrong in there must not keep the folder from being erased.
            written = settings::own_settings(&path).unwrap_or_default();
        }
        settings::reach(&written);
        written.join(self.join.into_iter().collect());
        let way = Way { invites: written.invites(), lan: written.lan.unwrap_or(true) };
        let folder = Folder::open(&path)?;
        Ok(Opened { path, folder, way: (!self.here_only).then_some(way) })
    }
}

impl From<DataError> for Failure {
    fn from(error: DataError) -> Self {
        match error {
            DataError::Nothing(_) | DataError::Shared(_) => Self::bad_input(error.to_string()),
            DataError::Consent(error) => error.into(),
            DataError::Worker(_) | DataError::Io { .. } => Self::failed(error.to_string()),
        }
    }
}
