//! Tests that the server rejects clients with a missing, stolen or weak key, or the wrong protocol.

use std::io;
use std::sync::Arc;

use manyhands_identity::Identity;
use manyhands_net::internal::crypto_provider;
use manyhands_net::link::{Bounds, Proof};
use rustls::client::{AlwaysResolvesClientRawPublicKeys, ResolvesClientCert};
use rustls::pki_types::{PrivateKeyDer, PrivatePkcs8KeyDer};
use rustls::sign::CertifiedKey;
use rustls::{AlertDescription, ClientConfig, SignatureScheme, SupportedProtocolVersion, version};
use tokio_stream::StreamExt;

use crate::tls_client::{AcceptAny, config, dial, listen, received_alert};

const SPKI_PREFIX: &[u8] = b"\x30\x2a\x30\x05\x06\x03\x2b\x65\x70\x03\x21\x00";
const PKCS8_PREFIX: &[u8] = b"\x30\x2e\x02\x01\x00\x30\x05\x06\x03\x2b\x65\x70\x04\x22\x04\x20";

/// Key seed of a well-behaved client.
const HONEST: [u8; 32] = [2; 32];

/// Key seed of the misbehaving client. The key itself is valid.
const FAULTY: [u8; 32] = [3; 32];

/// Seed of the key that the misbehaving client tries to impersonate.
const VICTIM: [u8; 32] = [4; 32];

fn public_key(seed: [u8; 32]) -> [u8; 32] {
    *Identity::from_seed(&seed).public_key().as_bytes()
}

/// Offers raw-key authentication, but then presents no key.
#[derive(Debug)]
struct NoKeyResolver;

impl ResolvesClientCert for NoKeyResolver {
    fn resolve(&self, _: &[&[u8]], _: &[SignatureScheme]) -> Option<Arc<CertifiedKey>> {
        None
    }

    fn only_raw_public_keys(&self) -> bool {
        true
    }

    fn has_certs(&self) -> bool {
        true
    }
}

/// Presents the key `presented`, but signs with the secret key derived from `seed`.
fn key_resolver(presented: [u8; 32], seed: [u8; 32]) -> Option<Arc<dyn ResolvesClientCert>> {
    let secret = PrivateKeyDer::from(PrivatePkcs8KeyDer::from([PKCS8_PREFIX, &seed].concat()));
    let secret = crypto_provider().key_provider.load_private_key(secret).unwrap();
    let key = CertifiedKey::new(vec![[SPKI_PREFIX, &presented].concat().into()], secret);
    Some(Arc::new(AlwaysResolvesClientRawPublicKeys::new(Arc::new(key))))
}

fn client(
    version: &'static SupportedProtocolVersion,
    key: Option<Arc<dyn ResolvesClientCert>>,
) -> ClientConfig {
    let raw_keys = *version == version::TLS13;
    config(version, Arc::new(AcceptAny { raw_keys, ..AcceptAny::default() }), key)
}

/// Connects with `config`, then as the honest client, whose connection must be the first that the
/// listener yields. Returns the first client's error.
async fn refusal(config: ClientConfig) -> io::Error {
    let (addr, mut incoming) = listen(&Identity::from_seed(&[1; 32]), Bounds::default()).await;
    let honest_config = client(&version::TLS13, key_resolver(public_key(HONEST), HONEST));
    let dial_both = async {
        let rejection = dial(addr, config).await.unwrap_err();
        let _open_until_cancelled = dial(addr, honest_config).await;
        rejection
    };
    let mut dial_both = std::pin::pin!(dial_both);
    let mut rejection = None;
    let connection = loop {
        tokio::select! {
            connection = incoming.next() => break connection.unwrap().unwrap(),
            error = &mut dial_both, if rejection.is_none() => rejection = Some(error),
        }
    };
    let Proof::Tls { key, .. } = connection.proof() else { panic!("no authenticated key") };
    assert_eq!(*key.as_bytes(), public_key(HONEST));
    drop(connection);
    match rejection {
        Some(error) => error,
        None => dial_both.await,
    }
}

/// Returns the TLS alert with which the server rejects this client.
async fn alert(config: ClientConfig) -> AlertDescription {
    received_alert(&refusal(config).await)
}

#[tokio::test]
async fn client_without_key_is_rejected() {
    let no_client_auth = client(&version::TLS13, None);
    assert_eq!(alert(no_client_auth).await, AlertDescription::HandshakeFailure);
    let no_key = client(&version::TLS13, Some(Arc::new(NoKeyResolver)));
    assert_eq!(alert(no_key).await, AlertDescription::CertificateRequired);
}

#[tokio::test]
async fn stolen_public_key_is_rejected() {
    let impostor = client(&version::TLS13, key_resolver(public_key(VICTIM), FAULTY));
    assert_eq!(alert(impostor).await, AlertDescription::DecryptError);
}

#[tokio::test]
async fn weak_key_is_rejected() {
    let mut weak = [0; 32];
    weak[0] = 1;
    let weak = client(&version::TLS13, key_resolver(weak, FAULTY));
    assert_eq!(alert(weak).await, AlertDescription::HandshakeFailure);
}

#[tokio::test]
async fn tls_1_2_is_rejected() {
    let old = client(&version::TLS12, key_resolver(public_key(FAULTY), FAULTY));
    assert_eq!(alert(old).await, AlertDescription::ProtocolVersion);
}

#[tokio::test]
async fn client_without_http2_is_rejected() {
    let mut config = client(&version::TLS13, key_resolver(public_key(FAULTY), FAULTY));
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    assert_eq!(alert(config.clone()).await, AlertDescription::NoApplicationProtocol);
    // TLS itself allows a client without ALPN, but the server closes the connection.
    config.alpn_protocols.clear();
    assert_eq!(refusal(config).await.kind(), io::ErrorKind::UnexpectedEof);
}
