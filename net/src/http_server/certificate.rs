//! A TLS certificate for browsers, reloaded from its files periodically.

use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use rustls::ServerConfig;
use rustls::crypto::ring::default_provider;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio_rustls::TlsAcceptor;

/// How long files that were read count. Those who renew certificates do so weeks before they end.
const FRESH: Duration = Duration::from_secs(3_600);

/// What an authority speaks that wants to see whose a name is (RFC 8737).
const ACME: &[u8] = b"acme-tls/1";

/// Read again from time to time.
#[derive(Clone, Debug)]
pub struct Certificate {
    files: Arc<Files>,
    config: Arc<ServerConfig>,
}

#[derive(Debug)]
struct Files {
    chain: PathBuf,
    key: PathBuf,
    shown: Mutex<Shown>,
}

#[derive(Debug)]
struct Shown {
    read_at: Instant,
    to_browsers: Option<Arc<CertifiedKey>>,
    to_authority: Option<Arc<CertifiedKey>>,
}

/// Why it cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum CertificateError {
    /// A file is not there, or not in PEM.
    #[error("cannot read {}: {source}", path.display())]
    File {
        /// Which.
        path: PathBuf,
        /// Why.
        source: pem::Error,
    },
    /// They do not belong together, or are of a kind that nobody uses.
    #[error("{} and {} do not work together: {source}", chain.display(), key.display())]
    Pair {
        /// The certificate.
        chain: PathBuf,
        /// The key.
        key: PathBuf,
        /// Why.
        source: rustls::Error,
    },
}

impl Certificate {
    /// A chain of certificates and the key of the first one, both in PEM. No browser is served until they were [read](Self::read).
    ///
    /// # Errors
    /// When the TLS stack refuses to work.
    pub fn new(chain: &Path, key: &Path) -> Result<Self, CertificateError> {
        let shown = Shown { read_at: Instant::now(), to_browsers: None, to_authority: None };
        let files = Files { chain: chain.to_owned(), key: key.to_owned(), shown: shown.into() };
        let files = Arc::new(files);
        let mut config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()
            .map_err(|source| files.unfit(source))?
            .with_no_client_auth()
            .with_cert_resolver(Arc::<Files>::clone(&files));
        config.alpn_protocols = vec![b"http/1.1".to_vec(), ACME.to_vec()];
        Ok(Self { files, config: Arc::new(config) })
    }

    /// Reads the files now, and says what browsers are shown from now on.
    ///
    /// # Errors
    /// [`CertificateError`]; they are shown the same as before then.
    pub fn read(&self) -> Result<Arc<CertifiedKey>, CertificateError> {
        let read = self.files.read()?;
        self.files.shown().to_browsers = Some(Arc::clone(&read));
        Ok(read)
    }

    /// Sets what an authority is shown that was asked for a certificate.
    pub fn prove(&self, proof: Option<CertifiedKey>) {
        self.files.shown().to_authority = proof.map(Arc::new);
    }

    /// What takes up the next connection.
    pub(super) fn acceptor(&self) -> TlsAcceptor {
        TlsAcceptor::from(Arc::clone(&self.config))
    }
}

impl ResolvesServerCert for Files {
    fn resolve(&self, hello: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        let mut shown = self.shown();
        if hello.alpn().is_some_and(|mut spoken| spoken.any(|it| it == ACME)) {
            return shown.to_authority.clone();
        }
        if shown.read_at.elapsed() >= FRESH {
            match self.read() {
                Ok(read) => shown.to_browsers = Some(read),
                Err(error) => tracing::warn!(%error, "the last certificate is used on"),
            }
            shown.read_at = Instant::now();
        }
        shown.to_browsers.clone()
    }
}

impl Files {
    fn shown(&self) -> MutexGuard<'_, Shown> {
        self.shown.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn read(&self) -> Result<Arc<CertifiedKey>, CertificateError> {
        let file = |path: &Path| {
            let path = path.to_owned();
            move |source| CertificateError::File { path, source }
        };
        let chain = CertificateDer::pem_file_iter(&self.chain)
            .and_then(|found| found.collect::<Result<Vec<_>, _>>())
            .map_err(file(&self.chain))?;
        let key = PrivateKeyDer::from_pem_file(&self.key).map_err(file(&self.key))?;
        let both = CertifiedKey::from_der(chain, key, &default_provider());
        both.map(Arc::new).map_err(|source| self.unfit(source))
    }

    fn unfit(&self, source: rustls::Error) -> CertificateError {
        CertificateError::Pair { chain: self.chain.clone(), key: self.key.clone(), source }
    }
}
