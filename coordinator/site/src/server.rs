//! Starts the site's HTTP server and its background tasks.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::{fs, io};

use futures_util::future::OptionFuture;
use manyhands_net::http_server::{self, Certificate, CertificateError};
use manyhands_net::link::Endpoint;
use manyhands_os::{advice, disk};
use manyhands_proto::invite::Invite;
use tokio::net::TcpListener;
use tokio::sync::{Mutex, Semaphore, watch};

use crate::acme::Acme;
use crate::community::Community;
use crate::config::SiteConfig;
use crate::content::Content;
use crate::grid::{Grid, GridInfo};
use crate::language::Languages;
use crate::rate_limit::CodeLimits;
use crate::sessions::SessionStore;
use crate::state::SiteState;
use crate::tabs::TabLimits;
use crate::validity::report_expiry;
use crate::{background, public_invite, routes};

/// The maximum number of open connections. Idle visitors hold none.
pub const CONNECTIONS_MAX: usize = 1_000;

/// The subfolder of the data folder for the certificate and the ACME account.
pub const ACME_DIR: &str = "acme";
/// The default subfolder for the operator's texts and images.
pub const CONTENT_DIR: &str = "site";
/// The subfolder for temporary files.
pub const UPLOADS_DIR: &str = "uploads";

/// Concurrent generated downloads, counted separately for scientists and for other visitors.
const DOWNLOADS_MAX: usize = 4;
const UPLOADS_MAX: usize = 2;

/// A site that has bound its port but does not serve yet.
#[derive(Debug)]
pub struct Site {
    listener: TcpListener,
    certificate: Option<Certificate>,
    acme: Option<Acme>,
    config: SiteConfig,
    address: String,
    content: Content,
    languages: Languages,
    scratch: PathBuf,
}

/// Why the site cannot start.
#[derive(Debug, thiserror::Error)]
pub enum SiteError {
    /// The site would serve plain HTTP on an address other than loopback.
    #[error(
        "the site cannot listen on {0} without TLS: set `acme`, or `certificate` and `key`, in \
         `[site]`; or listen on 127.0.0.1 behind a reverse proxy that handles TLS"
    )]
    Plain(SocketAddr),
    /// The certificate cannot be loaded.
    #[error("cannot load the site's certificate: {0}")]
    Certificate(#[from] CertificateError),
    /// A folder cannot be created.
    #[error("cannot create {}: {}", .0.display(), advice::file(.1))]
    Folder(PathBuf, io::Error),
    /// A `words.LANG.toml` file cannot be read.
    #[error("{0}")]
    Words(String),
}

impl Site {
    /// Loads the certificate and the translations, and creates the site's folders.
    pub fn open(
        config: &SiteConfig,
        data_dir: &Path,
        listener: TcpListener,
        invite: &Invite,
    ) -> Result<Self, SiteError> {
        let create = |path: PathBuf| match disk::private_folder(&path) {
            Err(error) if !path.is_dir() => Err(SiteError::Folder(path, error)),
            _ => Ok(path),
        };
        let bound = listener.local_addr().unwrap_or(config.listen);
        let acme = match config.acme {
            Some(_) => Some(Acme::new(config, create(data_dir.join(ACME_DIR))?)?),
            None => None,
        };
        let certificate = match (&config.certificate, &config.key, &acme) {
            (Some(chain), Some(key), _) => {
                let certificate = Certificate::new(chain, key)?;
                certificate.read()?;
                Some(certificate)
            }
            (_, _, Some(acme)) => Some(acme.certificate()),
            _ if !bound.ip().is_loopback() => return Err(SiteError::Plain(bound)),
            _ => None,
        };
        let address = match (&config.address, &certificate, invite.endpoint()) {
            (Some(address), ..) => address.clone(),
            (_, None, _) => format!("http://{bound}"),
            (.., Endpoint::Pinned { address, .. }) if address.socket_addr().is_none() => {
                format!("https://{}:{}", address.host(), bound.port())
            }
            _ => format!("https://{bound}"),
        };
        let config = config.clone();
        let address = address.trim_end_matches(":443").to_owned();
        let folder = create(config.folder.clone().unwrap_or_else(|| data_dir.join(CONTENT_DIR)))?;
        // A crash may have left temporary files.
        drop(fs::remove_dir_all(data_dir.join(UPLOADS_DIR)));
        let languages = Languages::read(&folder).map_err(SiteError::Words)?;
        let content = Content { folder };
        let scratch = create(data_dir.join(UPLOADS_DIR))?;
        Ok(Self { listener, certificate, acme, config, address, content, languages, scratch })
    }

    /// The site's origin, without a trailing slash.
    pub fn address(&self) -> String {
        self.address.clone()
    }

    /// Serves until the future is dropped.
    pub async fn serve(
        self,
        grid: Arc<dyn Grid>,
        info: GridInfo,
        community: Community,
        sessions: SessionStore,
    ) {
        let site = Arc::new(SiteState {
            config: self.config,
            address: self.address,
            content: self.content,
            languages: self.languages,
            scratch: self.scratch,
            code_limits: CodeLimits::new(),
            tabs: TabLimits::new(info.hosts_max),
            version: watch::Sender::new(info.started_at.0),
            grid,
            info,
            community,
            sessions,
            public_downloads: Arc::new(Semaphore::new(DOWNLOADS_MAX)),
            scientist_downloads: Arc::new(Semaphore::new(DOWNLOADS_MAX)),
            uploads: Arc::new(Semaphore::new(UPLOADS_MAX)),
            manifests: Mutex::default(),
        });
        let listener = self.listener;
        let certificate = self.certificate;
        let expiry = certificate.clone().map(|certificate| report_expiry(certificate, &*site.grid));
        let balancers = site.info.balancers.clone();
        let router = routes::router(&site);
        tokio::join!(
            http_server::serve_behind(balancers, listener, router, CONNECTIONS_MAX, certificate),
            background::follow_ledger(&site),
            background::publish_changes(&site),
            public_invite::monitor(&site),
            OptionFuture::from(self.acme.map(|acme| Box::pin(acme.run()))),
            OptionFuture::from(expiry)
        );
    }
}
