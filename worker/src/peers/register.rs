//! Registers this worker's listening address with the coordinator, on every connection and then
//! periodically.

use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use manyhands_core::base::time::Span;
use manyhands_core::peer::{PeerAddress, Record};
use manyhands_net::link::Channel;
use manyhands_proto::v1::tracker_client::TrackerClient;
use manyhands_proto::{peer, v1};
use tokio::sync::watch;
use tokio::time::timeout;
use tonic::Status;

use super::state::{PeerState, key, with_timeout};
use crate::clock;

/// How often the record is renewed, well before it expires.
const RENEW_INTERVAL: Duration = Duration::from_secs(60 * 60);
const RETRY_INTERVAL: Duration = Duration::from_secs(5 * 60);
const RECORD_LIFETIME: Span = Span::hours(12);

/// Includes the time that the coordinator needs to dial back.
const RPC_TIMEOUT: Duration = Duration::from_secs(30);

/// Enough for two records.
const RESPONSE_BYTES_MAX: usize = 64 << 10;

/// Runs until the link to the coordinator shuts down.
pub(super) async fn run(
    shared: Arc<PeerState>,
    listening: SocketAddr,
    mut coordinator: watch::Receiver<Option<Channel>>,
) {
    loop {
        let channel = coordinator.borrow_and_update().clone();
        let delay = match channel {
            None => Duration::MAX,
            Some(channel) => match register(&shared, listening, channel).await {
                Ok(address) => {
                    shared.reached_at.send_replace(address);
                    RENEW_INTERVAL
                }
                Err(error) => {
                    tracing::info!(%error, "cannot register with the coordinator to share files");
                    RETRY_INTERVAL
                }
            },
        };
        // Register again after a reconnect, since the coordinator may have lost the record.
        if let Ok(Err(_closed)) = timeout(delay, coordinator.changed()).await {
            return;
        }
    }
}

/// Learns this worker's IP address from the coordinator and registers it. Returns the address if
/// the coordinator could dial back.
async fn register(
    shared: &PeerState,
    listening: SocketAddr,
    channel: Channel,
) -> Result<Option<SocketAddr>, Status> {
    let mut tracker = TrackerClient::new(channel).max_decoding_message_size(RESPONSE_BYTES_MAX);
    let mut call = async |record| {
        with_timeout(RPC_TIMEOUT, tracker.register(v1::RegisterRequest { record })).await
    };
    let observed = call(None).await?;
    let Some(record) = sign_record(shared, listening, &observed.ip) else { return Ok(None) };
    let registered = call(Some(record)).await?.record;
    let registered = registered.and_then(|record| peer::open(record).ok());
    // A witness is a signed statement that this worker was reached at an address.
    let witness = registered.and_then(|record| record.witnesses().first().copied());
    Ok(witness.map(|witness| witness.address.socket_addr()))
}

/// Signs this worker's record for `ip`, if the worker listens there and its mode allows advertising
/// it.
fn sign_record(shared: &PeerState, listening: SocketAddr, ip: &[u8]) -> Option<v1::PeerRecord> {
    let v4 = <[u8; 4]>::try_from(ip).map(IpAddr::from);
    let ip = v4.or_else(|_| <[u8; 16]>::try_from(ip).map(IpAddr::from)).ok()?;
    let is_listening = listening.ip().is_unspecified() || listening.ip().to_canonical() == ip;
    let address = PeerAddress::new(ip, listening.port()).ok()?;
    if !is_listening || address.reach() > shared.max_reach() {
        return None;
    }
    let now = clock::now();
    let own_key = key(&shared.identity.public_key());
    // The time serves as sequence number, so that it also increases across restarts.
    let project = shared.table().project();
    let record =
        Record::new(project, own_key, vec![address], now.0, now.plus(RECORD_LIFETIME)).ok()?;
    Some(peer::sign(&shared.identity, record)?.into())
}
