//! The state that all commands share.

use std::path::PathBuf;

use manyhands::following;
use manyhands::profile::Profile;
use manyhands::session::Session;
use manyhands_console::clock;
use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_core::job::private::JobSecret;
use manyhands_proto::identity::Identity;

use crate::failure;

/// The terminal, and the profile folder from `--profile`.
#[derive(Clone, Debug)]
pub(crate) struct Context {
    pub(crate) terminal: Terminal,
    pub(crate) profile_dir: Option<PathBuf>,
}

impl Context {
    pub(crate) fn profile(&self) -> Result<Profile, Failure> {
        Profile::locate(self.profile_dir.clone()).map_err(failure::profile)
    }

    /// The context for the worker's commands.
    pub(crate) fn for_worker(&self) -> manyhands_worker_cli::Context {
        let profile = self.profile().map(|profile| profile.dir().to_owned());
        manyhands_worker_cli::Context { terminal: self.terminal, profile }
    }

    /// The secret that encrypts the user's private inputs on the joined coordinator.
    pub(crate) fn job_secret(&self) -> Result<JobSecret, Failure> {
        let profile = self.profile()?;
        let coordinator = profile.coordinator().map_err(failure::profile)?.endpoint().key();
        Ok(profile.identity().map_err(failure::profile)?.job_secret(coordinator.as_ref()))
    }

    /// Connects to the joined coordinator. Also returns the user's key.
    pub(crate) async fn session(&self) -> Result<(Session, Identity), Failure> {
        let profile = self.profile()?;
        profile.coordinator().map_err(failure::profile)?;
        let identity = profile.identity().map_err(failure::profile)?;
        let connection =
            following::open(&profile, &identity, clock::now()).await.map_err(failure::follow)?;
        if let Some(address) = connection.moved_to {
            self.terminal.note(&format!("the coordinator has moved to {address}"));
        }
        Ok((connection.session, identity))
    }
}
