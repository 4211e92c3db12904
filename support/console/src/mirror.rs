//! Reads release files from a folder or a web server.

mod source;

use std::fs::File;
use std::io::{self, Read as _};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::internal::expand_home;
use manyhands_net::internal::crypto_provider;
use manyhands_net::link::Proxy;
use manyhands_os::advice;
use ureq::config::ConfigBuilder;
use ureq::tls::{Certificate, RootCerts, TlsConfig};
use ureq::typestate::AgentScope;

/// Time limit for a download that cannot resume.
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// Time limit for connecting, and for receiving the response headers.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(30);

/// A location from which files are downloaded.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Mirror {
    /// A local folder.
    Folder(PathBuf),
    /// A base URL to which file names are appended, and the configured proxy.
    Site(String, Option<Proxy>),
}

/// A failed download.
#[derive(Debug, thiserror::Error)]
#[expect(missing_docs, reason = "the messages describe the variants")]
pub enum MirrorError {
    #[error("cannot read {}: {}", path.display(), advice::file(source))]
    File { path: PathBuf, source: io::Error },
    #[error("cannot fetch {address}: {source}")]
    Site { address: String, source: Box<ureq::Error> },
}

impl Mirror {
    /// Parses a URL or a folder path.
    pub fn new(text: &str, proxy: Option<&Proxy>) -> Self {
        let text = text.trim();
        match text.split_once("://") {
            Some(("http" | "https", _)) => {
                Self::Site(text.trim_end_matches('/').to_owned(), proxy.cloned())
            }
            Some(_) | None => Self::Folder(expand_home(text.into(), std::env::home_dir())),
        }
    }

    /// Reads a file of at most `bytes_max` bytes. Blocks.
    pub fn read(&self, name: &str, bytes_max: u64) -> Result<Vec<u8>, MirrorError> {
        match self {
            Self::Folder(folder) => {
                let path = folder.join(name);
                let read = || {
                    let mut bytes = Vec::new();
                    let read = File::open(&path)?.take(bytes_max + 1).read_to_end(&mut bytes)?;
                    if read as u64 > bytes_max {
                        return Err(io::ErrorKind::FileTooLarge.into());
                    }
                    Ok(bytes)
                };
                read().map_err(|source| MirrorError::File { path: path.clone(), source })
            }
            Self::Site(site, proxy) => {
                let address = format!("{site}/{name}");
                fetch(&address, proxy.as_ref(), bytes_max)
                    .map_err(|source| MirrorError::Site { address, source: Box::new(source) })
            }
        }
    }
}

fn fetch(address: &str, proxy: Option<&Proxy>, bytes_max: u64) -> Result<Vec<u8>, ureq::Error> {
    through(proxy, |config| {
        let agent = config.timeout_global(Some(DOWNLOAD_TIMEOUT)).build().new_agent();
        agent.get(address).call()?.body_mut().with_config().limit(bytes_max).read_to_vec()
    })
}

/// Makes a request. Tries a direct connection if the proxy fails, so local servers need no proxy
/// exception.
fn through<T>(
    proxy: Option<&Proxy>,
    request: impl Fn(ConfigBuilder<AgentScope>) -> Result<T, ureq::Error>,
) -> Result<T, ureq::Error> {
    let proxy = match proxy {
        Some(proxy) => proxy.url().map(ureq::Proxy::new).transpose()?,
        None => ureq::Proxy::try_from_env(),
    };
    let get = |proxy| {
        let config = ureq::Agent::config_builder()
            .tls_config(tls())
            .proxy(proxy)
            .timeout_connect(Some(RESPONSE_TIMEOUT))
            .timeout_recv_response(Some(RESPONSE_TIMEOUT));
        request(config)
    };
    match proxy {
        Some(proxy) => get(Some(proxy)).or_else(|error| get(None).map_err(|_direct| error)),
        None => get(None),
    }
}

/// Trusts the system's certificate authorities, or those of browsers if the system has none.
fn tls() -> TlsConfig {
    let system = rustls_native_certs::load_native_certs().certs;
    let system: Vec<_> = system.iter().map(|der| Certificate::from_der(der).to_owned()).collect();
    let roots = if system.is_empty() { RootCerts::WebPki } else { RootCerts::from(system) };
    let provider = Arc::new(crypto_provider());
    TlsConfig::builder().unversioned_rustls_crypto_provider(provider).root_certs(roots).build()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn location_is_parsed_as_url_or_folder() {
        let site = Mirror::Site("https://grid.example.org/releases".to_owned(), None);
        assert_eq!(Mirror::new("https://grid.example.org/releases/ ", None), site);
        assert_eq!(Mirror::new("/srv/releases", None), Mirror::Folder("/srv/releases".into()));
    }

    #[test]
    fn oversized_or_missing_file_is_an_error() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("a"), [1; 100]).unwrap();
        let mirror = Mirror::Folder(folder.path().to_owned());
        assert_eq!(mirror.read("a", 100).unwrap(), [1; 100]);
        assert!(mirror.read("a", 99).is_err());
        assert!(mirror.read("b", 99).is_err());
    }
}
