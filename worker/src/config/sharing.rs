//! The `[peers]` table: blob sharing with other workers.

use std::net::SocketAddr;
use std::num::NonZeroU64;

use manyhands_core::base::quantity::{self, QuantityError};
use manyhands_core::base::size::Size;
use manyhands_core::swarm::UploadLimit;
use serde::{Deserialize, Deserializer, Serialize};

use super::bounds::require;
use super::error::ConfigError;
use super::quantity::StringVisitor;

/// Each part of a blob is sent in one burst, and a peer gives up on it after 15 seconds. At a lower
/// rate, concurrent requests would time out.
const UPLOAD_BYTES_PER_S_MIN: u64 = 64 << 10;

/// Which workers this worker exchanges blobs with.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Mode {
    /// No sharing: all blobs come from the coordinator.
    Off,
    /// Only workers on the local network. No other host can connect, and nothing is sent outside
    /// it.
    #[default]
    Lan,
    /// All workers of the project.
    Full,
}

/// The `[peers]` table.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RawSharing {
    /// "off", "lan" (default) or "full".
    pub mode: Option<Mode>,
    /// The address on which to accept peers. Default: a free port on all addresses, or on loopback
    /// if the coordinator is on loopback.
    pub listen: Option<SocketAddr>,
    /// The limit on bytes per second to other networks, for all peers together. Default: "half" of
    /// the measured uplink speed.
    #[serde(default, deserialize_with = "upload_limit")]
    pub upload_max: Option<UploadLimit>,
}

/// Validated sharing settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sharing {
    /// Which workers to share with.
    pub mode: Mode,
    /// The address on which to accept peers; `None` for the default.
    pub listen: Option<SocketAddr>,
    /// The limit on uploads to other networks.
    pub upload_limit: UploadLimit,
}

impl Mode {
    /// The mode's value in the settings file.
    #[must_use]
    pub const fn word(self) -> &'static str {
        match self {
            Self::Off => "off",
            Self::Lan => "lan",
            Self::Full => "full",
        }
    }

    /// A phrase that completes "shares files with …".
    #[must_use]
    pub const fn in_words(self) -> &'static str {
        match self {
            Self::Off => "no other workers",
            Self::Lan => "workers on the local network",
            Self::Full => "all workers of the project",
        }
    }
}

impl Sharing {
    /// The upload limit in the settings file's notation, such as "half" or "256 KiB".
    pub(crate) fn upload_limit_text(&self) -> String {
        match self.upload_limit {
            UploadLimit::Fixed(rate) => Size(rate.get()).to_string(),
            UploadLimit::HalfOfMeasured => "half".to_owned(),
        }
    }

    /// Validates the table and fills in the defaults.
    pub(super) fn new(raw: RawSharing) -> Result<Self, ConfigError> {
        let port = raw.listen.map_or(0, |listen| listen.port());
        require("peers.listen", port == 0 || port >= 1_024, "the port must be 0 or at least 1024")?;
        let upload_limit = raw.upload_max.unwrap_or(UploadLimit::HalfOfMeasured);
        let is_enough = match upload_limit {
            UploadLimit::Fixed(rate) => rate.get() >= UPLOAD_BYTES_PER_S_MIN,
            UploadLimit::HalfOfMeasured => true,
        };
        let reason =
            "must be at least 64 KiB; to send nothing to other networks, set mode = \"lan\"";
        require("peers.upload_max", is_enough, reason)?;
        Ok(Self { mode: raw.mode.unwrap_or_default(), listen: raw.listen, upload_limit })
    }
}

fn upload_limit<'de, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<UploadLimit>, D::Error> {
    let expected = "\"half\", or a size such as \"256 KiB\"";
    deserializer.deserialize_str(StringVisitor(expected, parse_limit)).map(Some)
}

fn parse_limit(text: &str) -> Result<UploadLimit, QuantityError> {
    if text.trim() == "half" {
        return Ok(UploadLimit::HalfOfMeasured);
    }
    let bytes = quantity::size(text)?;
    // Zero becomes 1, which the range check then rejects like any other value below the minimum.
    Ok(UploadLimit::Fixed(NonZeroU64::new(bytes).unwrap_or(NonZeroU64::MIN)))
}
