//! The interface through which the site reads and changes the grid.

use std::collections::BTreeMap;
use std::io::Write;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream::BoxStream;
use manyhands_core::api::command::Command;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::RestrictionKeys;
use manyhands_core::internal::access::Grant;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::JobSecret;
use manyhands_core::store::StoreError;
use manyhands_core::unit::replica::Output;
use manyhands_net::balancer::LoadBalancers;
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::invite::Invite;
use manyhands_proto::v1;
use manyhands_proto::v1::admin_server::Admin;
use manyhands_proto::v1::jobs_server::Jobs;
use manyhands_release::store::Store as ReleaseStore;
use manyhands_store::SqlStore;
use tokio::sync::mpsc;
use tokio_util::task::TaskTracker;
use tonic::Status;

use crate::remote::RemoteControl;

/// A stream that may fail with a gRPC status.
pub type StatusStream<T> = BoxStream<'static, Result<T, Status>>;

/// The `Jobs` gRPC service as a trait object.
pub type JobsService = dyn Jobs<
        WatchStream = StatusStream<v1::Job>,
        OutputsStream = StatusStream<v1::UnitOutputs>,
        ReceiptStream = StatusStream<v1::DocumentChunk>,
    >;

/// A read-only query of the engine's store.
pub type StoreQuery = Box<dyn FnOnce(&SqlStore) -> Result<(), StoreError> + Send>;

/// The outcome of writing a download.
pub type WriteResult = Result<(), Box<dyn std::error::Error + Send + Sync>>;

/// The operations that the site needs from the coordinator.
#[tonic::async_trait]
pub trait Grid: Send + Sync {
    /// The `Jobs` service, called in-process.
    fn jobs(&self) -> &JobsService;
    /// The `Admin` service, called in-process.
    fn admin(&self) -> &dyn Admin;
    /// The records and summaries of jobs. Without it, a job's page has only its progress.
    #[doc(hidden)]
    fn inspector(&self) -> Option<&dyn Inspector> {
        None
    }
    /// Ends a download with an error when its user loses a permission.
    #[doc(hidden)]
    fn guard(&self, _grant: Grant, body: StatusStream<Bytes>) -> StatusStream<Bytes> {
        body
    }
    /// Runs a query on a connection that workers do not share.
    async fn read_store(&self, query: StoreQuery) -> Result<(), Status>;
    /// Reads and decodes a stored manifest.
    async fn manifest(&self, digest: Digest) -> Result<Manifest, Status>;
    /// Streams a blob.
    async fn stream_blob(&self, digest: Digest) -> Result<StatusStream<Bytes>, Status>;
    /// Writes a blob to `out`. Blocks.
    fn copy_blob(&self, digest: &Digest, out: &mut dyn Write) -> WriteResult;
    /// Whether an output is available; if not, starts a repair. Hashes its blob only if `verify` is
    /// set. Blocks.
    fn is_intact(&self, output: &Output, verify: bool) -> bool;
    /// Whether a job is known to have damaged or missing outputs.
    fn has_lost_outputs(&self, job: JobId) -> bool;
    /// The engine's clock, to which stored times refer. It ignores jumps of the system clock.
    fn engine_time(&self) -> Timestamp;
    /// When the retention policy will delete a job.
    fn kept_until(&self, job: &Job) -> Option<Timestamp>;
    /// Parses an uploaded job file and stores the files that it refers to as blobs. Blocks.
    fn read_job_file(&self, path: &Path, submitter: PublicKey) -> Result<UploadedJob, String>;
    /// Submits a job or all stages of a workflow. Stops if a reply lists missing blobs.
    async fn submit(&self, job: &UploadedJob, by: PublicKey) -> Result<v1::SubmitReply, Status> {
        let v1::SubmitPlanReply { job, existed, missing, .. } = self.submit_plan(job, by).await?;
        Ok(v1::SubmitReply { job, existed, missing, ..Default::default() })
    }

    /// Like [`submit`](Self::submit), but the reply also names earlier versions.
    async fn submit_plan(
        &self,
        job: &UploadedJob,
        by: PublicKey,
    ) -> Result<v1::SubmitPlanReply, Status>;
    /// Runs the worker protocol for a browser tab until it disconnects.
    async fn serve_tab(&self, socket: TabSocket);
    /// Runs a command of a volunteer's account. The caller has authenticated its key.
    async fn execute(&self, command: Command) -> Result<(), Status>;

    /// Erases a host's personal data, as if the host had asked for it.
    async fn erase_host(&self, key: PublicKey) -> Result<(), Status>;

    /// The states of, and commands for, the workers that allow remote control.
    fn remote_control(&self) -> &RemoteControl;

    /// The number of hosts that are connected to any coordinator.
    fn connected_hosts(&self) -> u64;
    /// Whether a host is connected to any coordinator.
    fn is_connected(&self, host: HostId) -> bool;
    /// Whether an operator has paused the grid.
    fn is_paused(&self) -> bool;
    /// Checks that the engine can commit a command.
    async fn check_engine(&self) -> Result<(), Status>;
    /// Replaces the notices that workers show.
    fn post_notices(&self, notices: &[Notice]);
    /// Sets the certificate's expiry metric, in Unix seconds. `None` means no certificate yet.
    fn set_certificate_expiry(&self, expires_at_s: Option<i64>);
}

/// Looks into jobs, as the `Units` service does. The caller has checked the visitor's permission.
#[tonic::async_trait]
pub trait Inspector: Send + Sync {
    /// Streams the records that a request selects.
    async fn units(
        &self,
        job: Job,
        request: v1::ListUnitsRequest,
    ) -> Result<StatusStream<v1::UnitList>, Status>;
    /// One unit with its attempts.
    async fn unit(&self, job: Job, index: u32) -> Result<v1::UnitDetails, Status>;
    /// The current summary, which may take seconds.
    async fn summary(&self, job: Job) -> Result<Arc<v1::JobSummary>, Status>;
    /// A cached summary, and whether it is due for a refresh.
    async fn recent_summary(&self, job: Job)
    -> Result<Option<(Arc<v1::JobSummary>, bool)>, Status>;
}

/// Facts about the coordinator that do not change while it runs.
#[derive(Debug)]
pub struct GridInfo {
    /// The coordinator's key pair.
    pub identity: Identity,
    /// The coordinator's address and key, without a token.
    pub invite: Invite,
    /// The data folder.
    pub data_dir: PathBuf,
    /// When the coordinator started.
    pub started_at: Timestamp,
    /// Whether hosts may enrol without an invite.
    pub open_enrolment: bool,
    /// The operator's message, if the project has ended.
    pub farewell: Option<String>,
    /// Whether [`Grid::read_job_file`] is supported.
    pub accepts_job_files: bool,
    /// The maximum number of connected hosts.
    pub hosts_max: u32,
    /// The maximum size of a tab's message.
    pub message_bytes_max: usize,
    /// The networks whose connections start with a PROXY protocol header.
    pub balancers: LoadBalancers,
    /// Tracks the tasks that the coordinator waits for at shutdown.
    pub tasks: TaskTracker,
    /// The software that the grid hands out.
    #[doc(hidden)]
    pub releases: Arc<ReleaseStore>,
}

/// A browser tab's WebSocket, as decoded messages.
#[expect(missing_debug_implementations, reason = "a boxed stream is not `Debug`")]
pub struct TabSocket {
    /// The site's origin, which the tab signs.
    pub origin: String,
    /// The tab's IP address.
    pub address: IpAddr,
    /// Whether the tab shares one vote with all other tabs.
    pub is_anonymous: bool,
    /// Messages from the tab.
    pub inbound: StatusStream<v1::TabMessage>,
    /// Messages to the tab.
    pub outbound: mpsc::Sender<v1::site_message::Message>,
}

/// A headline that workers show: a news item or a paper.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    /// The date, such as `2026-12-23`.
    pub day: String,
    /// The headline.
    pub text: String,
    /// If set, only hosts that computed for this job get the notice.
    pub job: Option<JobId>,
}

/// A parsed job file whose files are stored as blobs.
#[derive(Debug)]
pub struct UploadedJob {
    /// The digest of the stored manifest.
    pub manifest: Digest,
    /// The job's secret, if its inputs are private.
    pub secret: Option<JobSecret>,
    /// Warnings about likely mistakes in the job file.
    pub doubts: Vec<String>,
    /// The name of the job or workflow.
    pub name: String,
    /// All stages in submission order. The last is `manifest`. May be empty for a plain job.
    pub stages: Vec<UploadedStage>,
    /// The manifests whose jobs no browser tab may compute.
    pub without_browsers: Vec<Digest>,
    /// The keys `hosts` and `confidential` of each manifest.
    pub restrictions: BTreeMap<Digest, RestrictionKeys>,
    /// The job file's public description, if it has one.
    pub public: Option<v1::DescribeRequest>,
}

/// One stage of an uploaded workflow.
#[derive(Debug)]
pub struct UploadedStage {
    /// The digest of the stored manifest.
    pub manifest: Digest,
    /// The stage's secret, if its inputs are private.
    pub secret: Option<JobSecret>,
    /// The names of its temporary outputs.
    pub temporary: Vec<String>,
    /// The entries of its `outputs` that a unit need not write.
    pub optional: Vec<String>,
}
