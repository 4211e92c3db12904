//! From a configuration to a running coordinator, and back to rest.

mod open;

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use manyhands_net::http_server;
use manyhands_net::link::{self, AddressError, Incoming, NotLoopback, Services};
use manyhands_net::mdns::{Announcement, Role};
use manyhands_os::advice;
use manyhands_proto::DESCRIPTORS;
use manyhands_proto::identity::{KeyFileError, PublicKey};
use manyhands_proto::invite::Invite;
use tokio::net::TcpListener;
use tokio::task::spawn_blocking;
use tonic::service::Routes;

use crate::blobs::BlobError;
use crate::config::Config;
use crate::engine::{EngineThread, OpenEngineError};
use crate::folder::{Folder, FolderError};
use crate::layer::{limit_rate, limit_time, shed_load, trace};
use crate::project::ProjectError;
use crate::rpc::{self, Shared};
use crate::site::{JobReader, Site, SiteError};
use crate::storage::StorageError;
use crate::store::sqlite::{OpenError, TransactionError};
use crate::{allocator, cluster, monitor, outages, repair, scrub, sweeper, ticker, watermark};

/// A coordinator that listens and is ready to serve. Dropped, it lets go of everything.
#[derive(Debug)]
pub struct Coordinator {
    shared: Arc<Shared>,
    backend: Backend,
    incoming: Incoming,
    /// Where a monitoring system asks, if that is wanted.
    monitor: Option<TcpListener>,
    /// The project's pages, if they are wanted.
    site: Option<Site>,
    address: SocketAddr,
    key: PublicKey,
    invite: Invite,
    /// The last to be let go of: while it is held, nobody else opens the data folder.
    folder: Folder,
}

/// What decides the commands.
#[derive(Debug)]
enum Backend {
    Engine(EngineThread),
    Cluster(cluster::Tasks),
}

impl Backend {
    /// Waits for the end. No handle of the engine may be left.
    async fn stop(self) -> Result<(), TransactionError> {
        match self {
            Self::Engine(thread) => spawn_blocking(|| thread.join()).await.unwrap_or(Ok(())),
            Self::Cluster(tasks) => {
                tasks.stop().await;
                Ok(())
            }
        }
    }
}

/// Why a coordinator does not run.
#[derive(Debug, thiserror::Error)]
pub enum RunError {
    /// The data folder is in use, or cannot be used.
    #[error(transparent)]
    Folder(#[from] FolderError),
    /// The identity cannot be read or made.
    #[error(transparent)]
    Key(#[from] KeyFileError),
    /// The coordinator record cannot be used.
    #[error(transparent)]
    Project(#[from] ProjectError),
    /// The database cannot be used.
    #[error(transparent)]
    Database(#[from] OpenError),
    /// PostgreSQL or the bucket cannot be used, or does not fit the data folder.
    #[error(transparent)]
    Storage(StorageError),
    /// The blob store cannot be used.
    #[error(transparent)]
    Blobs(#[from] BlobError),
    /// The engine cannot take up its work.
    #[error(transparent)]
    Desk(#[from] OpenEngineError),
    /// The operating system gives no randomness.
    #[error("the system gives no random bytes: {0}")]
    Entropy(#[from] getrandom::Error),
    /// The address cannot be listened on.
    #[error("cannot listen on {address}: {}", advice::listen(source))]
    Listen {
        /// As configured.
        address: SocketAddr,
        /// What the system said.
        source: io::Error,
    },
    /// Plain text was asked for on an address that others reach.
    #[error(transparent)]
    Plain(#[from] NotLoopback),
    /// The configured public address is none.
    #[error("invalid `public` in the configuration: {0}")]
    Public(#[from] AddressError),
    /// The address for other coordinators is none.
    #[error("invalid `advertise` in the configuration: {0}")]
    Advertise(AddressError),
    /// The TLS stack refuses to work.
    #[error("cannot set up TLS: {0}")]
    Tls(String),
    /// The description of the services is damaged.
    #[error("cannot describe the services: {0}")]
    Reflection(#[from] tonic_reflection::server::Error),
    /// The server stopped by itself.
    #[error("the server stopped: {0}")]
    Serve(#[from] tonic::transport::Error),
    /// Nothing is decided any more.
    #[error("the engine stopped by itself; the log says why: start the coordinator again")]
    Engine,
    /// There is no site.
    #[error(transparent)]
    Site(#[from] SiteError),
    /// The database could not be closed in order. Everything acknowledged is safe.
    #[error("the database was not closed in order: {0}")]
    Close(#[from] TransactionError),
}

impl From<StorageError> for RunError {
    fn from(error: StorageError) -> Self {
        match error {
            StorageError::Folder(error) => Self::Folder(error),
            StorageError::Key(error) => Self::Key(error),
            other => Self::Storage(other),
        }
    }
}

/// Runs a coordinator until `shutdown`, then brings it to rest: no new connections, workers are
/// told to drain, calls in flight may end within the configured time, the database is closed.
///
/// # Errors
/// When it cannot start, or the database cannot be closed in order.
pub async fn run(config: Config, shutdown: impl Future<Output = ()>) -> Result<(), RunError> {
    Coordinator::start(config).await?.serve(shutdown).await
}

impl Coordinator {
    /// Takes the data folder, opens what is in it and listens. Nothing is served yet.
    ///
    /// # Errors
    /// When any of that fails; nothing was changed then but by completed migrations.
    pub async fn start(config: Config) -> Result<Self, RunError> {
        allocator::change_over();
        open::open(config).await
    }

    /// Where a monitoring system asks, if that is wanted.
    #[must_use]
    pub fn monitor(&self) -> Option<SocketAddr> {
        self.monitor.as_ref().and_then(|listener| listener.local_addr().ok())
    }

    /// Where a browser finds the project's pages, if they are wanted.
    #[must_use]
    pub fn site(&self) -> Option<String> {
        self.site.as_ref().map(|site| site.address() + "/")
    }

    /// Lets scientists submit job files on the site.
    #[must_use]
    pub fn with_job_reader(mut self, reader: JobReader) -> Self {
        self.site.iter_mut().for_each(|site| site.read_jobs_with(reader));
        self
    }

    /// The address that it listens on.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// Its identity.
    #[must_use]
    pub fn key(&self) -> PublicKey {
        self.key
    }

    /// What programs on this machine dial; it has no token.
    #[must_use]
    pub fn invite(&self) -> &Invite {
        &self.invite
    }

    /// Serves until `shutdown`, then comes to rest as described at [`run`].
    ///
    /// # Errors
    /// When the server fails or the database cannot be closed in order.
    pub async fn serve(self, shutdown: impl Future<Output = ()>) -> Result<(), RunError> {
        let Self { shared, backend, incoming, monitor, site, address, key, invite: _, folder } =
            self;
        let draining = shared.draining.clone();
        let background = Background::start(&shared, monitor, site);
        tracing::info!(%address, %key, "serving");
        let _announced = announce(&shared.config, address, key);
        let (served, has_failed) = {
            let server = link::serve(incoming, services(&shared)?, None, draining.clone());
            let stopping = async {
                tokio::select! {
                    () = shutdown => false,
                    () = shared.engine.closed() => true,
                }
            };
            tokio::pin!(server, stopping);
            tokio::select! {
                served = &mut server => (served, false),
                has_failed = &mut stopping => {
                    tracing::info!("stopping");
                    draining.cancel();
                    if let Some(origin) = &shared.origin {
                        origin.close();
                    }
                    // What has not ended by then is cut off; nothing of it was acknowledged.
                    let drained = tokio::time::timeout(shared.config.drain, server).await;
                    (drained.unwrap_or(Ok(())), has_failed)
                }
            }
        };
        draining.cancel();
        background.stop().await;
        if let Some(origin) = &shared.origin {
            origin.shut_down().await;
        }
        shared.tasks.close();
        shared.tasks.wait().await;
        // With its last owner gone, the engine decides what is in its mailbox and ends.
        drop(shared);
        let closed = backend.stop().await;
        drop(folder);
        served?;
        closed?;
        if has_failed {
            return Err(RunError::Engine);
        }
        tracing::info!("stopped");
        Ok(())
    }
}

/// Says on the local network who listens here, if that is wanted and of use to anybody.
fn announce(config: &Config, address: SocketAddr, key: PublicKey) -> Option<Announcement> {
    if !config.lan || config.plain || address.ip().is_loopback() {
        return None;
    }
    let announced = Announcement::new(key, Role::Coordinator, address.port());
    announced
        .inspect_err(
            |error| tracing::warn!(%error, "this coordinator cannot be found on the local network"),
        )
        .ok()
}

/// Tasks that serve nobody in particular.
struct Background {
    tasks: tokio::task::JoinSet<()>,
}

impl Background {
    fn start(shared: &Arc<Shared>, monitor: Option<TcpListener>, site: Option<Site>) -> Self {
        let mut tasks = tokio::task::JoinSet::new();
        if let Some(listener) = monitor {
            tasks.spawn(http_server::serve(listener, monitor::router(Arc::clone(shared))));
        }
        if let Some(site) = site {
            tasks.spawn(site.serve(Arc::clone(shared)));
        }
        // In a cluster, the leader's term has the timer.
        if shared.cluster.is_none() {
            tasks.spawn(ticker::run(shared.engine.clone(), Arc::clone(&shared.hub)));
        }
        tasks.spawn(watermark::run(Arc::clone(shared)));
        tasks.spawn(outages::run(Arc::clone(shared)));
        tasks.spawn(rpc::reuse::run(Arc::clone(shared)));
        tasks.spawn(sweeper::run(Arc::clone(shared)));
        tasks.spawn(scrub::run(Arc::clone(shared)));
        tasks.spawn(repair::run(Arc::clone(shared)));
        Self { tasks }
    }

    async fn stop(mut self) {
        self.tasks.shutdown().await;
    }
}

/// The routes, behind everything that a call passes before a service sees it, outermost first.
fn services(shared: &Arc<Shared>) -> Result<Services, RunError> {
    let limits = &shared.config.limits;
    let at_once = usize::try_from(limits.requests_max).unwrap_or(usize::MAX);
    let timed = limit_time(Services::new(routes(shared)?), limits.request_time);
    let rated = limit_rate(timed, limits.requests_per_s, limits.requests_burst);
    Ok(trace(shed_load(rated, at_once), Arc::clone(&shared.metrics)))
}

/// Our services, and those with which programs find out about them.
fn routes(shared: &Arc<Shared>) -> Result<Routes, RunError> {
    let reflection = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(DESCRIPTORS)
        .build_v1()?;
    let (reporter, health) = tonic_health::server::health_reporter();
    // An unnamed service stands for all of them; it is serving from the start, and a stopping
    // coordinator takes no new calls at all.
    drop(reporter);
    Ok(rpc::routes(shared).add_service(health).add_service(reflection).prepare())
}
