//! `manyhands update`: replaces this executable with a newer release, or restores the previous one.

use std::path::PathBuf;

use clap::Args;
use manyhands_console::failure::Failure;
use manyhands_release::Version;
use manyhands_worker::config::{RawConfig, RawUpdate};

use crate::context::Context;
use crate::settings::{read_config, read_folder_settings};
use crate::update::program::Installed;
use crate::update::{Releases, watch};

/// Update manyhands to the latest release
///
/// Releases are read from the grid or release that this program came from, and must be signed with
/// its release key. The worker's settings can name others, as `from` and `key` under `[update]`.
#[derive(Debug, Args)]
#[command(after_help = "Example: manyhands update --from https://grid.example.org/releases \
    --key RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3")]
pub struct Update {
    /// Only check whether an update is available
    #[arg(long)]
    check: bool,
    /// Restore the previous version; automatic updates will not reinstall the undone version
    #[arg(long, conflicts_with_all = ["check", "from", "key"])]
    undo: bool,
    /// The folder or URL of the releases
    #[arg(long, value_name = "LOCATION")]
    from: Option<String>,
    /// The `minisign` public key that signs the releases
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
    /// The settings file with the `[update]` table [default: your worker's]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

impl Update {
    /// Runs the command.
    pub async fn run(self, context: &Context) -> Result<(), Failure> {
        if self.undo {
            Installed::locate()?.roll_back(Version::current())?;
            // Version 0.2 only reads the marker file in its data folder.
            let data = self.settings(context).ok().and_then(|raw| raw.data_dir);
            let default = context.profile().ok().map(|profile| profile.join("worker"));
            data.or(default).inspect(|data| watch::skip_version(data, Version::current()));
            return context.terminal.line("previous version restored; restart running workers");
        }
        let (check, RawConfig { update, proxy, .. }) = (self.check, self.settings(context)?);
        let (from, key) = (self.from.or(update.from), self.key.or(update.key));
        let source = RawUpdate { from, key, ..RawUpdate::default() };
        let releases = Releases::find(&source, proxy.as_ref())?.ok_or_else(|| {
            Failure::bad_input("this program is not from a signed release, so it knows no updates")
                .hint("pass the location with --from and the signing key with --key")
        })?;
        // The update blocks on downloads and child processes.
        let terminal = context.terminal;
        let task = tokio::task::spawn_blocking(move || {
            let current = Version::current();
            let Some(release) = releases.latest(current)? else {
                return terminal.line(&format!("manyhands {current} is the newest version"));
            };
            let version = release.version;
            if check {
                return terminal
                    .line(&format!("manyhands {version} is available (installed: {current})"));
            }
            let installed = Installed::locate()?;
            terminal.note(&format!("fetching manyhands {version}"));
            release.install(&installed)?;
            terminal.line(&format!("installed manyhands {version}; restart running workers"))?;
            terminal.note("to restore the previous version, run `manyhands update --undo`");
            Ok(())
        });
        task.await.map_err(Failure::failed)?
    }

    fn settings(&self, context: &Context) -> Result<RawConfig, Failure> {
        match &self.config {
            Some(path) => read_config(Some(path)),
            None => read_folder_settings(&context.profile()?.join("worker")),
        }
    }
}
