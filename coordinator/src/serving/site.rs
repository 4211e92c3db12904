//! Connects the website in `manyhands-site` to the coordinator.

use std::io::Write;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::Ordering;

use bytes::Bytes;
use futures_util::StreamExt as _;
use futures_util::future::BoxFuture;
use manyhands_core::api::command::Command;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::access::Grant;
use manyhands_core::job::Job;
use manyhands_core::job::manifest::Manifest;
use manyhands_core::job::private::JobSecret;
use manyhands_core::unit::replica::Output;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1;
use manyhands_site::internal::Inspector;
use manyhands_site::{
    Grid, GridInfo, JobsService, Notice, RemoteControl, Site, StatusStream, StoreQuery, TabSocket,
    UploadedJob, WriteResult,
};
use tokio::runtime::Handle;
use tonic::Status;

use super::rpc::{
    Admin, Jobs, erase_host, list_units, recent_summary, record_upload, serve_tab, stream_blob,
    submit_upload, summarise, unit_details,
};
use crate::auth::engine_key;
use crate::clock;
use crate::engine::Reader;
use crate::shared::Shared;
use crate::storage::blobs::Blobs;

const CHUNK_BYTES: usize = 256 << 10;

/// Parses an uploaded job file and stores the files that it refers to as blobs, or returns an error
/// message. It must read nothing outside the job file's folder. Blocks.
///
/// The binary supplies this function, because only the client knows the job file format.
pub type JobReader = fn(&Path, JobSecret, &Blobs) -> Result<UploadedJob, String>;

tokio::task_local! {
    /// The coordinator and the scientist for whom a [`JobReader`] runs, which its signature lacks.
    static UPLOADER: (Arc<Shared>, PublicKey);
}

/// A [`JobReader`] calls this before it stores blobs, with the job file's key `confidential`. It
/// records who may read them. Blocks.
///
/// # Errors
/// If that cannot be stored, or no job file is being read.
pub fn announce_upload(blobs: Vec<Digest>, confidential: Option<bool>) -> Result<(), String> {
    let (shared, key) = UPLOADER.try_with(Clone::clone).map_err(|error| error.to_string())?;
    let is_confidential = confidential.unwrap_or(shared.config.jobs.confidential);
    let recorded = record_upload(&shared, engine_key(key), blobs, is_confidential);
    Handle::current().block_on(recorded).map_err(|status| status.message().to_owned())
}

/// A site that is ready to serve.
#[derive(Debug)]
pub(super) struct SiteServer {
    pub(super) site: Site,
    /// A separate connection, so that workers never wait behind visitors.
    pub(super) reader: Reader,
    pub(super) job_reader: Option<JobReader>,
}

impl SiteServer {
    pub(super) fn serve(self, shared: &Arc<Shared>, invite: Invite) -> BoxFuture<'static, ()> {
        let (Self { site, reader, job_reader }, config) = (self, &shared.config);
        let info = GridInfo {
            identity: shared.identity.clone(),
            invite,
            data_dir: config.data_dir.clone(),
            started_at: shared.started_at,
            open_enrolment: config.open_enrolment,
            farewell: config.ended.clone(),
            accepts_job_files: job_reader.is_some(),
            hosts_max: config.limits.hosts_max,
            message_bytes_max: config.limits.message_bytes_max,
            balancers: config.balancers(),
            tasks: shared.tasks.clone(),
            releases: Arc::clone(&shared.releases),
        };
        let (jobs, admin) = (Jobs(Arc::clone(shared)), Admin(Arc::clone(shared)));
        let grid = Adapter { shared: Arc::clone(shared), jobs, admin, reader, job_reader };
        Box::pin(site.serve(
            Arc::new(grid),
            info,
            shared.community.clone(),
            shared.sessions.clone(),
        ))
    }
}

struct Adapter {
    shared: Arc<Shared>,
    jobs: Jobs,
    admin: Admin,
    reader: Reader,
    job_reader: Option<JobReader>,
}

#[tonic::async_trait]
impl Grid for Adapter {
    fn jobs(&self) -> &JobsService {
        &self.jobs
    }

    fn inspector(&self) -> Option<&dyn Inspector> {
        Some(self)
    }

    fn admin(&self) -> &dyn v1::admin_server::Admin {
        &self.admin
    }

    fn guard(&self, grant: Grant, body: StatusStream<Bytes>) -> StatusStream<Bytes> {
        Box::pin(self.shared.callers.watch(grant).guard(body).map(|chunk| chunk?))
    }

    async fn read_store(&self, query: StoreQuery) -> Result<(), Status> {
        Ok(self.reader.read(query).await?)
    }

    async fn manifest(&self, digest: Digest) -> Result<Manifest, Status> {
        self.shared.read_manifest(digest).await
    }

    async fn stream_blob(&self, digest: Digest) -> Result<StatusStream<Bytes>, Status> {
        stream_blob(&self.shared.blobs, digest, 0, 0).await
    }

    fn copy_blob(&self, digest: &Digest, out: &mut dyn Write) -> WriteResult {
        let mut reader = self.shared.blobs.read(digest, 0, 0)?;
        while let Some(chunk) = reader.next_piece(CHUNK_BYTES)? {
            out.write_all(&chunk)?;
        }
        Ok(())
    }

    fn is_intact(&self, output: &Output, verify: bool) -> bool {
        let (blobs, digest) = (&self.shared.blobs, &output.digest);
        let is_stored =
            || if verify { blobs.verify(digest).is_ok() } else { blobs.contains(digest) };
        let is_intact = output.check().is_ok() && (output.inline.is_some() || is_stored());
        if !is_intact {
            blobs.request_scan();
        }
        is_intact
    }

    fn has_lost_outputs(&self, job: JobId) -> bool {
        self.shared.repairs.has_lost_outputs(job)
    }

    fn engine_time(&self) -> Timestamp {
        clock::engine::now()
    }

    fn kept_until(&self, job: &Job) -> Option<Timestamp> {
        self.shared.expiry(job).0
    }

    fn read_job_file(&self, path: &Path, submitter: PublicKey) -> Result<UploadedJob, String> {
        let read = self.job_reader.ok_or("this coordinator does not accept job files")?;
        let secret = self.shared.identity.job_secret(Some(&submitter));
        UPLOADER.sync_scope((Arc::clone(&self.shared), submitter), || {
            read(path, secret, &self.shared.blobs)
        })
    }

    async fn submit_plan(
        &self,
        job: &UploadedJob,
        by: PublicKey,
    ) -> Result<v1::SubmitPlanReply, Status> {
        Box::pin(submit_upload(&self.shared, by, job)).await
    }

    async fn serve_tab(&self, socket: TabSocket) {
        serve_tab(Arc::clone(&self.shared), socket).await;
    }

    async fn execute(&self, command: Command) -> Result<(), Status> {
        self.shared.execute(command).await.map(drop)
    }

    async fn erase_host(&self, key: PublicKey) -> Result<(), Status> {
        erase_host(&self.shared, key).await.map(drop)
    }

    fn remote_control(&self) -> &RemoteControl {
        &self.shared.remote
    }

    fn connected_hosts(&self) -> u64 {
        self.shared.hub.connected() as u64
    }

    fn is_connected(&self, host: HostId) -> bool {
        self.shared.hub.is_connected(host)
    }

    fn is_paused(&self) -> bool {
        self.shared.is_paused.load(Ordering::Relaxed)
    }

    async fn check_engine(&self) -> Result<(), Status> {
        Ok(self.shared.engine.ping().await?)
    }

    fn post_notices(&self, notices: &[Notice]) {
        self.shared.notices.post(notices);
    }

    fn set_certificate_expiry(&self, expires_at_s: Option<i64>) {
        self.shared.metrics.set_certificate_expiry(expires_at_s);
    }
}

#[tonic::async_trait]
impl Inspector for Adapter {
    async fn units(
        &self,
        job: Job,
        request: v1::ListUnitsRequest,
    ) -> Result<StatusStream<v1::UnitList>, Status> {
        list_units(&self.shared, job, request).await
    }

    async fn unit(&self, job: Job, index: u32) -> Result<v1::UnitDetails, Status> {
        unit_details(&self.shared, job, index).await
    }

    async fn summary(&self, job: Job) -> Result<Arc<v1::JobSummary>, Status> {
        summarise(&self.shared, job).await
    }

    async fn recent_summary(
        &self,
        job: Job,
    ) -> Result<Option<(Arc<v1::JobSummary>, bool)>, Status> {
        recent_summary(&self.shared, job).await
    }
}
