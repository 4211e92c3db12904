//! The settings file as parsed, before defaults are applied. Every key is optional, and unknown
//! keys are errors. `deploy/coordinator.toml` documents the keys.

use std::net::SocketAddr;
use std::path::PathBuf;

use manyhands_site::RawSiteConfig;
use manyhands_store::postgres::{DatabaseUrl, UrlError};
use serde::Deserialize;

use super::bucket_url::BucketUrl;
use super::network::Network;
use super::notices::RawNotices;
use super::quantity::{Size, Span};

/// A `postgres://` URL.
#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
pub(super) struct Database(pub(super) DatabaseUrl);

impl TryFrom<String> for Database {
    type Error = UrlError;

    fn try_from(text: String) -> Result<Self, UrlError> {
        text.parse().map(Self)
    }
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct RawConfig {
    pub(super) listen: Option<SocketAddr>,
    pub(super) public: Option<String>,
    pub(super) data_dir: Option<PathBuf>,
    pub(super) database: Option<Database>,
    pub(super) advertise: Option<String>,
    pub(super) load_balancers: Vec<Network>,
    pub(super) plain: Option<bool>,
    pub(super) lan: Option<bool>,
    pub(super) monitor: Option<SocketAddr>,
    pub(super) record: Option<PathBuf>,
    pub(super) open_enrolment: Option<bool>,
    pub(super) optimising_tier: Option<bool>,
    pub(super) ended: Option<String>,
    pub(super) confidential: Option<bool>,
    pub(super) own_networks: Vec<Network>, // their hosts vote independently
    pub(super) heartbeat: Option<Span>,
    pub(super) drain: Option<Span>,
    pub(super) site: RawSiteConfig,
    pub(super) suspension: Suspension,
    pub(super) keep: Keep,
    pub(super) blobs: Blobs,
    pub(super) uploads: Uploads,
    pub(super) peers: Peers,
    pub(super) notices: RawNotices,
    pub(super) limits: Limits,
}

/// The `[suspension]` table.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Suspension {
    pub(super) answers: Option<u32>, // outvoted results before a suspension
    pub(super) rest: Option<Span>,   // the length of a first suspension
    pub(super) rest_max: Option<Span>,
}

/// The `[keep]` table.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Keep {
    pub(super) jobs: Option<Span>,
    pub(super) size: Option<Size>,
    pub(super) grace: Option<Span>,
}

/// The `[blobs]` table.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Blobs {
    pub(super) sweep: Option<Span>,
    pub(super) scrub: Option<Span>,
    pub(super) grace: Option<Span>,
    pub(super) size_max: Option<Size>,
    pub(super) reserve: Option<Size>,
    pub(super) bucket: Option<BucketUrl>,
    pub(super) cache: Option<Size>,
    pub(super) presign: Option<bool>,
}

/// The `[uploads]` table.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Uploads {
    pub(super) per_address: Option<Size>,
    pub(super) total: Option<Size>,
    pub(super) workers: Option<bool>,
}

/// The `[peers]` table.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Peers {
    pub(super) share: Option<bool>,
    pub(super) budget_percent: Option<u32>,
}

/// The `[limits]` table.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Limits {
    pub(super) message: Option<Size>,
    pub(super) inline: Option<Size>,
    pub(super) batch: Option<u32>,
    pub(super) hosts: Option<u32>,
    pub(super) requests: Option<u32>,
    pub(super) requests_per_s: Option<u32>,
    pub(super) requests_burst: Option<u32>,
    pub(super) request_time: Option<Span>,
    pub(super) downloads_per_s: Option<Size>,
}
