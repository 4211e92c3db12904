//! Self-signed certificates, for clients whose TLS library does not support raw public keys.
//!
//! A certificate only proves that the peer owns the key in it, exactly as a raw key does. Its
//! issuer, names and dates are ignored. A third-party client should compare the key in the server's
//! certificate with the key in the invite, and present a self-signed certificate for its own
//! Ed25519 key, which becomes its identity.
//!
//! Clients need TLS 1.3, ALPN `h2` and Ed25519. Go, Java, Node.js and OpenSSL support all three.
//! BoringSSL requires Ed25519 to be enabled explicitly.

use manyhands_identity::Identity;
use rcgen::{CertificateParams, DnType, KeyPair, date_time_ymd};
use rustls::pki_types::{CertificateDer, PrivatePkcs8KeyDer};
use rustls::{CertificateError, Error};
use webpki::EndEntityCert;

/// A placeholder subject name, for libraries that require one.
const NAME: &str = "manyhands";

/// Creates a deterministic self-signed certificate for `identity`.
pub(super) fn self_signed(
    identity: &Identity,
    secret: &PrivatePkcs8KeyDer<'_>,
) -> Result<CertificateDer<'static>, Error> {
    let tls_error = |error: rcgen::Error| Error::General(error.to_string());
    let key = KeyPair::try_from(secret).map_err(tls_error)?;
    let mut params = CertificateParams::new([NAME.to_owned()]).map_err(tls_error)?;
    params.distinguished_name.push(DnType::CommonName, identity.public_key().to_string());
    params.serial_number = Some(1_u64.into());
    (params.not_before, params.not_after) = (date_time_ymd(2020, 1, 1), date_time_ymd(9999, 1, 1));
    Ok(params.self_signed(&key).map_err(tls_error)?.into())
}

/// Extracts a certificate's `SubjectPublicKeyInfo`.
pub(super) fn spki(certificate: &CertificateDer<'_>) -> Result<Vec<u8>, Error> {
    let bad_encoding = |_error| Error::InvalidCertificate(CertificateError::BadEncoding);
    let parsed = EndEntityCert::try_from(certificate).map_err(bad_encoding)?;
    Ok(parsed.subject_public_key_info().to_vec())
}
