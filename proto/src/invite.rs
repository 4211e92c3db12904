//! Parses and formats invites. An invite has a coordinator's address and key, and optionally a
//! token that allows joining.
//!
//! ```text
//! manyhands://host:port/#<key>             without a token
//! manyhands://host:port/#<key>.<token>     with a token
//! lan#<key>, lan#<key>.<token>             discovered on the local network by mDNS
//! manyhands+plain://127.0.0.1:port/        loopback only, without key or encryption
//! ```
//!
//! The key and token are in the URL's fragment, which browsers and proxies do not transmit.

use std::fmt;
use std::net::SocketAddr;
use std::str::FromStr;

use manyhands_identity::internal::LanEndpoint;

use crate::identity::endpoint::{Address, AddressError, Endpoint, LoopbackAddr, NotLoopback};
use crate::identity::{KeyError, PublicKey};

/// Maximum length of an invite.
pub const INVITE_BYTES_MAX: usize = 512;

/// Maximum length of a token.
pub const TOKEN_BYTES_MAX: usize = 128;

const SCHEME: &str = "manyhands://";
const PLAIN_SCHEME: &str = "manyhands+plain://";
const LAN_PREFIX: &str = "lan#";

/// An invite to a coordinator. `Display` and `FromStr` convert to and from the text that users
/// copy.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Invite {
    endpoint: Endpoint,
    token: Option<Token>,
}

impl Invite {
    /// Creates an invite to the coordinator with `key` at `address`.
    #[must_use]
    pub fn new(address: Address, key: PublicKey, token: Option<Token>) -> Self {
        Self { endpoint: Endpoint::Pinned { address, key }, token }
    }

    /// Creates an invite to the coordinator with `key`, which is discovered on the local network.
    #[must_use]
    pub fn nearby(key: PublicKey, token: Option<Token>) -> Self {
        Self { endpoint: LanEndpoint(key), token }
    }

    /// Creates an invite to a plain-text coordinator on this machine.
    #[must_use]
    pub fn plain(addr: LoopbackAddr) -> Self {
        Self { endpoint: Endpoint::Plain(addr), token: None } // unencrypted, loopback only
    }

    /// The endpoint to dial.
    #[must_use]
    pub fn endpoint(&self) -> &Endpoint {
        &self.endpoint
    }

    /// The token to present when enrolling.
    #[must_use]
    pub fn token(&self) -> Option<&Token> {
        self.token.as_ref()
    }

    /// An invite to the same coordinator with another token. A plain endpoint cannot have one.
    #[must_use]
    pub fn with_token(&self, token: Option<Token>) -> Self {
        let token = token.filter(|_| !matches!(self.endpoint, Endpoint::Plain(_)));
        Self { endpoint: self.endpoint.clone(), token }
    }
}

/// The secret part of an invite: 1 to 128 letters, digits, `-` and `_`. Hidden in `Debug`.
#[derive(Clone, PartialEq, Eq)]
pub struct Token(String);

impl Token {
    /// Returns the secret token.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

impl FromStr for Token {
    type Err = InviteError;

    fn from_str(text: &str) -> Result<Self, InviteError> {
        let allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b'-' || byte == b'_';
        if (1..=TOKEN_BYTES_MAX).contains(&text.len()) && text.bytes().all(allowed) {
            Ok(Self(text.to_owned()))
        } else {
            Err(InviteError::Token)
        }
    }
}

impl fmt::Debug for Token {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Token(..)")
    }
}

/// An error from parsing an [`Invite`]. Its message never contains the token.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum InviteError {
    /// The text is longer than [`INVITE_BYTES_MAX`].
    #[error("the invite is too long ({0} bytes, maximum {INVITE_BYTES_MAX}): copy only the invite")]
    TooLong(usize),
    /// The text does not start with a known scheme.
    #[error("an invite must start with `{SCHEME}`: copy the whole invite")]
    Scheme,
    /// The host or port is invalid. The message omits the cause, which may contain the token if the
    /// `#` was lost.
    #[error("the invite has no valid host:port between `{SCHEME}` and `/#`: copy the whole invite")]
    Address(#[from] AddressError),
    /// The port is not followed by exactly one `/` before the `#`.
    #[error("the invite has no `/#` after its port: copy the whole invite")]
    Path,
    /// Nothing follows the address.
    #[error("the invite has no key: copy the whole invite, including the part after `#`")]
    MissingKey,
    /// The text after `#` is not a key.
    #[error("the key in the invite is invalid: {0}")]
    Key(#[from] KeyError),
    /// The text after the key's `.` is not a token.
    #[error("the invite's token must have 1 to {TOKEN_BYTES_MAX} letters, digits, `-` or `_`")]
    Token,
    /// A plain-text invite has a host name instead of an IP address.
    #[error("an unencrypted invite must use 127.0.0.1 or [::1], not a host name")]
    PlainName,
    /// A plain-text invite has a non-loopback address.
    #[error(transparent)]
    PlainElsewhere(#[from] NotLoopback),
    /// A plain-text invite has a key or token, which a plain-text link cannot use.
    #[error("an unencrypted invite cannot have a key or token: use `{SCHEME}` instead")]
    PlainKey,
}

impl FromStr for Invite {
    type Err = InviteError;

    fn from_str(text: &str) -> Result<Self, InviteError> {
        if text.len() > 2 * INVITE_BYTES_MAX {
            return Err(InviteError::TooLong(text.len()));
        }
        let text = &strip_copy_noise(text);
        if text.len() > INVITE_BYTES_MAX {
            return Err(InviteError::TooLong(text.len()));
        }
        if let Some(rest) = text.strip_prefix(PLAIN_SCHEME) {
            let (address, fragment) = split(rest)?;
            return parse_plain(&address, fragment);
        }
        if let Some(fragment) = text.strip_prefix(LAN_PREFIX) {
            let (key, token) = parse_fragment(fragment)?;
            return Ok(Self::nearby(key, token));
        }
        let (address, fragment) = split(text.strip_prefix(SCHEME).ok_or(InviteError::Scheme)?)?;
        let (key, token) = parse_fragment(fragment.unwrap_or_default())?;
        Ok(Self::new(address, key, token))
    }
}

/// Removes what is often copied along with an invite: surrounding quotes, brackets and punctuation,
/// and line breaks inserted by e-mail programs.
fn strip_copy_noise(text: &str) -> String {
    let is_noise = |c: char| {
        c.is_whitespace()
            || c.is_control()
            || "\"'`“”„‘’«»<>()[]{},;.\u{feff}\u{200b}\u{2060}".contains(c)
    };
    text.trim_matches(is_noise).lines().map(str::trim).collect()
}

/// Parses the key and optional token after `#`.
fn parse_fragment(fragment: &str) -> Result<(PublicKey, Option<Token>), InviteError> {
    if fragment.is_empty() {
        return Err(InviteError::MissingKey);
    }
    Ok(match fragment.split_once('.') {
        Some((key, token)) => (key.parse()?, Some(token.parse()?)),
        None => (fragment.parse()?, None),
    })
}

/// Splits `host:port/#fragment`.
fn split(text: &str) -> Result<(Address, Option<&str>), InviteError> {
    let (location, fragment) = match text.split_once('#') {
        Some((location, fragment)) => (location, Some(fragment)),
        None => (text, None),
    };
    let end = location.find(['/', '?']).unwrap_or(location.len());
    let (address, path) = location.split_at(end);
    let address = address.parse()?;
    if path == "/" { Ok((address, fragment)) } else { Err(InviteError::Path) }
}

fn parse_plain(address: &Address, fragment: Option<&str>) -> Result<Invite, InviteError> {
    if fragment.is_some() {
        return Err(InviteError::PlainKey);
    }
    let addr: SocketAddr = address.socket_addr().ok_or(InviteError::PlainName)?;
    Ok(Invite::plain(addr.try_into()?))
}

impl fmt::Display for Invite {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.endpoint {
            Endpoint::Plain(addr) => return write!(f, "{PLAIN_SCHEME}{addr}/"),
            Endpoint::Pinned { address, key } => write!(f, "{SCHEME}{address}/#{key}")?,
            LanEndpoint(key) => write!(f, "{LAN_PREFIX}{key}")?,
        }
        self.token.iter().try_for_each(|token| write!(f, ".{}", token.as_str()))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::identity::Identity;

    const KEY: &str = "25njqamcweflpvkl73j4szahhihoc4xt3ktcgjnpaingr5yhkena";

    fn addresses() -> impl Strategy<Value = Address> {
        let host = prop_oneof![
            "[a-z_][a-z0-9_-]{0,62}(\\.[a-z]{1,20}){0,3}",
            any::<std::net::Ipv4Addr>().prop_map(|ip| ip.to_string()),
            any::<std::net::Ipv6Addr>().prop_map(|ip| format!("[{ip}]")),
        ];
        (host, 1..=u16::MAX).prop_map(|(host, port)| format!("{host}:{port}").parse().unwrap())
    }

    fn tokens() -> impl Strategy<Value = Token> {
        "[A-Za-z0-9_-]{1,128}".prop_map(|text| text.parse().unwrap())
    }

    proptest! {
        #[test]
        fn invite_round_trips(
            address in addresses(), seed: [u8; 32], token in proptest::option::of(tokens()),
        ) {
            let invite = Invite::new(address, Identity::from_seed(&seed).public_key(), token);
            prop_assert_eq!(invite.to_string().parse(), Ok(invite));
        }

        #[test]
        fn lan_invite_round_trips(seed: [u8; 32], token in proptest::option::of(tokens())) {
            let invite = Invite::nearby(Identity::from_seed(&seed).public_key(), token);
            prop_assert_eq!(invite.to_string().parse(), Ok(invite));
        }

        #[test]
        fn plain_invite_round_trips(low: [u8; 3], port in 1..=u16::MAX) {
            let addr = SocketAddr::from(([127, low[0], low[1], low[2]], port));
            let invite = Invite::plain(addr.try_into().unwrap());
            prop_assert_eq!(invite.to_string().parse(), Ok(invite));
        }

        #[test]
        fn parsing_arbitrary_text_does_not_panic(text in "(manyhands(\\+plain)?://)?.{0,80}") {
            if let Ok(invite) = text.parse::<Invite>() {
                prop_assert_eq!(invite.to_string().parse(), Ok(invite));
            }
        }
    }

    #[test]
    fn invalid_invites_return_specific_errors() {
        let check = |text: &str, expected: InviteError| {
            assert_eq!(text.parse::<Invite>(), Err(expected), "{text}");
        };
        let port = |text: &str| InviteError::Address(AddressError::Port(text.into()));
        check("", InviteError::Scheme);
        check(&format!("https://h:1/#{KEY}"), InviteError::Scheme);
        check(&"m".repeat(513), InviteError::TooLong(513));
        check(&format!("manyhands://h:0/#{KEY}"), port("0"));
        check(&format!("manyhands://h:1x/#{KEY}"), port("1x"));
        let missing = AddressError::MissingPort("h".into());
        check(&format!("manyhands://h/#{KEY}"), InviteError::Address(missing));
        for path in ["", "/a", "//", "?a", "/?a"] {
            check(&format!("manyhands://h:1{path}#{KEY}"), InviteError::Path);
        }
        check("manyhands://h:1/", InviteError::MissingKey);
        check("manyhands://h:1/#", InviteError::MissingKey);
        check("manyhands://h:1/#abc", InviteError::Key(KeyError::TextLength(3)));
        check(&format!("manyhands://h:1/#{}!", &KEY[1..]), InviteError::Key(KeyError::Text));
        for token in ["a.b", "a b", "ä", &"t".repeat(129)] {
            check(&format!("manyhands://h:1/#{KEY}.{token}"), InviteError::Token);
        }
    }

    #[test]
    fn surrounding_punctuation_and_line_breaks_are_ignored() {
        let invite = format!("manyhands://grid.example.org:7654/#{KEY}.s3cret");
        let (first_line, rest) = invite.split_at(60);
        for pasted in [
            format!("{invite}\n"),
            format!("{invite}\r\n"),
            format!("  \"{invite}\" "),
            format!("“{invite}”"),
            format!("<{invite}>."),
            format!("\u{feff}{invite}\0"),
            format!("{first_line}\r\n  {rest}"),
        ] {
            assert_eq!(pasted.parse::<Invite>().unwrap().to_string(), invite, "{pasted:?}");
        }
    }

    #[test]
    fn plain_invite_requires_loopback() {
        let reformat = |text: &str| text.parse::<Invite>().map(|invite| invite.to_string());
        for local in ["manyhands+plain://127.0.0.1:80/", "manyhands+plain://[::1]:80/"] {
            assert_eq!(reformat(local), Ok(local.to_owned()));
        }
        let remote = NotLoopback("192.0.2.1:80".parse().unwrap());
        assert_eq!(reformat("manyhands+plain://192.0.2.1:80/"), Err(remote.into()));
        assert_eq!(reformat("manyhands+plain://localhost:80/"), Err(InviteError::PlainName));
        assert_eq!(reformat("manyhands+plain://127.0.0.1:80/#"), Err(InviteError::PlainKey));
    }

    #[test]
    fn debug_hides_the_token() {
        let invite: Invite = format!("manyhands://h:1/#{KEY}.s3cret").parse().unwrap();
        assert_eq!(invite.token().map(Token::as_str), Some("s3cret"));
        assert!(!format!("{invite:?}").contains("s3cret"));
    }
}
