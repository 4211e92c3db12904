//! The gRPC transport. A *link* is a connection on which each end knows the other's public key.
//!
//! Links use TLS 1.3 with raw Ed25519 public keys on both sides (RFC 7250), without certificate
//! authorities or expiry dates. Clients without raw-key support use self-signed certificates
//! instead. The client pins the server's key ([`connect`]). The server accepts any key that the
//! client proves it owns ([`Incoming`]), and leaves authorisation to its handlers, which get the
//! caller's key from [`peer`].
//!
//! On loopback, a link may be plain text. The client then declares its key, unauthenticated, in the
//! header [`KEY_HEADER`]. TLS links ignore that header and use only the key from the handshake.

pub(crate) mod accept;
mod certificate;
mod connect;
mod connection;
mod failover;
mod peer;
mod proxy;
mod serve;
mod tls;
pub(crate) mod traffic;

pub use manyhands_identity::endpoint::{
    Address, AddressError, Endpoint, LoopbackAddr, NotLoopback,
};

pub use self::accept::{Bounds, Incoming};
pub use self::connect::{CONNECT_MAX, Channel, LinkError, connect, connect_within};
pub use self::connection::Connection;
#[doc(hidden)]
pub use self::failover::Link as Linked;
pub use self::failover::{Link, connect_first};
pub use self::peer::{AssertKey, KEY_HEADER, Peer, PeerError, Proof, peer};
pub use self::proxy::{Proxy, ProxyError};
pub use self::serve::{CALLS_MAX, Services, serve};
pub use self::tls::{ServerTls, WrongKey, server_config};
