//! A simulated browser tab: a WebSocket client that authenticates with a key.

use bytes::Bytes;
use futures_util::{SinkExt as _, StreamExt as _};
use manyhands_core::base::digest::Digest;
use manyhands_proto::browser::{PART_BYTES_MAX, prove};
use manyhands_proto::identity::Identity;
use manyhands_proto::statement;
use manyhands_proto::v1;
use manyhands_proto::v1::site_message::Message as In;
use manyhands_proto::v1::tab_call::Request;
use manyhands_proto::v1::tab_message::Message as Out;
use manyhands_proto::v1::{coordinator_message, worker_message};
use manyhands_test_support::messages::{capabilities, success};
use prost::Message as _;
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest as _;
use tokio_tungstenite::{WebSocketStream, client_async};
use tonic::Status;

use crate::grid::{Grid, digest_bytes, fresh_identity};

pub(crate) struct Tab(WebSocketStream<TcpStream>);

impl Tab {
    pub(crate) async fn open(grid: &Grid) -> Self {
        Self::open_as(grid, &fresh_identity()).await
    }

    pub(crate) async fn open_as(grid: &Grid, identity: &Identity) -> Self {
        let origin = grid.site.as_deref().unwrap().trim_end_matches('/');
        let address = origin.strip_prefix("http://").unwrap();
        let mut request = format!("ws://{address}/compute/socket").into_client_request().unwrap();
        request.headers_mut().insert("origin", origin.parse().unwrap());
        let stream = TcpStream::connect(address).await.unwrap();
        let mut tab = Self(client_async(request, stream).await.unwrap().0);
        let Ok(In::Challenge(challenge)) = tab.next().await else { panic!("no challenge") };
        tab.send(Out::Proof(prove(identity, &challenge, origin))).await;
        let offered = v1::Capabilities { supports_confidential: false, ..capabilities() };
        let hello = v1::Hello { capabilities: Some(offered), ..Default::default() };
        tab.send_work(worker_message::Message::Hello(hello)).await;
        tab
    }

    pub(crate) async fn lease(&mut self) -> v1::ReplicaId {
        self.leases().await.leases[0].replica.unwrap()
    }

    /// Leases a unit of a job that is new to this tab, and reports a result.
    pub(crate) async fn compute(&mut self, identity: &Identity) {
        let v1::Leases { leases, jobs } = self.leases().await;
        let mut report = success(leases[0].replica.unwrap(), b"x");
        statement::attach(&mut report, &Digest(jobs[0].manifest[..].try_into().unwrap())).unwrap();
        let mut batch = v1::Reports { batch: 1, reports: vec![report], signature: Bytes::new() };
        statement::sign(identity, &mut batch);
        self.send_work(worker_message::Message::Reports(batch)).await;
    }

    async fn leases(&mut self) -> v1::Leases {
        let want = v1::Want { leases: 1, ..Default::default() };
        self.send_work(worker_message::Message::Want(want)).await;
        loop {
            if let In::Work(work) = self.next().await.unwrap()
                && let Some(coordinator_message::Message::Leases(granted)) = work.message
            {
                return granted;
            }
        }
    }

    /// The first byte of a blob.
    pub(crate) async fn get(&mut self, digest: Digest) -> Result<Bytes, Status> {
        let range = v1::GetRequest { digest: digest_bytes(digest), offset: 0, length: 1 };
        self.call(Request::Get(range)).await
    }

    pub(crate) async fn put(&mut self, bytes: &[u8]) -> Result<(), Status> {
        let (digest, size_bytes) = (digest_bytes(Digest::of(bytes)), bytes.len() as u64);
        let head = Some(v1::PutHead { offset: None, confidential: false, digest, size_bytes });
        for (number, data) in bytes.chunks(PART_BYTES_MAX).enumerate() {
            let (offset, data) = ((number * PART_BYTES_MAX) as u64, Bytes::copy_from_slice(data));
            self.call(Request::Put(v1::BlobPart { head: head.clone(), offset, data })).await?;
        }
        Ok(())
    }

    /// Skips messages until the coordinator closes the connection, and returns its reason.
    pub(crate) async fn closed(&mut self) -> Status {
        loop {
            if let Err(status) = self.next().await {
                return status;
            }
        }
    }

    pub(crate) async fn call(&mut self, request: Request) -> Result<Bytes, Status> {
        self.send(Out::Call(v1::TabCall { id: 0, request: Some(request) })).await;
        loop {
            if let In::Reply(reply) = self.next().await? {
                return reply.error.map(refused).map_or(Ok(reply.data), Err);
            }
        }
    }

    async fn send_work(&mut self, message: worker_message::Message) {
        self.send(Out::Work(v1::WorkerMessage { message: Some(message) })).await;
    }

    async fn send(&mut self, message: Out) {
        let bytes = v1::TabMessage { message: Some(message) }.encode_to_vec();
        self.0.send(Message::binary(bytes)).await.unwrap();
    }

    async fn next(&mut self) -> Result<In, Status> {
        let frame = self.0.next().await.unwrap().unwrap().into_data();
        match v1::SiteMessage::decode(frame).unwrap().message.unwrap() {
            In::Closed(error) => Err(refused(error)),
            message => Ok(message),
        }
    }
}

fn refused(error: v1::TabError) -> Status {
    Status::new(error.code.into(), error.message)
}
