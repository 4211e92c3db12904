//! The beginning of a worker's stream: who it is, and what both sides think that it holds.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::command::{Command, Enrol, Outcome, Renewal, ReplicaReport, Report};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::{HostId, ReplicaId};
use manyhands_core::base::key::Key;
use manyhands_core::base::limits::LEASES_PER_HOST_MAX;
use manyhands_core::base::time::Span;
use manyhands_core::host::Host;
use manyhands_core::store::Store as _;
use manyhands_core::worker::retry::return_within;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use tonic::Status;

use super::claims;
use super::session::{Caller, Session};
use crate::hub::HostConnection;
use crate::rpc::{Shared, engine_key, status};

/// How long another process of the same host may take to show that it is alive.
const SIGN_OF_LIFE: Duration = Duration::from_secs(5);

/// How long an older stream of the same host may take to let go.
const LET_GO: Duration = Duration::from_secs(5);

/// By what factor the connected hosts are expected to grow, at most.
const GROWTH_MAX: u64 = 10;

/// Registers an enrolled host with the hub, and tells the engine what it offers now. The row that is
/// returned holds every lease that an older stream ever got.
pub(super) async fn register(
    shared: &Shared,
    Caller { key, block, is_browser }: Caller,
    capabilities: Option<v1::Capabilities>,
    process: Vec<u8>,
) -> Result<(Host, HostConnection), Status> {
    let key = engine_key(key);
    let host = stored(shared, key).await?;
    if host.capabilities.is_browser() && !is_browser {
        return Err(Status::permission_denied("this is the key of a browser tab"));
    }
    if let Some(sign) = shared.hub.rival(host.id, &process)
        && let Ok(Ok(())) = tokio::time::timeout(SIGN_OF_LIFE, sign).await
    {
        tracing::info!(host = %host.id, "another machine has this host's key, and needs its own");
        return Err(Status::already_exists(
            "another machine is here with the same key: this folder was copied, and needs a key of its own",
        ));
    }
    let connected = shared.hub.connect(host.id, process);
    let mut connection = connected.map_err(|full| Status::resource_exhausted(full.to_string()))?;
    if let Some(predecessor) = connection.predecessor.take() {
        let let_go = tokio::time::timeout(LET_GO, predecessor.cancelled()).await;
        let_go.map_err(|_late| Status::aborted("an older stream is still ending: try again"))?;
    }
    let capabilities =
        super::offered(capabilities)?.unwrap_or_else(|| Arc::unwrap_or_clone(host.capabilities));
    // This command is decided after all that the older stream may have handed in.
    let enrol =
        Enrol { key, nickname: host.nickname, block, capabilities, token: None, copied_from: None };
    match shared.execute(Command::Enrol(enrol)).await? {
        Reply::Enrolled { .. } => Ok((stored(shared, key).await?, connection)),
        _ => Err(status::confused()),
    }
}

async fn stored(shared: &Shared, key: Key) -> Result<Host, Status> {
    let host = shared.reader.read(move |store| store.host_by_key(&key)).await;
    host.map_err(status::engine)?
        .ok_or_else(|| Status::failed_precondition("this key is not enrolled: enrol first"))
}

/// Welcomes the worker, takes up what it chose itself and what it holds, and gives away what it does not.
pub(super) async fn welcome(
    session: &mut Session,
    host: &Host,
    held: Vec<v1::ReplicaId>,
    claims: Vec<v1::Claim>,
) -> Result<(), Status> {
    if held.len() > LEASES_PER_HOST_MAX {
        let many = format!("held: has {} items, at most {LEASES_PER_HOST_MAX}", held.len());
        return Err(Status::invalid_argument(many));
    }
    let held: Result<BTreeSet<_>, _> = held.into_iter().map(ReplicaId::try_from).collect();
    let mut held = held.map_err(status::wire)?;
    let limits = &session.shared.config.limits;
    let heartbeat = session.shared.config.heartbeat.as_millis();
    let heartbeat = Span(u64::try_from(heartbeat).unwrap_or(u64::MAX));
    // More may connect before this coordinator goes away, but most stored hosts may have left.
    let expected = session.shared.hub.connected() as u64 * GROWTH_MAX;
    let last =
        session.shared.reader.read(|store| store.last_ids()).await.map_err(status::engine)?;
    let welcome = v1::Welcome {
        host: host.id.0,
        heartbeat_ms: heartbeat.0,
        inline_bytes_max: limits.inline_bytes_max,
        batch_max: limits.batch_max,
        return_ms: return_within(last.host.min(expected), heartbeat).0,
        has_swarm: session.shared.origin.is_some(),
        coordinators: session.shared.coordinators().map(Into::into),
        takes_back: true,
    };
    session.send(Out::Welcome(welcome)).await?;
    claims::greet(session, claims, &mut held).await?;
    reconcile(session, host, &held).await
}

/// Whether the host was called for a question of a dispute while it was away: it may have no wish, and is
/// distrusted if it does not come.
pub(super) async fn is_called(shared: &Shared, host: HostId) -> Result<bool, Status> {
    let calling = shared.reader.read(move |store| store.disputes_calling(host, 1)).await;
    calling.map(|units| !units.is_empty()).map_err(status::engine)
}

async fn reconcile(
    session: &mut Session,
    host: &Host,
    held: &BTreeSet<ReplicaId>,
) -> Result<(), Status> {
    session.sent.add(held.iter().copied());
    let forgotten = host.leases.iter().filter(|lease| !held.contains(&lease.replica));
    let given_back: Vec<_> =
        forgotten.map(|lease| ReplicaReport::unsigned(lease.replica, Outcome::Returned)).collect();
    if !given_back.is_empty() {
        let report = Report { host: host.id, reports: given_back };
        session.shared.engine.ask(Command::Report(report)).await.map_err(status::engine)?;
    }
    // Renewing answers for each whether it is still this host's to compute.
    let progress = |replica| host.lease(replica).map_or(0, |lease| lease.progress_ppm);
    let renewals = held.iter().map(|replica| Renewal {
        replica: *replica,
        progress_ppm: progress(*replica),
        checkpoint: None,
    });
    session.renew(renewals.collect()).await
}
