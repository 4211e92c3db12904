//! The `[notices]` table: where the notices about jobs may be sent, and how.

use std::fmt;
use std::net::IpAddr;
use std::time::Duration;

use lettre::Address;
use lettre::message::Mailbox;
use reqwest::Url;
use serde::Deserialize;

use super::quantity::Span;

const DESTINATION_BYTES_MAX: usize = 1_000;

/// Where the notices about jobs may be sent, and how. By default, nowhere.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NoticePolicy {
    /// The URLs at or below which webhooks may be.
    webhooks: Vec<Url>,
    /// The domains and addresses that may get e-mail, in lower case.
    email: Vec<String>,
    /// The mail server, and the sender.
    pub(crate) smtp: Option<SmtpUrl>,
    pub(crate) from: Option<Mailbox>,
    /// How long a job must be blocked to count as stalled.
    pub(crate) stall: Duration,
    /// The shortest time between two messages to one destination.
    pub(crate) interval: Duration,
}

/// An allowed destination.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Destination {
    Webhook(Url),
    Email(Address),
}

/// The table as parsed.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct RawNotices {
    webhooks: Vec<WebhookPrefix>,
    email: Vec<String>,
    smtp: Option<SmtpUrl>,
    from: Option<Sender>,
    stall: Option<Span>,
    interval: Option<Span>,
}

#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
struct WebhookPrefix(Url);

#[derive(Debug, Deserialize)]
#[serde(try_from = "String")]
struct Sender(Mailbox);

/// The URL of a mail server, which may have a password.
#[derive(Clone, PartialEq, Eq, Deserialize)]
#[serde(try_from = "String")]
pub(crate) struct SmtpUrl(pub(crate) Url);

impl TryFrom<String> for WebhookPrefix {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let url = webhook_url(&text).filter(|url| url.query().is_none());
        url.map(Self).ok_or("expected a URL without a query, such as https://ntfy.example.org/")
    }
}

impl TryFrom<String> for Sender {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        text.parse().map(Self).or(Err("expected an address, such as grid@example.org"))
    }
}

impl TryFrom<String> for SmtpUrl {
    type Error = &'static str;

    fn try_from(text: String) -> Result<Self, Self::Error> {
        let is_valid = |url: &Url| {
            url.has_host()
                && url.fragment().is_none()
                && matches!(
                    (url.scheme(), url.query()),
                    ("smtps", None) | ("smtp", None | Some("tls=required"))
                )
        };
        let url = Url::parse(&text).ok().filter(is_valid);
        let url = url.ok_or("expected smtps://HOST, smtp://HOST?tls=required or smtp://HOST")?;
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let is_local = host == "localhost" || host.parse().is_ok_and(|ip: IpAddr| ip.is_loopback());
        if !url.username().is_empty()
            && url.scheme() == "smtp"
            && url.query().is_none()
            && !is_local
        {
            return Err("a login needs TLS: use smtps://, or add ?tls=required");
        }
        Ok(Self(url))
    }
}

impl fmt::Debug for SmtpUrl {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}://{}", self.0.scheme(), self.0.host_str().unwrap_or_default())
    }
}

/// Parses a URL, which resolves `..` in its path. Some servers also resolve it after decoding, or
/// before a semicolon, so those forms are refused.
fn webhook_url(text: &str) -> Option<Url> {
    let url = Url::parse(text).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
    let path = url.path().to_lowercase();
    let is_ambiguous = ["%2f", "%5c", "%25", "%2e", "..;"].iter().any(|it| path.contains(it));
    (!is_ambiguous && url.username().is_empty() && url.password().is_none()).then_some(url)
}

impl From<RawNotices> for NoticePolicy {
    fn from(raw: RawNotices) -> Self {
        let entry = |text: &String| text.trim().trim_start_matches('@').to_lowercase();
        Self {
            webhooks: raw.webhooks.into_iter().map(|it| it.0).collect(),
            email: raw.email.iter().map(entry).collect(),
            smtp: raw.smtp,
            from: raw.from.map(|it| it.0),
            stall: raw.stall.map_or_else(|| Duration::from_secs(3_600), |it| it.0),
            interval: raw.interval.map_or_else(|| Duration::from_secs(60), |it| it.0),
        }
    }
}

impl NoticePolicy {
    /// Whether any destination is allowed.
    pub(crate) fn is_enabled(&self) -> bool {
        !self.webhooks.is_empty() || !self.email.is_empty()
    }

    /// Whether e-mail is allowed, but cannot be sent.
    pub(super) fn lacks_mail_server(&self) -> bool {
        !self.email.is_empty() && (self.smtp.is_none() || self.from.is_none())
    }

    /// Parses a destination, and checks that it is allowed. The error is for the scientist.
    pub(crate) fn destination(&self, text: &str) -> Result<Destination, String> {
        let text = text.trim().trim_start_matches("mailto:");
        let invalid =
            || "a destination is a webhook's URL without a login, or one e-mail address".to_owned();
        if text.len() > DESTINATION_BYTES_MAX {
            return Err(invalid());
        }
        let (destination, kind, allowed) = if text.contains("://") {
            let url = webhook_url(text).ok_or_else(invalid)?;
            let is_allowed = self.webhooks.iter().any(|prefix| is_below(&url, prefix));
            // A listed path may be a secret of another scientist.
            let origins = self.webhooks.iter().map(|it| it.origin().ascii_serialization());
            (is_allowed.then_some(Destination::Webhook(url)), "webhooks", origins.collect())
        } else {
            let address: Address = text.parse().map_err(|_invalid| invalid())?;
            let names = [address.domain().to_lowercase(), text.to_lowercase()];
            // Mail servers may forward `a%other.org@example.org` to the other domain.
            let is_routed = address.user().contains(['%', '!', '@', '"']);
            let is_allowed = !is_routed && self.email.iter().any(|it| names.contains(it));
            let domains =
                self.email.iter().map(|it| it.rsplit('@').next().unwrap_or(it).to_owned());
            (
                is_allowed.then_some(Destination::Email(address)),
                "email",
                domains.collect::<Vec<_>>(),
            )
        };
        destination.ok_or_else(|| {
            let known = match allowed.is_empty() {
                true => String::new(),
                false => format!(" (it allows some at {})", allowed.join(", ")),
            };
            format!(
                "this grid does not send notices there: ask its operator to add the destination \
                 to `notices.{kind}`{known}"
            )
        })
    }
}

fn is_below(url: &Url, prefix: &Url) -> bool {
    let rest = url.path().strip_prefix(prefix.path().trim_end_matches('/'));
    url.origin() == prefix.origin() && rest.is_some_and(|it| it.is_empty() || it.starts_with('/'))
}

impl fmt::Display for Destination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Webhook(url) => url.fmt(f),
            Self::Email(address) => address.fmt(f),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn policy(text: &str) -> Result<NoticePolicy, String> {
        toml::from_str::<RawNotices>(text).map(Into::into).map_err(|error| error.to_string())
    }

    #[test]
    fn only_listed_destinations_are_allowed() {
        let listed =
            "webhooks = ['https://hooks.example.org/lab']\nemail = ['Example.org', 'ada@b.test']";
        let (listed, default) = (policy(listed).unwrap(), policy("").unwrap());
        for (text, is_allowed) in [
            ("https://hooks.example.org/lab", true),
            (" HTTPS://Hooks.example.org:443/lab/a?auth=b ", true),
            ("mailto:grace+grid@EXAMPLE.org", true),
            ("ada@b.test", true),
            ("https://hooks.example.org/labs", false),
            ("https://hooks.example.org/lab/../admin", false),
            ("https://hooks.example.org/lab/..%2Fadmin", false),
            ("https://hooks.example.org.b.test/lab", false),
            ("https://hooks.example.org@b.test/lab", false),
            ("https://hooks.example.org:8443/lab", false),
            ("http://hooks.example.org/lab", false),
            ("grace@b.test", false),
            ("grace@sub.example.org", false),
            ("grace%b.test@example.org", false),
            ("a@example.org\r\nBcc: b@example.org", false),
        ] {
            assert_eq!(listed.destination(text).is_ok(), is_allowed, "{text}");
            assert!(default.destination(text).is_err(), "{text}");
        }
    }

    #[test]
    fn login_needs_tls_and_is_not_printed() {
        assert!(policy("smtp = 'smtp://grid:secret@mail.example.org'").is_err());
        let policy = policy("smtp = 'smtp://grid:secret@mail.example.org?tls=required'").unwrap();
        assert!(!format!("{policy:?}").contains("secret"));
    }
}
