//! An HTTP/1 server with connection limits and timeouts, for web pages and metrics.

mod certificate;
mod visitors;

use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use axum::{Extension, Router};
use futures_util::future::BoxFuture;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::timeout;
use tokio_io_timeout::TimeoutStream;
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;
use tower::Layer as _;

pub use self::certificate::{Certificate, CertificateError};
#[doc(hidden)]
pub use self::visitors::ConnectionGuard as Counted;
pub use self::visitors::{ConnectionGuard, Visitors, visitor};
use crate::balancer::LoadBalancers;

/// The base style sheet shared by the project's website and the worker's status page.
pub const STYLE: &str = include_str!("http_server/style.css");

/// Default limit on concurrent connections; further clients wait. A browser opens up to six.
const CONNECTIONS_MAX: usize = 32;

/// Limits on a request's header. The timeout also applies to the PROXY header and the TLS
/// handshake.
const HEADER_TIMEOUT: Duration = Duration::from_secs(10);
const HEADER_BYTES_MAX: usize = 16 << 10;

/// A connection is closed if its client reads nothing for this long.
const WRITE_TIMEOUT: Duration = Duration::from_secs(60);

/// Delay before retrying after `accept` fails.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_secs(1);

/// Serves plain HTTP until the future is dropped.
pub async fn serve(listener: TcpListener, router: Router) {
    serve_to(listener, router, CONNECTIONS_MAX, None).await;
}

/// Serves up to `connections_max` concurrent connections until the future is dropped. With a
/// certificate, it serves only HTTPS. Each request has the client's [`SocketAddr`] as an extension.
pub fn serve_to(
    listener: TcpListener,
    router: Router,
    connections_max: usize,
    certificate: Option<Certificate>,
) -> BoxFuture<'static, ()> {
    serve_behind(LoadBalancers::default(), listener, router, connections_max, certificate)
}

/// Like [`serve_to`], but expects a PROXY protocol header on connections from `balancers`.
pub fn serve_behind(
    balancers: LoadBalancers,
    listener: TcpListener,
    router: Router,
    connections_max: usize,
    certificate: Option<Certificate>,
) -> BoxFuture<'static, ()> {
    let limits = Limits { connections_max, write_timeout: WRITE_TIMEOUT };
    Box::pin(accept(listener, balancers, router, certificate, limits))
}

struct Limits {
    connections_max: usize,
    write_timeout: Duration,
}

async fn accept(
    listener: TcpListener,
    balancers: LoadBalancers,
    router: Router,
    certificate: Option<Certificate>,
    limits: Limits,
) {
    let visitors = Visitors::default();
    let permits = Arc::new(Semaphore::new(limits.connections_max));
    let mut connections = JoinSet::new();
    loop {
        let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return };
        let (mut stream, peer) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::debug!(%error, "cannot accept a connection");
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
                continue;
            }
        };
        while connections.try_join_next().is_some() {}
        let (router, acceptor) = (router.clone(), certificate.as_ref().map(Certificate::acceptor));
        let (balancers, visitors) = (balancers.clone(), visitors.clone());
        connections.spawn(async move {
            let read_addr = balancers.read_client_addr(&mut stream, peer);
            let Ok(Ok(client)) = timeout(HEADER_TIMEOUT, read_addr).await else {
                return tracing::debug!(%peer, "a load balancer sent no valid PROXY header in time");
            };
            let Some(guard) = visitors.admit(client.ip()) else {
                return tracing::debug!(%client, "refused a client with too many connections");
            };
            drop(stream.set_nodelay(true));
            let mut stream = TimeoutStream::new(stream);
            stream.set_write_timeout(Some(limits.write_timeout));
            let stream = Box::pin(stream);
            match acceptor {
                None => serve_http(Either::Left(stream), client, router).await,
                Some(acceptor) => {
                    // Ignore failed handshakes, such as plain HTTP or a rejected certificate.
                    if let Ok(Ok(stream)) = timeout(HEADER_TIMEOUT, acceptor.accept(stream)).await {
                        serve_http(Either::Right(stream), client, router).await;
                    }
                }
            }
            drop((permit, guard));
        });
    }
}

type Socket = Pin<Box<TimeoutStream<TcpStream>>>;

async fn serve_http(stream: Either<Socket, TlsStream<Socket>>, client: SocketAddr, router: Router) {
    let router = Extension(client).layer(router);
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEADER_TIMEOUT)
        .max_buf_size(HEADER_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), TowerToHyperService::new(router))
        .with_upgrades();
    // Errors are normal here: browsers often disconnect early.
    drop(connection.await);
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;

    use axum::body::Body;
    use axum::routing::get;
    use bytes::Bytes;
    use futures_util::stream;
    use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};

    use super::*;

    #[tokio::test]
    async fn stalled_client_is_disconnected_so_that_the_next_is_served() {
        let chunk = || Ok::<_, Infallible>(Bytes::from_static(&[0; 1 << 16]));
        let endless = move || async move { Body::from_stream(stream::repeat_with(chunk)) };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let router = Router::new().route("/", get(endless));
        let get = || async {
            let mut socket = TcpStream::connect(address).await.unwrap();
            socket.write_all(b"GET / HTTP/1.1\r\nhost: a\r\n\r\n").await.unwrap();
            assert_eq!(socket.read_u8().await.unwrap(), b'H');
            socket
        };
        let limits = Limits { connections_max: 1, write_timeout: Duration::from_millis(100) };
        tokio::select! {
            () = accept(listener, LoadBalancers::default(), router, None, limits) => unreachable!(),
            result = timeout(Duration::from_secs(120), async { (get().await, get().await) }) => {
                result.expect("the stalled client still holds the only connection");
            }
        }
    }
}
