//! The choices for a new grid, and the files and steps that follow from them.

use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use clap::ValueEnum;
use manyhands_console::failure::Failure;
use manyhands_os::internal::for_user;
use toml::Value;

pub(super) const LETS_ENCRYPT: &str = "https://acme-v02.api.letsencrypt.org/directory";

const PRIVACY: &str = include_str!("privacy.md");

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Kind {
    /// Only this computer
    Laptop,
    /// Machines that you invite
    Lab,
    /// Anybody on the internet
    Public,
}

#[derive(Clone, Debug)]
pub(super) enum Https {
    Acme(String),
    Certificate { chain: PathBuf, key: PathBuf },
    Proxy,
}

#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) kind: Kind,
    pub(super) name: String,
    /// As in a URL: an IPv6 address has brackets.
    pub(super) host: Option<String>,
    pub(super) contact: Option<String>,
    pub(super) browsers: bool,
    /// Without it, the site is only for this machine.
    pub(super) https: Option<Https>,
    pub(super) listen: Option<SocketAddr>,
    pub(super) site: Option<SocketAddr>,
    pub(super) data: PathBuf,
}

/// Accepts a host name or an IP address, also as a URL without a port or path.
pub(super) fn parse_host(text: &str) -> Result<String, String> {
    let lower = text.trim().to_lowercase();
    let host = lower.split_once("://").map_or(&*lower, |(_, host)| host).trim_end_matches('/');
    let is_name = |it: u8| it.is_ascii_alphanumeric() || b".-".contains(&it);
    match host.trim_matches(['[', ']']).parse() {
        Ok(address) if IpAddr::is_unspecified(&address) => {
            Err(format!("other machines cannot connect to {address}; give this one's own address"))
        }
        Ok(IpAddr::V6(address)) => Ok(format!("[{address}]")),
        _ if !host.is_empty() && host.bytes().all(is_name) => Ok(host.to_owned()),
        _ => Err(format!(
            "`{text}` is not a host name such as grid.example.org: leave out any port or path, and \
             write other letters than a to z in Punycode"
        )),
    }
}

impl Plan {
    fn listen(&self) -> SocketAddr {
        let ip =
            if self.kind == Kind::Laptop { Ipv4Addr::LOCALHOST } else { Ipv4Addr::UNSPECIFIED };
        self.listen.unwrap_or_else(|| (ip, 7654).into())
    }

    fn has_certificate(&self) -> bool {
        matches!(self.https, Some(Https::Acme(_) | Https::Certificate { .. }))
    }

    fn site_listen(&self) -> SocketAddr {
        self.site.unwrap_or_else(|| match self.has_certificate() {
            true => (Ipv4Addr::UNSPECIFIED, 443).into(),
            false => (Ipv4Addr::LOCALHOST, 8080).into(),
        })
    }

    fn site_address(&self) -> String {
        let listen = self.site_listen();
        match (&self.https, &self.host) {
            (Some(_), Some(host)) if self.has_certificate() && listen.port() != 443 => {
                format!("https://{host}:{}", listen.port())
            }
            (Some(_), Some(host)) => format!("https://{host}"),
            _ => format!("http://{listen}"),
        }
    }

    /// Refuses choices with which the coordinator would not start.
    pub(super) fn check(&self) -> Result<(), Failure> {
        let site = self.site_listen();
        if !self.has_certificate() && !site.ip().is_loopback() {
            return Err(Failure::bad_input(format!("a site on {site} needs HTTPS"))
                .hint("pass --acme or --certificate; behind a proxy, listen on 127.0.0.1"));
        }
        if site.port() != 0 && site.port() == self.listen().port() {
            return Err(Failure::bad_input("--listen and --site need different ports"));
        }
        let Some(Https::Certificate { chain, key }) = &self.https else { return Ok(()) };
        match [chain, key].into_iter().find(|path| matches!(path.try_exists(), Ok(false))) {
            Some(path) => Err(Failure::bad_input(format!("{} does not exist", path.display()))),
            None => Ok(()),
        }
    }

    /// The text of the settings file.
    pub(super) fn settings(&self) -> String {
        let line = |key: &str, value: &dyn ToString| {
            format!("{key} = {}", Value::String(value.to_string()))
        };
        let mut lines = vec![
            "# Settings of `manyhands coordinator`. The manual describes all keys.".to_owned(),
            line("listen", &self.listen()),
        ];
        lines.extend(self.host.as_ref().map(|host| line("public", host)));
        lines.push(line("data_dir", &self.data.display()));
        if self.kind == Kind::Public {
            lines
                .push("# Anybody may lend a computer. Scientists still need an invite.".to_owned());
            lines.extend(["open_enrolment = true", "lan = false"].map(str::to_owned));
        }
        lines.extend([String::new(), "[site]".to_owned(), line("name", &self.name)]);
        lines.push(line("listen", &self.site_listen()));
        lines.extend(self.https.as_ref().map(|_| line("address", &self.site_address())));
        match &self.https {
            Some(Https::Acme(url)) => lines.push(line("acme", url)),
            Some(Https::Certificate { chain, key }) => {
                lines.extend([line("certificate", &chain.display()), line("key", &key.display())]);
            }
            Some(Https::Proxy) | None => {}
        }
        lines.extend(self.browsers.then(|| line("browsers", &"anonymous")));
        lines.join("\n") + "\n"
    }

    /// The site's first texts, by file name.
    pub(super) fn texts(&self) -> Vec<(&'static str, String)> {
        let about = format!("{} runs on idle computers that volunteers lend to it.\n", self.name);
        let privacy = |contact: &String| ("privacy.md", PRIVACY.replace("CONTACT", contact));
        [("about.md", about)].into_iter().chain(self.contact.as_ref().map(privacy)).collect()
    }

    pub(super) fn next_steps(&self, file: &Path, knows_release: bool) -> String {
        let release = if knows_release { "release" } else { "release FOLDER --key KEY" };
        let (config, data) = (for_user(file.display()), for_user(self.data.display()));
        let (site, is_public) = (self.site_listen(), self.kind == Kind::Public);
        let port = self.listen().port();
        let ports = match &self.https {
            Some(Https::Proxy) => format!("ports {port} and 443, and point the proxy to {site}"),
            Some(_) => format!("ports {port} and {}", site.port()),
            None => format!("port {port}"),
        };
        let has_low_port = self.has_certificate() && site.port() < 1024;
        let steps = [
            self.contact.as_ref().map(|_| {
                "Describe the project in about.md, and check the draft in privacy.md.".to_owned()
            }),
            (self.kind != Kind::Laptop).then(|| format!("Open the firewall for TCP {ports}.")),
            has_low_port.then(|| {
                format!("Port {} needs CAP_NET_BIND_SERVICE; see the manual's HTTPS.", site.port())
            }),
            Some(format!("Start it:            manyhands coordinator --config {config}")),
            Some(format!("Offer the software:  manyhands coordinator {release} --config {config}")),
            (!is_public).then(|| format!("Invite a machine:    manyhands invite --data {data}")),
            Some(format!("Invite a scientist:  manyhands invite --role scientist --data {data}")),
            Some(format!("Visit the site:      {}", self.site_address())),
        ];
        let steps = (1..).zip(steps.into_iter().flatten());
        steps.fold("\nNext steps:".to_owned(), |all, (number, it)| format!("{all}\n{number}. {it}"))
    }
}

#[cfg(test)]
mod tests {
    use manyhands_coordinator::Config;

    use super::*;

    #[test]
    fn spellings_of_a_host_are_equal() {
        for text in ["grid.example.org", " https://Grid.Example.org/ "] {
            assert_eq!(parse_host(text).unwrap(), "grid.example.org");
        }
        assert_eq!(parse_host("2001:db8::1").unwrap(), "[2001:db8::1]");
        for text in ["", "0.0.0.0", "grid.example.org:8443", "example.org/grid", "a b", "a\"b"] {
            assert!(parse_host(text).is_err(), "{text}");
        }
    }

    #[test]
    fn only_a_public_grid_is_open_and_only_a_laptop_is_local() {
        let name = "\"Primes\" \\ 'über'\nopen_enrolment = true";
        for (kind, https, address) in [
            (Kind::Laptop, None, None),
            (Kind::Lab, Some(Https::Proxy), Some("https://grid.example.org")),
            (
                Kind::Public,
                Some(Https::Acme(LETS_ENCRYPT.into())),
                Some("https://grid.example.org"),
            ),
        ] {
            let (name, host) = (name.to_owned(), Some("grid.example.org".to_owned()));
            let (contact, browsers, listen, site) = Default::default();
            let data = "/srv/a \"b\"".into();
            let plan = Plan { kind, name, host, contact, browsers, https, listen, site, data };
            let config = Config::parse(&plan.settings(), "").unwrap();
            assert_eq!(config.open_enrolment, kind == Kind::Public);
            assert_eq!(config.listen.ip().is_loopback(), kind == Kind::Laptop);
            assert_eq!((config.name, config.data_dir), (Some(plan.name), plan.data));
            let site = config.site.unwrap();
            assert_eq!(site.address.as_deref(), address);
            assert_eq!(site.listen.ip().is_loopback(), kind != Kind::Public);
        }
    }
}
