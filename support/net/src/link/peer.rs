//! Identifies the caller of a request.

use std::net::SocketAddr;

use http::{Extensions, HeaderMap};
use manyhands_identity::{KeyError, PublicKey};
use tonic::metadata::AsciiMetadataValue;
use tonic::service::Interceptor;
use tonic::{Request, Status};

/// The header in which a client declares its key on a plain-text link. Ignored on TLS links.
pub const KEY_HEADER: &str = "manyhands-key";

/// The client that sent a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Peer {
    /// The client's key. Authenticated on a TLS link; optional and unverified on a plain-text link.
    pub key: Option<PublicKey>,
    /// The client's address.
    pub addr: SocketAddr,
}

impl Peer {
    /// Returns the client's key, for services that reject anonymous clients.
    ///
    /// # Errors
    /// [`PeerError::NoKey`] if a plain-text client declared no key.
    pub fn require_key(&self) -> Result<PublicKey, PeerError> {
        self.key.ok_or(PeerError::NoKey)
    }

    /// Reads the peer from a request's parts, for tower layers that have no [`Request`].
    ///
    /// # Errors
    /// If the request did not arrive on a link, or a plain-text client's key header is invalid.
    pub fn read(extensions: &Extensions, headers: &HeaderMap) -> Result<Self, PeerError> {
        let proof: Proof = *extensions.get().ok_or(PeerError::NotALink)?;
        Ok(match proof {
            Proof::Tls { key, addr } => Self { key: Some(key), addr },
            Proof::Plain { addr } => Self { key: asserted_key(headers)?, addr },
        })
    }
}

/// Returns the client that sent `request`. The server must listen with [`super::Incoming`].
///
/// # Errors
/// As for [`Peer::read`]. The error converts to a [`Status`] with `?`.
pub fn peer<T>(request: &Request<T>) -> Result<Peer, PeerError> {
    Peer::read(request.extensions(), request.metadata().as_ref())
}

/// What a connection establishes about its peer. Every request carries this as an extension.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Proof {
    /// The peer has proved that it owns a key.
    Tls {
        /// The authenticated key.
        key: PublicKey,
        /// The peer's address.
        addr: SocketAddr,
    },
    /// The peer is on loopback and is not authenticated.
    Plain {
        /// The peer's address.
        addr: SocketAddr,
    },
}

/// An error from identifying the caller of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PeerError {
    /// The server does not listen with [`super::Incoming`], which is a bug in the server.
    #[error("internal error: the server has no connection information for this request")]
    NotALink,
    /// A plain-text request has no [`KEY_HEADER`].
    #[error("a plain-text request must identify its sender in the {KEY_HEADER} header")]
    NoKey,
    /// The request has more than one [`KEY_HEADER`].
    #[error("the request has more than one {KEY_HEADER} header")]
    RepeatedKey,
    /// The [`KEY_HEADER`] does not contain a valid key.
    #[error("the header {KEY_HEADER} is invalid: {0}")]
    Key(#[from] KeyError),
}

impl From<PeerError> for Status {
    fn from(error: PeerError) -> Self {
        match error {
            PeerError::NotALink => Self::internal(error.to_string()),
            PeerError::NoKey => Self::unauthenticated(error.to_string()),
            PeerError::RepeatedKey | PeerError::Key(_) => Self::invalid_argument(error.to_string()),
        }
    }
}

fn asserted_key(headers: &HeaderMap) -> Result<Option<PublicKey>, PeerError> {
    let mut values = headers.get_all(KEY_HEADER).iter();
    let Some(value) = values.next() else {
        return Ok(None);
    };
    if values.next().is_some() {
        return Err(PeerError::RepeatedKey);
    }
    let text = value.to_str().map_err(|_not_ascii| KeyError::Text)?;
    Ok(Some(text.parse()?))
}

/// An interceptor that adds [`KEY_HEADER`] to each request on a plain-text link.
#[derive(Clone, Debug)]
pub struct AssertKey(Option<AsciiMetadataValue>);

impl AssertKey {
    /// Creates the interceptor for a plain-text link.
    pub(super) fn new(key: PublicKey) -> Self {
        let value = key.to_string().parse().expect("base32 is a valid header value");
        Self(Some(value))
    }

    /// Creates a no-op interceptor for a TLS link, whose handshake already identifies the client.
    pub(super) fn disabled() -> Self {
        Self(None)
    }
}

impl Interceptor for AssertKey {
    fn call(&mut self, mut request: Request<()>) -> Result<Request<()>, Status> {
        if let Some(key) = &self.0 {
            request.metadata_mut().insert(KEY_HEADER, key.clone());
        }
        Ok(request)
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderValue;

    use super::*;

    #[test]
    fn repeated_key_header_is_refused() {
        let mut headers = HeaderMap::new();
        for value in ["first", "second"] {
            headers.append(KEY_HEADER, HeaderValue::from_static(value));
        }
        assert_eq!(asserted_key(&headers), Err(PeerError::RepeatedKey));
    }
}
