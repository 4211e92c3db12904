//! A TLS certificate for browsers, reloaded from its files periodically.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rustls::ServerConfig;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio_rustls::TlsAcceptor;

use crate::internal::crypto_provider;

/// How often the files are reloaded. Certificates are normally renewed weeks before they expire.
const RELOAD_INTERVAL: Duration = Duration::from_secs(3_600);

/// The ALPN protocol of the ACME TLS-ALPN-01 challenge (RFC 8737).
const ACME_ALPN: &[u8] = b"acme-tls/1";

/// A certificate chain and its key, reloaded from their files every hour.
#[derive(Clone, Debug)]
pub struct Certificate {
    resolver: Arc<Resolver>,
    config: Arc<ServerConfig>,
}

#[derive(Debug)]
struct Resolver {
    chain: PathBuf,
    key: PathBuf,
    state: Mutex<State>,
}

#[derive(Debug)]
struct State {
    read_at: Instant,
    current: Option<Arc<CertifiedKey>>,
    acme_challenge: Option<Arc<CertifiedKey>>,
}

/// An error from loading a [`Certificate`].
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// A file is unreadable or not valid PEM.
    #[error("cannot read {}: {source}", path.display())]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: pem::Error,
    },
    /// The certificate and key do not match, or their type is unsupported.
    #[error("cannot use certificate {} with key {}: {source}", chain.display(), key.display())]
    Pair {
        /// The certificate file.
        chain: PathBuf,
        /// The key file.
        key: PathBuf,
        /// The underlying error.
        source: rustls::Error,
    },
}

impl Certificate {
    /// Takes the paths of a PEM certificate chain and of its leaf certificate's PEM key. Handshakes
    /// fail until the files have been loaded, normally by [`Self::read`].
    ///
    /// # Errors
    /// If rustls rejects its default configuration.
    pub fn new(chain: &Path, key: &Path) -> Result<Self, CertificateError> {
        let state = State { read_at: Instant::now(), current: None, acme_challenge: None }.into();
        let resolver = Arc::new(Resolver { chain: chain.to_owned(), key: key.to_owned(), state });
        let mut config = ServerConfig::builder_with_provider(Arc::new(crypto_provider()))
            .with_safe_default_protocol_versions()
            .map_err(|source| resolver.pair_error(source))?
            .with_no_client_auth()
            .with_cert_resolver(Arc::<Resolver>::clone(&resolver));
        config.alpn_protocols = vec![b"http/1.1".to_vec(), ACME_ALPN.to_vec()];
        Ok(Self { resolver, config: Arc::new(config) })
    }

    /// Loads the files, and returns the certificate that is served from now on.
    ///
    /// # Errors
    /// If the files are invalid. The previous certificate then stays in use.
    pub fn read(&self) -> Result<Arc<CertifiedKey>, CertificateError> {
        let certificate = self.resolver.read()?;
        self.resolver.state().current = Some(Arc::clone(&certificate));
        Ok(certificate)
    }

    /// Sets or clears the certificate that is served for an ACME challenge.
    pub fn prove(&self, challenge: Option<CertifiedKey>) {
        self.resolver.state().acme_challenge = challenge.map(Arc::new);
    }

    pub(super) fn acceptor(&self) -> TlsAcceptor {
        TlsAcceptor::from(Arc::clone(&self.config))
    }
}

impl ResolvesServerCert for Resolver {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let mut state = self.state();
        if hello.alpn().is_some_and(|mut protocols| protocols.any(|name| name == ACME_ALPN)) {
            return state.acme_challenge.clone();
        }
        if state.read_at.elapsed() >= RELOAD_INTERVAL {
            match self.read() {
                Ok(certificate) => state.current = Some(certificate),
                Err(error) => {
                    tracing::warn!(%error, "cannot reload the certificate; keeping the old one")
                }
            }
            state.read_at = Instant::now();
        }
        state.current.clone()
    }
}

impl Resolver {
    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn read(&self) -> Result<Arc<CertifiedKey>, CertificateError> {
        let file_error = |path: &Path| {
            let path = path.to_owned();
            move |source| CertificateError::File { path, source }
        };
        let chain = CertificateDer::pem_file_iter(&self.chain)
            .and_then(Iterator::collect::<Result<Vec<_>, _>>)
            .map_err(file_error(&self.chain))?;
        let key = PrivateKeyDer::from_pem_file(&self.key).map_err(file_error(&self.key))?;
        let pair = CertifiedKey::from_der(chain, key, &crypto_provider());
        pair.map(Arc::new).map_err(|source| self.pair_error(source))
    }

    fn pair_error(&self, source: rustls::Error) -> CertificateError {
        CertificateError::Pair { chain: self.chain.clone(), key: self.key.clone(), source }
    }
}
