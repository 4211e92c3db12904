//! The settings and shared state that the cluster's tasks need from this coordinator.

use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use manyhands_core::api::settings::Settings;
use manyhands_proto::identity::Identity;
use manyhands_store::postgres::DatabaseUrl;
use tokio_util::sync::CancellationToken;

use crate::engine::{Hub, Reader};
use crate::metrics::SharedMetrics;

#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) database: DatabaseUrl,
    /// Where other coordinators reach this one, as `HOST:PORT`.
    pub(crate) address: String,
    pub(crate) is_plaintext: bool,
    pub(crate) identity: Identity,
    pub(crate) settings: Settings,
    pub(crate) hub: Arc<Hub>,
    pub(crate) reader: Reader,
    pub(crate) metrics: SharedMetrics,
    pub(crate) is_paused: Arc<AtomicBool>,
    /// Cancelled when this coordinator is about to stop.
    pub(crate) draining: CancellationToken,
    /// How long a stopping coordinator may wait for its hosts to disconnect.
    pub(crate) drain: Duration,
}
