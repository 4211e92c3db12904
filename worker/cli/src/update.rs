//! Self-update: installs a newer signed release, and rolls it back if it does not work.
//!
//! - `release` verifies the signed file list and selects the build for this machine.
//! - `program` replaces and restores the executable.
//! - `watch` polls for updates while a worker runs, and `trial` tests a new version.

pub(crate) mod command;
pub(crate) mod program;
pub(crate) mod release;
pub(crate) mod trial;
pub(crate) mod watch;

use manyhands_console::failure::Failure;
use manyhands_console::mirror::Mirror;
use manyhands_net::link::Proxy;
use manyhands_worker::config::RawUpdate;

use self::program::ProgramError;
use self::release::{Key, Release, ReleaseError, Version};

/// A source of releases, and the key that must have signed them.
#[derive(Clone, Debug)]
pub(crate) struct Releases {
    mirror: Mirror,
    key: Key,
}

impl Releases {
    /// Returns `None` if updates are not configured.
    pub(crate) fn from_config(
        raw: &RawUpdate,
        proxy: Option<&Proxy>,
    ) -> Result<Option<Self>, Failure> {
        match (&raw.from, &raw.key) {
            (None, None) => Ok(None),
            (Some(from), Some(key)) => {
                Ok(Some(Self { mirror: Mirror::new(from, proxy), key: key.parse()? }))
            }
            (Some(_), None) | (None, Some(_)) => Err(Failure::bad_input(
                "updates need both a release location (`from`) and a signing key (`key`)",
            )),
        }
    }

    /// Returns the latest release for this machine, if it is newer than `current`. Blocks.
    pub(crate) fn latest(&self, current: Version) -> Result<Option<Release>, Failure> {
        let list = self.mirror.read(release::LIST, release::LIST_BYTES_MAX)?;
        let signature = self.mirror.read(release::SIGNATURE, release::LIST_BYTES_MAX)?;
        let latest = release::newest(&list, &signature, &self.key)?.ok_or(ReleaseError::NoBuild)?;
        Ok(Some(latest).filter(|release| release.version > current))
    }

    /// Downloads, verifies and unpacks a release's executable. Blocks.
    pub(crate) fn download(&self, release: &Release) -> Result<Vec<u8>, Failure> {
        let packed = self.mirror.read(&release.file, release::PACKED_BYTES_MAX)?;
        Ok(release.unpack(&packed)?)
    }
}

impl From<ReleaseError> for Failure {
    fn from(error: ReleaseError) -> Self {
        match error {
            ReleaseError::Key => Self::bad_input(error),
            ReleaseError::Unsigned | ReleaseError::NoBuild | ReleaseError::Corrupt(_) => {
                Self::failed(error)
            }
        }
    }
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
