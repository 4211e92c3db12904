//! `manyhands update`: another version of this program in its place.

use std::path::PathBuf;

use clap::Args;
use manyhands_worker::config::{Written, WrittenUpdate};

use super::worker::settings::own_settings;
use crate::context::Context;
use crate::failure::Failure;
use crate::update::program::Installed;
use crate::update::release::Version;
use crate::update::{Releases, watch};

/// Replace this program by a newer version
///
/// Releases are read from a folder or a web address that you name, and nothing is used that is not signed with the key that
/// you name. Both can stand in the worker's settings, as `from` and `key` of `[update]`.
#[derive(Debug, Args)]
#[command(
    after_help = "Example: manyhands update --from https://grid.example.org/releases --key RWQf6LRCGA9i53mlYecO4IzT51TGPpvWucNSCh1CBM0QTaLn73Y7GFO3"
)]
pub(crate) struct Update {
    /// Only say whether there is one
    #[arg(long)]
    check: bool,
    /// Put the last version back; automatic updates then skip this one
    #[arg(long, conflicts_with_all = ["check", "from", "key"])]
    undo: bool,
    /// Where releases are: a folder, or a web address
    #[arg(long, value_name = "PLACE")]
    from: Option<String>,
    /// The releaser's public key, as `minisign` shows it
    #[arg(long, value_name = "KEY")]
    key: Option<String>,
    /// The settings file that names both [default: your worker's]
    #[arg(long, value_name = "FILE")]
    config: Option<PathBuf>,
}

impl Update {
    pub(crate) async fn run(self, context: &Context) -> Result<(), Failure> {
        if self.undo {
            Installed::here()?.take_back(Version::own())?;
            // Release 0.2 reads only the note in its data folder.
            let data = self.settings(context).ok().and_then(|written| written.data_dir);
            let default = context.profile().ok().map(|profile| profile.dir().join("worker"));
            data.or(default).inspect(|data| watch::refuse(data, Version::own()));
            return context.terminal.line("the last version is back; start again what runs");
        }
        let (check, Written { update, proxy, .. }) = (self.check, self.settings(context)?);
        let (from, key) = (self.from.or(update.from), self.key.or(update.key));
        let named = WrittenUpdate { from, key, ..WrittenUpdate::default() };
        let releases = Releases::of(&named, proxy.as_ref())?.ok_or_else(|| {
            Failure::bad_input("no releases are named")
                .hint("say where they are with --from, and who signs them with --key")
        })?;
        // Files and programs are waited for, and nothing else is going on.
        let terminal = context.terminal;
        let done = tokio::task::spawn_blocking(move || {
            let own = Version::own();
            let Some(release) = releases.newer(own)? else {
                return terminal.line(&format!("manyhands {own} is the newest version"));
            };
            let version = release.version;
            if check {
                return terminal.line(&format!("manyhands {version} is there; this is {own}"));
            }
            let installed = Installed::here()?;
            terminal.note(&format!("fetching manyhands {version}"));
            installed.replace(&releases.program(&release)?, version)?;
            terminal.line(&format!("manyhands {version} is installed; start again what runs"))?;
            terminal.note("`manyhands update --undo` puts this version back");
            Ok(())
        });
        done.await.map_err(|error| Failure::failed(error.to_string()))?
    }

    fn settings(&self, context: &Context) -> Result<Written, Failure> {
        Ok(match &self.config {
            Some(path) => Written::read(path)?,
            None => own_settings(&context.profile()?.dir().join("worker"))?,
        })
    }
}
