//! Networks in CIDR notation, such as `"130.83.0.0/16"`.

use std::net::IpAddr;
use std::str::FromStr;

use ipnet::IpNet;
use manyhands_core::base::address_block::AddressBlock;
use serde::Deserialize;

/// An IP network in CIDR notation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub struct Network(pub(super) IpNet);

/// Why a string is not a valid network.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NetworkError {
    /// The string is not an address with a prefix length.
    #[error(
        "`{0}` is not a network: write its first address, a slash and the length of its prefix, \
         such as `130.83.0.0/16`"
    )]
    Shape(String),
    /// The address has host bits set.
    #[error("`{0}` is not the first address of its network: write `{1}`")]
    Bits(String, IpNet),
}

impl FromStr for Network {
    type Err = NetworkError;

    fn from_str(text: &str) -> Result<Self, NetworkError> {
        let net: IpNet = text.parse().map_err(|_invalid| NetworkError::Shape(text.to_owned()))?;
        if net.trunc() != net {
            return Err(NetworkError::Bits(text.to_owned(), net.trunc()));
        }
        Ok(Self(net))
    }
}

impl TryFrom<String> for Network {
    type Error = NetworkError;

    fn try_from(text: String) -> Result<Self, NetworkError> {
        text.parse()
    }
}

/// The public address block of a remote address, or `None` if it is private or in `own_networks`.
pub(super) fn block(own_networks: &[Network], address: IpAddr) -> Option<AddressBlock> {
    let address = address.to_canonical();
    let is_own = own_networks.iter().any(|network| network.0.contains(&address));
    if is_own { None } else { AddressBlock::of(address) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn addresses_in_own_networks_have_no_block() {
        let own_networks: Vec<Network> =
            ["130.83.0.0/16", "2001:db8::/32"].iter().map(|text| text.parse().unwrap()).collect();
        let block = |address: &str| block(&own_networks, address.parse().unwrap());
        assert_eq!(block("130.83.200.1"), None);
        assert_eq!(block("::ffff:130.83.200.1"), None);
        assert_eq!(block("2001:db8:9::1"), None);
        assert_eq!(block("130.84.0.1"), Some(AddressBlock::V4([130, 84, 0])));
        assert_eq!(block("2001:db9::1"), Some(AddressBlock::V6([0x20, 0x01, 0x0d, 0xb9, 0, 0])));
        assert_eq!(block("192.168.0.1"), None);
    }

    #[test]
    fn invalid_networks_are_rejected() {
        let error = |text: &str| text.parse::<Network>().unwrap_err();
        for text in ["", "130.83.0.0", "130.83.0.0/33", "130.83/16", "lab", "::/129"] {
            assert_eq!(error(text), NetworkError::Shape(text.to_owned()));
        }
        let expected =
            "`130.83.7.0/16` is not the first address of its network: write `130.83.0.0/16`";
        assert_eq!(error("130.83.7.0/16").to_string(), expected);
    }
}
