//! Callers whose TLS library knows no raw keys: they see a certificate, and show one.

use std::io;
use std::sync::Arc;

use manyhands_identity::{Identity, PublicKey};
use manyhands_net::link::{Bounds, Proof};
use rcgen::{CertificateParams, KeyPair, PKCS_ECDSA_P256_SHA256, PKCS_ED25519};
use rustls::AlertDescription;
use rustls::crypto::ring;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::version::TLS13;
use tokio_stream::StreamExt;
use webpki::EndEntityCert;

use crate::tls_client::{AcceptAny, alert_of, config, dial, listen};

fn server() -> Identity {
    Identity::from_seed(&[1; 32])
}

/// The last 32 bytes of a certificate's key: with Ed25519, the key itself.
fn key(certificate: &CertificateDer<'_>) -> PublicKey {
    let parsed = EndEntityCert::try_from(certificate).unwrap();
    let spki = parsed.subject_public_key_info();
    PublicKey::from_bytes(&spki[spki.len() - 32..]).unwrap()
}

fn certificate(of: &KeyPair) -> CertificateDer<'static> {
    CertificateParams::new(["whoever".to_owned()]).unwrap().self_signed(of).unwrap().into()
}

/// How the two ends of a handshake end: what the server knows of its caller, or what the caller was told; and the
/// key that the server showed.
async fn call(
    shown: CertificateDer<'static>,
    secret: &KeyPair,
) -> (Result<Proof, io::Error>, PublicKey) {
    let (addr, mut incoming) = listen(&server(), Bounds::default()).await;
    let verifier = Arc::new(AcceptAny::default());
    let secret = PrivateKeyDer::try_from(secret.serialize_der()).unwrap();
    let secret = ring::default_provider().key_provider.load_private_key(secret).unwrap();
    let mine = SingleCertAndKey::from(CertifiedKey::new(vec![shown], secret));
    let config = config(&TLS13, Arc::clone(&verifier), Some(Arc::new(mine)));
    let met = tokio::select! {
        connection = incoming.next() => Ok(connection.unwrap().unwrap().proof()),
        told = dial(addr, config) => Err(told.unwrap_err()),
    };
    let seen = verifier.seen.lock().unwrap().take().unwrap();
    (met, key(&seen))
}

#[tokio::test]
async fn both_ends_know_each_others_key() {
    let mine = KeyPair::generate_for(&PKCS_ED25519).unwrap();
    let (met, shown) = call(certificate(&mine), &mine).await;
    assert_eq!(shown, server().public_key(), "what a caller compares with its invite");
    let Proof::Tls { key, .. } = met.unwrap() else { panic!("a link without a proof") };
    assert_eq!(key.as_bytes().as_slice(), mine.public_key_raw());
}

/// An identity is an Ed25519 key.
#[tokio::test]
async fn a_key_of_another_kind_is_refused() {
    let mine = KeyPair::generate_for(&PKCS_ECDSA_P256_SHA256).unwrap();
    let (met, _) = call(certificate(&mine), &mine).await;
    // The server offers only Ed25519, so the caller has no certificate that it could send.
    assert_eq!(alert_of(&met.unwrap_err()), AlertDescription::CertificateRequired);
}

#[tokio::test]
async fn the_certificate_of_someone_else_is_refused() {
    let victim = KeyPair::generate_for(&PKCS_ED25519).unwrap();
    let mine = KeyPair::generate_for(&PKCS_ED25519).unwrap();
    let (met, _) = call(certificate(&victim), &mine).await;
    assert_eq!(alert_of(&met.unwrap_err()), AlertDescription::DecryptError);
}
