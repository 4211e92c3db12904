//! Limits the open connections per client address.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// A browser opens up to six, and a classroom may share one address.
const CONNECTIONS_MAX: usize = 128;

/// Open connections by [`visitor`].
#[derive(Clone, Debug, Default)]
pub struct Visitors(Arc<Mutex<BTreeMap<IpAddr, usize>>>);

/// A connection that counts until this is dropped.
#[derive(Debug)]
pub struct Counted(Visitors, IpAddr);

/// The address that limits apply to. One IPv6 /64 is one visitor.
#[must_use]
pub fn visitor(address: IpAddr) -> IpAddr {
    match address.to_canonical() {
        IpAddr::V6(ip) => Ipv6Addr::from_bits(ip.to_bits() >> 64 << 64).into(),
        ip @ IpAddr::V4(_) => ip,
    }
}

impl Visitors {
    /// Counts a connection, unless its address has too many. A reverse proxy on this machine has
    /// no bound: it brings all visitors, and must limit them itself.
    #[must_use]
    pub fn admit(&self, from: IpAddr) -> Option<Counted> {
        let mut open = self.open();
        let count = open.entry(visitor(from)).or_default();
        if *count >= CONNECTIONS_MAX && !from.to_canonical().is_loopback() {
            return None;
        }
        *count += 1;
        Some(Counted(self.clone(), visitor(from)))
    }

    fn open(&self) -> MutexGuard<'_, BTreeMap<IpAddr, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Counted {
    fn drop(&mut self) {
        let mut open = self.0.open();
        if let Some(count @ 2..) = open.remove(&self.1) {
            open.insert(self.1, count - 1);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_network_has_a_bound_and_others_are_served() {
        let visitors = Visitors::default();
        let admit = |from: &str| visitors.admit(from.parse().unwrap());
        let mut open: Vec<_> = (0..200).filter_map(|n| admit(&format!("2001:db8::{n}"))).collect();
        assert_eq!(open.len(), CONNECTIONS_MAX);
        assert!(admit("2001:db8:1::1").is_some() && admit("192.0.2.1").is_some());
        assert_eq!((0..200).filter_map(|_| admit("127.0.0.1")).collect::<Vec<_>>().len(), 200);
        open.pop();
        assert!(admit("2001:db8::1").is_some());
        drop(open);
        assert!(visitors.open().is_empty());
    }
}
