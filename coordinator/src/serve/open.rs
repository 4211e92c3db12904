//! Opening a data folder: everything that must be in order before anybody is served.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, ToSocketAddrs as _, UdpSocket};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::time::Duration;

use manyhands_core::account::invite;
use manyhands_core::api::command::{Admit, Command};
use manyhands_core::api::settings::Settings;
use manyhands_core::base::digest::Digest;
use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::engine::Engine;
use manyhands_core::store::Store as _;
use manyhands_net::link::{
    Address, AddressError, Bounds, Endpoint, Incoming, LoopbackAddr, server_config,
};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::invite::Invite;
use tokio::net::TcpListener;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use super::{Backend, Coordinator, RunError};
use crate::blobs::BlobError;
use crate::blobs::owner::Progress;
use crate::clock;
use crate::cluster::{Cluster, Node};
use crate::community::Community;
use crate::config::{Config, Suspension};
use crate::database::Database;
use crate::engine::{EngineError, EngineHandle, OpenEngineError, Reader};
use crate::folder::{COMMUNITY, Folder, FolderError, KEY, had_site};
use crate::hub::Hub;
use crate::metrics::SharedMetrics;
use crate::notices::NoticeFeed;
use crate::origin::Origin;
use crate::peers::{Peers, Start};
use crate::repair::Repairs;
use crate::rpc::{Callers, Shared};
use crate::sessions::SessionStore;
use crate::site::Site;
use crate::storage::{Storage, StorageError};
use crate::store::sqlite::SqliteStore;
use crate::store::sqlite::postgres::DatabaseUrl;
use crate::watermark::Watermark;
use crate::{open_files, project, scrub, starts};

/// A lease lasts for so many heartbeats at least: one may be late, and one may be lost.
const HEARTBEATS: u32 = 3;

pub(super) async fn open(config: Config) -> Result<Coordinator, RunError> {
    let folder = Folder::take(&config.data_dir)?;
    let Storage { identity, database, blobs, secrets } = Storage::open(&config, &folder)?;
    let (key, started_at) = (identity.public_key(), clock::now());
    let record =
        project::take_up(config.record.as_deref(), &folder.coordinators(), key, started_at)?;
    let start = starts::number(&folder.starts(), started_at)
        .map_err(|source| FolderError::Unusable { path: folder.starts(), source })?;
    let store = database.url().is_none().then(|| open_store(&config, &folder)).transpose()?;
    match blobs.check_owner(&database, Progress::Compare) {
        // A copy runs, and only reads.
        Ok(()) | Err(BlobError::NotOwner(_)) => {}
        Err(error) => return Err(StorageError::from(error).into()),
    }

    let (incoming, address) = listen(&config, &identity).await?;
    let monitor = match config.monitor {
        Some(address) => Some(bind(address).await?),
        None => None,
    };
    let invite = invite(&config, address, key)?;
    let hosts_max = usize::try_from(config.limits.hosts_max).unwrap_or(usize::MAX);
    let local = Local::new(hosts_max);
    let (engine, reader, callers, cluster, backend) = match (store, database.url()) {
        (Some(store), _) => local.start_engine(&config, store, (&database, key))?,
        (None, url) => {
            local.join_cluster(&config, url.ok_or(RunError::Engine)?, &identity, address)?
        }
    };
    let (community, site) = site(&config, &database, &engine, &invite).await?;
    admit_operator(&engine, &reader, key).await;

    let public = public_address(&config, &invite);
    let peers =
        Peers::new(&identity, public, record, hosts_max, Start { at: started_at, number: start });
    let percent = config.peers.budget_percent;
    let has_swarm = config.peers.share && !config.plain;
    let origin = has_swarm.then(|| Origin::new(&identity, peers.known(), blobs.clone(), percent));
    let Local { hub, metrics, is_paused, draining } = local;
    let shared = Arc::new(Shared {
        sessions: SessionStore::new(site.as_ref().map(Site::address), database.url()),
        uploads: crate::rpc::UploadBudgets::new(config.uploads.daily),
        config,
        identity,
        engine,
        database,
        cluster,
        reader,
        hub,
        metrics,
        blobs,
        secrets,
        repairs: Repairs::default(),
        callers,
        peers,
        origin,
        community,
        notices: NoticeFeed::default(),
        reuse_started: tokio::sync::Notify::new(),
        is_paused,
        started_at,
        draining,
        tasks: TaskTracker::new(),
    });
    leave_address(&folder, &invite);
    Ok(Coordinator { shared, backend, incoming, monitor, site, address, key, invite, folder })
}

fn open_store(config: &Config, folder: &Folder) -> Result<SqliteStore, RunError> {
    let mut store = SqliteStore::open(&folder.database())?;
    if let Some(loss) = Watermark::read(&config.data_dir).check(&store) {
        return Err(FolderError::Behind { path: folder.database(), loss }.into());
    }
    warn_of_losses(&config.data_dir, &store);
    store.checkpoint_in_background().map_err(OpenEngineError::Log)?;
    Ok(store)
}

/// What the services share with the engine or the cluster.
struct Local {
    hub: Arc<Hub>,
    metrics: SharedMetrics,
    is_paused: Arc<AtomicBool>,
    draining: CancellationToken,
}

type Started = (EngineHandle, Reader, Arc<Callers>, Option<Cluster>, Backend);

impl Local {
    fn new(hosts_max: usize) -> Self {
        let (metrics, is_paused, draining) = Default::default();
        Self { hub: Hub::new(hosts_max), metrics, is_paused, draining }
    }

    fn start_engine(
        &self,
        config: &Config,
        store: SqliteStore,
        (database, key): (&Database, PublicKey),
    ) -> Result<Started, RunError> {
        let engine = Engine::new(settings(config), clock::entropy_seed()?);
        let (engine, thread) =
            EngineHandle::open(engine, store, &self.hub, Arc::clone(&self.metrics))?;
        let reader = engine.reader(database.reader()?).map_err(OpenEngineError::Thread)?;
        let callers = Arc::new(Callers::new(key, reader.clone()));
        Ok((engine, reader, callers, None, Backend::Engine(thread)))
    }

    fn join_cluster(
        &self,
        config: &Config,
        url: &DatabaseUrl,
        identity: &Identity,
        bound: SocketAddr,
    ) -> Result<Started, RunError> {
        let reader = Reader::shared(url).map_err(OpenEngineError::Thread)?;
        let callers = Arc::new(Callers::new(identity.public_key(), reader.clone()));
        let (cluster, engine, tasks) = Cluster::join(Node {
            database: url.clone(),
            address: advertised(config, url, bound)?.to_string(),
            is_plain: config.plain,
            identity: identity.clone(),
            settings: settings(config),
            hub: Arc::clone(&self.hub),
            reader: reader.clone(),
            callers: Arc::clone(&callers),
            metrics: Arc::clone(&self.metrics),
            is_paused: Arc::clone(&self.is_paused),
            draining: self.draining.clone(),
            drain: config.drain,
        });
        Ok((engine, reader, callers, Some(cluster), Backend::Cluster(tasks)))
    }
}

/// Where other coordinators reach this one. Without a setting, and if it listens everywhere, that
/// is the interface through which it reaches the database.
fn advertised(config: &Config, url: &DatabaseUrl, bound: SocketAddr) -> Result<Address, RunError> {
    if let Some(host) = &config.advertise {
        return with_port(host, bound).map_err(RunError::Advertise);
    }
    let towards_database = || {
        let server =
            url.server()?.to_socket_addrs().ok()?.find(|it| it.is_ipv4() || bound.is_ipv6())?;
        let any: IpAddr = if server.is_ipv4() {
            Ipv4Addr::UNSPECIFIED.into()
        } else {
            Ipv6Addr::UNSPECIFIED.into()
        };
        // Connecting a UDP socket only chooses a route.
        let socket = UdpSocket::bind((any, 0)).ok()?;
        socket.connect(server).ok()?;
        Some(SocketAddr::new(socket.local_addr().ok()?.ip(), bound.port()))
    };
    let found = bound.ip().is_unspecified().then(towards_database).flatten();
    Ok(found.unwrap_or_else(|| reachable(bound)).into())
}

fn with_port(host: &str, bound: SocketAddr) -> Result<Address, AddressError> {
    if let Ok(ip) = host.parse::<IpAddr>() {
        return Ok(SocketAddr::new(ip, bound.port()).into());
    }
    host.parse().or_else(|_no_port| format!("{host}:{}", bound.port()).parse())
}

/// Each of these may be intended, so the coordinator starts.
fn warn_of_losses(data: &Path, store: &SqliteStore) {
    if let Err(error) = scrub::check_key(data, store) {
        tracing::warn!("{KEY}: {error}");
    }
    if had_site(data) && !data.join(COMMUNITY).metadata().is_ok_and(|file| file.len() > 0) {
        tracing::warn!("{COMMUNITY} is missing or empty: volunteers' names and teams are lost");
    }
}

/// The site, if one is wanted. What people have said on an earlier one is opened even if not: they may ask to be forgotten.
async fn site(
    config: &Config,
    database: &Database,
    engine: &EngineHandle,
    invite: &Invite,
) -> Result<(Option<Community>, Option<Site>), RunError> {
    let path = config.data_dir.join(COMMUNITY);
    let community =
        || database.url().map_or_else(|| Community::open(&path), |it| Ok(Community::shared(it)));
    let Some(site) = &config.site else {
        return Ok((
            (path.exists() || database.url().is_some()).then(community).transpose()?,
            None,
        ));
    };
    // Its own, so that no worker waits behind visitors.
    let reader = engine.reader(database.reader()?).map_err(OpenEngineError::Thread)?;
    let site = Site::open(site, &config.data_dir, bind(site.listen).await?, invite, reader)?;
    Ok((Some(community()?), Some(site)))
}

/// What the engine is told of the configuration.
fn settings(config: &Config) -> Settings {
    let Suspension { answers, rest, rest_max } = config.suspension;
    let span = |time: Duration| Span(u64::try_from(time.as_millis()).unwrap_or(u64::MAX));
    Settings {
        open_enrolment: config.open_enrolment,
        invalid_max: answers,
        rest_base: span(rest),
        rest_max: span(rest_max),
        lease_min: span(config.heartbeat.saturating_mul(HEARTBEATS)),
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
    Ok((incoming.behind(config.balancers()), address))
}

/// What programs on this machine dial, or whoever `public` is written for.
fn invite(config: &Config, bound: SocketAddr, key: PublicKey) -> Result<Invite, RunError> {
    let near = reachable(bound);
    if config.plain {
        return Ok(Invite::plain(LoopbackAddr::try_from(near)?));
    }
    let address: Address = match &config.public {
        None => near.to_string().parse()?,
        Some(host) => with_port(host, bound)?,
    };
    Ok(Invite::new(address, key, None))
}

/// Where others find this coordinator, if it knows: not if it listens everywhere and was not told.
/// One of a cluster must be told, or it would draw all hosts to itself.
fn public_address(config: &Config, invite: &Invite) -> Option<Address> {
    let is_known = config.public.is_some()
        || (!config.listen.ip().is_unspecified() && config.database.is_none());
    match invite.endpoint() {
        Endpoint::Pinned { address, .. } if is_known => Some(address.clone()),
        _ => None,
    }
}

/// "Every address" is none that can be dialled: this machine's own stands for it.
fn reachable(bound: SocketAddr) -> SocketAddr {
    let ip = match bound.ip() {
        IpAddr::V4(ip) if ip.is_unspecified() => Ipv4Addr::LOCALHOST.into(),
        IpAddr::V6(ip) if ip.is_unspecified() => Ipv6Addr::LOCALHOST.into(),
        ip => ip,
    };
    SocketAddr::new(ip, bound.port())
}

fn leave_address(folder: &Folder, invite: &Invite) {
    let left: io::Result<()> = folder.leave_address(&invite.to_string());
    if let Err(error) = left {
        tracing::warn!(%error, "programs on this machine will not find this coordinator");
    }
}

/// Lets the operator submit jobs with the coordinator's own key, without an invite.
async fn admit_operator(engine: &EngineHandle, reader: &Reader, operator: PublicKey) {
    if let Err(error) = try_admit(engine, reader, Key(*operator.as_bytes())).await {
        tracing::warn!(%error, "the coordinator's own key cannot submit jobs for now");
    }
}

async fn try_admit(engine: &EngineHandle, reader: &Reader, key: Key) -> Result<(), EngineError> {
    if reader.read(move |store| store.account(&key)).await?.is_some() {
        return Ok(());
    }
    // The secret is used here and now, and is known to nobody else.
    let token = Digest::of(&[b"the operator's own invite", key.as_bytes().as_slice()].concat());
    let (role, expires_at) = (invite::Role::Scientist, Timestamp(u64::MAX));
    engine.ask(Command::Invite(invite::Invite { token, role, uses_left: 1, expires_at })).await?;
    let name = "operator".to_owned();
    engine.ask(Command::Admit(Admit { key, name, token })).await.map(drop)
}
