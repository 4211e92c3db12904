//! TLS for connections to PostgreSQL. The server's certificate is always verified.

use std::fmt::Display;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use manyhands_net::internal::crypto_provider;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::pem::PemObject as _;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
};
use tokio_postgres_rustls::MakeRustlsConnect;

/// The TLS parameters of a URL. All files are PEM.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Tls {
    /// `sslrootcert`, which replaces the system's certificate authorities.
    pub(super) authorities: Option<PathBuf>,
    /// `sslcert`.
    pub(super) certificate: Option<PathBuf>,
    /// `sslkey`. Without it, the key is in the certificate's file.
    pub(super) key: Option<PathBuf>,
    /// `sslmode=verify-ca`. Requires `authorities`, since anyone can get a public CA's certificate.
    pub(super) ignores_name: bool,
}

impl Tls {
    /// Rereads the files on each call, so that renewed certificates need no restart.
    pub(super) fn connector(&self, is_used: bool) -> Result<MakeRustlsConnect, String> {
        let provider = Arc::new(crypto_provider());
        let builder = ClientConfig::builder_with_provider(Arc::clone(&provider));
        let builder = builder.with_safe_default_protocol_versions().map_err(|it| it.to_string())?;
        if !is_used {
            let builder = builder.with_root_certificates(RootCertStore::empty());
            return Ok(MakeRustlsConnect::new(builder.with_no_client_auth()));
        }
        let verifier = WebPkiServerVerifier::builder_with_provider(self.roots()?.into(), provider);
        let verifier = verifier.build().map_err(|it| it.to_string())?;
        let builder = if self.ignores_name && self.authorities.is_some() {
            builder.dangerous().with_custom_certificate_verifier(Arc::new(AnyName(verifier)))
        } else {
            builder.with_webpki_verifier(verifier)
        };
        let Some(certificate) = &self.certificate else {
            return Ok(MakeRustlsConnect::new(builder.with_no_client_auth()));
        };
        let path = self.key.as_ref().unwrap_or(certificate);
        let key =
            PrivateKeyDer::from_pem_file(path).map_err(|it| unreadable("sslkey", path, it))?;
        let config = builder.with_client_auth_cert(certificates("sslcert", certificate)?, key);
        config.map(MakeRustlsConnect::new).map_err(|error| format!("sslcert and sslkey: {error}"))
    }

    fn roots(&self) -> Result<RootCertStore, String> {
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(match &self.authorities {
            Some(path) => certificates("sslrootcert", path)?,
            None => rustls_native_certs::load_native_certs().certs,
        });
        match &self.authorities {
            _ if !roots.is_empty() => Ok(roots),
            Some(path) => Err(format!("sslrootcert: {} has no certificate", path.display())),
            None => Err("this system has no certificate authorities: install the package \
                         ca-certificates, or specify one with `sslrootcert`"
                .to_owned()),
        }
    }
}

fn certificates(parameter: &str, path: &Path) -> Result<Vec<CertificateDer<'static>>, String> {
    let result =
        CertificateDer::pem_file_iter(path).map_err(|it| unreadable(parameter, path, it))?;
    Ok(result.flatten().collect())
}

fn unreadable(parameter: &str, path: &Path, error: impl Display) -> String {
    format!("{parameter}: cannot read {}: {error}", path.display())
}

/// Accepts a certificate whose only fault is its name. rustls checks the name after the chain.
#[derive(Debug)]
struct AnyName(Arc<WebPkiServerVerifier>);

impl ServerCertVerifier for AnyName {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.0.verify_server_cert(certificate, chain, name, ocsp, now) {
            Err(Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) => Ok(ServerCertVerified::assertion()),
            verified => verified,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.0.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_verify_schemes()
    }
}
