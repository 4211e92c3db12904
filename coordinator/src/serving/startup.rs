//! Starts a coordinator: opens its storage, starts or joins the engine, and binds its ports.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs as _, UdpSocket};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use futures_util::future::OptionFuture;
use manyhands_core::account::invite;
use manyhands_core::api::command::{Admit, Command};
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::engine::Engine;
use manyhands_core::store::Store as _;
use manyhands_net::link::{
    Address, AddressError, Bounds, Endpoint, Incoming, LoopbackAddr, server_config,
};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::invite::Invite;
use manyhands_release::store::Store as ReleaseStore;
use manyhands_site::{Community, RemoteControl, SessionStore, Site};
use manyhands_store::SqliteStore;
use manyhands_store::postgres::DatabaseUrl;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::error::RunError;
use super::open_files;
use super::server::{Backend, Coordinator};
use super::site::SiteServer;
use crate::auth::Callers;
use crate::cluster::{Cluster, Node};
use crate::config::{Config, Suspension, to_span};
use crate::engine::{EngineError, EngineHandle, Hub, OpenEngineError, Reader};
use crate::maintenance::scrub;
use crate::metrics::SharedMetrics;
use crate::shared::{
    LeasedBlobs, NoticeFeed, Origin, Peers, Repairs, Shared, Start, Summaries, UploadBudgets,
    UploadWaits, UptimeTracker,
};
use crate::storage::blobs::{BlobError, Blobs, WatermarkAction};
use crate::storage::database::Database;
use crate::storage::folder::{
    COMMUNITY, COORDINATORS, DATABASE, DataFolder, FolderError, KEY, STARTS, had_site,
};
use crate::storage::watermark::Watermark;
use crate::storage::{Storage, StorageError, project, starts};
use crate::{allocator, clock};

/// The minimum lease length in heartbeats. It allows for one late and one lost heartbeat.
const HEARTBEATS: u32 = 3;

/// Runs a coordinator until `shutdown` completes. It then stops accepting connections, tells
/// workers to drain, gives in-flight calls the configured time to finish, and closes the database.
///
/// # Errors
/// When the coordinator cannot start, or the database cannot be closed cleanly.
pub async fn run(config: Config, shutdown: impl Future<Output = ()>) -> Result<(), RunError> {
    Coordinator::start(config).await?.serve(shutdown).await
}

impl Coordinator {
    /// Locks and opens the data folder, and binds the ports. Nothing is served yet.
    ///
    /// # Errors
    /// When any of these steps fails. Only completed schema migrations persist.
    pub async fn start(config: Config) -> Result<Self, RunError> {
        allocator::switch_to_mimalloc();
        let _notice = config.database.is_some().then(notice_if_slow);
        open(config).await
    }
}

/// A start that takes longer than this is reported.
const SLOW_START: Duration = Duration::from_secs(10);

/// Logs what a start may be waiting for, until the result is dropped.
fn notice_if_slow() -> mpsc::Sender<()> {
    let (sender, receiver) = mpsc::channel();
    let notify = move || {
        let mut wait = SLOW_START;
        while receiver.recv_timeout(wait) == Err(mpsc::RecvTimeoutError::Timeout) {
            tracing::warn!(
                "still starting: waiting for PostgreSQL or the bucket. A migration may be running, \
                 or another session may hold locks on the grid's tables: see `pg_stat_activity`"
            );
            wait *= 2;
        }
    };
    // The start blocks this thread. Without another one, only the notice is lost.
    drop(thread::Builder::new().name("slow-start".to_owned()).spawn(notify));
    sender
}

/// A copy of the database may run, with read-only blobs.
fn check_blob_owner(blobs: &Blobs, database: &Database) -> Result<(), StorageError> {
    match blobs.check_owner(database, WatermarkAction::Compare) {
        Ok(()) | Err(BlobError::NotOwner(_)) => Ok(()),
        Err(error) => Err(error.into()),
    }
}

fn count_start(folder: &DataFolder, at: Timestamp) -> Result<Start, FolderError> {
    let path = folder.path(STARTS);
    let number = starts::number(&path, at);
    Ok(Start { at, number: number.map_err(|source| FolderError::Unusable { path, source })? })
}

async fn open(config: Config) -> Result<Coordinator, RunError> {
    let folder = DataFolder::open(&config.data_dir)?;
    let Storage { identity, database, blobs, secrets } = Storage::open(&config, &folder)?;
    let key = identity.public_key();
    let started_at = clock::now();
    let record_file = folder.path(COORDINATORS);
    let record = project::import_record(config.record.as_deref(), &record_file, key, started_at)?;
    let start = count_start(&folder, started_at)?;
    let store = database.url().is_none().then(|| open_store(&config, &folder)).transpose()?;
    check_blob_owner(&blobs, &database)?;

    let (incoming, address) = listen(&config, &identity).await?;
    let monitor = OptionFuture::from(config.monitor.map(bind)).await.transpose()?;
    let invite = invite(&config, address, key)?;
    let hosts_max = usize::try_from(config.limits.hosts_max).unwrap_or(usize::MAX);
    let local = LocalState::new(hosts_max);
    let (engine, reader, cluster, backend) = match (store, database.url()) {
        (Some(store), _) => local.start_engine(&config, store, &database)?,
        (None, url) => {
            local.join_cluster(&config, url.ok_or(RunError::Engine)?, &identity, address)?
        }
    };
    let (community, site) = open_site(&config, &database, &engine, &invite).await?;
    let sessions = SessionStore::new(site.as_ref().map(|site| site.site.address()), database.url());
    admit_operator(&engine, &reader, key).await;
    let uptime = UptimeTracker::load(&database.reader()?).map_err(StorageError::from)?;

    let public = public_address(&config, &invite);
    let peers = Peers::new(&identity, public, record, hosts_max, start);
    let (percent, has_swarm) = (config.peers.budget_percent, config.peers.share && !config.plain);
    let origin = has_swarm.then(|| Origin::new(&identity, peers.tracker(), blobs.clone(), percent));
    let shared = Arc::new(Shared {
        callers: Callers::new(&config, key, &reader, &local.hub),
        remote: RemoteControl::new(&sessions),
        sessions,
        uploads: UploadBudgets::new(config.uploads.daily),
        upload_waits: UploadWaits::default(),
        releases: Arc::new(ReleaseStore::new(&config.data_dir, config.limits.download_bytes_per_s)),
        uptime,
        refused_blobs: Default::default(),
        sweep_requested: tokio::sync::Notify::new(),
        config,
        identity,
        engine,
        database,
        cluster,
        reader,
        hub: local.hub,
        metrics: local.metrics,
        blobs,
        secrets,
        repairs: Repairs::default(),
        leased_blobs: LeasedBlobs::default(),
        summaries: Summaries::new(),
        peers,
        origin,
        community,
        notices: NoticeFeed::default(),
        reuse_started: tokio::sync::Notify::new(),
        stage_deferred: tokio::sync::Notify::new(),
        is_paused: local.is_paused,
        started_at,
        draining: local.draining,
        tasks: TaskTracker::new(),
    });
    if let Err(error) = folder.write_address(&invite.to_string()) {
        tracing::warn!(%error, "cannot write the address file, which local commands need");
    }
    Ok(Coordinator { shared, backend, incoming, monitor, site, address, key, invite, folder })
}

fn open_store(config: &Config, folder: &DataFolder) -> Result<SqliteStore, RunError> {
    let mut store = SqliteStore::open(&folder.path(DATABASE))?;
    if let Some(loss) = Watermark::read(&config.data_dir).check(&store) {
        return Err(FolderError::Behind { path: folder.path(DATABASE), loss }.into());
    }
    warn_about_losses(&config.data_dir, &store);
    store.checkpoint_in_background().map_err(OpenEngineError::Log)?;
    Ok(store)
}

/// The state that the services share with the engine or the cluster.
struct LocalState {
    hub: Arc<Hub>,
    metrics: SharedMetrics,
    is_paused: Arc<AtomicBool>,
    draining: CancellationToken,
}

type EngineParts = (EngineHandle, Reader, Option<Cluster>, Backend);

impl LocalState {
    fn new(hosts_max: usize) -> Self {
        let (metrics, is_paused, draining) = Default::default();
        Self { hub: Hub::new(hosts_max), metrics, is_paused, draining }
    }

    fn start_engine(
        &self,
        config: &Config,
        store: SqliteStore,
        database: &Database,
    ) -> Result<EngineParts, RunError> {
        let engine = Engine::new(settings(config), clock::entropy_seed()?);
        let (engine, thread) =
            EngineHandle::open(engine, store, &self.hub, Arc::clone(&self.metrics))?;
        let reader = engine.reader(database.reader()?).map_err(OpenEngineError::Thread)?;
        Ok((engine, reader, None, Backend::Engine(thread)))
    }

    fn join_cluster(
        &self,
        config: &Config,
        url: &DatabaseUrl,
        identity: &Identity,
        bound: SocketAddr,
    ) -> Result<EngineParts, RunError> {
        let reader = Reader::postgres(url).map_err(OpenEngineError::Thread)?;
        let (cluster, engine, tasks) = Cluster::join(Node {
            database: url.clone(),
            address: advertised(config, url, bound)?.to_string(),
            is_plaintext: config.plain,
            identity: identity.clone(),
            settings: settings(config),
            hub: Arc::clone(&self.hub),
            reader: reader.clone(),
            metrics: Arc::clone(&self.metrics),
            is_paused: Arc::clone(&self.is_paused),
            draining: self.draining.clone(),
            drain: config.drain,
        });
        Ok((engine, reader, Some(cluster), Backend::Cluster(tasks)))
    }
}

/// The address at which other coordinators reach this one. If it is not configured and the
/// coordinator listens on all interfaces, the interface that leads to the database is used.
fn advertised(config: &Config, url: &DatabaseUrl, bound: SocketAddr) -> Result<Address, RunError> {
    if let Some(host) = &config.advertise {
        return with_port(host, bound).map_err(RunError::Advertise);
    }
    let route_to_database = || {
        let server =
            url.server()?.to_socket_addrs().ok()?.find(|addr| addr.is_ipv4() || bound.is_ipv6())?;
        let v4 = IpAddr::from(Ipv4Addr::UNSPECIFIED);
        let v6 = IpAddr::from(Ipv6Addr::UNSPECIFIED);
        let any = if server.is_ipv4() { v4 } else { v6 };
        // Connecting a UDP socket only chooses a route.
        let socket = UdpSocket::bind((any, 0)).ok()?;
        socket.connect(server).ok()?;
        Some(SocketAddr::new(socket.local_addr().ok()?.ip(), bound.port()))
    };
    let routed = bound.ip().is_unspecified().then(route_to_database).flatten();
    Ok(routed.unwrap_or_else(|| reachable(bound)).into())
}

fn with_port(host: &str, bound: SocketAddr) -> Result<Address, AddressError> {
    if let Ok(ip) = host.parse::<IpAddr>() {
        return Ok(SocketAddr::new(ip, bound.port()).into());
    }
    host.parse().or_else(|_no_port| format!("{host}:{}", bound.port()).parse())
}

/// These losses may be intentional, so they only cause warnings.
fn warn_about_losses(data: &Path, store: &SqliteStore) {
    if let Err(error) = scrub::check_key(data, store) {
        tracing::warn!("{KEY}: {error}");
    }
    if had_site(data) && !data.join(COMMUNITY).metadata().is_ok_and(|file| file.len() > 0) {
        tracing::warn!("{COMMUNITY} is missing or empty: volunteers' names and teams are lost");
    }
}

/// Opens the site if it is enabled. The community database is needed even without it, for jobs'
/// public descriptions and for erasing volunteers' data.
async fn open_site(
    config: &Config,
    database: &Database,
    engine: &EngineHandle,
    invite: &Invite,
) -> Result<(Community, Option<Box<SiteServer>>), RunError> {
    let path = config.data_dir.join(COMMUNITY);
    let url = database.url();
    let community =
        url.map_or_else(|| Community::open(&path), |url| Ok(Community::postgres(url)))?;
    let Some(site) = &config.site else { return Ok((community, None)) };
    let reader = engine.reader(database.reader()?).map_err(OpenEngineError::Thread)?;
    let site = Site::open(site, &config.data_dir, bind(site.listen).await?, invite)?;
    let server = SiteServer { site, reader, job_reader: None };
    Ok((community, Some(Box::new(server))))
}

/// The engine's part of the configuration.
fn settings(config: &Config) -> Settings {
    let Suspension { answers, rest, rest_max } = config.suspension;
    let public_token = config.site.as_ref().and_then(|site| site.invite.as_ref()?.token());
    Settings {
        public_invite: public_token.map(|token| Digest::of(token.as_str().as_bytes())),
        open_enrolment: config.open_enrolment,
        invalid_max: answers,
        optimising_tier: config.optimising_tier,
        rest_base: to_span(rest),
        rest_max: to_span(rest_max),
        lease_min: to_span(config.heartbeat.saturating_mul(HEARTBEATS)),
        ..Settings::default()
    }
}

async fn bind(address: SocketAddr) -> Result<TcpListener, RunError> {
    TcpListener::bind(address).await.map_err(|source| RunError::Listen { address, source })
}

async fn listen(config: &Config, identity: &Identity) -> Result<(Incoming, SocketAddr), RunError> {
    let failed = |source| RunError::Listen { address: config.listen, source };
    let listener = bind(config.listen).await?;
    let address = listener.local_addr().map_err(failed)?;
    let connections_max = open_files::connections_max(config);
    let bounds = Bounds { connections_max, ..Bounds::default() };
    let incoming = if config.plain {
        Incoming::plain(listener, bounds).map_err(failed)?
    } else {
        let tls = server_config(identity).map_err(|error| RunError::Tls(error.to_string()))?;
        Incoming::tls(listener, tls, bounds)
    };
    Ok((incoming.behind(config.balancers()), address)) // balancers send PROXY headers
}

/// Builds the tokenless invite, with the `public` address if that is set and a local one otherwise.
fn invite(config: &Config, bound: SocketAddr, key: PublicKey) -> Result<Invite, RunError> {
    let local = reachable(bound);
    if config.plain {
        return Ok(Invite::plain(LoopbackAddr::try_from(local)?));
    }
    let address: Address = match &config.public {
        None => local.to_string().parse()?,
        Some(host) => with_port(host, bound)?,
    };
    Ok(Invite::new(address, key, None))
}

/// The coordinator's public address, if it is known. A wildcard listener needs the `public`
/// setting. A cluster member also needs it, or all hosts would connect to that one member.
fn public_address(config: &Config, invite: &Invite) -> Option<Address> {
    let is_known = config.public.is_some()
        || (!config.listen.ip().is_unspecified() && config.database.is_none());
    match invite.endpoint() {
        Endpoint::Pinned { address, .. } if is_known => Some(address.clone()),
        _ => None,
    }
}

/// Replaces a wildcard address, which cannot be dialled, with loopback.
fn reachable(bound: SocketAddr) -> SocketAddr {
    let ip = match bound.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    SocketAddr::new(ip, bound.port())
}

/// Lets the operator submit jobs with the coordinator's own key, without an invite.
async fn admit_operator(engine: &EngineHandle, reader: &Reader, operator: PublicKey) {
    if let Err(error) = try_admit(engine, reader, Key(*operator.as_bytes())).await {
        tracing::warn!(%error, "cannot register the coordinator's key for submitting jobs");
    }
}

async fn try_admit(engine: &EngineHandle, reader: &Reader, key: Key) -> Result<(), EngineError> {
    if reader.read(move |store| store.account(&key)).await?.is_some() {
        return Ok(());
    }
    // The invite is used up immediately, so its token need not be random.
    let token = Digest::of(&[b"the operator's own invite", key.as_bytes().as_slice()].concat());
    let (role, expires_at) = (invite::Role::Scientist, Timestamp(u64::MAX));
    let invite = invite::Invite { token, role, group: None, uses_left: 1, expires_at };
    engine.call(Command::Invite(invite)).await?;
    let name = "operator".to_owned();
    engine.call(Command::Admit(Admit { key, name, token })).await.map(drop)
}
