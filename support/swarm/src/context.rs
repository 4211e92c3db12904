//! Settings and state that all blobs of a [`Swarm`](crate::Swarm) share.

use std::sync::Arc;

use manyhands_proto::identity::Identity;
use tokio::sync::watch;

use crate::directory::PeerDirectory;
use crate::pacer::Pacer;
use crate::stats::StatsTable;

/// The configuration of a [`Swarm`](crate::Swarm).
#[derive(Clone, Debug)]
pub struct Settings {
    /// This host's key.
    pub identity: Identity,
    /// The peers that this host knows.
    pub known: PeerDirectory,
    /// Restricts peers to loopback and private networks. Origins are dialled regardless.
    pub is_near_only: bool,
    /// Limits uploads to the internet. Swarms that share a pacer share its limit.
    pub pace: Arc<Pacer>,
}

pub(crate) struct SwarmContext {
    pub(crate) settings: Settings,
    pub(crate) stats: Arc<StatsTable>,
    /// Whether uploads are currently allowed.
    pub(crate) is_uploading: watch::Sender<bool>,
}
