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
pub use self::visitors::{Counted, Visitors, visitor};
use crate::balancer::LoadBalancers;

/// How the style sheets of the project's site and of the worker's page begin.
pub const STYLE: &str = include_str!("http_server/style.css");

/// Connections at once; whoever comes then waits. A browser has up to six to one place.
const CONNECTIONS_MAX: usize = 32;

/// A request's head comes within this time, and is not larger.
const HEAD_WAIT: Duration = Duration::from_secs(10);
const HEAD_BYTES_MAX: usize = 16 << 10;

/// A connection is closed whose peer accepts no byte for so long.
const WRITE_WAIT: Duration = Duration::from_secs(60);

/// Pause after the system could not take up a connection.
const RETRY: Duration = Duration::from_secs(1);

/// Serves in plain text until it is dropped.
pub async fn serve(listener: TcpListener, router: Router) {
    serve_to(listener, router, CONNECTIONS_MAX, None).await;
}

/// Serves so many connections at once until it is dropped; with a certificate, only encrypted ones. Each request has the
/// [`SocketAddr`] that it came from among its extensions.
pub fn serve_to(
    listener: TcpListener,
    router: Router,
    connections_max: usize,
    certificate: Option<Certificate>,
) -> BoxFuture<'static, ()> {
    serve_behind(LoadBalancers::default(), listener, router, connections_max, certificate)
}

/// As [`serve_to`], and expects a PROXY protocol header on connections from these load balancers.
pub fn serve_behind(
    balancers: LoadBalancers,
    listener: TcpListener,
    router: Router,
    connections_max: usize,
    certificate: Option<Certificate>,
) -> BoxFuture<'static, ()> {
    Box::pin(accept((listener, balancers), router, connections_max, certificate, WRITE_WAIT))
}

async fn accept(
    (listener, balancers): (TcpListener, LoadBalancers),
    router: Router,
    connections_max: usize,
    certificate: Option<Certificate>,
    write_wait: Duration,
) {
    let visitors = Visitors::default();
    let permits = Arc::new(Semaphore::new(connections_max));
    let mut connections = JoinSet::new();
    loop {
        let Ok(permit) = Arc::clone(&permits).acquire_owned().await else { return };
        let (mut stream, peer) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                tracing::debug!(%error, "a connection was lost before it was taken up");
                tokio::time::sleep(RETRY).await;
                continue;
            }
        };
        while connections.try_join_next().is_some() {}
        let (router, acceptor) = (router.clone(), certificate.as_ref().map(Certificate::acceptor));
        let (balancers, visitors) = (balancers.clone(), visitors.clone());
        connections.spawn(async move {
            let Ok(Ok(from)) = timeout(HEAD_WAIT, balancers.client(&mut stream, peer)).await else {
                return tracing::debug!(%peer, "a load balancer sent no PROXY header");
            };
            let Some(counted) = visitors.admit(from.ip()) else {
                return tracing::debug!(%from, "too many connections from one address");
            };
            drop(stream.set_nodelay(true));
            let mut stream = TimeoutStream::new(stream);
            stream.set_write_timeout(Some(write_wait));
            let stream = Box::pin(stream);
            match acceptor {
                None => answer(Either::Left(stream), from, router).await,
                Some(acceptor) => {
                    // Whoever speaks plain text, or does not like the certificate, comes again or does not.
                    if let Ok(Ok(stream)) = timeout(HEAD_WAIT, acceptor.accept(stream)).await {
                        answer(Either::Right(stream), from, router).await;
                    }
                }
            }
            drop((permit, counted));
        });
    }
}

type Socket = Pin<Box<TimeoutStream<TcpStream>>>;

async fn answer(stream: Either<Socket, TlsStream<Socket>>, from: SocketAddr, router: Router) {
    let router = Extension(from).layer(router);
    let served = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(HEAD_WAIT)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(stream), TowerToHyperService::new(router))
        .with_upgrades();
    // A browser that breaks off has seen enough.
    drop(served.await);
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
    async fn reader_that_stalls_loses_its_connection_to_the_next_one() {
        let piece = || Ok::<_, Infallible>(Bytes::from_static(&[0; 1 << 16]));
        let endless = move || async move { Body::from_stream(stream::repeat_with(piece)) };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let router = Router::new().route("/", get(endless));
        let visit = || async {
            let mut socket = TcpStream::connect(address).await.unwrap();
            socket.write_all(b"GET / HTTP/1.1\r\nhost: a\r\n\r\n").await.unwrap();
            assert_eq!(socket.read_u8().await.unwrap(), b'H');
            socket
        };
        let write_wait = Duration::from_millis(100);
        tokio::select! {
            () = accept((listener, LoadBalancers::default()), router, 1, None, write_wait) => unreachable!(),
            both = timeout(Duration::from_secs(120), async { (visit().await, visit().await) }) => {
                both.expect("the only connection is still taken");
            }
        }
    }
}
