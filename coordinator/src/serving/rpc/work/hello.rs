//! The handshake of a worker's stream: registers the host, and reconciles its leases.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::api::command::{Command, Enrol, Outcome, Renewal, ReplicaReport, Report};
use manyhands_core::api::reply::Reply;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::key::Key;
use manyhands_core::base::limits::LEASES_PER_HOST_MAX;
use manyhands_core::host::Host;
use manyhands_core::internal::access::Denial;
use manyhands_core::job::requirement::Capabilities;
use manyhands_core::store::Store as _;
use manyhands_core::worker::retry::return_within;
use manyhands_proto::v1;
use manyhands_proto::v1::coordinator_message::Message as Out;
use tonic::Status;

use super::claims;
use super::session::{Caller, Session};
use crate::auth::engine_key;
use crate::config::to_span;
use crate::engine::HostConnection;
use crate::serving::rpc::types::check_length;
use crate::shared::{Shared, status, unexpected_reply};

/// How long an existing connection with the same key has to answer a probe.
const PROBE_TIMEOUT: Duration = Duration::from_secs(5);

/// How long a superseded stream may take to end.
const HANDOVER_TIMEOUT: Duration = Duration::from_secs(5);

/// The assumed maximum growth factor of the number of connected hosts.
const GROWTH_MAX: u64 = 10;

/// Registers an enrolled host with the hub, and updates its capabilities. The returned row includes
/// every lease that an older stream was granted.
pub(super) async fn register(
    shared: &Shared,
    &Caller { key, block, .. }: &Caller,
    capabilities: Option<v1::Capabilities>,
    process: Vec<u8>,
) -> Result<(Host, HostConnection), Status> {
    let key = engine_key(key);
    let host = read_host(shared, key).await?;
    if let Some(response) = shared.hub.probe_other(host.id, &process)
        && let Ok(Ok(())) = tokio::time::timeout(PROBE_TIMEOUT, response).await
    {
        tracing::info!(host = %host.id, "refused a second machine using this host's key");
        return Err(Status::already_exists(
            "another machine is connected with the same key: this data folder was copied, so \
             this worker needs a new key",
        ));
    }
    let result = shared.hub.connect(host.id, process);
    let mut connection = result.map_err(|full| Status::resource_exhausted(full.to_string()))?;
    if let Some(predecessor) = connection.predecessor.take() {
        let result = tokio::time::timeout(HANDOVER_TIMEOUT, predecessor.cancelled()).await;
        result.map_err(|_elapsed| {
            Status::aborted("this host's old connection is still open: try again")
        })?;
    }
    let capabilities = decode_capabilities(capabilities)?
        .unwrap_or_else(|| Arc::unwrap_or_clone(host.capabilities));
    // The engine runs this after every command of the older stream.
    let enrol =
        Enrol { key, nickname: host.nickname, block, capabilities, token: None, copied_from: None };
    match shared.execute(Command::Enrol(enrol)).await? {
        Reply::Enrolled { .. } => Ok((read_host(shared, key).await?, connection)),
        _ => Err(unexpected_reply()),
    }
}

pub(super) fn decode_capabilities(
    wire: Option<v1::Capabilities>,
) -> Result<Option<Capabilities>, Status> {
    let capabilities = wire.map(Capabilities::try_from).transpose();
    capabilities.map_err(|error| Status::invalid_argument(format!("capabilities.{error}")))
}

async fn read_host(shared: &Shared, key: Key) -> Result<Host, Status> {
    let host = shared.read(move |store| store.host_by_key(&key)).await?;
    host.ok_or_else(|| status::denied(Denial::NotEnrolled))
}

/// Sends the `Welcome`, handles the worker's claims, and reconciles its leases.
pub(super) async fn welcome(
    session: &mut Session,
    host: &Host,
    held: Vec<v1::ReplicaId>,
    claims: Vec<v1::Claim>,
) -> Result<(), Status> {
    check_length("held", held.len(), LEASES_PER_HOST_MAX)?;
    let held: Result<BTreeSet<_>, _> = held.into_iter().map(ReplicaId::try_from).collect();
    let mut held = held.map_err(status::wire)?;
    let limits = &session.shared.config.limits;
    let heartbeat = to_span(session.shared.config.heartbeat);
    // Estimates how many hosts will reconnect after a restart. More may connect until then, but
    // most enrolled hosts may have left.
    let expected = session.shared.hub.connected() as u64 * GROWTH_MAX;
    let last = session.shared.read(|store| store.last_ids()).await?;
    let welcome = v1::Welcome {
        host: host.id.0,
        heartbeat_ms: heartbeat.0,
        inline_bytes_max: limits.inline_bytes_max,
        batch_max: limits.batch_max,
        return_ms: return_within(last.host.min(expected), heartbeat).0,
        has_swarm: session.shared.origin.is_some(),
        coordinators: session.shared.coordinators().map(Into::into),
        takes_back: true,
        has_remote_control: session.shared.config.site.is_some(),
        farewell: session.shared.config.ended.clone(),
    };
    session.send(Out::Welcome(welcome)).await?;
    claims::handle_initial(session, claims, &mut held).await?;
    reconcile(session, host, &held).await
}

/// Returns the leases that the worker no longer holds to the engine, and renews the others.
async fn reconcile(
    session: &mut Session,
    host: &Host,
    held: &BTreeSet<ReplicaId>,
) -> Result<(), Status> {
    session.sent.add(held.iter().copied());
    let dropped = host.leases.iter().filter(|lease| !held.contains(&lease.replica));
    let returned: Vec<_> =
        dropped.map(|lease| ReplicaReport::unsigned(lease.replica, Outcome::Returned)).collect();
    if !returned.is_empty() {
        let report = Report { host: host.id, reports: returned };
        session.shared.engine.call(Command::Report(report)).await?;
    }
    // The renewal's reply tells the worker which of these leases are still valid.
    let progress = |replica| host.lease(replica).map_or(0, |lease| lease.progress_ppm);
    let renewals = held.iter().map(|replica| Renewal {
        replica: *replica,
        progress_ppm: progress(*replica),
        checkpoint: None,
    });
    session.renew(renewals.collect()).await
}
