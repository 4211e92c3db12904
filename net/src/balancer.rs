//! Learns a client's address from a load balancer, by the PROXY protocol, version 1 or 2.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;

use ipnet::IpNet;
use proxy_header::{ParseConfig, ProxyHeader};
use tokio::io::{AsyncRead, AsyncReadExt as _};

/// How each version begins.
const TEXT_START: &[u8; 5] = b"PROXY";
const BINARY_START: &[u8; 5] = b"\r\n\r\n\0";

/// The longest line of version 1.
const TEXT_BYTES_MAX: usize = 107;

/// The fixed part of version 2. It ends with the length of the rest.
const BINARY_BYTES_MIN: usize = 16;

/// The networks whose connections start with a PROXY header. Nobody else's header is read.
#[derive(Clone, Debug, Default)]
pub struct LoadBalancers(Arc<[IpNet]>);

impl FromIterator<IpNet> for LoadBalancers {
    fn from_iter<I: IntoIterator<Item = IpNet>>(networks: I) -> Self {
        Self(networks.into_iter().collect())
    }
}

impl LoadBalancers {
    /// The address of the client on a new connection from `peer`. Reads no byte beyond the header.
    /// The caller bounds the time.
    pub(crate) async fn client(
        &self,
        socket: &mut (impl AsyncRead + Unpin),
        peer: SocketAddr,
    ) -> io::Result<SocketAddr> {
        if !self.0.iter().any(|network| network.contains(&peer.ip().to_canonical())) {
            return Ok(peer);
        }
        let invalid = || io::Error::new(io::ErrorKind::InvalidData, "no valid PROXY header");
        let mut header = vec![0; TEXT_START.len()];
        socket.read_exact(&mut header).await?;
        if header == TEXT_START {
            while !header.ends_with(b"\n") && header.len() < TEXT_BYTES_MAX {
                header.push(socket.read_u8().await?);
            }
        } else if header == BINARY_START {
            header.resize(BINARY_BYTES_MIN, 0);
            socket.read_exact(&mut header[BINARY_START.len()..]).await?;
            let rest = u16::from_be_bytes([header[14], header[15]]);
            header.resize(BINARY_BYTES_MIN + usize::from(rest), 0);
            socket.read_exact(&mut header[BINARY_BYTES_MIN..]).await?;
        }
        let config = ParseConfig { include_tlvs: false, ..ParseConfig::default() };
        let (header, _) = ProxyHeader::parse(&header, config).map_err(|_syntax| invalid())?;
        // A health check has no client.
        Ok(header.proxied_address().map_or(peer, |addresses| addresses.source))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The client's address, and the bytes that are left.
    async fn read(peer: &str, mut bytes: &[u8]) -> Option<(String, Vec<u8>)> {
        let balancers = LoadBalancers::from_iter(["10.0.0.0/8".parse().unwrap()]);
        let client = balancers.client(&mut bytes, peer.parse().unwrap()).await.ok()?;
        Some((client.to_string(), bytes.to_vec()))
    }

    #[tokio::test]
    async fn only_a_load_balancer_names_the_client_and_it_must() {
        let text = b"PROXY TCP4 192.0.2.7 10.0.0.9 4711 7654\r\nrest";
        let binary =
            b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\xc0\0\x02\x07\x0a\0\0\x09\x12\x67\x1d\xe6rest";
        let named = Some(("192.0.2.7:4711".to_owned(), b"rest".to_vec()));
        assert_eq!(read("10.0.0.1:1", text).await, named);
        assert_eq!(read("[::ffff:10.0.0.1]:1", binary).await, named);
        assert_eq!(read("11.0.0.1:1", text).await, Some(("11.0.0.1:1".to_owned(), text.to_vec())));
        assert_eq!(read("10.0.0.1:1", b"PROXY UNKNOWN\r\n").await.unwrap().0, "10.0.0.1:1");
        assert_eq!(read("10.0.0.1:1", b"\x16\x03\x01 a TLS handshake").await, None);
        assert_eq!(read("10.0.0.1:1", &[&b"PROXY"[..], &[b' '; 500]].concat()).await, None);
    }
}
