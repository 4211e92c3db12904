//! Test fixture: a coordinator in a temporary folder, and clients for it.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering};

use bytes::Bytes;
use manyhands_coordinator::{Config, Coordinator, RunError};
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_net::link::{self, Channel};
use manyhands_proto::convert::{MANIFEST_SIGNATURE, encode_manifest};
use manyhands_proto::document::receipt::Receipt;
use manyhands_proto::identity::Identity;
use manyhands_proto::invite::Invite;
use manyhands_proto::v1;
use manyhands_proto::v1::admin_client::AdminClient;
use manyhands_proto::v1::blobs_client::BlobsClient;
use manyhands_proto::v1::jobs_client::JobsClient;
use manyhands_proto::v1::work_client::WorkClient;
pub(crate) use manyhands_test_support::job::{MODULE, digest_bytes, draft, manifest};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::TcpStream;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::worker::Worker;

/// The next identity seed, so that every client has a distinct key.
static SEED: AtomicU32 = AtomicU32::new(1);

/// A running coordinator.
pub(crate) struct Grid {
    dir: TempDir,
    pub(crate) invite: Invite,
    stop: CancellationToken,
    running: JoinHandle<Result<(), RunError>>,
    /// The address of the metrics endpoint, if enabled.
    pub(crate) monitor: Option<SocketAddr>,
    /// The URL of the website, if enabled.
    pub(crate) site: Option<String>,
}

/// The configuration that tests start from.
pub(crate) fn config(dir: &Path) -> Config {
    let mut config = Config::in_folder(dir.to_owned());
    config.listen = "127.0.0.1:0".parse().unwrap();
    config.open_enrolment = true;
    config
}

pub(crate) fn fresh_identity() -> Identity {
    Identity::from_seed(&Digest::of(&SEED.fetch_add(1, Ordering::Relaxed).to_le_bytes()).0)
}

impl Grid {
    pub(crate) async fn start() -> Self {
        Self::with(|_| {}).await
    }

    /// A coordinator with one open job of `units` units.
    pub(crate) async fn with_job(name: &str, units: u32) -> Self {
        let grid = Self::start().await;
        grid.scientist().await.submit(&manifest(name, units)).await;
        grid
    }

    pub(crate) async fn with(change: impl FnOnce(&mut Config)) -> Self {
        Self::in_dir(tempfile::tempdir().unwrap(), change).await
    }

    pub(crate) async fn in_dir(dir: TempDir, change: impl FnOnce(&mut Config)) -> Self {
        let mut config = config(dir.path());
        change(&mut config);
        let coordinator = Coordinator::start(config).await.unwrap();
        let (invite, monitor) = (coordinator.invite().clone(), coordinator.monitor());
        let site = coordinator.site();
        let stop = CancellationToken::new();
        let stopped = stop.clone().cancelled_owned();
        #[expect(clippy::disallowed_methods, reason = "the handle is kept and awaited")]
        let running = tokio::spawn(coordinator.serve(stopped));
        Self { dir, invite, stop, running, monitor, site }
    }

    pub(crate) fn dir(&self) -> &Path {
        self.dir.path()
    }

    /// Shuts down gracefully and restarts on the same folder.
    pub(crate) async fn restart(self) -> Self {
        let dir = self.stop().await;
        Self::in_dir(dir, |_| {}).await
    }

    /// Shuts down gracefully and returns the data folder.
    pub(crate) async fn stop(self) -> TempDir {
        self.stop.cancel();
        self.running.await.unwrap().unwrap();
        self.dir
    }

    pub(crate) async fn connect(&self, identity: &Identity) -> Channel {
        link::connect(self.invite.endpoint(), identity).await.unwrap()
    }

    /// Connects with the coordinator's own key, which has all permissions.
    pub(crate) async fn operator(&self) -> Client {
        let path = self.dir.path().join("coordinator.key");
        Client::new(self, Identity::load_or_create(&path).unwrap()).await
    }

    /// A scientist who was invited and joined.
    pub(crate) async fn scientist(&self) -> Client {
        let token = self.token(v1::Role::Scientist, "").await;
        let mut client = Client::new(self, fresh_identity()).await;
        client.jobs.join(v1::JoinRequest { token, ..Default::default() }).await.unwrap();
        client
    }

    /// Enrols and attaches a host of a new volunteer.
    pub(crate) async fn host(&self) -> Worker {
        Worker::enrol(self, fresh_identity(), "").await
    }

    /// Enrols and attaches a host of the named volunteer.
    pub(crate) async fn host_for_volunteer(&self, volunteer: &str) -> Worker {
        let token = self.token(v1::Role::Host, volunteer).await;
        Worker::enrol(self, fresh_identity(), &token).await
    }

    pub(crate) async fn token(&self, role: v1::Role, volunteer: &str) -> String {
        let volunteer = volunteer.to_owned();
        self.token_for(v1::InviteRequest { role: role.into(), volunteer, ..Default::default() })
            .await
    }

    /// Enrols and attaches a host of a new volunteer in a group.
    pub(crate) async fn host_in(&self, group: &str) -> Worker {
        let (role, group) = (v1::Role::Host.into(), group.to_owned());
        let token = self.token_for(v1::InviteRequest { role, group, ..Default::default() }).await;
        Worker::enrol(self, fresh_identity(), &token).await
    }

    async fn token_for(&self, request: v1::InviteRequest) -> String {
        let request = v1::InviteRequest { uses_max: 1, ..request };
        self.operator().await.admin.invite(request).await.unwrap().into_inner().token
    }
}

/// An identity with a client for each gRPC service.
pub(crate) struct Client {
    pub(crate) identity: Identity,
    pub(crate) jobs: JobsClient<Channel>,
    pub(crate) blobs: BlobsClient<Channel>,
    pub(crate) admin: AdminClient<Channel>,
    pub(crate) work: WorkClient<Channel>,
    /// The host group of the jobs that it submits.
    pub(crate) hosts: String,
    /// Whether its uploads and jobs are confidential.
    pub(crate) is_confidential: bool,
}

impl Client {
    pub(crate) async fn new(grid: &Grid, identity: Identity) -> Self {
        let channel = grid.connect(&identity).await;
        Self {
            identity,
            jobs: JobsClient::new(channel.clone()),
            blobs: BlobsClient::new(channel.clone()),
            admin: AdminClient::new(channel.clone()),
            work: WorkClient::new(channel),
            hosts: String::new(),
            is_confidential: false,
        }
    }

    pub(crate) fn key(&self) -> Bytes {
        Bytes::copy_from_slice(self.identity.public_key().as_bytes())
    }

    pub(crate) async fn put(&mut self, bytes: &[u8]) -> Result<Digest, Status> {
        self.put_as(Digest::of(bytes), bytes).await
    }

    pub(crate) async fn put_as(&mut self, digest: Digest, bytes: &[u8]) -> Result<Digest, Status> {
        let head = v1::PutHead {
            offset: None,
            confidential: self.is_confidential,
            digest: digest_bytes(digest),
            size_bytes: bytes.len() as u64,
        };
        let mut chunks = vec![v1::PutChunk { head: Some(head), data: Bytes::new() }];
        let data = bytes.chunks(100_000).map(Bytes::copy_from_slice);
        chunks.extend(data.map(|data| v1::PutChunk { head: None, data }));
        self.blobs.put(tokio_stream::iter(chunks)).await?;
        Ok(digest)
    }

    pub(crate) async fn read(&mut self, digest: Digest) -> Result<Vec<u8>, Status> {
        let request = v1::GetRequest { digest: digest_bytes(digest), offset: 0, length: 0 };
        let mut chunks = self.blobs.get(request).await?.into_inner();
        let mut bytes = Vec::new();
        while let Some(chunk) = chunks.message().await? {
            bytes.extend_from_slice(&chunk.data);
        }
        Ok(bytes)
    }

    /// Uploads the module and the manifest, and submits the job.
    pub(crate) async fn submit(&mut self, manifest: &Manifest) -> v1::SubmitReply {
        self.put(MODULE).await.unwrap();
        let (bytes, _) = encode_manifest(manifest).unwrap();
        self.put(&bytes).await.unwrap();
        self.try_submit(manifest).await.unwrap()
    }

    pub(crate) async fn try_submit(
        &mut self,
        manifest: &Manifest,
    ) -> Result<v1::SubmitReply, Status> {
        self.try_submit_with(manifest, &[]).await
    }

    /// Submits an uploaded manifest with a job secret.
    pub(crate) async fn try_submit_with(
        &mut self,
        manifest: &Manifest,
        secret: &[u8],
    ) -> Result<v1::SubmitReply, Status> {
        let secret = Bytes::copy_from_slice(secret);
        let request = v1::SubmitRequest { secret, ..self.submission(manifest) };
        Ok(self.jobs.submit(request).await?.into_inner())
    }

    pub(crate) fn submission(&self, manifest: &Manifest) -> v1::SubmitRequest {
        let (_, digest) = encode_manifest(manifest).unwrap();
        v1::SubmitRequest {
            manifest: digest_bytes(digest),
            signature: Bytes::copy_from_slice(&self.identity.sign(MANIFEST_SIGNATURE, &digest.0)),
            secret: Bytes::new(),
            hosts: self.hosts.clone(),
            confidential: self.is_confidential.then_some(true),
        }
    }

    pub(crate) async fn job(&mut self, job: u64) -> v1::Job {
        self.jobs.get(v1::GetJobRequest { job }).await.unwrap().into_inner()
    }

    /// Waits until the job has ended.
    pub(crate) async fn finished(&mut self, job: u64) -> v1::Job {
        let mut states = self.jobs.watch(v1::GetJobRequest { job }).await.unwrap().into_inner();
        let mut last = None;
        while let Some(state) = states.message().await.unwrap() {
            last = Some(state);
        }
        last.unwrap()
    }

    pub(crate) async fn outputs(&mut self, job: u64) -> Vec<v1::UnitOutputs> {
        let request = v1::OutputsRequest { job, from: 0, include_withdrawn: false };
        let mut units = self.jobs.outputs(request).await.unwrap().into_inner();
        let mut all = Vec::new();
        while let Some(unit) = units.message().await.unwrap() {
            all.push(unit);
        }
        all
    }

    /// The signed receipt of a job, verified.
    pub(crate) async fn receipt(&mut self, job: u64) -> Receipt {
        let request = v1::GetJobRequest { job };
        let mut chunks = self.jobs.receipt(request).await.unwrap().into_inner();
        let mut document = Vec::new();
        while let Some(chunk) = chunks.message().await.unwrap() {
            document.extend_from_slice(&chunk.data);
        }
        Receipt::open(&document).unwrap().body
    }
}

/// Sends an HTTP GET request and returns the response, including its headers.
pub(crate) async fn get(address: SocketAddr, path: &str) -> String {
    let mut stream = TcpStream::connect(address).await.unwrap();
    let request = format!("GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n");
    stream.write_all(request.as_bytes()).await.unwrap();
    let mut response = Vec::new();
    stream.read_to_end(&mut response).await.unwrap();
    String::from_utf8_lossy(&response).into_owned()
}
