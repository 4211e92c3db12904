//! Accepts connections and completes their handshakes.
//!
//! An unauthenticated client cannot end or block the stream, or use more than [`Bounds`] allows.
//! Dropping the stream closes the listener and aborts all pending handshakes.

use std::collections::VecDeque;
use std::convert::Infallible;
use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use manyhands_identity::PublicKey;
use manyhands_identity::endpoint::{LoopbackAddr, NotLoopback};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::{Sleep, sleep, timeout};
use tokio_stream::Stream;

use super::Connection;
use super::tls::ServerTls;
use super::traffic::{Account, MeteredSocket};
use crate::balancer::LoadBalancers;

/// Delay after `accept` fails, usually for lack of file descriptors, to avoid a busy loop.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

/// Limits on the resources that unauthenticated clients can use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bounds {
    /// Maximum concurrent handshakes; at least 1. At the limit, a new connection aborts the oldest
    /// handshake. Legitimate handshakes take milliseconds, so stalled ones are evicted first.
    pub handshakes_max: usize,
    /// Timeout for a handshake.
    pub handshake_max: Duration,
    /// Maximum concurrent connections, including handshakes. Further ones are closed immediately.
    pub connections_max: usize,
}

impl Default for Bounds {
    fn default() -> Self {
        Self {
            handshakes_max: 256,
            handshake_max: Duration::from_secs(10),
            connections_max: 16_384,
        }
    }
}

/// A stream of established connections, to pass to [`serve`](super::serve()).
///
/// The stream never ends and never yields an error.
pub struct Incoming {
    listener: TcpListener,
    /// `None` for plain text.
    tls: Option<ServerTls>,
    bounds: Bounds,
    balancers: LoadBalancers,
    account: Account,
    permits: Arc<Semaphore>,
    handshakes: JoinSet<Option<Connection>>,
    /// Handshakes in the order in which they started. May include finished ones.
    handshake_order: VecDeque<AbortHandle>,
    backoff: Option<Pin<Box<Sleep>>>,
}

/// Counts a listener's connections against the meter that is registered for its `key`.
#[must_use]
pub fn metered(incoming: Incoming, key: &PublicKey) -> Incoming {
    Incoming { account: Account::of(key), ..incoming }
}

impl Incoming {
    /// Accepts only TLS connections with a client key. Get `config` from [`super::server_config`].
    #[must_use]
    pub fn tls(listener: TcpListener, config: ServerTls, bounds: Bounds) -> Self {
        Self::new(listener, Some(config), bounds)
    }

    /// Accepts plain-text connections on loopback.
    ///
    /// # Errors
    /// If `listener` is not bound to a loopback address, or its address cannot be read.
    pub fn plain(listener: TcpListener, bounds: Bounds) -> io::Result<Self> {
        let invalid_input = |error: NotLoopback| io::Error::new(io::ErrorKind::InvalidInput, error);
        LoopbackAddr::try_from(listener.local_addr()?).map_err(invalid_input)?;
        Ok(Self::new(listener, None, bounds))
    }

    /// Expects a PROXY protocol header on connections from these addresses.
    #[must_use]
    pub fn behind(self, balancers: LoadBalancers) -> Self {
        Self { balancers, ..self }
    }

    fn new(listener: TcpListener, tls: Option<ServerTls>, bounds: Bounds) -> Self {
        Self {
            listener,
            tls,
            bounds,
            balancers: LoadBalancers::default(),
            account: Account::default(),
            permits: Arc::new(Semaphore::new(bounds.connections_max)),
            handshakes: JoinSet::new(),
            handshake_order: VecDeque::new(),
            backoff: None,
        }
    }

    /// Starts the handshake on a new connection, unless the connection limit is reached.
    fn start_handshake(&mut self, socket: TcpStream, addr: SocketAddr) {
        let Ok(permit) = Arc::clone(&self.permits).try_acquire_owned() else {
            // Debug level, so that a connection flood does not flood the log.
            tracing::debug!(%addr, max = self.bounds.connections_max, "connection limit reached");
            return;
        };
        self.evict_oldest_handshake();
        let (tls, balancers) = (self.tls.clone(), self.balancers.clone());
        let socket = MeteredSocket { tcp: socket, account: self.account.clone() };
        let handshake = handshake(tls, balancers, socket, addr, self.bounds.handshake_max);
        let handshake = async move { Some(handshake.await?.with_permit(permit)) };
        self.handshake_order.push_back(self.handshakes.spawn(handshake));
    }

    /// Aborts the oldest handshake if the limit is reached.
    fn evict_oldest_handshake(&mut self) {
        if self.handshake_order.len() >= self.bounds.handshakes_max {
            self.handshake_order.retain(|handshake| !handshake.is_finished());
        }
        if self.handshake_order.len() >= self.bounds.handshakes_max
            && let Some(oldest) = self.handshake_order.pop_front()
        {
            oldest.abort();
        }
    }

    fn poll_accept(&mut self, cx: &mut Context<'_>) -> Poll<(TcpStream, SocketAddr)> {
        loop {
            if let Some(backoff) = &mut self.backoff {
                ready!(backoff.as_mut().poll(cx));
                self.backoff = None;
            }
            match ready!(self.listener.poll_accept(cx)) {
                Ok(accepted) => return Poll::Ready(accepted),
                Err(error) if is_connection_error(&error) => {}
                Err(error) => {
                    tracing::warn!(%error, "cannot accept a connection; retrying");
                    self.backoff = Some(Box::pin(sleep(ACCEPT_BACKOFF)));
                }
            }
        }
    }
}

/// Whether the error affects only one connection, so that `accept` can be retried immediately.
fn is_connection_error(error: &io::Error) -> bool {
    use io::ErrorKind::{ConnectionAborted, ConnectionReset, Interrupted};
    matches!(error.kind(), ConnectionAborted | ConnectionReset | Interrupted)
}

async fn handshake(
    tls: Option<ServerTls>,
    balancers: LoadBalancers,
    mut socket: MeteredSocket,
    addr: SocketAddr,
    time_limit: Duration,
) -> Option<Connection> {
    let established = async {
        let addr = balancers.read_client_addr(&mut socket.tcp, addr).await?;
        match tls {
            Some(tls) => Connection::accept_tls(tls, socket, addr).await,
            None => Connection::plain(socket, addr),
        }
    };
    timeout(time_limit, established)
        .await
        .unwrap_or_else(|elapsed| Err(elapsed.into()))
        .inspect_err(|error| tracing::debug!(%addr, %error, "handshake failed"))
        .ok()
}

impl Stream for Incoming {
    type Item = Result<Connection, Infallible>;

    fn poll_next(self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        // Both polls consume tokio's cooperative budget, so this loop yields even during a flood.
        loop {
            if let Poll::Ready(Some(result)) = this.handshakes.poll_join_next(cx) {
                // Skip handshakes that failed or were evicted.
                if let Ok(Some(connection)) = result {
                    return Poll::Ready(Some(Ok(connection)));
                }
                continue;
            }
            let (socket, addr) = ready!(this.poll_accept(cx));
            this.start_handshake(socket, addr);
        }
    }
}

impl std::fmt::Debug for Incoming {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let security = if self.tls.is_some() { "tls" } else { "plain" };
        f.debug_struct("Incoming")
            .field("listener", &self.listener)
            .field("security", &security)
            .field("bounds", &self.bounds)
            .finish_non_exhaustive()
    }
}
