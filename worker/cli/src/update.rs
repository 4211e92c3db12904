//! Self-update: installs a newer signed release, and rolls it back if it does not work.
//!
//! - `program` replaces and restores the executable.
//! - `watch` polls for updates while a worker runs, and `trial` tests a new version.

pub(crate) mod command;
mod metered;
pub(crate) mod program;
pub(crate) mod trial;
pub(crate) mod watch;

use std::fs::File;
use std::io::Read as _;
use std::path::Path;
use std::sync::Arc;

use manyhands_console::failure::Failure;
use manyhands_console::mirror::Mirror;
use manyhands_net::internal::TrafficMeter;
use manyhands_net::link::Proxy;
use manyhands_os::disk;
use manyhands_release::{Key, Origin, Release, ReleaseError, Version, names};
use manyhands_worker::config::RawUpdate;

use self::metered::Metered;
use self::program::{Installed, ProgramError};

/// The size limit of the unpacked executable, several times today's size.
const PROGRAM_BYTES_MAX: u64 = 1 << 30;

/// A source of releases, and the key that must have signed them.
#[derive(Clone, Debug)]
pub(crate) struct Releases {
    mirror: Metered,
    key: Key,
}

/// A signed release with a build for this machine.
pub(crate) struct Newer<'a> {
    release: Release<'a>,
    pub(crate) version: Version,
}

impl Releases {
    /// Completes the settings from the place that this program came from. Returns `None` if
    /// there are no settings, and that place is unknown or has no key.
    pub(crate) fn find(raw: &RawUpdate, proxy: Option<&Proxy>) -> Result<Option<Self>, Failure> {
        let origin = Origin::of_this_program();
        let key = raw.key.as_deref().map(str::parse).transpose()?.or_else(|| origin.key.clone());
        match (raw.from.as_deref().or_else(|| origin.update_location()), key) {
            (Some(from), Some(key)) => Ok(Some(Self {
                mirror: Metered { mirror: Mirror::new(from, proxy), traffic: None },
                key,
            })),
            _ if raw.from.is_none() && raw.key.is_none() => Ok(None),
            _ => Err(Failure::bad_input(
                "updates need both a release location (`from`) and a signing key (`key`)",
            )),
        }
    }

    /// Counts the downloads against a worker's limits, unless they come from a local folder.
    pub(crate) fn metered(mut self, traffic: &Arc<TrafficMeter>) -> Self {
        self.mirror.traffic = self.mirror.to_string().contains("://").then(|| Arc::clone(traffic));
        self
    }

    /// Returns the latest release for this machine, if it is newer than `current`. Blocks.
    pub(crate) fn latest(&self, current: Version) -> Result<Option<Newer<'_>>, Failure> {
        let release = Release::open(&self.mirror, Some(&self.key))?;
        let has_build =
            |version: &Version| release.list.files.contains_key(&names::update(*version));
        let version = release.list.versions().filter(has_build).max().ok_or_else(|| {
            let system = names::this_system();
            Failure::failed(format!("the release has no build for this system ({system})"))
        })?;
        Ok((version > current).then_some(Newer { release, version }))
    }
}

impl Newer<'_> {
    /// Downloads, verifies and installs the executable. An interrupted download resumes. Blocks.
    pub(crate) fn install(&self, installed: &Installed) -> Result<(), Failure> {
        let _lock = installed.lock();
        if installed.has_version(self.version) {
            return Ok(());
        }
        let folder = installed.path().with_extension("download");
        let packed = self.release.download(&names::update(self.version), &folder, &mut ());
        let can_resume = matches!(packed, Err(ReleaseError::Read { .. }));
        let program = packed.map_err(Failure::from).and_then(|path| unpack(&path));
        if !can_resume {
            // The next update removes what stays.
            drop(disk::remove(&folder));
        }
        Ok(installed.replace(&program?, self.version)?)
    }
}

fn unpack(path: &Path) -> Result<Vec<u8>, Failure> {
    let mut program = Vec::new();
    File::open(path)
        .and_then(zstd::Decoder::new)
        .and_then(|reader| reader.take(PROGRAM_BYTES_MAX).read_to_end(&mut program))
        .map_err(|error| Failure::failed(format!("cannot unpack {}: {error}", path.display())))?;
    Ok(program)
}

impl From<ProgramError> for Failure {
    fn from(error: ProgramError) -> Self {
        let is_packaged = matches!(error, ProgramError::Packaged(_));
        let failure = Self::failed(error);
        if is_packaged {
            let installer = if cfg!(windows) { "the newer MSI" } else { "apt, dnf or zypper" };
            return failure.hint(format!("upgrade it with {installer}"));
        }
        failure
    }
}
