//! From the settings of a site to one that serves.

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

use super::acme::Acme;
use super::ground::{Ground, JobReader, Setup};
use super::language::Languages;
use super::texts::Texts;
use super::validity::report_expiry;
use super::{follow, routes};
use crate::config::SiteConfig;
use crate::engine::Reader;
use crate::folder::{ACME, SITE, UPLOADS};
use crate::rpc::Shared;

/// Visitors who are served at a time. One who reads has no connection.
pub(crate) const CONNECTIONS_MAX: usize = 1_000;

/// A site that listens.
#[derive(Debug)]
pub(crate) struct Site {
    listener: TcpListener,
    certificate: Option<Certificate>,
    acme: Option<Acme>,
    setup: Box<Setup>,
}

/// Why there is no site.
#[derive(Debug, thiserror::Error)]
pub enum SiteError {
    /// Others would read along.
    #[error(
        "the site is on {0}, where others can read along: name `acme`, or `certificate` and `key`, in `[site]`; or listen on \
         127.0.0.1 and let a web server with a certificate pass requests on"
    )]
    Plain(SocketAddr),
    /// The certificate cannot be used.
    #[error("the site's certificate: {0}")]
    Certificate(#[from] CertificateError),
    /// One of its folders cannot be made.
    #[error("{}: {}", .0.display(), advice::file(.1))]
    Folder(PathBuf, io::Error),
    /// A file with the operator's wording cannot be read.
    #[error("{0}")]
    Words(String),
}

impl Site {
    /// Takes what it needs; nothing is served yet. Programs reach the coordinator by `dial`.
    pub(crate) fn open(
        config: &SiteConfig,
        data: &Path,
        listener: TcpListener,
        dial: &Invite,
        reader: Reader,
    ) -> Result<Self, SiteError> {
        let made = |path: PathBuf| match disk::private_folder(&path) {
            Err(error) if !path.is_dir() => Err(SiteError::Folder(path, error)),
            _ => Ok(path),
        };
        let bound = listener.local_addr().unwrap_or(config.listen);
        let acme = match config.acme {
            Some(_) => Some(Acme::new(config, made(data.join(ACME))?)?),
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
        let address =
            config.address.clone().unwrap_or_else(|| match (&certificate, dial.endpoint()) {
                (None, _) => format!("http://{bound}"),
                (Some(_), Endpoint::Pinned { address, .. }) if address.socket_addr().is_none() => {
                    format!("https://{}:{}", address.host(), bound.port())
                }
                (Some(_), _) => format!("https://{bound}"),
            });
        let folder = made(config.folder.clone().unwrap_or_else(|| data.join(SITE)))?;
        // What a crash has left there.
        drop(fs::remove_dir_all(data.join(UPLOADS)));
        let setup = Setup {
            config: config.clone(),
            address: address.trim_end_matches(":443").to_owned(),
            dial: dial.clone(),
            languages: Languages::read(&folder).map_err(SiteError::Words)?,
            texts: Texts::new(folder),
            scratch: made(data.join(UPLOADS))?,
            reader,
            job_reader: None,
        };
        Ok(Self { listener, certificate, acme, setup: Box::new(setup) })
    }

    /// Where a browser finds it.
    pub(crate) fn address(&self) -> String {
        self.setup.address.clone()
    }

    pub(crate) fn read_jobs_with(&mut self, reader: JobReader) {
        self.setup.job_reader = Some(reader);
    }

    /// Serves until it is dropped.
    pub(crate) async fn serve(self, shared: Arc<Shared>) {
        let Self { listener, certificate, acme, setup } = self;
        let Some(community) = shared.community.clone() else { return };
        let ground = Arc::new(Ground::new(*setup, shared, community));
        let expiry = certificate.clone().map(|it| report_expiry(it, &ground.shared.metrics));
        let (balancers, router) = (ground.shared.config.balancers(), routes::router(&ground));
        let serving =
            http_server::serve_behind(balancers, listener, router, CONNECTIONS_MAX, certificate);
        let renewing = OptionFuture::from(acme.map(|acme| Box::pin(acme.keep_renewed())));
        tokio::join!(
            serving,
            follow::ledger(&ground),
            follow::changes(&ground),
            renewing,
            OptionFuture::from(expiry)
        );
    }
}
