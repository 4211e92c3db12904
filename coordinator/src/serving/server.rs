//! Runs a started coordinator, and shuts it down gracefully.

use std::net::SocketAddr;
use std::sync::Arc;

use futures_util::future::BoxFuture;
use manyhands_net::link::{Incoming, Services};
use manyhands_net::mdns::{Announcement, Role};
use manyhands_net::{http_server, link};
use manyhands_proto::DESCRIPTORS;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::invite::Invite;
use manyhands_store::TransactionError;
use tokio::net::TcpListener;
use tokio::task::{JoinSet, spawn_blocking};
use tonic::service::Routes;

use super::error::RunError;
use super::middleware::{authorise, limit_rate, limit_time, shed_load, trace_calls};
use super::site::{JobReader, SiteServer};
use super::{monitor, rpc};
use crate::cluster;
use crate::config::Config;
use crate::engine::{EngineThread, timer};
use crate::maintenance::{health, repair, scrub, sweeper};
use crate::shared::Shared;
use crate::storage::folder::DataFolder;

/// A coordinator that has bound its ports and is ready to serve. Dropping it releases them, and the
/// data folder.
#[derive(Debug)]
pub struct Coordinator {
    pub(crate) shared: Arc<Shared>,
    pub(super) backend: Backend,
    pub(super) incoming: Incoming,
    pub(super) monitor: Option<TcpListener>,
    pub(super) site: Option<Box<SiteServer>>,
    pub(super) address: SocketAddr,
    pub(super) key: PublicKey,
    pub(super) invite: Invite,
    /// Dropped last, since its lock keeps other coordinators out of the data folder.
    pub(super) folder: DataFolder,
}

/// What executes the commands.
#[derive(Debug)]
pub(super) enum Backend {
    Engine(EngineThread),
    Cluster(cluster::Tasks),
}

impl Backend {
    /// Waits for the backend to stop. All engine handles must have been dropped.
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

impl Coordinator {
    /// The address of the monitoring endpoints, if they are enabled.
    #[must_use]
    pub fn monitor(&self) -> Option<SocketAddr> {
        self.monitor.as_ref().and_then(|listener| listener.local_addr().ok())
    }

    /// The website's URL, if it is enabled.
    #[must_use]
    pub fn site(&self) -> Option<String> {
        self.site.as_ref().map(|site| site.site.address() + "/")
    }

    /// Lets scientists submit job files on the site.
    #[must_use]
    pub fn with_job_reader(mut self, reader: JobReader) -> Self {
        self.site.iter_mut().for_each(|site| site.job_reader = Some(reader));
        self
    }

    /// The address of the gRPC listener.
    #[must_use]
    pub fn address(&self) -> SocketAddr {
        self.address
    }

    /// The coordinator's public key.
    #[must_use]
    pub fn key(&self) -> PublicKey {
        self.key
    }

    /// The invite that local programs connect with. It has no token.
    #[must_use]
    pub fn invite(&self) -> &Invite {
        &self.invite
    }

    /// Serves until `shutdown` completes, then shuts down as described for [`run`](crate::run).
    ///
    /// # Errors
    /// When the server fails, or the database cannot be closed cleanly.
    pub async fn serve(self, shutdown: impl Future<Output = ()>) -> Result<(), RunError> {
        let Self { shared, backend, incoming, monitor, site, address, key, invite, folder } = self;
        let draining = shared.draining.clone();
        let mut background =
            spawn_background_tasks(&shared, monitor, site.map(|site| site.serve(&shared, invite)));
        tracing::info!(%address, %key, "the coordinator is serving");
        let _announcement = announce(&shared.config, address, key);
        let (server_result, has_failed) = {
            let server = link::serve(incoming, services(&shared)?, None, draining.clone());
            let stopping = async {
                tokio::select! {
                    () = shutdown => false,
                    () = shared.engine.closed() => true,
                }
            };
            tokio::pin!(server, stopping);
            tokio::select! {
                server_result = &mut server => (server_result, false),
                has_failed = &mut stopping => {
                    tracing::info!("the coordinator is stopping");
                    draining.cancel();
                    if let Some(origin) = &shared.origin {
                        origin.close();
                    }
                    // Calls that outlast the drain time are cut off. None of them was acknowledged.
                    let drained = tokio::time::timeout(shared.config.drain, server).await;
                    (drained.unwrap_or(Ok(())), has_failed)
                }
            }
        };
        draining.cancel();
        background.shutdown().await;
        if let Some(origin) = &shared.origin {
            origin.shut_down().await;
        }
        shared.tasks.close();
        shared.tasks.wait().await;
        // Once its last handle is dropped, the engine empties its mailbox and stops.
        drop(shared);
        let close_result = backend.stop().await;
        drop(folder);
        server_result?;
        close_result?;
        if has_failed {
            return Err(RunError::Engine);
        }
        tracing::info!("the coordinator has stopped");
        Ok(())
    }
}

/// Announces the coordinator by mDNS, if that is enabled and other machines can connect.
fn announce(config: &Config, address: SocketAddr, key: PublicKey) -> Option<Announcement> {
    if !config.lan || config.plain || address.ip().is_loopback() {
        return None;
    }
    let result = Announcement::new(key, Role::Coordinator, address.port());
    result.inspect_err(|error| tracing::warn!(%error, "cannot enable local network discovery")).ok()
}

fn spawn_background_tasks(
    shared: &Arc<Shared>,
    monitor: Option<TcpListener>,
    site: Option<BoxFuture<'static, ()>>,
) -> JoinSet<()> {
    let mut tasks = JoinSet::new();
    if let Some(listener) = monitor {
        tasks.spawn(http_server::serve(listener, monitor::router(Arc::clone(shared))));
    }
    if let Some(site) = site {
        tasks.spawn(site);
    }
    // In a cluster, the leader's term runs the timer.
    if shared.cluster.is_none() {
        tasks.spawn(timer::run(shared.engine.clone(), Arc::clone(&shared.hub)));
    }
    tasks.spawn(health::write_watermark(Arc::clone(shared)));
    tasks.spawn(health::watch_blobs(Arc::clone(shared)));
    tasks.spawn(rpc::copy_reused_results(Arc::clone(shared)));
    tasks.spawn(rpc::expand_stages(Arc::clone(shared)));
    tasks.spawn(rpc::complete_account_changes(Arc::clone(shared)));
    tasks.spawn(rpc::send_notices(Arc::clone(shared)));
    tasks.spawn(sweeper::run(Arc::clone(shared)));
    tasks.spawn(scrub::run(Arc::clone(shared)));
    tasks.spawn(repair::run(Arc::clone(shared)));
    tasks
}

/// Wraps the routes in the middleware.
fn services(shared: &Arc<Shared>) -> Result<Services, RunError> {
    let limits = &shared.config.limits;
    let concurrency = usize::try_from(limits.requests_max).unwrap_or(usize::MAX);
    let authorised = authorise(Services::new(routes(shared)?), Arc::clone(&shared.callers));
    let timed = limit_time(authorised, limits.request_time);
    let rated = limit_rate(timed, limits.requests_per_s, limits.requests_burst);
    Ok(trace_calls(shed_load(rated, concurrency), Arc::clone(&shared.metrics)))
}

/// The grid's services, and the standard reflection and health services.
fn routes(shared: &Arc<Shared>) -> Result<Routes, RunError> {
    let reflection = tonic_reflection::server::Builder::configure()
        .register_encoded_file_descriptor_set(DESCRIPTORS)
        .build_v1()?;
    let (reporter, health) = tonic_health::server::health_reporter();
    // The unnamed service represents all services. It always reports "serving", since a stopping
    // coordinator accepts no new calls.
    drop(reporter);
    Ok(rpc::routes(shared).add_service(health).add_service(reflection).prepare())
}
