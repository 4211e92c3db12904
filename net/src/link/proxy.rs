//! Connects through a proxy, for networks without direct access to the internet.
//!
//! The environment names it, as for other programs (`HTTPS_PROXY`, `ALL_PROXY`, `NO_PROXY`), or a setting does. Whoever answers
//! directly is dialled directly, so that nothing on the same network needs an exception. Through a proxy too the link is
//! protected from end to end: the proxy sees where it leads, and nothing of what is said.

use std::error::Error;
use std::fmt;
use std::pin::pin;
use std::str::FromStr;
use std::sync::OnceLock;
use std::time::Duration;

use http::Uri;
use hyper_util::client::legacy::connect::proxy::{SocksV5, Tunnel};
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::time::timeout;
use tower::ServiceExt as _;

use super::{Address, CONNECT_MAX, LinkError};

/// How long the direct way may take before the proxy is asked too.
pub(super) const HEAD_START: Duration = Duration::from_secs(1);

/// How long the direct way may still take after the proxy has refused.
const LAST_CHANCE: Duration = Duration::from_secs(CONNECT_MAX.as_secs() / 2);

/// The port of an HTTP proxy that is named without one.
const HTTP_PORT: u16 = 80;

/// The same of a SOCKS proxy (RFC 1928).
const SOCKS_PORT: u16 = 1_080;

/// Like the environment that it comes from, it is the whole process's.
static PROXIES: OnceLock<Matcher> = OnceLock::new();

/// A proxy as a setting names it: `http://NAME:PASSWORD@HOST:PORT`, `socks5://HOST:PORT`, or `none`.
#[derive(Clone, PartialEq, Eq)]
pub struct Proxy(String);

/// A text that names no proxy. It may hold a password, so it is not repeated.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProxyError {
    /// It is not understood.
    #[error(
        "not a proxy: write http://HOST:PORT or http://NAME:PASSWORD@HOST:PORT, with %40 for @ and %3A for : in a \
         password; or none"
    )]
    Unknown,
    /// A script that would have to be run (PAC), or a page.
    #[error("a proxy has no path: write HOST:PORT of the proxy that this script or page names")]
    Path,
}

impl Proxy {
    /// The proxy with its login, for another HTTP client; nothing for `none`.
    #[must_use]
    pub fn url(&self) -> Option<&str> {
        Some(self.0.as_str()).filter(|url| !url.is_empty())
    }

    /// Has all links of this process use this proxy, whatever the environment says. To be called before the first link.
    pub fn apply(&self) {
        let spared = ["NO_PROXY", "no_proxy"].iter().find_map(|name| std::env::var(name).ok());
        let matcher = Matcher::builder().https(&*self.0).no(spared.unwrap_or_default()).build();
        if PROXIES.set(matcher).is_err() {
            tracing::warn!("the proxy of the settings comes too late: there was a link before");
        }
    }
}

impl fmt::Debug for Proxy {
    /// Without the login.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Proxy").field(&self.0.rsplit('@').next()).finish()
    }
}

impl FromStr for Proxy {
    type Err = ProxyError;

    fn from_str(text: &str) -> Result<Self, ProxyError> {
        let text = text.trim();
        if text.is_empty() || text.eq_ignore_ascii_case("none") {
            return Ok(Self(String::new()));
        }
        let uri: Uri = text.parse().map_err(|_not_so| ProxyError::Unknown)?;
        if !matches!(uri.path(), "" | "/") {
            return Err(ProxyError::Path);
        }
        let anywhere = Uri::from_static("https://a/");
        let matcher = Matcher::builder().https(text).build();
        matcher.intercept(&anywhere).map(|_proxy| Self(text.to_owned())).ok_or(ProxyError::Unknown)
    }
}

/// The proxy that may know the way to this address.
pub(super) fn towards(address: &Address) -> Option<Intercept> {
    if address.socket_addr().is_some_and(|addr| addr.ip().to_canonical().is_loopback()) {
        return None;
    }
    PROXIES.get_or_init(Matcher::from_env).intercept(&uri(address)?)
}

fn uri(address: &Address) -> Option<Uri> {
    format!("https://{address}/").parse().ok()
}

/// A connection that the proxy passes on to this address.
pub(super) async fn tunnel(proxy: &Intercept, address: &Address) -> Result<TcpStream, LinkError> {
    let refused = |reason: String| LinkError::Proxy {
        endpoint: address.to_string(),
        proxy: proxy.uri().authority().map(ToString::to_string).unwrap_or_default(),
        reason,
    };
    let target = uri(address).ok_or_else(|| refused("its address is not understood".to_owned()))?;
    let at = proxy.uri().clone();
    let stream = if at.scheme_str().is_some_and(|scheme| scheme.starts_with("socks")) {
        let mut socks = SocksV5::new(at, tower::service_fn(|at| dial(at, SOCKS_PORT)));
        if let Some((name, password)) = proxy.raw_auth() {
            socks = socks.with_auth(name.to_owned(), password.to_owned());
        }
        socks.oneshot(target).await.map_err(|error| refused(chain(&error)))?
    } else {
        let mut http = Tunnel::new(at, tower::service_fn(|at| dial(at, HTTP_PORT)));
        if let Some(login) = proxy.basic_auth() {
            http = http.with_auth(login.clone());
        }
        http.oneshot(target).await.map_err(|error| refused(chain(&error)))?
    };
    Ok(stream.into_inner())
}

async fn dial(at: Uri, port: u16) -> std::io::Result<TokioIo<TcpStream>> {
    let host = at.host().unwrap_or_default().trim_matches(['[', ']']);
    TcpStream::connect((host, at.port_u16().unwrap_or(port))).await.map(TokioIo::new)
}

/// What went wrong, with the reasons below it.
fn chain(error: &dyn Error) -> String {
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    text
}

/// The link that is there first, if there is one. The proxy is asked once the direct way has failed or is late.
pub(super) async fn first_of<T>(
    direct: impl Future<Output = Result<T, LinkError>>,
    through: impl Future<Output = Result<T, LinkError>>,
    head_start: Duration,
) -> Result<T, LinkError> {
    let (mut direct, mut through) = (pin!(direct), pin!(through));
    match timeout(head_start, &mut direct).await {
        // Some firewalls let a connection begin, and then nothing more.
        Ok(Err(LinkError::Unreachable { .. } | LinkError::Handshake { .. })) => {
            return through.await;
        }
        Ok(ended) => return ended,
        Err(_late) => {}
    }
    tokio::select! {
        linked = &mut direct => match linked {
            Ok(link) => Ok(link),
            Err(_no_way) => through.await,
        },
        linked = &mut through => match linked {
            Ok(link) => Ok(link),
            Err(refused) => match timeout(LAST_CHANCE, direct).await {
                Ok(Ok(link)) => Ok(link),
                Ok(Err(_)) | Err(_) => Err(refused),
            },
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proxies_are_read_as_people_write_them() {
        for text in [
            "http://proxy.example.org:3128",
            "http://proxy.example.org:3128/",
            " proxy.example.org:3128\n",
            "HTTP://10.0.0.1:80",
            "http://anna:pass%40word@proxy:3128",
            "http://[2001:db8::1]:3128",
            "socks5h://localhost:1080",
            "none",
            "",
        ] {
            assert!(text.parse::<Proxy>().is_ok(), "{text}");
        }
        let check = |text: &str, expect| assert_eq!(text.parse::<Proxy>(), Err(expect), "{text}");
        check("http://proxy.example.org/proxy.pac", ProxyError::Path);
        check("ftp://proxy:21", ProxyError::Unknown);
        check("http://a b:1", ProxyError::Unknown);
    }

    #[test]
    fn a_login_is_not_shown() {
        let proxy: Proxy = "http://anna:secret@proxy:3128".parse().unwrap();
        assert_eq!(format!("{proxy:?}"), "Proxy(Some(\"proxy:3128\"))");
        let wrong = "http://anna:sec ret@proxy:3128".parse::<Proxy>().unwrap_err();
        assert!(!format!("{wrong} {wrong:?}").contains("ret@"));
    }

    /// A link through a proxy that does what it is told.
    async fn tunnelled(proxy: &str) -> Result<TcpStream, LinkError> {
        let matcher = Matcher::builder().https(proxy).build();
        let proxy = matcher.intercept(&Uri::from_static("https://a/")).unwrap();
        tunnel(&proxy, &"grid.example.org:7654".parse().unwrap()).await
    }

    /// What a proxy that answers so is told, and what comes of it.
    async fn ask(answer: &'static str) -> (String, Result<TcpStream, LinkError>) {
        use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at = listener.local_addr().unwrap();
        let serving = async {
            let (mut socket, _) = listener.accept().await.unwrap();
            let (mut told, mut bytes) = (String::new(), [0; 1_024]);
            while !told.ends_with("\r\n\r\n") {
                let count = socket.read(&mut bytes).await.unwrap();
                told.push_str(std::str::from_utf8(&bytes[..count]).unwrap());
            }
            socket.write_all(answer.as_bytes()).await.unwrap();
            told
        };
        let proxy = format!("http://anna:pass%40word@{at}");
        tokio::join!(serving, tunnelled(&proxy))
    }

    #[tokio::test]
    async fn a_proxy_is_told_name_and_login_and_its_refusal_is_told() {
        let (told, linked) = ask("HTTP/1.1 200 Connection established\r\n\r\n").await;
        assert!(told.starts_with("CONNECT grid.example.org:7654 HTTP/1.1\r\n"), "{told}");
        assert!(told.contains("\r\nProxy-Authorization: Basic YW5uYTpwYXNzQHdvcmQ=\r\n"), "{told}");
        assert!(linked.is_ok());
        let (_, refused) = ask("HTTP/1.1 407 Proxy Authentication Required\r\n\r\n").await;
        let refused = refused.unwrap_err().to_string();
        assert!(refused.contains("authorization required"), "{refused}");
    }

    #[tokio::test]
    async fn the_direct_way_is_taken_where_there_is_one() {
        use std::future::{pending, ready};
        let lost = || LinkError::Unreachable {
            endpoint: String::new(),
            source: std::io::ErrorKind::ConnectionRefused.into(),
        };
        let ample = Duration::from_secs(600);
        assert_eq!(first_of(ready(Ok(1)), pending(), ample).await.unwrap(), 1);
        assert_eq!(first_of(ready(Err(lost())), ready(Ok(2)), ample).await.unwrap(), 2);
        assert_eq!(first_of(pending(), ready(Ok(2)), Duration::ZERO).await.unwrap(), 2);
        let (refuse, refused) = tokio::sync::oneshot::channel();
        let direct = async { refused.await.map(|()| 1).map_err(|_gone| lost()) };
        let through = async {
            refuse.send(()).unwrap();
            Err(lost())
        };
        assert_eq!(first_of(direct, through, Duration::ZERO).await.unwrap(), 1);
    }
}
