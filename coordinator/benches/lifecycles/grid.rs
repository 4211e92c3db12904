//! An in-process coordinator, and clients for it.

use std::net::SocketAddr;
use std::path::Path;

use bytes::Bytes;
use manyhands_coordinator::{Config, Coordinator, SiteConfig};
use manyhands_core::base::digest::Digest;
use manyhands_core::job::manifest::Manifest;
use manyhands_net::link::{self, KEY_HEADER};
use manyhands_proto::convert::{MANIFEST_SIGNATURE, encode_manifest};
use manyhands_proto::identity::Identity;
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_client::BlobsClient;
use manyhands_proto::v1::jobs_client::JobsClient;
use manyhands_proto::v1::plans_client::PlansClient;
use manyhands_test_support::job::{MODULE, digest_bytes, manifest};
use tokio::sync::oneshot;
use tokio::task::JoinSet;
use tonic::Request;
use tonic::transport::{Channel, Endpoint};

/// A running coordinator.
pub(crate) struct Grid {
    pub(crate) dir: tempfile::TempDir,
    pub(crate) site: Option<SocketAddr>,
    address: String,
    endpoint: link::Endpoint,
    stop: oneshot::Sender<()>,
    running: JoinSet<()>,
}

impl Grid {
    pub(crate) async fn start(dir: tempfile::TempDir) -> Self {
        Self::with_site(dir, false).await
    }

    pub(crate) async fn with_site(dir: tempfile::TempDir, has_site: bool) -> Self {
        Self::with(dir, |config| config.site = has_site.then(|| SiteConfig::on(config.listen)))
            .await
    }

    pub(crate) async fn with(dir: tempfile::TempDir, change: impl FnOnce(&mut Config)) -> Self {
        let mut config = config(dir.path());
        change(&mut config);
        let coordinator = Box::pin(Coordinator::start(config)).await.unwrap();
        let site = coordinator.site().and_then(|site| site.split('/').nth(2)?.parse().ok());
        let address = format!("http://{}", coordinator.address());
        let endpoint = coordinator.invite().endpoint().clone();
        let (stop, stopped) = oneshot::channel::<()>();
        let mut running = JoinSet::new();
        running.spawn(async move {
            let shutdown = async { drop(stopped.await) };
            coordinator.serve(shutdown).await.unwrap();
        });
        Self { dir, site, address, endpoint, stop, running }
    }

    pub(crate) async fn stop(mut self) -> tempfile::TempDir {
        self.stop.send(()).unwrap();
        self.running.join_next().await.unwrap().unwrap();
        self.dir
    }

    /// A connection that many hosts share.
    pub(crate) async fn channel(&self) -> Channel {
        Endpoint::from_shared(self.address.clone()).unwrap().connect().await.unwrap()
    }

    /// How many units of a job have ended.
    pub(crate) async fn done(&self, job: u64) -> u64 {
        self.job(job).await.units.unwrap().done
    }

    pub(crate) async fn job(&self, job: u64) -> v1::Job {
        let mut jobs = JobsClient::new(self.operator().await.1);
        jobs.get(v1::GetJobRequest { job }).await.unwrap().into_inner()
    }

    async fn operator(&self) -> (Identity, link::Channel) {
        let path = self.dir.path().join("coordinator.key");
        let operator = Identity::load_or_create(&path).unwrap();
        let channel = link::connect(&self.endpoint, &operator).await.unwrap();
        (operator, channel)
    }

    /// Submits a job of `units` units as the operator.
    pub(crate) async fn submit(&self, units: u32) -> u64 {
        self.submit_manifest(&manifest("lifecycles", units)).await
    }

    pub(crate) async fn submit_manifest(&self, manifest: &Manifest) -> u64 {
        let mut jobs = JobsClient::new(self.operator().await.1);
        jobs.submit(self.upload(manifest).await).await.unwrap().into_inner().job
    }

    /// Submits the stages of a workflow, with reuse. Returns its number.
    pub(crate) async fn submit_workflow(&self, manifests: &[Manifest]) -> u64 {
        let mut request = v1::SubmitPlanRequest { name: "study".to_owned(), ..Default::default() };
        for manifest in manifests {
            let submit = Some(self.upload(manifest).await);
            request.stages.push(v1::submit_plan_request::Stage { submit, ..Default::default() });
        }
        let replies = PlansClient::new(self.operator().await.1).submit(request).await;
        replies.unwrap().into_inner().message().await.unwrap().unwrap().job
    }

    async fn upload(&self, manifest: &Manifest) -> v1::SubmitRequest {
        let (operator, channel) = self.operator().await;
        let (manifest, digest) = encode_manifest(manifest).unwrap();
        let mut blobs = BlobsClient::new(channel);
        for bytes in [Bytes::from_static(MODULE), manifest] {
            let (digest, size_bytes) = (digest_bytes(Digest::of(&bytes)), bytes.len() as u64);
            let head = Some(v1::PutHead { offset: None, confidential: false, digest, size_bytes });
            blobs.put(tokio_stream::iter([v1::PutChunk { head, data: bytes }])).await.unwrap();
        }
        let signature = operator.sign(MANIFEST_SIGNATURE, &digest.0);
        v1::SubmitRequest {
            confidential: None,
            hosts: String::new(),
            manifest: digest_bytes(digest),
            signature: Bytes::copy_from_slice(&signature),
            secret: Bytes::new(),
        }
    }
}

fn config(dir: &Path) -> Config {
    let mut config = Config::in_folder(dir.to_owned());
    config.listen = "127.0.0.1:0".parse().unwrap();
    config.plain = true;
    config.open_enrolment = true;
    config
}

/// The identity of host number `host`.
pub(crate) fn identity(host: usize) -> Identity {
    let mut seed = [1; 32];
    seed[..8].copy_from_slice(&(host as u64).to_le_bytes());
    Identity::from_seed(&seed)
}

/// A request of host number `host`.
pub(crate) fn as_host<T>(host: usize, message: T) -> Request<T> {
    let key = identity(host).public_key().to_string();
    let mut request = Request::new(message);
    request.metadata_mut().insert(KEY_HEADER, key.parse().unwrap());
    request
}
