//! A fake coordinator that sends exactly the messages that a test gives it.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use manyhands_proto::v1;
use manyhands_proto::v1::blobs_server::{Blobs, BlobsServer};
use manyhands_proto::v1::coordinator_message::Message as Out;
use manyhands_proto::v1::work_server::{Work, WorkServer};
use manyhands_proto::v1::worker_message::Message as In;
use tokio::net::TcpListener;
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio_stream::wrappers::{ReceiverStream, TcpListenerStream};
use tonic::{Request, Response, Status, Streaming};

/// Makes a hung test fail.
const TIMEOUT: Duration = Duration::from_secs(60);

/// The size limit for outputs that are sent inline in a report.
pub(crate) const INLINE_BYTES_MAX: u64 = 1000;

type Store = Arc<Mutex<BTreeMap<Bytes, Bytes>>>;
type Connection = (Streaming<v1::WorkerMessage>, Outbound);
type Outbound = mpsc::Sender<Result<v1::CoordinatorMessage, Status>>;

/// The fake coordinator. Dropping it stops the server.
pub(crate) struct Coordinator {
    pub(crate) addr: SocketAddr,
    /// Blobs by digest. A test may store bytes under the wrong digest.
    pub(crate) blobs: Store,
    streams: mpsc::Receiver<Connection>,
    is_unavailable: Arc<AtomicBool>,
    _server: JoinSet<()>,
}

/// A worker's stream, after the handshake.
pub(crate) struct Stream {
    pub(crate) hello: v1::Hello,
    incoming: Streaming<v1::WorkerMessage>,
    outgoing: Outbound,
}

#[derive(Clone)]
struct Service {
    blobs: Store,
    streams: mpsc::Sender<Connection>,
    refuses: bool,
    is_unavailable: Arc<AtomicBool>,
}

impl Coordinator {
    pub(crate) async fn start() -> Self {
        Self::listen(false).await
    }

    /// Starts a coordinator that refuses enrolment.
    pub(crate) async fn start_refusing() -> Self {
        Self::listen(true).await
    }

    async fn listen(refuses: bool) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addr = listener.local_addr().unwrap();
        let (attaching, streams) = mpsc::channel(4);
        let blobs = Store::default();
        let is_unavailable = Arc::new(AtomicBool::new(false));
        let service = Service {
            blobs: Arc::clone(&blobs),
            streams: attaching,
            refuses,
            is_unavailable: Arc::clone(&is_unavailable),
        };
        let routes = tonic::service::Routes::new(WorkServer::new(service.clone()))
            .add_service(BlobsServer::new(service));
        let serving = tonic::transport::Server::builder()
            .add_routes(routes)
            .serve_with_incoming(TcpListenerStream::new(listener));
        let mut server = JoinSet::new();
        server.spawn(async move { serving.await.unwrap() });
        Self { addr, blobs, streams, is_unavailable, _server: server }
    }

    pub(crate) fn invite(&self) -> String {
        format!("manyhands+plain://{}/", self.addr)
    }

    /// Sets whether new streams are rejected as unavailable.
    pub(crate) fn set_unavailable(&self, is_unavailable: bool) {
        self.is_unavailable.store(is_unavailable, Ordering::Relaxed);
    }

    /// Accepts the next stream, receives its `Hello` and sends `Welcome`.
    pub(crate) async fn accept(&mut self) -> Stream {
        let attaching = tokio::time::timeout(TIMEOUT, self.streams.recv());
        let (mut incoming, outgoing) = attaching.await.expect("no worker connected").unwrap();
        let first = incoming.message().await.unwrap().unwrap();
        let Some(In::Hello(hello)) = first.message else { panic!("expected hello, got {first:?}") };
        let stream = Stream { hello, incoming, outgoing };
        stream
            .send(Out::Welcome(v1::Welcome {
                host: 7,
                has_remote_control: false,
                farewell: None,
                heartbeat_ms: 1000,
                inline_bytes_max: INLINE_BYTES_MAX,
                batch_max: 100,
                return_ms: 0,
                has_swarm: false,
                coordinators: None,
                takes_back: true,
            }))
            .await;
        stream
    }

    pub(crate) fn blob(&self, digest: &[u8]) -> Option<Bytes> {
        self.blobs.lock().unwrap().get(digest).cloned()
    }

    pub(crate) fn put(&self, digest: &[u8], content: impl Into<Bytes>) {
        let digest = Bytes::copy_from_slice(digest);
        self.blobs.lock().unwrap().insert(digest, content.into());
    }
}

impl Stream {
    pub(crate) async fn send(&self, message: Out) {
        let message = v1::CoordinatorMessage { message: Some(message) };
        self.outgoing.send(Ok(message)).await.unwrap();
    }

    /// The next message; `None` at the end of the stream.
    pub(crate) async fn receive(&mut self) -> Option<In> {
        let message = tokio::time::timeout(TIMEOUT, self.incoming.message());
        message.await.expect("timed out waiting for the worker").ok()??.message
    }

    /// Waits for a lease request, and returns the number of leases requested.
    pub(crate) async fn want(&mut self) -> u32 {
        loop {
            match self.receive().await {
                Some(In::Want(want)) => return want.leases, // a lease request
                Some(_) => {}
                None => panic!("the stream ended before a lease request"),
            }
        }
    }

    /// The next batch of reports.
    pub(crate) async fn reports(&mut self) -> v1::Reports {
        loop {
            match self.receive().await {
                Some(In::Reports(reports)) => return reports,
                Some(_) => {}
                None => panic!("the stream ended before a report"),
            }
        }
    }

    /// Acknowledges the next batch, and returns its only report.
    pub(crate) async fn report(&mut self) -> v1::Report {
        let batch = self.reports().await;
        self.acknowledge(batch.batch).await;
        let [report] = batch.reports.try_into().unwrap();
        report
    }

    /// Waits for a renewal with a checkpoint.
    pub(crate) async fn checkpoint(&mut self) -> v1::Checkpoint {
        loop {
            match self.receive().await {
                Some(In::Renew(renew)) => {
                    let mut checkpoints = renew.renewals.into_iter().filter_map(|it| it.checkpoint);
                    if let Some(checkpoint) = checkpoints.next() {
                        return checkpoint;
                    }
                }
                Some(_) => {}
                None => panic!("the stream ended before a checkpoint"),
            }
        }
    }

    pub(crate) async fn acknowledge(&self, batch: u64) {
        let acknowledged = v1::Acknowledged { batch, refused: Vec::new(), credit_micro: 5 };
        self.send(Out::Acknowledged(acknowledged)).await;
    }

    pub(crate) async fn abort(&self, replica: v1::ReplicaId) {
        self.send(Out::Abort(v1::Abort { replicas: vec![replica] })).await;
    }
}

#[tonic::async_trait]
impl Work for Service {
    async fn inputs(
        &self,
        _: Request<v1::InputsRequest>,
    ) -> Result<Response<v1::UnitInputs>, Status> {
        Err(Status::failed_precondition("the lease has ended"))
    }

    type AttachStream = ReceiverStream<Result<v1::CoordinatorMessage, Status>>;

    async fn enrol(
        &self,
        request: Request<v1::EnrolRequest>,
    ) -> Result<Response<v1::EnrolReply>, Status> {
        if request.into_inner().nickname.is_empty() {
            return Err(Status::invalid_argument("nickname: is empty"));
        }
        if self.refuses {
            return Err(Status::permission_denied("an invite is needed"));
        }
        Ok(Response::new(v1::EnrolReply { host: 7, volunteer: 3, is_foreign_code: false }))
    }

    async fn kept(
        &self,
        _request: Request<v1::KeptRequest>,
    ) -> Result<Response<v1::KeptReply>, Status> {
        Err(Status::unimplemented("unused in these tests"))
    }

    async fn forget(
        &self,
        _request: Request<v1::ForgetRequest>,
    ) -> Result<Response<v1::ForgetReply>, Status> {
        Err(Status::unimplemented("unused in these tests"))
    }

    async fn attach(
        &self,
        request: Request<Streaming<v1::WorkerMessage>>,
    ) -> Result<Response<Self::AttachStream>, Status> {
        if self.is_unavailable.load(Ordering::Relaxed) {
            return Err(Status::unavailable("simulated outage"));
        }
        let (outgoing, messages) = mpsc::channel(16);
        let gone = |_| Status::unavailable("the test is over");
        self.streams.send((request.into_inner(), outgoing)).await.map_err(gone)?;
        Ok(Response::new(ReceiverStream::new(messages)))
    }
}

#[tonic::async_trait]
impl Blobs for Service {
    type GetStream = tokio_stream::Iter<std::vec::IntoIter<Result<v1::GetChunk, Status>>>;

    async fn get(
        &self,
        request: Request<v1::GetRequest>,
    ) -> Result<Response<Self::GetStream>, Status> {
        let request = request.into_inner();
        let blob = self.blobs.lock().unwrap().get(&request.digest).cloned();
        let blob = blob.ok_or_else(|| Status::not_found("no such blob"))?;
        let from = usize::try_from(request.offset).unwrap();
        let chunks = blob.slice(from..);
        let chunks = chunks
            .chunks(100_000)
            .map(|data| Ok(v1::GetChunk { data: Bytes::copy_from_slice(data) }));
        Ok(Response::new(tokio_stream::iter(chunks.collect::<Vec<_>>())))
    }

    async fn missing(
        &self,
        request: Request<v1::MissingRequest>,
    ) -> Result<Response<v1::MissingReply>, Status> {
        let mut digests = request.into_inner().digests;
        let blobs = self.blobs.lock().unwrap();
        digests.retain(|digest| !blobs.contains_key(digest));
        Ok(Response::new(v1::MissingReply { digests, received: 0 }))
    }

    async fn put(
        &self,
        request: Request<Streaming<v1::PutChunk>>,
    ) -> Result<Response<v1::PutReply>, Status> {
        let mut chunks = request.into_inner();
        let (mut head, mut content) = (None, Vec::new());
        while let Some(chunk) = chunks.message().await? {
            head = head.or(chunk.head);
            content.extend_from_slice(&chunk.data);
        }
        let head = head.ok_or_else(|| Status::invalid_argument("head: is missing"))?;
        self.blobs.lock().unwrap().insert(head.digest, content.into());
        Ok(Response::new(v1::PutReply {}))
    }
}
