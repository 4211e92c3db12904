//! Client and server TLS configurations that authenticate Ed25519 keys.
//!
//! Manyhands itself uses raw public keys (RFC 7250). A client without raw-key support receives a
//! self-signed certificate for the same key, and presents its own: see [`certificate`].
//!
//! Session resumption is disabled: every connection authenticates both keys, and nothing is cached.

use std::sync::Arc;

use manyhands_identity::{Identity, PublicKey};
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::client::{AlwaysResolvesClientRawPublicKeys, Resumption};
use rustls::crypto::{CryptoProvider, verify_tls13_signature, verify_tls13_signature_with_raw_key};
use rustls::pki_types::{
    CertificateDer, PrivatePkcs8KeyDer, ServerName, SubjectPublicKeyInfoDer, UnixTime,
};
use rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use rustls::server::{
    AlwaysResolvesServerRawPublicKeys, CertificateType, ClientHello, NoServerSessionStorage,
    ResolvesServerCert,
};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::TLS13;
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, DistinguishedName, Error, OtherError,
    PeerIncompatible, ServerConfig, SignatureScheme,
};

use super::certificate;
use crate::internal::crypto_provider;

/// The only supported ALPN protocol.
pub(super) const ALPN_HTTP2: &[u8] = b"h2";

/// The DER bytes that precede an Ed25519 key in its `SubjectPublicKeyInfo` (RFC 8410).
const SPKI_PREFIX: [u8; 12] = *b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";

/// The server's key is not the pinned key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("expected the key {expected}, but the server has {found}")]
pub struct WrongKey {
    /// The pinned key.
    pub expected: PublicKey,
    /// The key that the server presented.
    pub found: PublicKey,
}

/// A server's TLS configurations for raw keys and for certificates. The `ClientHello` selects one.
#[derive(Clone, Debug)]
pub struct ServerTls {
    raw: Arc<ServerConfig>,
    certificate: Arc<ServerConfig>,
}

impl ServerTls {
    /// Selects the configuration that the client supports.
    pub(super) fn select_config(&self, hello: &ClientHello<'_>) -> Arc<ServerConfig> {
        let is_raw = |types: &[CertificateType]| types.contains(&CertificateType::RawPublicKey);
        let wants_raw = hello.server_cert_types().is_some_and(is_raw);
        Arc::clone(if wants_raw { &self.raw } else { &self.certificate })
    }
}

/// Builds a server configuration that authenticates as `identity` and requires a client key.
///
/// # Errors
/// If rustls rejects the key or its own defaults. No valid identity is known to cause this.
pub fn server_config(identity: &Identity) -> Result<ServerTls, Error> {
    let provider = Arc::new(crypto_provider());
    let raw = AlwaysResolvesServerRawPublicKeys::new(certified_key(identity, &provider)?);
    let leaf = certificate::self_signed(identity, &pkcs8(identity))?;
    let secret = provider.key_provider.load_private_key(pkcs8(identity).into())?;
    let certificate = SingleCertAndKey::from(CertifiedKey::new(vec![leaf], secret));
    Ok(ServerTls {
        raw: build_server_config(&provider, KeyFormat::Raw, Arc::new(raw))?,
        certificate: build_server_config(&provider, KeyFormat::Certificate, Arc::new(certificate))?,
    })
}

fn build_server_config(
    provider: &Arc<CryptoProvider>,
    format: KeyFormat,
    resolver: Arc<dyn ResolvesServerCert>,
) -> Result<Arc<ServerConfig>, Error> {
    let verifier = AnyKeyVerifier { format, provider: Arc::clone(provider) };
    let mut config = ServerConfig::builder_with_provider(Arc::clone(provider))
        .with_protocol_versions(&[&TLS13])?
        .with_client_cert_verifier(Arc::new(verifier))
        .with_cert_resolver(resolver);
    config.alpn_protocols = vec![ALPN_HTTP2.to_vec()];
    config.session_storage = Arc::new(NoServerSessionStorage {});
    config.send_tls13_tickets = 0;
    Ok(Arc::new(config))
}

/// Builds a client configuration that authenticates as `identity` and pins the server's key.
pub(super) fn client_config(
    identity: &Identity,
    pinned: PublicKey,
) -> Result<Arc<ClientConfig>, Error> {
    let provider = Arc::new(crypto_provider());
    let key = certified_key(identity, &provider)?;
    let mut config = ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&[&TLS13])?
        .dangerous()
        .with_custom_certificate_verifier(Arc::new(PinnedKeyVerifier { pinned, provider }))
        .with_client_cert_resolver(Arc::new(AlwaysResolvesClientRawPublicKeys::new(key)));
    config.alpn_protocols = vec![ALPN_HTTP2.to_vec()];
    config.resumption = Resumption::disabled();
    // The pinned key identifies the server, so do not reveal a host name to eavesdroppers.
    config.enable_sni = false;
    Ok(Arc::new(config))
}

/// Extracts the peer's key from the certificate list of a completed handshake.
pub(super) fn peer_key(certificates: Option<&[CertificateDer<'_>]>) -> Result<PublicKey, Error> {
    match certificates {
        Some([certificate]) => read_key(certificate),
        _ => Err(Error::NoCertificatesPresented),
    }
}

fn certified_key(
    identity: &Identity,
    provider: &CryptoProvider,
) -> Result<Arc<CertifiedKey>, Error> {
    let spki = [SPKI_PREFIX.as_slice(), identity.public_key().as_bytes()].concat();
    let secret = provider.key_provider.load_private_key(pkcs8(identity).into())?;
    Ok(Arc::new(CertifiedKey::new(vec![CertificateDer::from(spki)], secret)))
}

fn pkcs8(identity: &Identity) -> PrivatePkcs8KeyDer<'static> {
    identity.secret_pkcs8().into()
}

/// Extracts the key from a raw key or a certificate. No certificate starts with [`SPKI_PREFIX`].
fn read_key(presented: &CertificateDer<'_>) -> Result<PublicKey, Error> {
    if presented.starts_with(&SPKI_PREFIX) {
        raw_key(presented)
    } else {
        raw_key(&certificate::spki(presented)?)
    }
}

fn raw_key(spki: &[u8]) -> Result<PublicKey, Error> {
    let bad_encoding = || Error::InvalidCertificate(CertificateError::BadEncoding);
    let bytes = spki.strip_prefix(SPKI_PREFIX.as_slice()).ok_or_else(bad_encoding)?;
    PublicKey::from_bytes(bytes).map_err(other_error)
}

fn other_error(error: impl std::error::Error + Send + Sync + 'static) -> Error {
    Error::Other(OtherError(Arc::new(error)))
}

/// Verifies the handshake signature against the raw key in `certificate`.
fn verify_possession(
    provider: &CryptoProvider,
    message: &[u8],
    certificate: &CertificateDer<'_>,
    signature: &DigitallySignedStruct,
) -> Result<HandshakeSignatureValid, Error> {
    let spki = SubjectPublicKeyInfoDer::from(certificate.as_ref());
    let schemes = &provider.signature_verification_algorithms;
    verify_tls13_signature_with_raw_key(message, &spki, signature, schemes)
}

/// How a key is presented in the handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyFormat {
    Raw,
    Certificate,
}

/// A client verifier that accepts any Ed25519 key that the client owns.
#[derive(Debug)]
struct AnyKeyVerifier {
    format: KeyFormat,
    provider: Arc<CryptoProvider>,
}

impl ClientCertVerifier for AnyKeyVerifier {
    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        key: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _now: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        read_key(key).map(|_any| ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _key: &CertificateDer<'_>,
        _signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Err(PeerIncompatible::Tls12NotOfferedOrEnabled.into())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        key: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match self.format {
            KeyFormat::Raw => verify_possession(&self.provider, message, key, signature),
            KeyFormat::Certificate => {
                let schemes = &self.provider.signature_verification_algorithms;
                verify_tls13_signature(message, key, signature, schemes)
            }
        }
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        self.format == KeyFormat::Raw
    }
}

/// A server verifier that accepts only the pinned key.
#[derive(Debug)]
struct PinnedKeyVerifier {
    pinned: PublicKey,
    provider: Arc<CryptoProvider>,
}

impl ServerCertVerifier for PinnedKeyVerifier {
    fn verify_server_cert(
        &self,
        key: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let found = read_key(key)?;
        if found == self.pinned {
            Ok(ServerCertVerified::assertion())
        } else {
            Err(other_error(WrongKey { expected: self.pinned, found }))
        }
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _key: &CertificateDer<'_>,
        _signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        Err(PeerIncompatible::Tls12NotOfferedOrEnabled.into())
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        key: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_possession(&self.provider, message, key, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        vec![SignatureScheme::ED25519]
    }

    fn requires_raw_public_keys(&self) -> bool {
        true
    }
}
