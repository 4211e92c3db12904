//! An established connection: client or server side, TLS or plain text.

use std::io;
use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use rustls::pki_types::ServerName;
use rustls::server::Acceptor;
use rustls::{ClientConfig, CommonState};
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::sync::OwnedSemaphorePermit;
use tokio_rustls::{LazyConfigAcceptor, TlsConnector, TlsStream};
use tokio_util::either::Either;
use tonic::transport::server::Connected;

use super::peer::Proof;
use super::tls::{self, ALPN_HTTP2, ServerTls};
use super::traffic::MeteredSocket;

/// A byte stream to a peer, with the peer's authenticated identity.
#[derive(Debug)]
pub struct Connection {
    io: Either<Box<TlsStream<MeteredSocket>>, MeteredSocket>,
    proof: Proof,
    /// Counts against the listener's connection limit until the connection is dropped.
    _permit: Option<OwnedSemaphorePermit>,
}

impl Connection {
    /// Performs the server side of the handshake. The caller must apply a timeout.
    pub(super) async fn accept_tls(
        tls: ServerTls,
        socket: MeteredSocket,
        addr: SocketAddr,
    ) -> io::Result<Self> {
        socket.tcp.set_nodelay(true)?;
        let handshake = LazyConfigAcceptor::new(Acceptor::default(), socket).await?;
        let config = tls.select_config(&handshake.client_hello());
        let stream = handshake.into_stream(config).await?;
        Self::from_tls(TlsStream::Server(stream), addr)
    }

    /// Performs the client side of the handshake. The caller must apply a timeout.
    pub(super) async fn connect_tls(
        config: Arc<ClientConfig>,
        socket: MeteredSocket,
    ) -> io::Result<Self> {
        socket.tcp.set_nodelay(true)?;
        let addr = socket.tcp.peer_addr()?;
        // The server name is neither sent nor checked: the pinned key identifies the server.
        let name = ServerName::from(addr.ip());
        let stream = TlsConnector::from(config).connect(name, socket).await?;
        Self::from_tls(TlsStream::Client(stream), addr)
    }

    /// Wraps a plain-text socket, on either side.
    pub(super) fn plain(socket: MeteredSocket, addr: SocketAddr) -> io::Result<Self> {
        socket.tcp.set_nodelay(true)?;
        Ok(Self { io: Either::Right(socket), proof: Proof::Plain { addr }, _permit: None })
    }

    /// Returns the peer's address and, with TLS, its authenticated key.
    #[must_use]
    pub fn proof(&self) -> Proof {
        self.proof
    }

    pub(super) fn with_permit(self, permit: OwnedSemaphorePermit) -> Self {
        Self { _permit: Some(permit), ..self }
    }

    fn from_tls(stream: TlsStream<MeteredSocket>, addr: SocketAddr) -> io::Result<Self> {
        let state: &CommonState = stream.get_ref().1;
        let invalid = |error| io::Error::new(io::ErrorKind::InvalidData, error);
        if state.alpn_protocol() != Some(ALPN_HTTP2) {
            return Err(invalid("the other machine does not support HTTP/2".to_owned()));
        }
        let key = tls::peer_key(state.peer_certificates()).map_err(|e| invalid(e.to_string()))?;
        let proof = Proof::Tls { key, addr };
        Ok(Self { io: Either::Left(Box::new(stream)), proof, _permit: None })
    }
}

impl Connected for Connection {
    type ConnectInfo = Proof;

    fn connect_info(&self) -> Proof {
        self.proof
    }
}

impl AsyncRead for Connection {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_read(cx, buf)
    }
}

impl AsyncWrite for Connection {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buf: &[u8],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write(cx, buf)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bufs: &[io::IoSlice<'_>],
    ) -> Poll<io::Result<usize>> {
        Pin::new(&mut self.io).poll_write_vectored(cx, bufs)
    }

    fn is_write_vectored(&self) -> bool {
        self.io.is_write_vectored()
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}
