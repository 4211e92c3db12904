//! The address of a database, with its TLS settings. It never prints its password.

use std::fmt;
use std::net::IpAddr;
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use percent_encoding::percent_decode_str;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject as _;
use rustls::{ClientConfig, RootCertStore};
use tokio_postgres::Config;
use tokio_postgres::config::{Host, SslMode};
use tokio_postgres_rustls::MakeRustlsConnect;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// How long data may stay unacknowledged, and a connection silent, before it is probed or closed.
const TCP_TIMEOUT: Duration = Duration::from_secs(15);

/// A `postgres://` URL.
#[derive(Clone, PartialEq, Eq)]
pub struct DatabaseUrl {
    config: Box<Config>,
    /// A PEM file that replaces the system's certificate authorities.
    authorities: Option<PathBuf>,
}

/// Why a text is no database URL. It quotes nothing of the text, which may have a password.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum UrlError {
    /// It cannot be parsed.
    #[error(
        "write the database as postgres://USER:PASSWORD@HOST:PORT/NAME, and percent-encode \
         characters such as @, / and ? in the password"
    )]
    Syntax,
    /// It has a parameter that the client does not know, or an invalid value.
    #[error(
        "the database URL has an invalid port or parameter; the usual parameters are `sslmode`, \
         `sslrootcert`, `host` and `target_session_attrs`"
    )]
    Parameter,
}

impl FromStr for DatabaseUrl {
    type Err = UrlError;

    fn from_str(text: &str) -> Result<Self, UrlError> {
        let text = text.trim();
        let (base, query) = text.split_once('?').unwrap_or((text, ""));
        let rest = base.strip_prefix("postgres://").or_else(|| base.strip_prefix("postgresql://"));
        // Otherwise a part of the password would be taken for the host or the name, and be logged.
        let (authority, name) = rest.map(|it| it.split_once('/').unwrap_or((it, ""))).unzip();
        let is_ambiguous = authority.is_none_or(|it| it.matches('@').count() > 1)
            || name.is_some_and(|it| it.contains('@'))
            || query.split('&').any(|it| it.split('=').next().is_some_and(|key| key.contains('@')));
        if is_ambiguous {
            return Err(UrlError::Syntax);
        }
        let (mut mode, mut authorities, mut others) = (None, None, Vec::new());
        for parameter in query.split('&').filter(|it| !it.is_empty()) {
            match parameter.split_once('=') {
                Some(("sslmode", "disable")) => mode = Some(SslMode::Disable),
                Some(("sslmode", "require" | "verify-ca" | "verify-full")) => {
                    mode = Some(SslMode::Require);
                }
                Some(("sslmode", "allow" | "prefer") | ("sslrootcert", "system")) => {}
                Some(("sslrootcert", path)) => {
                    authorities =
                        Some(percent_decode_str(path).decode_utf8_lossy().as_ref().into());
                }
                _ => others.push(parameter),
            }
        }
        let config = format!("{base}?{}", others.join("&")).parse::<Config>();
        let mut config = Box::new(config.map_err(|_may_quote| UrlError::Parameter)?);
        if config.get_hosts().is_empty() {
            return Err(UrlError::Syntax);
        }
        let is_plain = authorities.is_none() && config.get_hosts().iter().all(is_local);
        config.ssl_mode(mode.unwrap_or(if is_plain { SslMode::Disable } else { SslMode::Require }));
        Ok(Self { config, authorities })
    }
}

fn is_local(host: &Host) -> bool {
    tcp_name(host).is_none_or(|name| {
        name == "localhost" || name.parse::<IpAddr>().is_ok_and(|ip| ip.is_loopback())
    })
}

fn tcp_name(host: &Host) -> Option<&str> {
    match host {
        Host::Tcp(name) => Some(name),
        #[cfg(unix)]
        Host::Unix(_) => None,
    }
}

impl DatabaseUrl {
    /// The first server's host name and port; `None` for a Unix socket.
    #[must_use]
    pub fn server(&self) -> Option<(&str, u16)> {
        let port = self.config.get_ports().first().copied().unwrap_or(5432);
        Some((tcp_name(self.config.get_hosts().first()?)?, port))
    }

    /// The same server and user, and another database.
    #[must_use]
    pub fn with_name(&self, name: &str) -> Self {
        let mut other = self.clone();
        other.config.dbname(name);
        other
    }

    /// The client's settings. Without a password in the URL, `PGPASSWORD` is used.
    pub(super) fn config(&self, application: &str) -> Config {
        let mut config = (*self.config).clone();
        if let (None, Ok(password)) = (config.get_password(), std::env::var("PGPASSWORD")) {
            config.password(password);
        }
        config.connect_timeout(config.get_connect_timeout().copied().unwrap_or(CONNECT_TIMEOUT));
        config.application_name(application);
        config.tcp_user_timeout(TCP_TIMEOUT).keepalives_idle(TCP_TIMEOUT);
        config
    }

    /// TLS always verifies the server's certificate and its name.
    pub(super) fn tls(&self) -> Result<MakeRustlsConnect, String> {
        let mut roots = RootCertStore::empty();
        if let Some(path) = &self.authorities {
            let failed = |error| format!("sslrootcert: cannot read {}: {error}", path.display());
            let found = CertificateDer::pem_file_iter(path).map_err(failed)?;
            roots.add_parsable_certificates(found.flatten());
        } else if self.config.get_ssl_mode() != SslMode::Disable {
            roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
        }
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let builder = ClientConfig::builder_with_provider(provider);
        let builder = builder.with_safe_default_protocol_versions().map_err(|it| it.to_string())?;
        Ok(MakeRustlsConnect::new(builder.with_root_certificates(roots).with_no_client_auth()))
    }
}

impl fmt::Display for DatabaseUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let server = self.server().map(|(host, port)| format!("{host}:{port}"));
        let name = self.config.get_dbname().unwrap_or_default();
        write!(f, "postgres://{}/{name}", server.unwrap_or_default())
    }
}

impl fmt::Debug for DatabaseUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_password_is_never_shown() {
        let url: DatabaseUrl = "postgres://grid:hunter%402@db.example:6432/main".parse().unwrap();
        assert_eq!(url.config.get_password(), Some(&b"hunter@2"[..]));
        assert_eq!(format!("{url} {url:?}"), ["postgres://db.example:6432/main"; 2].join(" "));
        for password in ["hun@ter", "12/hunter", "12?hunter", "hun/ter"] {
            let text = format!("postgres://grid:{password}@db.example/main");
            assert_eq!(text.parse::<DatabaseUrl>(), Err(UrlError::Syntax), "{password}");
        }
    }

    #[test]
    fn tls_is_required_unless_the_server_is_local_or_it_is_disabled() {
        let mode = |text: &str| text.parse::<DatabaseUrl>().map(|it| it.config.get_ssl_mode());
        assert_eq!(mode("postgres://db.example/a"), Ok(SslMode::Require));
        assert_eq!(mode("postgres://db.example/a?sslmode=prefer"), Ok(SslMode::Require));
        assert_eq!(mode("postgresql://db.example/a?sslmode=disable"), Ok(SslMode::Disable));
        assert_eq!(mode("postgres://127.0.0.1/a"), Ok(SslMode::Disable));
        assert_eq!(mode("postgres://[::1]/a?sslmode=verify-full"), Ok(SslMode::Require));
        assert_eq!(mode("postgres://localhost/a?sslrootcert=ca.pem"), Ok(SslMode::Require));
        assert_eq!(mode("postgres://localhost/a?sslmode=maybe"), Err(UrlError::Parameter));
        assert_eq!(mode("mysql://localhost/a"), Err(UrlError::Syntax));
    }
}
