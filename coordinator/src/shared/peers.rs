//! Drives the core's peer [`Tracker`]: verifies hosts' addresses by dialling back, and signs the
//! addresses that it reached.

use std::net::IpAddr;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::peer::{
    CoordinatorAt, CoordinatorRecord, Name, PeerAddress, SignedCoordinators, SignedRecord, Tracker,
    Unregistered, Visit,
};
use manyhands_net::link::{Address, Endpoint, connect_within};
use manyhands_proto::identity::{Identity, PublicKey};
use manyhands_proto::peer;
use manyhands_swarm::PeerDirectory;
use tokio::sync::Semaphore;
use tonic::Status;

use crate::auth::engine_key;
use crate::clock;
use crate::sync::lock;

/// The timeout for dialling back.
const DIAL_TIMEOUT: Duration = Duration::from_secs(5);

/// Concurrent dial-backs. Others wait, within their call's timeout.
const DIALS_MAX: usize = 64;

/// The maximum number of blobs whose holders are tracked.
const BLOBS_MAX: usize = 65_536;

/// The validity of a self-signed coordinator record. It is signed again every day.
const RECORD_VALID_DAYS: u64 = 30;

const DAY: Span = Span::hours(24);

/// The addresses of hosts and coordinators.
///
/// If the project has a separate key, that key signs the coordinators' addresses. Otherwise this
/// coordinator acts as the project, and signs its own.
#[derive(Debug)]
pub(crate) struct Peers {
    tracker: Arc<Mutex<Tracker>>,
    dials: Semaphore,
    address: Option<Address>,
    /// The record that the project's key signed, if any.
    record: Option<SignedCoordinators>,
    start: Start,
}

/// The time and sequence number of this coordinator's start.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Start {
    pub(crate) at: Timestamp,
    /// Greater than the sequence number of every record that an earlier start signed.
    pub(crate) number: u64,
}

impl Peers {
    /// `address` is this coordinator's public address, if it is known.
    pub(crate) fn new(
        identity: &Identity,
        address: Option<Address>,
        record: Option<SignedCoordinators>,
        hosts_max: usize,
        start: Start,
    ) -> Self {
        let own_key = engine_key(identity.public_key());
        let project = record.as_ref().map_or(own_key, |signed| *signed.record.project());
        // A host may have two records: one for its local network and one for the internet.
        let tracker = Tracker::new(own_key, project, hosts_max.saturating_mul(2), BLOBS_MAX);
        let dials = Semaphore::new(DIALS_MAX);
        Self { tracker: Arc::new(Mutex::new(tracker)), dials, address, record, start }
    }

    /// The tracker, from which swarms introduce peers to each other.
    pub(crate) fn tracker(&self) -> PeerDirectory {
        PeerDirectory::Tracker(Arc::clone(&self.tracker))
    }

    /// Registers a caller's record, whose signatures were already verified. Dials back, and returns
    /// the record with this coordinator's signatures. On error, nothing is registered.
    pub(crate) async fn register(
        &self,
        identity: &Identity,
        caller: PublicKey,
        signed: SignedRecord,
        from: IpAddr,
    ) -> Result<SignedRecord, Status> {
        let name = Name { key: engine_key(caller), reach: signed.record().reach() };
        let project = *signed.record().project();
        let unverified = lock(&self.tracker).register(&name.key, signed, from, clock::now());
        for address in unverified.map_err(|reason| refused(&reason))? {
            if !self.is_reachable(identity, caller, address).await {
                continue;
            }
            let seen_at = clock::now();
            let visit = Visit { project, key: name.key, address, seen_at };
            // Record a signed attestation ("witness") that the dial-back reached the peer.
            lock(&self.tracker).witness(&name, peer::witness(identity, &visit), seen_at);
        }
        let record = lock(&self.tracker).record(&name).cloned();
        record.ok_or_else(|| {
            Status::aborted(
                "this host's file-sharing address expired while it was being registered: try again",
            )
        })
    }

    /// The addresses at which a host announced that it accepts connections.
    pub(crate) fn addresses(&self, host: PublicKey) -> Vec<String> {
        let addresses = lock(&self.tracker).addresses(engine_key(host));
        addresses.iter().map(ToString::to_string).collect()
    }

    /// Stops announcing a host's addresses.
    pub(crate) fn leave(&self, host: PublicKey) {
        lock(&self.tracker).leave(engine_key(host));
    }

    /// The unexpired record of the project's coordinators, if there is one.
    pub(crate) fn coordinators(
        &self,
        identity: &Identity,
        now: Timestamp,
    ) -> Option<SignedCoordinators> {
        if let Some(signed) = &self.record {
            return (now <= signed.record.expires_at()).then(|| signed.clone());
        }
        let own_key = engine_key(identity.public_key());
        let entry =
            CoordinatorAt { key: own_key, addresses: vec![self.address.as_ref()?.to_string()] };
        // The sequence number increases with each day and with each start.
        let days = now.since(self.start.at).0 / DAY.0;
        let seq = self.start.number.saturating_add(days);
        let expiry = self.start.at.plus(Span(DAY.0.saturating_mul(days + RECORD_VALID_DAYS)));
        let record = CoordinatorRecord::new(own_key, vec![entry], seq, expiry).ok()?;
        peer::sign_coordinators(identity, record)
    }

    /// Whether a peer with this key is reachable at this address.
    async fn is_reachable(&self, identity: &Identity, key: PublicKey, addr: PeerAddress) -> bool {
        let Ok(_permit) = self.dials.acquire().await else { return false };
        let endpoint = Endpoint::Pinned { address: addr.socket_addr().into(), key };
        let result = connect_within(DIAL_TIMEOUT, &endpoint, identity).await;
        if let Err(error) = &result {
            tracing::debug!(address = %addr, %error, "cannot reach a host's file-sharing port");
        }
        result.is_ok()
    }
}

fn refused(reason: &Unregistered) -> Status {
    let message = reason.to_string();
    match reason {
        Unregistered::Record(_) | &Unregistered::LOCAL_ADDRESS => Status::invalid_argument(message),
        Unregistered::Other => Status::permission_denied(message), // another host's record
        Unregistered::Replayed { .. } => Status::failed_precondition(message),
        Unregistered::Full => Status::resource_exhausted(message),
    }
}
