//! The table `[site]`: the project's pages for browsers.

use std::net::SocketAddr;
use std::path::PathBuf;

use manyhands_proto::invite::Invite;
use manyhands_proto::site::is_link;
use serde::Deserialize;
use serde::de::{Deserializer, Error};

/// What the project is called that has no name.
const NAMELESS: &str = "A Manyhands project";

/// The table as it stands in the file.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct WrittenSite {
    /// Address and port to listen on. There is no site unless it is set.
    listen: Option<SocketAddr>,
    /// A certificate for browsers with those above it, and its key, both in PEM. Without them, `listen` is a loopback
    /// address, where a web server with a certificate passes requests on.
    certificate: Option<PathBuf>,
    key: Option<PathBuf>,
    /// What people type into a browser.
    #[serde(deserialize_with = "origin")]
    address: Option<String>,
    /// The directory of an authority that gives out certificates, and what its own certificate rests on, if it is a private one.
    #[serde(deserialize_with = "web_address")]
    acme: Option<String>,
    acme_root: Option<PathBuf>,
    /// What the project is called.
    name: Option<String>,
    /// Folder with the site's texts and pictures; `site` in the data folder by default.
    folder: Option<PathBuf>,
    /// The colour of links and buttons on a light ground, such as `#0b6b58`.
    #[serde(deserialize_with = "colour")]
    colour: Option<String>,
    /// The invite that everybody is shown. Where anybody may join without one, this is not needed.
    #[serde(deserialize_with = "invite")]
    invite: Option<Invite>,
    /// A web address where volunteers get the program.
    #[serde(deserialize_with = "web_address")]
    program: Option<String>,
    /// Whether visitors can compute in their browser.
    browsers: Browsers,
    /// `[site.downloads]`.
    downloads: Downloads,
}

/// Whether visitors can compute in their browser, and how far they are trusted.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Browsers {
    /// They cannot.
    #[default]
    Off,
    /// All tabs together have one vote on a unit.
    Anonymous,
    /// Each tab is a volunteer, subject to the rule for address blocks.
    Independent,
}

/// Where visitors get the program for their system, instead of at `program`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Downloads {
    /// For Linux.
    #[serde(deserialize_with = "web_address")]
    pub linux: Option<String>,
    /// For macOS.
    #[serde(deserialize_with = "web_address")]
    pub macos: Option<String>,
    /// The installer for Windows.
    #[serde(deserialize_with = "web_address")]
    pub windows: Option<String>,
}

/// The project's pages for browsers. The sample of the settings explains each.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SiteConfig {
    /// Address to listen on.
    pub listen: SocketAddr,
    /// A certificate for browsers.
    pub certificate: Option<PathBuf>,
    /// Its key.
    pub key: Option<PathBuf>,
    /// What people type into a browser, without a slash at its end.
    pub address: Option<String>,
    /// Where it gets a certificate by itself.
    pub acme: Option<String>,
    /// The root certificate of a private authority.
    pub acme_root: Option<PathBuf>,
    /// What the project is called.
    pub name: String,
    /// Texts and pictures.
    pub folder: Option<PathBuf>,
    /// Of links and buttons.
    pub colour: Option<String>,
    /// The invite that everybody is shown.
    pub invite: Option<Invite>,
    /// Where volunteers get the program.
    pub program: Option<String>,
    /// The same for each system.
    pub downloads: Downloads,
    /// Whether visitors can compute in their browser.
    pub browsers: Browsers,
}

impl SiteConfig {
    /// A site on this address with nothing of its own.
    #[must_use]
    pub fn on(listen: SocketAddr) -> Self {
        Self {
            listen,
            certificate: None,
            key: None,
            address: None,
            acme: None,
            acme_root: None,
            name: NAMELESS.to_owned(),
            folder: None,
            colour: None,
            invite: None,
            program: None,
            downloads: Downloads::default(),
            browsers: Browsers::Off,
        }
    }

    /// A key that does not go with the others, and why.
    pub(super) fn flaw(&self) -> Option<(&'static str, &'static str)> {
        let is_secure = self.address.as_ref().map(|it| it.starts_with("https://"));
        if self.certificate.is_some() != self.key.is_some() {
            Some(("site.certificate", "must be there together with `site.key`"))
        } else if self.acme.is_some() && (self.key.is_some() || is_secure != Some(true)) {
            Some(("site.acme", "needs a `site.address` with https://, and no `site.certificate`"))
        } else {
            None
        }
    }
}

impl WrittenSite {
    pub(super) fn meant(self) -> Option<SiteConfig> {
        Some(SiteConfig {
            listen: self.listen?,
            certificate: self.certificate,
            key: self.key,
            address: self.address,
            acme: self.acme,
            acme_root: self.acme_root,
            name: self.name.unwrap_or_else(|| NAMELESS.to_owned()),
            folder: self.folder,
            colour: self.colour,
            invite: self.invite,
            program: self.program,
            downloads: self.downloads,
            browsers: self.browsers,
        })
    }
}

/// `#` and three or six hexadecimal digits: it becomes part of a style sheet.
fn colour<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    let text = String::deserialize(deserializer)?;
    let digits = text.strip_prefix('#').unwrap_or_default();
    let is_colour =
        matches!(digits.len(), 3 | 6) && digits.bytes().all(|it| it.is_ascii_hexdigit());
    if is_colour {
        Ok(Some(text))
    } else {
        Err(D::Error::custom(format!("`{text}` is no colour, such as #0b6b58")))
    }
}

fn invite<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<Invite>, D::Error> {
    String::deserialize(deserializer)?.parse().map(Some).map_err(D::Error::custom)
}

fn web_address<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    let text = String::deserialize(deserializer)?;
    let is_web = ["https://", "http://"].iter().any(|scheme| text.starts_with(scheme));
    if is_web {
        Ok(Some(text))
    } else {
        Err(D::Error::custom(format!("`{text}` is no web address")))
    }
}

/// A web address without a path. People sign in there, so it is encrypted unless it is this machine's own.
fn origin<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<String>, D::Error> {
    let text = String::deserialize(deserializer)?;
    let origin = text.trim().trim_end_matches('/').to_lowercase();
    let uri = origin.parse::<http::Uri>().ok().filter(|uri| is_link(&origin) && uri.path() == "/");
    match uri.as_ref().map(|uri| (uri.scheme_str(), uri.host())) {
        Some((Some("https"), _) | (_, Some("localhost" | "127.0.0.1" | "[::1]"))) => {
            Ok(Some(origin))
        }
        _ => Err(D::Error::custom(format!(
            "`{text}` is not an address such as https://grid.example.org, without a path"
        ))),
    }
}
