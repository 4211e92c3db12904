//! A fake worker that computes nothing and sends the messages that a test gives it.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use manyhands_core::base::digest::Digest;
use manyhands_proto::identity::Identity;
use manyhands_proto::statement;
use manyhands_proto::v1::coordinator_message::Message as In;
use manyhands_proto::v1::worker_message::Message as Out;
use manyhands_proto::v1::{self};
use manyhands_test_support::messages::{capabilities, enrolment, success};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Status, Streaming};

use crate::grid::{Client, Grid};

/// An attached worker.
pub(crate) struct Worker {
    pub(crate) client: Client,
    pub(crate) host: u64,
    /// The reconnect window from the coordinator's `Welcome`.
    pub(crate) return_ms: u64,
    sender: mpsc::Sender<v1::WorkerMessage>,
    receiver: Streaming<v1::CoordinatorMessage>,
    batch: u64,
    /// The manifest digest of each leased job.
    manifests: BTreeMap<u64, Digest>,
    /// `JobEnded` notifications that the test has not consumed yet.
    ended: VecDeque<u64>,
}

impl Worker {
    pub(crate) async fn enrol(grid: &Grid, identity: Identity, token: &str) -> Self {
        let mut client = Client::new(grid, identity).await;
        client.work.enrol(enrolment("box", token)).await.unwrap();
        Self::attach(client, Vec::new()).await.unwrap()
    }

    /// Opens a stream, sends `Hello` and waits for `Welcome`.
    pub(crate) async fn attach(client: Client, held: Vec<v1::ReplicaId>) -> Result<Self, Status> {
        Self::handshake(client, v1::Hello { held, ..Default::default() }).await
    }

    async fn handshake(mut client: Client, hello: v1::Hello) -> Result<Self, Status> {
        let (sender, messages) = mpsc::channel(16);
        let hello = v1::Hello { capabilities: Some(capabilities()), ..hello };
        let message = Some(Out::Hello(hello));
        sender.send(v1::WorkerMessage { message }).await.unwrap();
        let receiver = client.work.attach(ReceiverStream::new(messages)).await?.into_inner();
        let (manifests, ended) = Default::default();
        let mut worker =
            Self { client, host: 0, return_ms: 0, sender, receiver, batch: 0, manifests, ended };
        match worker.next().await? {
            Some(In::Welcome(welcome)) => {
                worker.host = welcome.host;
                worker.return_ms = welcome.return_ms;
            }
            other => panic!("expected welcome, got {other:?}"),
        }
        Ok(worker)
    }

    /// Reconnects and claims self-assigned units.
    pub(crate) async fn reconnect_with_claim(self, grid: &Grid, claim: v1::Claim) -> Self {
        self.reconnect(grid, v1::Hello { claims: vec![claim], ..Default::default() }).await
    }

    /// Waits for the reply to a claim.
    pub(crate) async fn claimed(&mut self) -> v1::Claimed {
        match self.next().await.unwrap() {
            Some(In::Claimed(claimed)) => claimed,
            other => panic!("expected answer to the claim, got {other:?}"),
        }
    }

    /// Reports success for every lease until `stop` is cancelled.
    pub(crate) async fn compute_until(mut self, stop: CancellationToken) -> Self {
        self.want(4).await;
        loop {
            let message = tokio::select! {
                message = self.next() => message.unwrap().unwrap(),
                () = stop.cancelled() => return self,
            };
            match message {
                In::Leases(leases) => {
                    self.record_manifests(&leases);
                    let report_for = |lease: &v1::Lease| success(lease.replica.unwrap(), b"x");
                    self.batch += 1;
                    let batch = self.signed(leases.leases.iter().map(report_for).collect());
                    self.send(Out::Reports(batch)).await;
                    self.want(4).await;
                }
                In::Acknowledged(reply) => assert_eq!(reply.refused, []),
                _ => {}
            }
        }
    }

    /// Reconnects and lists the leases that it still holds.
    pub(crate) async fn reattach(self, grid: &Grid, held: Vec<v1::ReplicaId>) -> Self {
        self.reconnect(grid, v1::Hello { held, ..Default::default() }).await
    }

    /// Drops the connection and attaches on a new one.
    async fn reconnect(self, grid: &Grid, hello: v1::Hello) -> Self {
        let client = Client::new(grid, self.client.identity.clone()).await;
        let manifests = self.manifests.clone();
        drop(self);
        Self { manifests, ..Self::handshake(client, hello).await.unwrap() }
    }

    pub(crate) async fn send(&mut self, message: Out) {
        self.sender.send(v1::WorkerMessage { message: Some(message) }).await.unwrap();
    }

    /// Receives the next message, skipping `JobEnded` and `Notices`, which can arrive at any time.
    pub(crate) async fn next(&mut self) -> Result<Option<In>, Status> {
        loop {
            match self.receiver.message().await?.and_then(|message| message.message) {
                Some(In::Ended(v1::JobEnded { job })) => self.ended.push_back(job),
                Some(In::Notices(_)) => {}
                other => return Ok(other),
            }
        }
    }

    /// Skips messages until the stream fails, and returns the error.
    pub(crate) async fn stream_error(&mut self) -> Status {
        loop {
            match self.next().await {
                Ok(Some(_before)) => {}
                Ok(None) => panic!("the stream closed without an error"),
                Err(status) => return status,
            }
        }
    }

    /// Waits for the next `JobEnded` notification.
    pub(crate) async fn ended_job(&mut self) -> u64 {
        while self.ended.is_empty() {
            match self.receiver.message().await.unwrap().and_then(|message| message.message) {
                Some(In::Ended(v1::JobEnded { job })) => self.ended.push_back(job),
                other => panic!("expected end of a job, got {other:?}"),
            }
        }
        self.ended.pop_front().unwrap()
    }

    /// The texts of the next notices.
    pub(crate) async fn notices(&mut self) -> Vec<String> {
        loop {
            let received =
                tokio::time::timeout(std::time::Duration::from_secs(120), self.receiver.message())
                    .await;
            if let Some(In::Notices(reply)) = received.unwrap().unwrap().unwrap().message {
                return reply.notices.into_iter().map(|notice| notice.text).collect();
            }
        }
    }

    pub(crate) async fn want(&mut self, leases: u32) {
        self.send(Out::Want(v1::Want { leases, ..Default::default() })).await;
    }

    /// Waits for the next batch of leases.
    pub(crate) async fn leases(&mut self) -> v1::Leases {
        match self.next().await.unwrap() {
            Some(In::Leases(leases)) => {
                self.record_manifests(&leases);
                leases
            }
            other => panic!("expected leases, got {other:?}"),
        }
    }

    fn record_manifests(&mut self, leases: &v1::Leases) {
        let digest = |job: &v1::LeasedJob| Digest(job.manifest[..].try_into().unwrap());
        self.manifests.extend(leases.jobs.iter().map(|job| (job.job, digest(job))));
    }

    /// Records the manifest digest of a job that was not leased.
    pub(crate) fn add_manifest(&mut self, job: u64, manifest: Digest) {
        self.manifests.insert(job, manifest);
    }

    /// Requests up to `count` leases and waits for them.
    pub(crate) async fn replicas(&mut self, count: u32) -> Vec<v1::ReplicaId> {
        self.want(count).await;
        self.leases().await.leases.iter().map(|lease| lease.replica.unwrap()).collect()
    }

    /// Requests one lease and waits for it.
    pub(crate) async fn lease(&mut self) -> v1::ReplicaId {
        self.replicas(1).await[0]
    }

    /// Leases one unit and reports this output.
    pub(crate) async fn compute(&mut self, output: &[u8]) {
        let replica = self.lease().await;
        assert_eq!(self.report(vec![success(replica, output)]).await, []);
    }

    /// Adds a statement to each report and signs the batch. Malformed reports stay unchanged.
    pub(crate) fn signed(&self, mut reports: Vec<v1::Report>) -> v1::Reports {
        for report in &mut reports {
            let job = report.replica.map_or(0, |replica| replica.job);
            let manifest = self.manifests.get(&job).copied().unwrap_or(Digest([0; 32]));
            drop(statement::attach(report, &manifest));
        }
        let mut batch = v1::Reports { batch: self.batch, reports, signature: Bytes::new() };
        statement::sign(&self.client.identity, &mut batch);
        batch
    }

    pub(crate) async fn report(&mut self, reports: Vec<v1::Report>) -> Vec<v1::RefusedReport> {
        self.batch += 1;
        let batch = self.signed(reports);
        self.send_batch(batch).await
    }

    /// Sends a batch unchanged, and returns the refused reports.
    pub(crate) async fn send_batch(&mut self, reports: v1::Reports) -> Vec<v1::RefusedReport> {
        let batch = reports.batch;
        self.send(Out::Reports(reports)).await;
        match self.next().await.unwrap() {
            Some(In::Acknowledged(reply)) if reply.batch == batch => reply.refused,
            other => panic!("expected acknowledgement, got {other:?}"),
        }
    }

    /// Whether the coordinator has handled all messages so far without sending anything.
    pub(crate) async fn is_silent(&mut self) -> bool {
        self.report(Vec::new()).await.is_empty()
    }
}
