//! Dialable peer addresses, and their scope (loopback, private or public).

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// Lowest port that is dialled. Lower ports host system services, which a list of peer addresses
/// must not be able to target.
pub const PORT_MIN: u16 = 1_024;

/// The scope of an address, ordered from nearest to farthest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Reach {
    /// Loopback.
    Machine,
    /// A private network or carrier-grade NAT.
    Site,
    /// Public.
    World,
}

impl Reach {
    /// Classifies `ip`. Returns `None` for multicast, link-local (such as the cloud metadata
    /// service at 169.254.169.254), translated, tunnelled and reserved addresses.
    ///
    /// Documentation addresses count as public, since dialling them harms no host.
    #[must_use]
    pub fn of(ip: IpAddr) -> Option<Self> {
        match ip {
            IpAddr::V4(ip) => Self::classify_v4(ip),
            IpAddr::V6(ip) => Self::classify_v6(ip),
        }
    }

    fn classify_v4(ip: Ipv4Addr) -> Option<Self> {
        match ip.octets() {
            [127, ..] => Some(Self::Machine),
            [10, ..] | [172, 16..=31, ..] | [192, 168, ..] | [100, 64..=127, ..] => {
                Some(Self::Site)
            }
            // This network; link-local; protocol assignments; 6to4 relays; benchmarks; multicast
            // and reserved (RFC 6890).
            [0, ..]
            | [169, 254, ..]
            | [192, 0, 0, _]
            | [192, 88, 99, _]
            | [198, 18..=19, ..]
            | [224..=255, ..] => None,
            _ => Some(Self::World),
        }
    }

    fn classify_v6(ip: Ipv6Addr) -> Option<Self> {
        match ip.segments() {
            [0, 0, 0, 0, 0, 0, 0, 1] => Some(Self::Machine),
            [0xfc00..=0xfdff, ..] => Some(Self::Site),
            // Teredo, benchmarks, ORCHID etc. (2001::/23) and 6to4, which can embed IPv4 addresses.
            [0x2001, 0..=0x01ff, ..] | [0x2002, ..] => None,
            [0x2000..=0x3fff, ..] => Some(Self::World),
            _ => None,
        }
    }

    /// The scope of a connection's remote address. Undialable addresses count as public.
    #[must_use]
    pub fn of_link(remote: IpAddr) -> Self {
        Self::of(remote.to_canonical()).unwrap_or(Self::World)
    }
}

/// An IPv4 /24 or IPv6 /48, roughly one site or rack. Limits apply per subnet, because more
/// addresses in the same subnet cost an attacker little.
///
/// Private networks have subnets too, unlike the `AddressBlock`s that group hosts for voting.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Subnet {
    /// The first 24 bits of an IPv4 address.
    V4([u8; 3]),
    /// The first 48 bits of an IPv6 address.
    V6([u8; 6]),
}

impl Subnet {
    /// The subnet that contains `ip`.
    #[must_use]
    pub fn of(ip: IpAddr) -> Self {
        match ip.to_canonical() {
            IpAddr::V4(ip) => {
                let [a, b, c, _] = ip.octets();
                Self::V4([a, b, c])
            }
            IpAddr::V6(ip) => {
                let [a, b, c, d, e, f, ..] = ip.octets();
                Self::V6([a, b, c, d, e, f])
            }
        }
    }
}

/// A dialable IP address and port. Host names are excluded, because they could resolve differently
/// between the check and the dial.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct PeerAddress {
    ip: IpAddr,
    port: u16,
    reach: Reach,
}

/// Why an address must not be dialled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AddressError {
    /// See [`PORT_MIN`].
    #[error("peer port {0} is not allowed: it must be at least {PORT_MIN}")]
    Port(u16),
    /// See [`Reach::of`].
    #[error("{0} is not a routable unicast address")]
    Nowhere(IpAddr),
}

impl PeerAddress {
    /// Validates an address that a peer advertises.
    ///
    /// # Errors
    /// If the port is too low or the address is not dialable. IPv4-mapped IPv6 addresses are
    /// rejected, so that each address has one form.
    pub fn new(ip: IpAddr, port: u16) -> Result<Self, AddressError> {
        if port < PORT_MIN {
            return Err(AddressError::Port(port));
        }
        let reach = Reach::of(ip).ok_or(AddressError::Nowhere(ip))?;
        Ok(Self { ip, port, reach })
    }

    /// The IP address.
    #[must_use]
    pub fn ip(&self) -> IpAddr {
        self.ip
    }

    /// The port.
    #[must_use]
    pub fn port(&self) -> u16 {
        self.port
    }

    /// The address's scope.
    #[must_use]
    pub fn reach(&self) -> Reach {
        self.reach
    }

    /// The subnet that contains the address.
    #[must_use]
    pub fn subnet(&self) -> Subnet {
        Subnet::of(self.ip)
    }

    /// Converts to a socket address.
    #[must_use]
    pub fn socket_addr(&self) -> SocketAddr {
        SocketAddr::new(self.ip, self.port)
    }

    /// Feeds the address into a digest, prefixed with the IP address's length.
    pub(super) fn hash_into(&self, hasher: &mut blake3::Hasher) {
        match self.ip {
            IpAddr::V4(ip) => hasher.update(&[4]).update(&ip.octets()),
            IpAddr::V6(ip) => hasher.update(&[16]).update(&ip.octets()),
        };
        hasher.update(&self.port.to_le_bytes());
    }
}

impl fmt::Display for PeerAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.socket_addr().fmt(f)
    }
}

impl fmt::Debug for PeerAddress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "PeerAddress({self})")
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn reach(ip: &str) -> Option<Reach> {
        Reach::of(ip.parse().unwrap())
    }

    /// Checks the first and last address of each range, and the adjacent public ones.
    #[test]
    fn classifies_address_ranges() {
        for ip in ["127.0.0.1", "127.255.255.255", "::1"] {
            assert_eq!(reach(ip), Some(Reach::Machine), "{ip}");
        }
        let private = [
            ["10.0.0.0", "10.255.255.255"],
            ["172.16.0.0", "172.31.255.255"],
            ["192.168.0.0", "192.168.255.255"],
            ["100.64.0.0", "100.127.255.255"],
            ["fc00::", "fdff:ffff::1"],
        ];
        for ip in private.as_flattened() {
            assert_eq!(reach(ip), Some(Reach::PRIVATE), "{ip}");
        }
        let public = [
            ["9.255.255.255", "11.0.0.0", "172.15.255.255", "172.32.0.0", "192.167.255.255"],
            ["192.169.0.0", "100.63.255.255", "100.128.0.0", "198.51.100.7", "198.20.0.0"],
            ["223.255.255.255", "2001:200::1", "2001:db8::1", "2003::1", "3fff:ffff::1"],
        ];
        for ip in public.as_flattened() {
            assert_eq!(reach(ip), Some(Reach::PUBLIC), "{ip}");
        }
    }

    #[test]
    fn rejects_reserved_addresses_and_low_ports() {
        let v4 = ["0.0.0.0", "169.254.169.254", "192.0.0.8", "192.88.99.1", "198.18.0.1"];
        let multicast = ["224.0.0.251", "255.255.255.255", "ff02::fb"];
        let reserved = ["240.0.0.1", "::", "4000::1", "fe80::1", "fec0::1"];
        let translated = ["::ffff:198.51.100.7", "::198.51.100.7", "64:ff9b::c633:6407"];
        let tunnelled = ["2001::1", "2001:1ff::1", "2002:c633:6407::1"];
        for ip in [&v4[..], &multicast, &reserved, &translated, &tunnelled].concat() {
            let ip: IpAddr = ip.parse().unwrap();
            assert_eq!(PeerAddress::new(ip, 7_777), Err(AddressError::Nowhere(ip)), "{ip}");
        }
        let ip = IpAddr::from([198, 51, 100, 7]);
        for port in [0, 22, 1_023] {
            assert_eq!(PeerAddress::new(ip, port), Err(AddressError::Port(port)));
        }
        assert!(PeerAddress::new(ip, 1_024).is_ok());
    }

    /// A dual-stack listener reports IPv4 callers as IPv4-mapped addresses.
    #[test]
    fn link_reach_follows_the_remote_address() {
        let link_reach = |ip: &str| Reach::of_link(ip.parse().unwrap());
        assert_eq!(link_reach("::ffff:127.0.0.1"), Reach::Machine);
        assert_eq!(link_reach("::ffff:10.1.2.3"), Reach::PRIVATE);
        assert_eq!(link_reach("fe80::1"), Reach::PUBLIC);
        let subnet = |ip: &str| Subnet::of(ip.parse().unwrap());
        assert_eq!(subnet("::ffff:198.51.100.7"), Subnet::V4([198, 51, 100]));
    }

    proptest! {
        #[test]
        fn addresses_of_one_subnet_share_their_first_bytes(
            a in any::<[u8; 16]>(), b in any::<[u8; 16]>(),
        ) {
            let [v6_a, v6_b] = [a, b].map(|octets| IpAddr::V6(Ipv6Addr::from(octets)));
            prop_assume!(v6_a.to_canonical() == v6_a && v6_b.to_canonical() == v6_b);
            prop_assert_eq!(Subnet::of(v6_a) == Subnet::of(v6_b), a[..6] == b[..6]);
            let [v4_a, v4_b] = [&a, &b].map(|it| IpAddr::from([it[0], it[1], it[2], it[3]]));
            prop_assert_eq!(Subnet::of(v4_a) == Subnet::of(v4_b), a[..3] == b[..3]);
        }
    }
}
