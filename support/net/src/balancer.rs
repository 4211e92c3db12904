//! Reads the client's address from a load balancer's PROXY protocol header (version 1 or 2).

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use ipnet::IpNet;
use proxy_header::{ParseConfig, ProxyHeader};
use tokio::io::{AsyncRead, AsyncReadExt as _};

/// The first bytes of a version 1 (text) and a version 2 (binary) header.
const V1_PREFIX: &[u8; 5] = b"PROXY";
const V2_PREFIX: &[u8; 5] = b"\r\n\r\n\0";

/// Maximum length of a version 1 header.
const V1_BYTES_MAX: usize = 107;

/// Length of the fixed part of a version 2 header, whose last two bytes give the payload length.
const V2_BYTES_MIN: usize = 16;

/// The networks whose connections must start with a PROXY header. Other connections are not parsed.
#[derive(Clone, Debug, Default)]
pub struct LoadBalancers(Arc<[IpNet]>);

impl FromIterator<IpNet> for LoadBalancers {
    fn from_iter<I: IntoIterator<Item = IpNet>>(networks: I) -> Self {
        Self(networks.into_iter().collect())
    }
}

impl LoadBalancers {
    /// Returns the client address of a new connection from `peer`. Reads nothing past the header.
    /// The caller must apply a timeout.
    pub(crate) async fn read_client_addr(
        &self,
        socket: &mut (impl AsyncRead + Unpin),
        peer: SocketAddr,
    ) -> io::Result<SocketAddr> {
        if !self.0.iter().any(|network| network.contains(&peer.ip().to_canonical())) {
            return Ok(peer);
        }
        let invalid = || io::Error::new(io::ErrorKind::InvalidData, "no valid PROXY header");
        let mut header = vec![0; V1_PREFIX.len()];
        socket.read_exact(&mut header).await?;
        if header == V1_PREFIX {
            while !header.ends_with(b"\n") && header.len() < V1_BYTES_MAX {
                header.push(socket.read_u8().await?);
            }
        } else if header == V2_PREFIX {
            header.resize(V2_BYTES_MIN, 0);
            socket.read_exact(&mut header[V2_PREFIX.len()..]).await?;
            let payload_bytes = u16::from_be_bytes([header[14], header[15]]);
            header.resize(V2_BYTES_MIN + usize::from(payload_bytes), 0);
            socket.read_exact(&mut header[V2_BYTES_MIN..]).await?;
        }
        let config = ParseConfig { include_tlvs: false, ..ParseConfig::default() };
        let (header, _) = ProxyHeader::parse(&header, config).map_err(|_syntax| invalid())?;
        // A load balancer's health check has no client address.
        Ok(header.proxied_address().map_or(peer, |addresses| addresses.source))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the client address and the unread bytes.
    async fn read(peer: &str, mut bytes: &[u8]) -> Option<(String, Vec<u8>)> {
        let balancers = LoadBalancers::from_iter(["10.0.0.0/8".parse().unwrap()]);
        let client = balancers.read_client_addr(&mut bytes, peer.parse().unwrap()).await.ok()?;
        Some((client.to_string(), bytes.to_vec()))
    }

    #[tokio::test]
    async fn header_is_required_from_load_balancers_and_ignored_from_others() {
        let text = b"PROXY TCP4 192.0.2.7 10.0.0.9 4711 7654\r\nrest";
        let binary =
            b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\x02\x07\x0a\0\0\x09\x12\x67\x1d\xe6rest";
        let proxied = Some(("192.0.2.7:4711".to_owned(), b"rest".to_vec()));
        assert_eq!(read("10.0.0.1:1", text).await, proxied);
        assert_eq!(read("[::ffff:10.0.0.1]:1", binary).await, proxied);
        assert_eq!(read("11.0.0.1:1", text).await, Some(("11.0.0.1:1".to_owned(), text.to_vec())));
        assert_eq!(read("10.0.0.1:1", b"PROXY UNKNOWN\r\n").await.unwrap().0, "10.0.0.1:1");
        assert_eq!(read("10.0.0.1:1", b"\x16\x03\x01 a TLS handshake").await, None);
        assert_eq!(read("10.0.0.1:1", &[&b"PROXY"[..], &[b' '; 500]].concat()).await, None);
    }
}
