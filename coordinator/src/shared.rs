//! The state that the gRPC services, the site and the background tasks share.

mod blocking;
mod budgets;
mod leased_blobs;
mod notices;
mod origin;
mod peers;
mod repairs;
pub(crate) mod status;
mod summaries;
mod upload_waits;
mod uptime;

use std::collections::BTreeSet;
use std::sync::atomic::AtomicBool;
use std::sync::{Arc, Mutex};

use manyhands_core::api::command::Command;
use manyhands_core::api::reply::Reply;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::JobId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::inspect::Stage;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::retention::Retention;
use manyhands_core::peer::SignedCoordinators;
use manyhands_core::query::{Answer, Query};
use manyhands_core::store::StoreError;
use manyhands_proto::identity::Identity;
use manyhands_release::store::Store as ReleaseStore;
use manyhands_site::{Community, RemoteControl, SessionStore};
use manyhands_store::SqlStore;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tonic::Status;

pub(crate) use self::blocking::{read_blob, run_blocking, run_transfer, stored_sizes};
pub(crate) use self::budgets::UploadBudgets;
pub(crate) use self::leased_blobs::LeasedBlobs;
pub(crate) use self::notices::{NoticeFeed, notices_for};
pub(crate) use self::origin::Origin;
pub(crate) use self::peers::{Peers, Start};
pub(crate) use self::repairs::{BlobRequest, Repairs, job_damage};
pub(crate) use self::status::unexpected_reply;
pub(crate) use self::summaries::{CachedSummary, JobVersion, Summaries};
pub(crate) use self::upload_waits::{UploadWait, UploadWaits};
pub(crate) use self::uptime::UptimeTracker;
use crate::auth::Callers;
use crate::clock;
use crate::cluster::Cluster;
use crate::config::Config;
use crate::engine::{EngineError, EngineHandle, Hub, Reader};
use crate::metrics::SharedMetrics;
use crate::storage::blobs::{BlobError, Blobs};
use crate::storage::database::Database;
use crate::storage::secrets::Secrets;

#[derive(Debug)]
pub(crate) struct Shared {
    pub(crate) config: Config,
    /// The key that signs receipts, the ledger and address records.
    pub(crate) identity: Identity,
    pub(crate) engine: EngineHandle,
    pub(crate) database: Database,
    /// `None` with SQLite.
    pub(crate) cluster: Option<Cluster>,
    pub(crate) reader: Reader,
    pub(crate) hub: Arc<Hub>,
    pub(crate) metrics: SharedMetrics,
    pub(crate) blobs: Blobs,
    pub(crate) uploads: UploadBudgets,
    pub(crate) upload_waits: UploadWaits,
    pub(crate) uptime: UptimeTracker,
    /// The blobs of refused submissions, which the next sweep removes without a grace period.
    pub(crate) refused_blobs: Mutex<BTreeSet<Digest>>,
    /// Wakes the sweeper early.
    pub(crate) sweep_requested: Notify,
    pub(crate) secrets: Secrets,
    pub(crate) repairs: Repairs,
    pub(crate) leased_blobs: LeasedBlobs,
    pub(crate) summaries: Summaries,
    pub(crate) callers: Arc<Callers>,
    pub(crate) peers: Peers,
    /// `None` if blobs are not shared between peers.
    pub(crate) origin: Option<Origin>,
    pub(crate) releases: Arc<ReleaseStore>,
    pub(crate) community: Community,
    pub(crate) sessions: SessionStore,
    pub(crate) remote: RemoteControl,
    pub(crate) notices: NoticeFeed,
    /// Wakes the task that copies reused results.
    pub(crate) reuse_started: Notify,
    /// Wakes the task that expands deferred stages.
    pub(crate) stage_deferred: Notify,
    /// The pause state that was last sent to the engine, for display.
    pub(crate) is_paused: Arc<AtomicBool>,
    pub(crate) started_at: Timestamp,
    /// Cancelled when the coordinator is about to stop.
    pub(crate) draining: CancellationToken,
    /// Tasks that outlive the call that started them.
    pub(crate) tasks: TaskTracker,
}

impl Shared {
    /// Runs a command in the engine. A refusal becomes a gRPC error.
    pub(crate) async fn execute(&self, command: Command) -> Result<Reply, Status> {
        match self.engine.call(command).await? {
            Reply::Refused(refusal) => Err(status::refused(&refusal)),
            reply => Ok(reply),
        }
    }

    /// Runs a read-only query. A refusal becomes a gRPC error.
    pub(crate) async fn query(&self, query: Query) -> Result<Answer, Status> {
        status::answer(self.reader.query(query).await?)
    }

    /// Reads durable rows.
    pub(crate) async fn read<T: Send + 'static>(
        &self,
        rows: impl FnOnce(&SqlStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, Status> {
        Ok(self.reader.read(rows).await?)
    }

    /// Reads one page of a long scan, without waiting for a flush. The caller ends with a
    /// [`read`](Self::read).
    pub(crate) async fn scan<T: Send + 'static>(
        &self,
        rows: impl FnOnce(&SqlStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, Status> {
        if self.draining.is_cancelled() {
            return Err(Status::unavailable("the coordinator is stopping: try again later"));
        }
        Ok(self.reader.read_unflushed(rows).await?)
    }

    /// A job with its manifest.
    pub(crate) async fn stage(&self, job: Job) -> Result<Stage, Status> {
        Ok(Stage { manifest: Arc::new(self.read_manifest(job.manifest).await?), job })
    }

    pub(crate) async fn job(&self, id: JobId) -> Result<Job, Status> {
        match self.query(Query::Job(id)).await? {
            Answer::Job(job) => Ok(*job),
            _ => Err(unexpected_reply()),
        }
    }

    pub(crate) async fn read_manifest(&self, digest: Digest) -> Result<Manifest, Status> {
        blocking::read_manifest(&self.blobs, digest).await
    }

    pub(crate) fn database_outage(&self) -> Option<EngineError> {
        self.cluster.as_ref().and_then(Cluster::outage).map(EngineError::Database)
    }

    /// Describes a storage outage for scientists. It omits addresses, since the site may show it
    /// publicly.
    pub(crate) fn outage_message(&self) -> Option<String> {
        let blobs = self.blobs.outage().map(|outage| match outage {
            BlobError::NotOwner(_) => {
                "the grid cannot store files until its operator fixes a database problem"
            }
            BlobError::Reserve => "the grid cannot store files until its operator frees disk space",
            _ => "the grid is waiting for its bucket, which is unavailable",
        });
        self.database_outage().map(|error| error.to_string()).or_else(|| blobs.map(str::to_owned))
    }

    /// The system time from which retention may delete a job, and the warning if it has unfetched
    /// results.
    pub(crate) fn expiry(&self, job: &Job) -> (Option<Timestamp>, Option<String>) {
        let Config { keep, keep_grace: grace, .. } = self.config;
        if keep == Retention::default() {
            return (None, None);
        }
        let (job, now) = self.uptime.with(|it, now| (job.clone().in_uptime(it, grace, now), now));
        let until = keep.kept_until(&job, grace, now).map(clock::engine::to_system);
        (until, keep.warning(&job, grace, now))
    }

    /// Whether the disk is at its reserve, or an upload has recently found no room.
    pub(crate) fn is_disk_full(&self) -> bool {
        matches!(self.blobs.outage(), Some(BlobError::Reserve)) || self.upload_waits.is_disk_full()
    }

    /// Whether this coordinator runs the tasks that a grid needs only once.
    pub(crate) fn is_leader(&self) -> bool {
        self.cluster.as_ref().is_none_or(Cluster::is_leader)
    }

    /// The signed list of the project's coordinators, as sent to hosts.
    pub(crate) fn coordinators(&self) -> Option<SignedCoordinators> {
        self.peers.coordinators(&self.identity, clock::now())
    }
}
