//! Tests authentication, connection limits and timeouts of links over loopback sockets.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use manyhands_identity::{Identity, PublicKey};
use manyhands_net::link::{
    self, Bounds, Endpoint, Incoming, KEY_HEADER, LinkError, Peer, PeerError, WrongKey,
};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;
use tonic::transport::Server;
use tonic::{Code, Request, Status};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

/// Alice is the server. Bob and Carol are clients.
fn alice() -> Identity {
    Identity::from_seed(&[1; 32])
}

fn bob() -> Identity {
    Identity::from_seed(&[2; 32])
}

fn carol() -> Identity {
    Identity::from_seed(&[3; 32])
}

/// A gRPC health service that records its callers.
struct TestServer {
    addr: SocketAddr,
    callers: Arc<Mutex<Vec<Result<Peer, PeerError>>>>,
    stop: oneshot::Sender<()>,
    task: JoinHandle<Result<(), tonic::transport::Error>>,
}

impl TestServer {
    async fn tls(bounds: Bounds) -> Self {
        let (addr, incoming) = crate::tls_client::listen(&alice(), bounds).await;
        Self::start(addr, incoming)
    }

    async fn plain() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let addr = listener.local_addr().unwrap();
        Self::start(addr, Incoming::plain(listener, Bounds::default()).unwrap())
    }

    #[expect(clippy::disallowed_methods, reason = "`stop` waits for this task")]
    fn start(addr: SocketAddr, incoming: Incoming) -> Self {
        let callers = Arc::new(Mutex::new(Vec::new()));
        let recorded = Arc::clone(&callers);
        let record_caller = move |request: Request<()>| -> Result<Request<()>, Status> {
            let peer = link::peer(&request);
            recorded.lock().unwrap().push(peer);
            peer?.require_key()?;
            Ok(request)
        };
        let (stop, stop_signal) = oneshot::channel();
        let (_reporter, health) = tonic_health::server::health_reporter();
        let server = Server::builder()
            .layer(tonic::service::InterceptorLayer::new(record_caller))
            .serve_with_incoming_shutdown(health, incoming, async { stop_signal.await.unwrap() });
        Self { addr, callers, stop, task: tokio::spawn(server) }
    }

    /// The server's TLS endpoint, pinned to Alice's key.
    fn tls_endpoint(&self) -> Endpoint {
        let key = alice().public_key();
        Endpoint::Pinned { address: self.addr.into(), key }
    }

    fn plain_endpoint(&self) -> Endpoint {
        Endpoint::Plain(self.addr.try_into().unwrap())
    }

    /// Shuts down gracefully and returns the recorded callers.
    async fn stop(self) -> Vec<Result<Peer, PeerError>> {
        self.stop.send(()).unwrap();
        self.task.await.unwrap().unwrap();
        std::mem::take(&mut *self.callers.lock().unwrap())
    }
}

async fn call(channel: &link::Channel) -> Result<(), Status> {
    call_with_key_headers(channel, &[]).await
}

/// Makes a call with additional key headers.
async fn call_with_key_headers(channel: &link::Channel, values: &[&str]) -> Result<(), Status> {
    HealthClient::new(channel.clone()).check(health_request(values)).await.map(|_serving| ())
}

fn health_request(key_headers: &[&str]) -> Request<HealthCheckRequest> {
    let mut request = Request::new(HealthCheckRequest::default());
    for value in key_headers {
        request.metadata_mut().append(KEY_HEADER, value.parse().unwrap());
    }
    request
}

fn keys(callers: &[Result<Peer, PeerError>]) -> Vec<Option<PublicKey>> {
    callers.iter().map(|caller| caller.unwrap().key).collect()
}

/// Waits until the server closes or resets the socket.
async fn wait_until_closed(mut socket: TcpStream) {
    let mut ignored = Vec::new();
    let _read_or_reset = socket.read_to_end(&mut ignored).await;
}

#[tokio::test]
async fn server_sees_each_clients_key() {
    let server = TestServer::tls(Bounds::default()).await;
    for caller in [bob(), carol(), bob()] {
        let channel = link::connect(&server.tls_endpoint(), &caller).await.unwrap();
        call(&channel).await.unwrap();
    }
    let [b, c] = [bob(), carol()].map(|identity| Some(identity.public_key()));
    assert_eq!(keys(&server.stop().await), [b, c, b]);
}

#[tokio::test]
async fn wrong_server_key_is_rejected_and_reported() {
    let server = TestServer::tls(Bounds::default()).await;
    let endpoint = Endpoint::Pinned { address: server.addr.into(), key: carol().public_key() };
    let error = link::connect(&endpoint, &bob()).await.unwrap_err();

    let [found, expected] = [alice(), carol()].map(|identity| identity.public_key());
    assert!(
        matches!(&error, LinkError::WrongKey { keys, .. }
            if *keys == WrongKey { expected, found }),
        "{error:?}"
    );
    for part in [found.to_string(), expected.to_string(), server.addr.to_string()] {
        assert!(error.to_string().contains(&part), "{error}");
    }
    assert_eq!(server.stop().await, [], "the server received a call");
}

#[tokio::test]
async fn tls_link_ignores_key_header() {
    let server = TestServer::tls(Bounds::default()).await;
    let channel = link::connect(&server.tls_endpoint(), &bob()).await.unwrap();
    call_with_key_headers(&channel, &[&carol().public_key().to_string()]).await.unwrap();
    call_with_key_headers(&channel, &["nonsense", "twice"]).await.unwrap();
    let bob = Some(bob().public_key());
    assert_eq!(keys(&server.stop().await), [bob, bob]);
}

#[tokio::test]
async fn plain_link_identifies_clients_by_key_header() {
    let server = TestServer::plain().await;
    for caller in [bob(), carol()] {
        let channel = link::connect(&server.plain_endpoint(), &caller).await.unwrap();
        call(&channel).await.unwrap();
    }
    let expected = [bob(), carol()].map(|identity| Some(identity.public_key()));
    assert_eq!(keys(&server.stop().await), expected);
}

#[tokio::test]
async fn plain_link_requires_exactly_one_valid_key_header() {
    let server = TestServer::plain().await;
    let raw = tonic::transport::Endpoint::from_shared(format!("http://{}", server.addr)).unwrap();
    let raw = raw.connect().await.unwrap();
    let call = async |key_headers: &[&str]| {
        let result = HealthClient::new(raw.clone()).check(health_request(key_headers)).await;
        result.map(|_serving| ()).map_err(|status| status.code())
    };
    assert_eq!(call(&[]).await, Err(Code::Unauthenticated));
    assert_eq!(call(&["nonsense"]).await, Err(Code::InvalidArgument));
    assert_eq!(call(&["one", "two"]).await, Err(Code::InvalidArgument));
    drop(raw);
    assert_eq!(server.stop().await.len(), 3);
}

#[tokio::test]
async fn plain_text_listener_must_be_on_loopback() {
    let listener = TcpListener::bind("0.0.0.0:0").await.unwrap();
    let error = Incoming::plain(listener, Bounds::default()).unwrap_err();
    assert!(error.to_string().contains("plain text is allowed only on loopback"), "{error}");
}

#[tokio::test]
async fn stalled_and_invalid_handshakes_do_not_block_other_clients() {
    // The timeout never fires, so handshakes end only by eviction.
    let handshake_max = Duration::from_secs(3600);
    let bounds = Bounds { handshakes_max: 2, handshake_max, ..Bounds::default() };
    let server = TestServer::tls(bounds).await;
    let mut silent_clients = Vec::new();
    for _ in 0..4 {
        silent_clients.push(TcpStream::connect(server.addr).await.unwrap());
        let mut garbage = TcpStream::connect(server.addr).await.unwrap();
        garbage.write_all(b"GET / HTTP/1.1\r\n\r\n").await.unwrap();
        wait_until_closed(garbage).await;
    }
    // The silent clients still hold handshake slots, but Bob can connect.
    let channel = link::connect(&server.tls_endpoint(), &bob()).await.unwrap();
    call(&channel).await.unwrap();
    // The oldest silent client was evicted.
    wait_until_closed(silent_clients.remove(0)).await;
    assert_eq!(keys(&server.stop().await), [Some(bob().public_key())]);
}

#[tokio::test]
async fn stalled_handshake_times_out() {
    let bounds = Bounds { handshake_max: Duration::from_millis(20), ..Bounds::default() };
    let server = TestServer::tls(bounds).await;
    wait_until_closed(TcpStream::connect(server.addr).await.unwrap()).await;
    assert_eq!(server.stop().await, []);
}

#[tokio::test]
async fn connection_limit_is_enforced_until_a_connection_closes() {
    let server = TestServer::tls(Bounds { connections_max: 1, ..Bounds::default() }).await;
    let first = link::connect(&server.tls_endpoint(), &bob()).await.unwrap();
    call(&first).await.unwrap();
    let error = link::connect(&server.tls_endpoint(), &carol()).await.unwrap_err();
    assert!(matches!(error, LinkError::Handshake { .. }), "{error:?}");

    drop(first);
    // The server notices the closed connection asynchronously.
    let second = loop {
        match link::connect(&server.tls_endpoint(), &carol()).await {
            Ok(second) => break second,
            Err(error) => assert!(matches!(error, LinkError::Handshake { .. }), "{error:?}"),
        }
    };
    call(&second).await.unwrap();
    let expected = [bob(), carol()].map(|identity| Some(identity.public_key()));
    assert_eq!(keys(&server.stop().await), expected);
}

#[tokio::test]
async fn channel_does_not_reconnect() {
    let server = TestServer::tls(Bounds::default()).await;
    let channel = link::connect(&server.tls_endpoint(), &bob()).await.unwrap();
    call(&channel).await.unwrap();
    server.stop().await;
    assert_eq!(call(&channel).await.unwrap_err().code(), Code::Unavailable);
}

#[tokio::test]
async fn timeout_and_refused_connection_return_distinct_errors() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap().into();
    let endpoint = Endpoint::Pinned { address, key: alice().public_key() };

    // The kernel accepts the TCP connection, but no server performs the handshake.
    let timeout = Duration::from_millis(20);
    let error = link::connect_within(timeout, &endpoint, &bob()).await.unwrap_err();
    assert!(matches!(error, LinkError::TimedOut { .. }), "{error:?}");

    drop(listener);
    let error = link::connect(&endpoint, &bob()).await.unwrap_err();
    assert!(matches!(error, LinkError::Unreachable { .. }), "{error:?}");
}

#[tokio::test]
async fn tls_client_rejects_plain_text_server() {
    let server = TestServer::plain().await;
    let error = link::connect(&server.tls_endpoint(), &bob()).await.unwrap_err();
    assert!(matches!(error, LinkError::Handshake { .. }), "{error:?}");
    assert_eq!(server.stop().await, []);
}
