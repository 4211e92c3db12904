//! Connects to an endpoint and returns a gRPC channel to the pinned peer.

use std::io;
use std::net::SocketAddr;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::BoxFuture;
use hyper_util::rt::TokioIo;
use manyhands_identity::internal::LanEndpoint;
use manyhands_identity::{Identity, PublicKey};
use manyhands_os::advice;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tonic::service::interceptor::InterceptedService;
use tonic::transport;

use super::traffic::{Account, MeteredSocket};
use super::{Address, AssertKey, Connection, Endpoint, WrongKey, proxy, tls};
use crate::internal::DiscoveryTimedOut;
use crate::mdns::Search;

/// Total timeout of [`connect`], covering name resolution, TCP connection and handshake.
pub const CONNECT_MAX: Duration = Duration::from_secs(10);

/// Idle time after which a keep-alive ping is sent.
const KEEP_ALIVE_INTERVAL: Duration = Duration::from_secs(20);

/// The connection is considered lost if a ping gets no response within this time.
const KEEP_ALIVE_TIMEOUT: Duration = Duration::from_secs(10);

/// How long a direct connection is attempted before the proxy is tried in parallel.
const DIRECT_HEAD_START: Duration = Duration::from_secs(1);

/// How much longer the direct attempt may take after the proxy has failed.
const DIRECT_GRACE_PERIOD: Duration = Duration::from_secs(CONNECT_MAX.as_secs() / 2);

/// The channel type for generated gRPC clients.
///
/// It wraps a single connection and never reconnects. Once the connection is lost, every call fails
/// with `Unavailable`, and the owner must connect again with its own backoff.
pub type Channel = InterceptedService<transport::Channel, AssertKey>;

/// An error from [`connect`].
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// Name resolution or the TCP connection failed.
    #[error("cannot reach {endpoint}: {}", advice::dial(source))]
    Unreachable {
        /// The server's host and port.
        endpoint: String,
        /// The underlying I/O error.
        source: io::Error,
    },
    /// mDNS found no coordinator with the pinned key.
    #[error(
        "cannot find the invite's coordinator on the local network: check that it is running, or \
         use an invite that contains its address"
    )]
    Unannounced,
    /// The connection was not established in time.
    #[error("{endpoint} did not respond within {within:?}: check the address, or try again later")]
    TimedOut {
        /// The server's host and port.
        endpoint: String,
        /// The timeout.
        within: Duration,
    },
    /// The server's key is not the pinned key: it is a different server, or a man in the middle.
    #[error(
        "{endpoint} has the key {}, but the invite expects {}: this is another server, or the \
         coordinator's data folder has changed; if the grid was replaced, ask for a new invite",
        .keys.found, .keys.expected
    )]
    WrongKey {
        /// The server's host and port.
        endpoint: String,
        /// The expected and the actual key.
        keys: WrongKey,
    },
    /// The TLS handshake failed: the server is not a Manyhands server, or is at its connection
    /// limit.
    #[error(
        "TLS handshake with {endpoint} failed: check that it is a manyhands server, or try again \
         later if it is overloaded"
    )]
    Handshake {
        /// The server's host and port.
        endpoint: String,
        /// The underlying error.
        source: io::Error,
    },
    /// The connection was established, but the HTTP/2 handshake failed.
    #[error("HTTP/2 handshake with {endpoint} failed: check that it is a manyhands server")]
    Http2 {
        /// The server's host and port.
        endpoint: String,
        /// The underlying error.
        source: transport::Error,
    },
    /// Both the direct connection and the connection through the proxy failed.
    #[error(
        "cannot reach {endpoint} directly or through the proxy {proxy} ({reason}): check the \
         proxy's address and credentials, and ask its operator to allow this port"
    )]
    Proxy {
        /// The server's host and port.
        endpoint: String,
        /// The proxy's host and port.
        proxy: String,
        /// Why the connection through the proxy failed.
        reason: String,
    },
    /// rustls rejected the local key or configuration.
    #[error("cannot set up TLS with this machine's key: {0}")]
    Config(#[from] rustls::Error),
}

/// Connects to `endpoint` as `identity`, and returns once the server's key is verified.
///
/// The server may still reject the client's key, in which case the first call fails.
///
/// # Errors
/// [`LinkError`], after at most [`CONNECT_MAX`].
pub async fn connect(endpoint: &Endpoint, identity: &Identity) -> Result<Channel, LinkError> {
    connect_within(CONNECT_MAX, endpoint, identity).await
}

/// Like [`connect`], with a custom timeout.
pub fn connect_within<'a>(
    limit: Duration,
    endpoint: &'a Endpoint,
    identity: &'a Identity,
) -> BoxFuture<'a, Result<Channel, LinkError>> {
    Box::pin(dial(limit, endpoint, identity))
}

async fn dial(
    limit: Duration,
    endpoint: &Endpoint,
    identity: &Identity,
) -> Result<Channel, LinkError> {
    let interceptor = match endpoint {
        Endpoint::Plain(_) => AssertKey::new(identity.public_key()),
        Endpoint::Pinned { .. } | LanEndpoint(_) => AssertKey::disabled(),
    };
    let account = Account::of(&identity.public_key());
    let connection = open(limit, endpoint, identity, &account).await?;
    let channel = start_http2(endpoint, identity, account, connection).await?;
    Ok(InterceptedService::new(channel, interceptor))
}

async fn open(
    limit: Duration,
    endpoint: &Endpoint,
    identity: &Identity,
    account: &Account,
) -> Result<Connection, LinkError> {
    let unreachable = |source| LinkError::Unreachable { endpoint: endpoint.to_string(), source };
    account.admit(0).map_err(unreachable)?;
    let dial = async {
        match endpoint {
            Endpoint::Pinned { address, key } => dial_tls(address, *key, identity, account).await,
            LanEndpoint(key) => {
                let address = discover(*key, limit / 2).await.ok_or(DiscoveryTimedOut)?;
                dial_tls(&address, *key, identity, account).await
            }
            Endpoint::Plain(addr) => dial_plain((*addr).into(), account.clone()).await,
        }
    };
    let expired = |_elapsed| LinkError::TimedOut { endpoint: endpoint.to_string(), within: limit };
    timeout(limit, dial).await.map_err(expired)?
}

/// Looks up a coordinator's address by mDNS. The TLS handshake verifies its key afterwards.
async fn discover(key: PublicKey, limit: Duration) -> Option<Address> {
    let host = Search::new().ok()?.coordinator([key].into(), limit).await?;
    host.addresses.first().copied().map(Address::from)
}

async fn dial_tls(
    address: &Address,
    key: PublicKey,
    identity: &Identity,
    account: &Account,
) -> Result<Connection, LinkError> {
    let config = &tls::client_config(identity, key)?;
    let endpoint = || address.to_string();
    let tls_error = |error| match wrong_key(&error) {
        Some(keys) => LinkError::WrongKey { endpoint: endpoint(), keys },
        None => LinkError::Handshake { endpoint: endpoint(), source: error },
    };
    let handshake = async |tcp| {
        let socket = MeteredSocket { tcp, account: account.clone() };
        Connection::connect_tls(Arc::clone(config), socket).await.map_err(tls_error)
    };
    let direct = async {
        let socket = TcpStream::connect((address.host(), address.port())).await;
        let unreachable = |source| LinkError::Unreachable { endpoint: endpoint(), source };
        handshake(socket.map_err(unreachable)?).await
    };
    let Some(proxy) = proxy::for_address(address) else { return direct.await };
    let proxy_error = |reason| {
        let proxy = proxy.uri().authority().map(ToString::to_string).unwrap_or_default();
        LinkError::Proxy { endpoint: endpoint(), proxy, reason }
    };
    let proxied =
        async { handshake(proxy::tunnel(&proxy, address).await.map_err(proxy_error)?).await };
    race(direct, proxied, DIRECT_HEAD_START).await
}

/// Returns the first attempt that succeeds. `proxied` starts when `direct` has failed or has taken
/// longer than `head_start`.
async fn race<T>(
    direct: impl Future<Output = Result<T, LinkError>>,
    proxied: impl Future<Output = Result<T, LinkError>>,
    head_start: Duration,
) -> Result<T, LinkError> {
    let mut direct = pin!(direct);
    let mut proxied = pin!(proxied);
    match timeout(head_start, &mut direct).await {
        // Some firewalls accept the TCP connection and then block the handshake.
        Ok(Err(LinkError::Unreachable { .. } | LinkError::Handshake { .. })) => {
            return proxied.await;
        }
        Ok(result) => return result,
        Err(_elapsed) => {}
    }
    tokio::select! {
        result = &mut direct => match result {
            Ok(link) => Ok(link),
            Err(_direct_error) => proxied.await,
        },
        result = &mut proxied => match result {
            Ok(link) => Ok(link),
            Err(proxy_error) => match timeout(DIRECT_GRACE_PERIOD, direct).await {
                Ok(Ok(link)) => Ok(link),
                Ok(Err(_)) | Err(_) => Err(proxy_error),
            },
        },
    }
}

async fn dial_plain(addr: SocketAddr, account: Account) -> Result<Connection, LinkError> {
    let dial = async {
        Connection::plain(MeteredSocket { tcp: TcpStream::connect(addr).await?, account }, addr)
    };
    dial.await.map_err(|source| LinkError::Unreachable { endpoint: addr.to_string(), source })
}

/// Extracts our certificate verifier's error from the I/O error that wraps it.
fn wrong_key(error: &io::Error) -> Option<WrongKey> {
    match error.get_ref()?.downcast_ref()? {
        rustls::Error::Other(rustls::OtherError(cause)) => cause.downcast_ref().copied(),
        _ => None,
    }
}

/// If the connection is lost, its calls fail, and the next call dials again.
async fn start_http2(
    endpoint: &Endpoint,
    identity: &Identity,
    account: Account,
    connection: Connection,
) -> Result<transport::Channel, LinkError> {
    let http2_error = |source| LinkError::Http2 { endpoint: endpoint.to_string(), source };
    let (mut first, target) =
        (Some(connection), Arc::new((endpoint.clone(), identity.clone(), account)));
    let lost = |_error| io::Error::new(io::ErrorKind::NotConnected, "the connection was lost");
    let connector = tower::service_fn(move |_uri| {
        let (first, target) = (first.take(), Arc::clone(&target));
        Box::pin(async move {
            let connection = match first {
                Some(connection) => connection,
                None => open(CONNECT_MAX, &target.0, &target.1, &target.2).await.map_err(lost)?,
            };
            Ok::<_, io::Error>(TokioIo::new(connection))
        })
    });
    // The scheme is `http` because TLS is handled below tonic.
    transport::Endpoint::from_shared(format!("http://{endpoint}"))
        .map_err(http2_error)?
        .http2_keep_alive_interval(KEEP_ALIVE_INTERVAL)
        .keep_alive_timeout(KEEP_ALIVE_TIMEOUT)
        .keep_alive_while_idle(true)
        .connect_with_connector(connector)
        .await
        .map_err(http2_error)
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    #[tokio::test]
    async fn direct_connection_is_preferred_and_proxy_is_the_fallback() {
        let unreachable = || LinkError::Unreachable {
            endpoint: String::new(),
            source: io::ErrorKind::ConnectionRefused.into(),
        };
        let long_delay = Duration::from_secs(600);
        assert_eq!(race(ready(Ok(1)), pending(), long_delay).await.unwrap(), 1);
        assert_eq!(race(ready(Err(unreachable())), ready(Ok(2)), long_delay).await.unwrap(), 2);
        assert_eq!(race(pending(), ready(Ok(2)), Duration::ZERO).await.unwrap(), 2);
        let (proxy_tx, proxy_rx) = tokio::sync::oneshot::channel();
        let direct = async { proxy_rx.await.map(|()| 1).map_err(|_closed| unreachable()) };
        let proxied = async {
            proxy_tx.send(()).unwrap();
            Err(unreachable())
        };
        assert_eq!(race(direct, proxied, Duration::ZERO).await.unwrap(), 1);
    }
}
