//! Reports on peers and blob traffic, for `manyhands peers` and the status snapshot.

use std::cmp::Reverse;

use manyhands_core::internal::FromAnnouncement;
use manyhands_core::peer::table::{PeerInfo, Provenance};
use manyhands_core::peer::{Reach, Source};
use manyhands_core::swarm::Role;
use manyhands_core::worker::governor::reason::Reason;
use manyhands_core::worker::governor::tally::{DayTally, Exchanged, Tally};
use manyhands_proto::identity::PublicKey;
use manyhands_swarm::{PeerStats, Swarm};
use serde::{Deserialize, Serialize};

use super::state::{PeerState, Peers};
use crate::clock;
use crate::config::Mode;
use crate::control::snapshot::Sharing;

/// One project's peers and shared blobs, as sent over the control socket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeersView {
    /// The project's display name.
    pub project: String,
    /// "off", "lan" or "full".
    pub mode: String,
    /// The address at which the coordinator, and therefore peers, can reach this worker.
    pub reached_at: Option<String>,
    /// Blob bytes downloaded directly from the coordinator, outside a swarm.
    pub whole_bytes: u64,
    /// The limits on uploads to other networks; `None` if the mode sends nothing there.
    #[serde(default)]
    pub upload: Option<UploadView>,
    /// Blobs that are shared now.
    pub blobs: Vec<BlobView>,
    /// The coordinator, and other workers.
    pub peers: Vec<PeerView>,
}

/// The limits on uploads to other networks, in bytes per second.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UploadView {
    /// The current limit, which is below the maximum while other traffic uses the uplink.
    pub now: u64,
    /// The maximum; `None` during the first measurement of the uplink.
    pub most: Option<u64>,
    /// The measured uplink speed, if it has been measured.
    pub measured: Option<u64>,
}

/// How much of one blob a host has.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BlobView {
    /// The blob's digest.
    pub digest: String,
    /// The number of pieces that the host has.
    pub held: u32,
    /// The total number of pieces.
    pub pieces: u32,
}

/// Another worker, or the coordinator.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PeerView {
    /// The public key.
    pub key: String,
    /// "coordinator" or "worker".
    pub role: String,
    /// How the peer was discovered: "coordinator", "peer", "lan", "disk", "invite", or "called" if
    /// it dialled this worker.
    pub known_from: String,
    /// The network scope: "machine", "site", "world" or "unknown".
    pub reach: String,
    /// The last working address, or else the advertised one.
    pub address: Option<String>,
    /// Milliseconds since the last successful dial.
    pub answered_ms_ago: Option<u64>,
    /// Failed dials since then.
    pub failures: u32,
    /// Piece bytes sent to the peer.
    pub sent_bytes: u64,
    /// Piece bytes received from the peer.
    pub received_bytes: u64,
    /// The peer's progress on the blobs that it is exchanging with this worker.
    pub holds: Vec<BlobView>,
    /// Whether the peer is banned for sending corrupt data.
    pub is_blamed: bool,
}

impl Peers {
    /// Builds the view for `project`. `direct_bytes` were downloaded outside a swarm.
    pub(crate) fn view(&self, project: String, direct_bytes: u64) -> PeersView {
        let shared = self.shared.as_deref();
        PeersView {
            project,
            mode: shared.map_or(Mode::Off, |it| it.sharing.mode).word().to_owned(),
            reached_at: shared.and_then(|it| *it.reached_at.borrow()).map(|it| it.to_string()),
            whole_bytes: direct_bytes,
            upload: shared.and_then(PeerState::upload),
            blobs: shared.map(PeerState::blobs).unwrap_or_default(),
            peers: shared.map(PeerState::peers).unwrap_or_default(),
        }
    }

    /// Returns the peer traffic since the last call.
    pub(crate) fn take_traffic(&self) -> Exchanged {
        let flow = self.swarm().map(Swarm::take_flow).unwrap_or_default();
        // Bytes sent to peers and received from them.
        Exchanged { given_bytes: flow.sent_bytes(), taken_bytes: flow.received_bytes() }
    }

    /// The sharing section of a snapshot. `no_network` is the reason why transfers are paused.
    pub(crate) fn summary(&self, tally: &Tally, no_network: Option<&Reason>) -> Sharing {
        let in_all = tally.exchanged().into();
        let today = tally.day(clock::local().day).map(DayTally::exchanged).unwrap_or_default();
        let today = today.into();
        let Some(shared) = &self.shared else {
            return Sharing { mode: Mode::Off, today, in_all, ..Sharing::default() };
        };
        Sharing {
            mode: shared.sharing.mode,
            linked: shared.swarm.connected_workers(),
            today,
            in_all,
            upload_bytes_per_s_max: shared.upload().and_then(|upload| upload.most),
            paused: no_network.map(Into::into),
        }
    }
}

impl PeerState {
    fn peers(&self) -> Vec<PeerView> {
        let mut all_stats = self.swarm.peer_stats();
        let mut peers = Vec::new();
        for entry in self.table().peers() {
            let Ok(key) = PublicKey::from_bytes(entry.name.key.as_bytes()) else { continue };
            peers.push(peer_view(&key, Some(&entry), all_stats.remove(&key).as_ref()));
        }
        peers.extend(all_stats.iter().map(|(key, stats)| peer_view(key, None, Some(stats))));
        // Sort by total traffic, largest first.
        peers.sort_by_key(|peer| Reverse(peer.sent_bytes.saturating_add(peer.received_bytes)));
        peers
    }

    fn upload(&self) -> Option<UploadView> {
        if self.sharing.mode != Mode::Full {
            return None;
        }
        let uplink = self.swarm.uplink()?;
        Some(UploadView {
            now: uplink.bytes_per_s,
            most: uplink.most_bytes_per_s,
            measured: uplink.measured_bytes_per_s,
        })
    }

    fn blobs(&self) -> Vec<BlobView> {
        let view = |digest| {
            let status = self.swarm.status(digest)?;
            Some(BlobView { digest: digest.to_string(), held: status.held, pieces: status.pieces })
        };
        self.swarm.blobs().into_iter().filter_map(view).collect()
    }
}

fn peer_view(key: &PublicKey, entry: Option<&PeerInfo>, stats: Option<&PeerStats>) -> PeerView {
    let role = stats.map_or(Role::Peer, |stats| stats.role);
    let reach = entry.map(|it| it.name.reach).or_else(|| stats.map(|it| it.reach));
    let now = clock::now();
    let blobs = stats
        .into_iter()
        .flat_map(|it| &it.holds)
        .map(|(digest, &(held, pieces))| BlobView { digest: digest.to_string(), held, pieces });
    PeerView {
        key: key.to_string(),
        role: if role == Role::Origin { "coordinator" } else { "worker" }.to_owned(),
        known_from: known_from(role, entry).to_owned(),
        reach: reach_name(reach).to_owned(),
        address: entry.and_then(|it| it.address).map(|at| at.to_string()),
        answered_ms_ago: entry.and_then(|it| it.linked_at).map(|at| now.since(at).0),
        failures: entry.map_or(0, |it| it.failures),
        sent_bytes: stats.map_or(0, |it| it.sent_bytes),
        received_bytes: stats.map_or(0, |it| it.received_bytes),
        holds: blobs.collect(),
        is_blamed: stats.is_some_and(|it| it.is_banned()),
    }
}

fn known_from(role: Role, entry: Option<&PeerInfo>) -> &'static str {
    match (role, entry.map(|it| it.why)) {
        (Role::Origin, _) => "invite",
        (Role::Peer, None) => "called",
        (Role::Peer, Some(Provenance::Remembered)) => "disk",
        (Role::Peer, Some(FromAnnouncement(Source::Coordinator))) => "coordinator",
        (Role::Peer, Some(FromAnnouncement(Source::Peer(_)))) => "peer",
        (Role::Peer, Some(FromAnnouncement(Source::Lan))) => "lan",
    }
}

fn reach_name(reach: Option<Reach>) -> &'static str {
    match reach {
        Some(Reach::Machine) => "machine",
        Some(Reach::PRIVATE) => "site",
        Some(Reach::PUBLIC) => "world",
        None => "unknown",
    }
}
