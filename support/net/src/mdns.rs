//! Announces and discovers hosts on the local network with mDNS (RFC 6762, RFC 6763).
//!
//! An announcement contains a key, a role and a port, and nothing about the project, owner or
//! machine. It is unsigned, because anyone could replay a signature. It is only an address hint for
//! a client that already knows the key, which the TLS handshake then verifies.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use manyhands_core::peer::Reach;
use manyhands_identity::PublicKey;
use mdns_sd::{Receiver, ResolvedService, ServiceDaemon, ServiceEvent, ServiceInfo};
use tokio::time::{Instant, timeout_at};

#[doc(hidden)]
pub use self::LanHost as Found;

/// The DNS-SD service type.
const SERVICE: &str = "_manyhands._tcp.local.";

/// TXT record properties: the host's key, its role, and the announcement format's version.
const KEY: &str = "key";
const ROLE: &str = "role";
const VERSION: (&str, &str) = ("v", "1");

/// Maximum addresses read from one announcement.
const ADDRESSES_MAX: usize = 8;

/// Maximum keys that a search tracks, which bounds its memory during an announcement flood.
pub const FOUND_MAX: usize = 64;

/// The role of an announced host.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// A coordinator.
    Coordinator,
    /// A worker that accepts peer connections.
    Worker,
}

impl Role {
    fn as_str(self) -> &'static str {
        match self {
            Self::Coordinator => "coordinator",
            Self::Worker => "worker",
        }
    }
}

/// mDNS is unavailable.
#[derive(Debug, thiserror::Error)]
#[error("cannot use multicast DNS on this network: {0}")]
pub struct LanError(#[from] mdns_sd::Error);

/// Announces this host on all network interfaces, including new ones, until it is dropped.
#[derive(Debug)]
pub struct Announcement {
    _daemon: Daemon,
}

impl Announcement {
    /// Announces that the holder of `key` listens at `port` on all of this machine's addresses.
    ///
    /// # Errors
    /// If mDNS is unavailable.
    pub fn new(key: PublicKey, role: Role, port: u16) -> Result<Self, LanError> {
        let daemon = Daemon::start()?;
        let name = key.to_string();
        // Do not reveal the machine's real host name.
        let host = format!("{name}.local.");
        let properties = [(KEY, name.as_str()), (ROLE, role.as_str()), VERSION];
        let service = ServiceInfo::new(SERVICE, &name, &host, "", port, &properties[..])?;
        daemon.0.register(service.enable_addr_auto())?;
        Ok(Self { _daemon: daemon })
    }
}

/// A host on the local network, as described by its unauthenticated announcement.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LanHost {
    /// The announced key.
    pub key: PublicKey,
    /// The announced role.
    pub role: Role,
    /// The announced addresses in ascending order. Never empty.
    pub addresses: Vec<SocketAddr>,
}

/// Browses for announcements until it is dropped.
#[derive(Debug)]
pub struct Search {
    _daemon: Daemon,
    events: Receiver<ServiceEvent>,
    reported: BTreeMap<PublicKey, Vec<SocketAddr>>,
    key_filter: Option<BTreeSet<PublicKey>>,
}

impl Search {
    /// Starts a search.
    ///
    /// # Errors
    /// If mDNS is unavailable.
    pub fn new() -> Result<Self, LanError> {
        let daemon = Daemon::start()?;
        let events = daemon.0.browse(SERVICE)?;
        Ok(Self { _daemon: daemon, events, reported: BTreeMap::new(), key_filter: None })
    }

    /// Restricts the search to `keys`, so that other announcements cannot displace them.
    #[must_use]
    pub fn only(self, keys: BTreeSet<PublicKey>) -> Self {
        Self { key_filter: Some(keys), ..self }
    }

    /// Waits for a new host, or for a host whose addresses changed. Returns `None` if mDNS failed.
    pub async fn next(&mut self) -> Option<LanHost> {
        loop {
            let event = self.events.recv_async().await.ok()?;
            if let ServiceEvent::ServiceResolved(service) = event
                && let Some(host) = parse(&service)
                && self.record_if_new(&host)
            {
                return Some(host);
            }
        }
    }

    /// Waits up to `limit` for a coordinator with one of `keys`.
    pub async fn coordinator(self, keys: BTreeSet<PublicKey>, limit: Duration) -> Option<LanHost> {
        let mut search = self.only(keys);
        let deadline = Instant::now() + limit;
        while let Ok(host) = timeout_at(deadline, search.next()).await {
            let host = host?;
            if host.role == Role::Coordinator {
                return Some(host);
            }
        }
        None
    }

    fn record_if_new(&mut self, host: &LanHost) -> bool {
        if self.key_filter.as_ref().is_some_and(|key_filter| !key_filter.contains(&host.key)) {
            return false;
        }
        if self.reported.get(&host.key) == Some(&host.addresses) {
            return false;
        }
        if self.reported.len() >= FOUND_MAX && !self.reported.contains_key(&host.key) {
            return false;
        }
        self.reported.insert(host.key, host.addresses.clone());
        true
    }
}

/// Parses an announcement. Returns `None` if it is malformed or has no routable address.
fn parse(service: &ResolvedService) -> Option<LanHost> {
    let value = |name: &str| service.txt_properties.get_property_val_str(name);
    let role = match value(ROLE)? {
        "coordinator" => Role::Coordinator,
        "worker" => Role::Worker,
        _ => return None,
    };
    let ips = service.addresses.iter().take(ADDRESSES_MAX).map(mdns_sd::ScopedIp::to_ip_addr);
    lan_host(value(KEY)?, role, ips, service.port)
}

fn lan_host(
    key: &str,
    role: Role,
    ips: impl Iterator<Item = IpAddr>,
    port: u16,
) -> Option<LanHost> {
    // Accept private and public addresses.
    let routable = |ip: &IpAddr| matches!(Reach::of(*ip), Some(Reach::PRIVATE | Reach::PUBLIC));
    let mut addresses: Vec<_> = ips.filter(routable).map(|ip| SocketAddr::new(ip, port)).collect();
    addresses.sort_unstable();
    let is_reachable = port > 0 && !addresses.is_empty();
    is_reachable.then_some(LanHost { key: key.parse().ok()?, role, addresses })
}

/// The mDNS thread, which is shut down on drop.
struct Daemon(ServiceDaemon);

impl Daemon {
    fn start() -> Result<Self, LanError> {
        Ok(Self(ServiceDaemon::new()?))
    }
}

impl Drop for Daemon {
    fn drop(&mut self) {
        // The daemon withdraws its announcements and exits, so there is no need to wait for it.
        drop(self.0.shutdown());
    }
}

impl std::fmt::Debug for Daemon {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Daemon")
    }
}

#[cfg(test)]
mod tests {
    use manyhands_identity::Identity;

    use super::*;

    #[test]
    fn announcement_needs_a_valid_key_a_port_and_a_routable_address() {
        let key = Identity::from_seed(&[1; 32]).public_key();
        let parse = |key: &str, ips: &[&str], port| {
            let ips: Vec<IpAddr> = ips.iter().map(|ip| ip.parse().unwrap()).collect();
            lan_host(key, Role::Coordinator, ips.into_iter(), port)
        };
        let text = key.to_string();
        let host = parse(&text, &["10.0.0.2", "127.0.0.1", "fe80::1", "10.0.0.1"], 7_654).unwrap();
        let expected = ["10.0.0.1:7654", "10.0.0.2:7654"].map(|addr| addr.parse().unwrap());
        assert_eq!((host.key, host.addresses), (key, expected.to_vec()));
        assert_eq!(parse(&text, &["127.0.0.1", "169.254.1.1", "224.0.0.1"], 7_654), None);
        assert_eq!(parse(&text, &["10.0.0.1"], 0), None);
        assert_eq!(parse("no key", &["10.0.0.1"], 7_654), None);
    }
}
