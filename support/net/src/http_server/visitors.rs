//! Limits the open connections per *visitor*: a client's IPv4 address or IPv6 /64 network.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// Per-client limit. A browser opens up to six connections, and a classroom may share one address.
const CONNECTIONS_MAX: usize = 128;

/// Counts open connections per client, grouped by [`visitor`].
#[derive(Clone, Debug, Default)]
pub struct Visitors(Arc<Mutex<BTreeMap<IpAddr, usize>>>);

/// Counts as one open connection until it is dropped.
#[derive(Debug)]
pub struct ConnectionGuard(Visitors, IpAddr);

/// Returns the address under which a client is limited. An IPv6 /64 counts as one client.
#[must_use]
pub fn visitor(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
        ip @ IpAddr::V4(_) => ip,
    }
}

impl Visitors {
    /// Registers a connection, or returns `None` if its client has too many. Loopback is exempt: a
    /// local reverse proxy carries all clients' traffic, and must apply its own limits.
    #[must_use]
    pub fn admit(&self, address: IpAddr) -> Option<ConnectionGuard> {
        let mut counts = self.lock();
        let count = counts.entry(visitor(address)).or_default();
        if *count >= CONNECTIONS_MAX && !address.to_canonical().is_loopback() {
            return None;
        }
        *count += 1;
        Some(ConnectionGuard(self.clone(), visitor(address)))
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<IpAddr, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for ConnectionGuard {
    fn drop(&mut self) {
        let mut counts = self.0.lock();
        if let Some(count @ 2..) = counts.remove(&self.1) {
            counts.insert(self.1, count - 1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn limit_applies_to_each_network_separately() {
        let visitors = Visitors::default();
        let admit = |address: &str| visitors.admit(address.parse().unwrap());
        let mut held: Vec<_> = (0..200).filter_map(|n| admit(&format!("2001:db8::{n}"))).collect();
        assert_eq!(held.len(), CONNECTIONS_MAX);
        assert!(admit("2001:db8:1::1").is_some() && admit("192.0.2.1").is_some());
        assert_eq!((0..200).filter_map(|_| admit("127.0.0.1")).collect::<Vec<_>>().len(), 200);
        held.pop();
        assert!(admit("2001:db8::1").is_some());
        drop(held);
        assert!(visitors.lock().is_empty());
    }
}
