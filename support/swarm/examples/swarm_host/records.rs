//! Builds the benchmark's tracker and peer tables. Since keys are derived from host numbers, the
//! origin signs the peers' records itself, and no registration is needed.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::{SystemTime, UNIX_EPOCH};

use manyhands_core::base::key::Key;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_core::peer::{Name, PeerAddress, Record, Table, Tracker, Visit};
use manyhands_proto::peer;

use super::{BoxError, Config, ORIGIN, PORT, identity};

/// The host numbers of peers. Peer `n` has the origin's IP address with the last byte `10 + n`.
const PEERS: std::ops::RangeInclusive<u8> = 1..=100;

/// Returns a tracker that contains all peers that accept connections.
pub(crate) fn tracker(config: &Config) -> Result<Tracker, BoxError> {
    let (own_key, now) = (key(ORIGIN), now());
    let mut tracker = Tracker::new(own_key, own_key, 1_000, 10);
    let (network, _) =
        config.origin_ip.rsplit_once('.').ok_or("SW_ORIGIN_IP is not an IPv4 address")?;
    for number in PEERS.filter(|number| !config.outbound_only.contains(number)) {
        let ip: IpAddr = format!("{network}.{}", 10 + number).parse()?;
        let address = PeerAddress::new(ip, PORT)?;
        let expires_at = now.plus(Span::hours(1));
        let record = Record::new(own_key, key(number), vec![address], 1, expires_at)?;
        let record = peer::sign(&identity(number), record).ok_or("the record has the wrong key")?;
        tracker.register(&key(number), record, ip, now)?;
        let name = Name { key: key(number), reach: address.reach() };
        let visit = Visit { project: own_key, key: name.key, address, seen_at: now };
        // Attest that the origin has reached this peer.
        tracker.witness(&name, peer::witness(&identity(ORIGIN), &visit), now);
    }
    Ok(tracker)
}

/// Returns an empty peer table that trusts the origin.
pub(crate) fn table(config: &Config) -> Table {
    let own_key = Key(*config.identity().public_key().as_bytes());
    let mut table = Table::new(own_key, key(ORIGIN));
    table.set_coordinators(BTreeSet::from([key(ORIGIN)]));
    table
}

fn key(number: u8) -> Key {
    Key(*identity(number).public_key().as_bytes())
}

fn now() -> Timestamp {
    #[expect(clippy::disallowed_methods, reason = "records expire by wall-clock time")]
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    Timestamp(u64::try_from(now.as_millis()).unwrap_or(u64::MAX))
}
