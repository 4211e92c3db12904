//! The services: decode a call, ask the engine, encode the answer. Nothing is decided here.

mod admin;
mod blobs;
mod callers;
mod cluster;
mod discovery;
mod jobs;
mod ledger;
mod peers;
mod site;
pub(crate) mod status;
mod transfers;
mod uploads;
mod work;

use std::sync::Arc;
use std::sync::atomic::AtomicBool;

pub(crate) use admin::Admin;
pub(crate) use blobs::{off_runtime, reading};
pub(crate) use callers::{Callers, engine_key};
pub(crate) use jobs::{Jobs, reuse, submit_for, workflow};
use manyhands_core::api::command::Command;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::Timestamp;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::peer::SignedCoordinators;
use manyhands_core::query::{Answer, Query};
use manyhands_proto::convert::{MANIFEST_BYTES_MAX, decode_manifest};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1::admin_server::AdminServer;
use manyhands_proto::v1::blobs_server::BlobsServer;
use manyhands_proto::v1::cluster_server::ClusterServer;
use manyhands_proto::v1::jobs_server::JobsServer;
use manyhands_proto::v1::ledger_server::LedgerServer;
use manyhands_proto::v1::peers_server::PeersServer;
use manyhands_proto::v1::site_server::SiteServer;
use manyhands_proto::v1::tracker_server::TrackerServer;
use manyhands_proto::v1::transfers_server::TransfersServer;
use manyhands_proto::v1::whereabouts_server::WhereaboutsServer;
use manyhands_proto::v1::work_server::WorkServer;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tonic::service::Routes;
use tonic::{Response, Status};
pub(crate) use uploads::UploadBudgets;
pub(crate) use work::Tab;

use crate::blobs::Blobs;
use crate::clock;
use crate::cluster::{Cluster, FRAME_BYTES_MAX};
use crate::community::Community;
use crate::config::Config;
use crate::database::Database;
use crate::engine::{EngineHandle, Reader};
use crate::hub::Hub;
use crate::metrics::SharedMetrics;
use crate::notices::NoticeFeed;
use crate::origin::Origin;
use crate::peers::Peers;
use crate::repair::Repairs;
use crate::secrets::Secrets;
use crate::sessions::SessionStore;

/// The result of a gRPC method.
type RpcResult<T> = Result<Response<T>, Status>;

/// What all services share.
#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) config: Config,
    /// The coordinator's own key: it signs what others keep.
    pub(crate) identity: Identity,
    pub(crate) engine: EngineHandle,
    pub(crate) database: Database,
    /// None with SQLite.
    pub(crate) cluster: Option<Cluster>,
    pub(crate) reader: Reader,
    pub(crate) hub: Arc<Hub>,
    pub(crate) metrics: SharedMetrics,
    pub(crate) blobs: Blobs,
    pub(crate) uploads: UploadBudgets,
    pub(crate) secrets: Secrets,
    pub(crate) repairs: Repairs,
    pub(crate) callers: Arc<Callers>,
    pub(crate) peers: Peers,
    /// None if blobs only come whole.
    pub(crate) origin: Option<Origin>,
    /// None if there never was a site.
    pub(crate) community: Option<Community>,
    pub(crate) sessions: SessionStore,
    pub(crate) notices: NoticeFeed,
    /// Wakes the task that copies reused results.
    pub(crate) reuse_started: Notify,
    /// What the engine was told last, to be shown.
    pub(crate) is_paused: Arc<AtomicBool>,
    pub(crate) started_at: Timestamp,
    /// Cancelled when the coordinator is about to stop.
    pub(crate) draining: CancellationToken,
    /// Tasks that outlive the call which began them.
    pub(crate) tasks: TaskTracker,
}

impl Shared {
    /// Runs a command in the engine. A refusal becomes a gRPC error.
    async fn execute(&self, command: Command) -> Result<Reply, Status> {
        match self.engine.ask(command).await.map_err(status::engine)? {
            Reply::Refused(refusal) => Err(status::refused(&refusal)),
            reply => Ok(reply),
        }
    }

    /// Runs a read-only query. A refusal becomes a gRPC error.
    async fn query(&self, query: Query) -> Result<Answer, Status> {
        status::answer(self.reader.ask(query).await)
    }

    /// Whether this coordinator does the work that one of a grid is enough for.
    pub(crate) fn is_leader(&self) -> bool {
        self.cluster.as_ref().is_none_or(Cluster::is_leader)
    }

    /// Where the coordinators of the project are, as hosts are told.
    pub(crate) fn coordinators(&self) -> Option<SignedCoordinators> {
        self.peers.coordinators(&self.identity, clock::now())
    }
}

/// All services, with their bound on messages.
pub(crate) fn routes(shared: &Arc<Shared>) -> Routes {
    let max = shared.config.limits.message_bytes_max;
    let share = || Arc::clone(shared);
    let discovery = discovery::Discovery(share());
    Routes::new(WorkServer::new(work::Work(share())).max_decoding_message_size(max))
        .add_service(JobsServer::new(Jobs(share())).max_decoding_message_size(max))
        .add_service(BlobsServer::new(blobs::BlobService(share())).max_decoding_message_size(max))
        .add_service(
            TransfersServer::new(transfers::Transfers(share())).max_decoding_message_size(max),
        )
        .add_service(LedgerServer::new(ledger::Ledger(share())).max_decoding_message_size(max))
        .add_service(TrackerServer::new(discovery.clone()).max_decoding_message_size(max))
        .add_service(WhereaboutsServer::new(discovery).max_decoding_message_size(max))
        .add_service(
            PeersServer::new(peers::PeerService(share()))
                .max_decoding_message_size(manyhands_swarm::MESSAGE_BYTES_MAX),
        )
        .add_service(
            ClusterServer::new(cluster::ClusterService(share()))
                .max_decoding_message_size(FRAME_BYTES_MAX),
        )
        .add_service(SiteServer::new(site::Site(share())).max_decoding_message_size(max))
        .add_service(AdminServer::new(Admin(share())).max_decoding_message_size(max))
}

/// Reads a stored manifest.
pub(crate) async fn read_manifest(shared: &Shared, digest: Digest) -> Result<Manifest, Status> {
    let read =
        move |blobs: &Blobs| Ok(decode_manifest(&blobs.get(&digest, MANIFEST_BYTES_MAX as u64)?));
    reading(&shared.blobs, digest, read).await?.map_err(status::wire)
}
