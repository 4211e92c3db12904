//! A configurable TLS client, and a listener to test it against.

use std::io;
use std::net::SocketAddr;
use std::sync::{Arc, Mutex};

use manyhands_identity::Identity;
use manyhands_net::internal::crypto_provider;
use manyhands_net::link::{self, Bounds, Incoming};
use rustls::client::ResolvesClientCert;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::verify_tls13_signature;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    AlertDescription, ClientConfig, DigitallySignedStruct, Error, SignatureScheme,
    SupportedProtocolVersion,
};
use tokio::io::AsyncReadExt;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsConnector;

/// Accepts any server, and records its certificate or raw key.
#[derive(Debug, Default)]
pub(crate) struct AcceptAny {
    pub(crate) raw_keys: bool,
    pub(crate) presented: Mutex<Option<CertificateDer<'static>>>,
}

impl ServerCertVerifier for AcceptAny {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        _intermediates: &[CertificateDer<'_>],
        _name: &ServerName<'_>,
        _ocsp: &[u8],
        _now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        *self.presented.lock().unwrap() = Some(certificate.clone().into_owned());
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _message: &[u8],
        _certificate: &CertificateDer<'_>,
        _signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        unreachable!("the server refuses TLS 1.2")
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        if self.raw_keys {
            return Ok(HandshakeSignatureValid::assertion());
        }
        let schemes = crypto_provider().signature_verification_algorithms;
        verify_tls13_signature(message, certificate, signature, &schemes)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        crypto_provider().signature_verification_algorithms.supported_schemes()
    }

    fn requires_raw_public_keys(&self) -> bool {
        self.raw_keys
    }
}

pub(crate) fn config(
    version: &'static SupportedProtocolVersion,
    verifier: Arc<AcceptAny>,
    key: Option<Arc<dyn ResolvesClientCert>>,
) -> ClientConfig {
    let config = ClientConfig::builder_with_provider(Arc::new(crypto_provider()))
        .with_protocol_versions(&[version])
        .unwrap()
        .dangerous()
        .with_custom_certificate_verifier(verifier);
    let mut config = match key {
        Some(key) => config.with_client_cert_resolver(key),
        None => config.with_no_client_auth(),
    };
    config.alpn_protocols = vec![b"h2".to_vec()];
    config
}

pub(crate) async fn listen(server: &Identity, bounds: Bounds) -> (SocketAddr, Incoming) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap();
    (addr, Incoming::tls(listener, link::server_config(server).unwrap(), bounds))
}

/// Connects and reads a byte: in TLS 1.3, a client learns of a refusal only after its handshake.
pub(crate) async fn dial(addr: SocketAddr, config: ClientConfig) -> io::Result<u8> {
    let socket = TcpStream::connect(addr).await?;
    let connector = TlsConnector::from(Arc::new(config));
    connector.connect(ServerName::from(addr.ip()), socket).await?.read_u8().await
}

/// Extracts the TLS alert that the server sent.
pub(crate) fn received_alert(error: &io::Error) -> AlertDescription {
    match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(Error::AlertReceived(alert)) => *alert,
        _ => panic!("no alert: {error:?}"),
    }
}
