//! Looks for a newer version from time to time while a worker runs.

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use manyhands_core::base::time::Span;
use manyhands_net::link::Proxy;
use manyhands_worker::config::WrittenUpdate;
use tokio::task::spawn_blocking;

use super::Releases;
use super::program::Installed;
use super::release::Version;
use crate::failure::Failure;
use crate::terminal::Terminal;

/// How often, unless the settings say otherwise.
const EVERY: Span = Span::hours(24);

/// In the worker's data folder: the last version that was found and is not here.
const FOUND: &str = "newer-version";
/// There, too: the last version that did not work here. It is not tried again.
const REFUSED: &str = "refused-version";

/// What the owner of a worker wants of newer versions.
#[derive(Debug)]
pub(crate) struct Watch {
    releases: Releases,
    every: Span,
    /// The program to be replaced, if the owner lets that happen without being asked.
    installed: Option<Installed>,
    data: PathBuf,
}

impl Watch {
    /// None, if the settings name no releases.
    pub(crate) fn new(
        written: &WrittenUpdate,
        proxy: Option<&Proxy>,
        data: &Path,
    ) -> Result<Option<Self>, Failure> {
        let Some(releases) = Releases::of(written, proxy)? else { return Ok(None) };
        let installed = match written.automatic.unwrap_or(false).then(Installed::here) {
            Some(Err(error)) => {
                tracing::warn!(
                    "{error}: `automatic` is ignored, and new versions are only announced"
                );
                None
            }
            installed => installed.transpose()?,
        };
        let every = written.every.unwrap_or(EVERY);
        Ok(Some(Self { releases, every, installed, data: data.to_owned() }))
    }

    /// Returns once another version is in this program's place.
    pub(crate) async fn replaced(&self, terminal: Terminal) -> (Installed, Version) {
        loop {
            match self.look().await {
                Ok(Some(found)) => match &self.installed {
                    Some(installed) => return (installed.clone(), found),
                    None => terminal.note(&notice(found)),
                },
                Ok(None) => {}
                Err(failure) => {
                    tracing::warn!("no newer version was looked for: {}", failure.message());
                }
            }
            tokio::time::sleep(Duration::from_millis(self.every.0)).await;
        }
    }

    /// A newer version; it is in this one's place already if the owner wants that.
    async fn look(&self) -> Result<Option<Version>, Failure> {
        let own = Version::own();
        let undone = self.installed.as_ref().and_then(Installed::undone);
        let than = noted(&self.data, REFUSED).max(undone).map_or(own, |refused| refused.max(own));
        let (releases, installed) = (self.releases.clone(), self.installed.clone());
        let found = spawn_blocking(move || {
            let Some(release) = releases.newer(than)? else { return Ok::<_, Failure>(None) };
            if let Some(installed) = installed {
                installed.replace(&releases.program(&release)?, release.version)?;
            }
            Ok(Some(release.version))
        });
        let found = found.await.map_err(|error| Failure::failed(error.to_string()))??;
        note(&self.data, FOUND, found.filter(|_| self.installed.is_none()));
        Ok(found)
    }
}

/// Tells the worker with this data folder not to install a version again.
pub(crate) fn refuse(data: &Path, version: Version) {
    note(data, REFUSED, Some(version));
}

/// What the owner of a worker is told when there is a newer version than theirs.
pub(crate) fn pending(data: &Path) -> Option<String> {
    noted(data, FOUND).filter(|version| *version > Version::own()).map(notice)
}

fn notice(version: Version) -> String {
    format!("manyhands {version} is there: `manyhands update` installs it")
}

fn noted(data: &Path, name: &str) -> Option<Version> {
    fs::read_to_string(data.join(name)).ok()?.trim().parse().ok()
}

/// Without the note the same is found again: nothing depends on it.
fn note(data: &Path, name: &str, version: Option<Version>) {
    let path = data.join(name);
    let noted = match version {
        Some(version) => fs::write(path, version.to_string()),
        None if path.exists() => fs::remove_file(path),
        None => Ok(()),
    };
    if let Err(error) = noted {
        tracing::debug!(%error, "the worker's folder takes no notes");
    }
}
