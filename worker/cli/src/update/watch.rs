//! Periodically checks for updates while a worker runs.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use manyhands_console::failure::Failure;
use manyhands_console::terminal::Terminal;
use manyhands_core::base::time::Span;
use manyhands_net::internal::TrafficMeter;
use manyhands_net::link::Proxy;
use manyhands_release::Version;
use manyhands_worker::config::RawUpdate;
use tokio::task::spawn_blocking;

use super::Releases;
use super::program::Installed;

const DEFAULT_INTERVAL: Span = Span::hours(24);
const TRAFFIC_POLL: Duration = Duration::from_secs(1);

/// File in the data folder with the latest version that is available but not installed.
const AVAILABLE_FILE: &str = "newer-version";
/// File in the data folder with the last version that failed here. It is not retried.
const SKIPPED_FILE: &str = "refused-version";

/// The worker's update checker.
#[derive(Debug)]
pub(crate) struct UpdateChecker {
    releases: Releases,
    interval: Span,
    /// The executable to replace, if automatic updates are enabled.
    installed: Option<Installed>,
    data: PathBuf,
    traffic: Arc<TrafficMeter>,
}

impl UpdateChecker {
    /// Returns `None` if updates are not configured.
    pub(crate) fn new(
        raw: &RawUpdate,
        proxy: Option<&Proxy>,
        data: &Path,
        traffic: &Arc<TrafficMeter>,
    ) -> Result<Option<Self>, Failure> {
        // The program's origin alone does not make a worker contact it.
        if raw.from.is_none() && raw.key.is_none() && raw.automatic != Some(true) {
            return Ok(None);
        }
        let Some(releases) = Releases::find(raw, proxy)? else { return Ok(None) };
        let installed = match raw.automatic.unwrap_or(false).then(Installed::locate) {
            Some(Err(error)) => {
                tracing::warn!("{error}, so updates will be announced but not installed");
                None
            }
            installed => installed.transpose()?,
        };
        let interval = raw.every.unwrap_or(DEFAULT_INTERVAL);
        let (releases, traffic) = (releases.metered(traffic), Arc::clone(traffic));
        Ok(Some(Self { releases, interval, installed, data: data.to_owned(), traffic }))
    }

    /// Checks periodically, and returns once a new version has been installed.
    pub(crate) async fn wait_for_update(&self, terminal: Terminal) -> (Installed, Version) {
        loop {
            while self.traffic.reserve(0).is_err() {
                tokio::time::sleep(TRAFFIC_POLL).await;
            }
            match self.check().await {
                Ok(Some(newer)) => match &self.installed {
                    Some(installed) => return (installed.clone(), newer),
                    None => terminal.note(&notice(newer)),
                },
                Ok(None) => {}
                Err(failure) => {
                    tracing::warn!("cannot check for updates: {}", failure.message());
                }
            }
            tokio::time::sleep(Duration::from_millis(self.interval.0)).await;
        }
    }

    /// Returns a newer version, if any. Installs it first if automatic updates are enabled.
    async fn check(&self) -> Result<Option<Version>, Failure> {
        let current = Version::current();
        let rolled_back = self.installed.as_ref().and_then(Installed::rolled_back_version);
        let baseline = read_marker(&self.data, SKIPPED_FILE)
            .max(rolled_back)
            .map_or(current, |skipped| skipped.max(current));
        let (releases, installed) = (self.releases.clone(), self.installed.clone());
        let newer = spawn_blocking(move || {
            let Some(release) = releases.latest(baseline)? else { return Ok(None) };
            if let Some(installed) = installed {
                release.install(&installed)?;
            }
            Ok::<_, Failure>(Some(release.version))
        });
        let newer = newer.await.map_err(Failure::failed)??;
        write_marker(&self.data, AVAILABLE_FILE, newer.filter(|_| self.installed.is_none()));
        Ok(newer)
    }
}

/// Prevents the worker with this data folder from installing `version` again.
pub(crate) fn skip_version(data: &Path, version: Version) {
    write_marker(data, SKIPPED_FILE, Some(version));
}

/// The notice to show if an update is available.
pub(crate) fn update_notice(data: &Path) -> Option<String> {
    read_marker(data, AVAILABLE_FILE).filter(|version| *version > Version::current()).map(notice)
}

fn notice(version: Version) -> String {
    format!("manyhands {version} is available: run `manyhands update` to install it")
}

fn read_marker(data: &Path, name: &str) -> Option<Version> {
    fs::read_to_string(data.join(name)).ok()?.trim().parse().ok()
}

/// Writes or removes a marker file. Errors are harmless: the next check finds the same version.
fn write_marker(data: &Path, name: &str, version: Option<Version>) {
    let path = data.join(name);
    let result = match version {
        Some(version) => fs::write(path, version.to_string()),
        None if path.exists() => fs::remove_file(path),
        None => Ok(()),
    };
    if let Err(error) = result {
        tracing::debug!(%error, "cannot save the state of automatic updates to disk");
    }
}
