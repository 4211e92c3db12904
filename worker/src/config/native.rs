//! The `[project.native]` table, with which a machine's owner allows native jobs.

use std::str::FromStr;

use manyhands_core::base::key::Key;
use manyhands_core::internal::SIGNERS_MAX;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::invite::Invite;
use serde::Deserialize;
use serde::de::{Deserializer, Error as _};

use super::bounds::require;
use super::error::ConfigError;
use super::quantity;

/// The table as it is written.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawNative {
    /// The keys of the scientists whose native jobs may run. They come from the scientists
    /// themselves, and not from the coordinator.
    #[serde(deserialize_with = "keys")]
    pub signers: Vec<PublicKey>,
    /// The disk space that one unit may use, with its inputs. Default: "50 GiB".
    #[serde(default, deserialize_with = "quantity::size")]
    pub scratch: Option<u64>,
    /// The disk space for unpacked images, which are evicted in LRU order. Default: "20 GiB".
    #[serde(default, deserialize_with = "quantity::size")]
    pub images: Option<u64>,
}

/// The validated table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NativeSettings {
    /// At least one key.
    pub signers: Vec<PublicKey>,
    /// The disk space of one unit.
    pub scratch_bytes: u64,
    /// The disk space of all unpacked images.
    pub image_bytes: u64,
}

impl RawNative {
    /// Validates the table of the project with this invite. Without signers, nothing is allowed.
    pub(super) fn resolve(self, invite: &Invite) -> Result<Option<NativeSettings>, ConfigError> {
        let Self { signers, scratch, images } = self;
        require("native.signers", signers.len() <= SIGNERS_MAX, "may list at most 256 keys")?;
        require(
            "native.signers",
            invite.endpoint().key().is_none_or(|key| !signers.contains(&key)),
            "must list scientists' keys, and not the coordinator's; `manyhands key` prints one",
        )?;
        let (scratch_bytes, image_bytes) =
            (scratch.unwrap_or(50 << 30), images.unwrap_or(20 << 30));
        require("native.scratch", scratch_bytes >= 1 << 20, "must be at least 1 MiB")?;
        require("native.images", image_bytes >= 1 << 20, "must be at least 1 MiB")?;
        Ok((!signers.is_empty()).then_some(NativeSettings { signers, scratch_bytes, image_bytes }))
    }
}

impl NativeSettings {
    pub(crate) fn keys(&self) -> impl Iterator<Item = Key> {
        self.signers.iter().map(|key| Key(*key.as_bytes()))
    }
}

impl From<NativeSettings> for RawNative {
    fn from(NativeSettings { signers, scratch_bytes, image_bytes }: NativeSettings) -> Self {
        Self { signers, scratch: Some(scratch_bytes), images: Some(image_bytes) }
    }
}

fn keys<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<PublicKey>, D::Error> {
    let texts = Vec::<String>::deserialize(deserializer)?;
    texts.iter().map(|text| PublicKey::from_str(text.trim()).map_err(D::Error::custom)).collect()
}
