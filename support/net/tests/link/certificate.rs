//! Tests clients that use self-signed certificates because they do not support raw public keys.

use std::io;
use std::sync::Arc;

use manyhands_identity::{Identity, PublicKey};
use manyhands_net::internal::crypto_provider;
use manyhands_net::link::{Bounds, Proof};
use rcgen::{CertificateParams, KeyPair, PKCS_ECDSA_P256_SHA256, PKCS_ED25519};
use rustls::AlertDescription;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::TLS13;
use tokio_stream::StreamExt;
use webpki::EndEntityCert;

use crate::tls_client::{AcceptAny, config, dial, listen, received_alert};

fn server() -> Identity {
    Identity::from_seed(&[1; 32])
}

/// Extracts a certificate's Ed25519 key, which is the last 32 bytes of its `SubjectPublicKeyInfo`.
fn key(certificate: &CertificateDer<'_>) -> PublicKey {
    let parsed = EndEntityCert::try_from(certificate).unwrap();
    let spki = parsed.subject_public_key_info();
    PublicKey::from_bytes(&spki[spki.len() - 32..]).unwrap()
}

fn certificate(key_pair: &KeyPair) -> CertificateDer<'static> {
    CertificateParams::new(["client".to_owned()]).unwrap().self_signed(key_pair).unwrap().into()
}

/// Performs a handshake. Returns the client's identity as seen by the server (or the client's
/// error), and the key that the server presented.
async fn handshake(
    presented: CertificateDer<'static>,
    secret: &KeyPair,
) -> (Result<Proof, io::Error>, PublicKey) {
    let (addr, mut incoming) = listen(&server(), Bounds::default()).await;
    let verifier = Arc::new(AcceptAny::default());
    let secret = PrivateKeyDer::try_from(secret.serialize_der()).unwrap();
    let secret = crypto_provider().key_provider.load_private_key(secret).unwrap();
    let resolver = SingleCertAndKey::from(CertifiedKey::new(vec![presented], secret));
    let config = config(&TLS13, Arc::clone(&verifier), Some(Arc::new(resolver)));
    let result = tokio::select! {
        connection = incoming.next() => Ok(connection.unwrap().unwrap().proof()),
        response = dial(addr, config) => Err(response.unwrap_err()),
    };
    let server_certificate = verifier.presented.lock().unwrap().take().unwrap();
    (result, key(&server_certificate))
}

#[tokio::test]
async fn both_sides_learn_each_others_key() {
    let client_key = KeyPair::generate_for(&PKCS_ED25519).unwrap();
    let (result, server_key) = handshake(certificate(&client_key), &client_key).await;
    assert_eq!(server_key, server().public_key());
    let Proof::Tls { key, .. } = result.unwrap() else { panic!("no authenticated key") };
    assert_eq!(key.as_bytes().as_slice(), client_key.public_key_raw());
}

#[tokio::test]
async fn non_ed25519_key_is_rejected() {
    let client_key = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
    let (result, _) = handshake(certificate(&client_key), &client_key).await;
    // The server accepts only Ed25519, so the client has no certificate to send.
    assert_eq!(received_alert(&result.unwrap_err()), AlertDescription::CertificateRequired);
}

#[tokio::test]
async fn certificate_without_its_secret_key_is_rejected() {
    let victim = KeyPair::generate_for(&PKCS_ED25519).unwrap();
    let client_key = KeyPair::generate_for(&PKCS_ED25519).unwrap();
    let (result, _) = handshake(certificate(&victim), &client_key).await;
    assert_eq!(received_alert(&result.unwrap_err()), AlertDescription::DecryptError);
}
