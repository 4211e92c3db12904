//! The context of one request: the user, the language and the submitted fields.

use std::collections::BTreeMap;
use std::net::{IpAddr, SocketAddr};
use std::str::FromStr;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::extract::{FromRequestParts as _, RawPathParams, Request};
use axum::response::Response;
use cookie::{Cookie, SameSite};
use http::request::Parts;
use manyhands_core::account::Account;
use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::key::Key;
use manyhands_core::base::text::is_control;
use manyhands_core::internal::AdminRole;
use manyhands_core::store::Store as _;
use manyhands_net::link::Proof;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::WhyRequest;
use manyhands_proto::v1::why_request::About;
use tokio::time::timeout;
use tonic::Status;
use unicode_normalization::UnicodeNormalization as _;

use crate::language::Language;
use crate::sessions::Kind;
use crate::state::SiteState;
use crate::{clock, guard};

/// The size limit and the timeout for a form without files.
const FORM_BYTES_MAX: usize = 32 << 10;
const FORM_TIMEOUT: Duration = Duration::from_secs(10);

/// The maximum length of a name or title.
const LINE_CHARS_MAX: usize = 200;

pub(crate) type PageResult = Result<Response, Status>;

pub(crate) struct Context {
    pub(crate) site: Arc<SiteState>,
    pub(crate) language: Arc<Language>,
    pub(crate) user: Option<User>,
    pub(crate) head: Parts,
    /// The value of [`SiteState::version`] before the request read any data.
    pub(crate) version: u64,
    from: SocketAddr,
    /// Query, form and path parameters. Each source overrides those before it.
    fields: BTreeMap<String, String>,
    body: Mutex<Body>,
}

/// A signed-in user, with their current permissions.
pub(crate) struct User {
    pub(crate) key: PublicKey,
    pub(crate) account: Option<Account>,
    /// If the key is a host's: its owner and its nickname.
    pub(crate) host: Option<(VolunteerId, String)>,
    /// Whether the key is a browser tab's, which was admitted without an invite.
    pub(crate) is_tab: bool,
}

impl Context {
    pub(crate) fn new(site: Arc<SiteState>, from: SocketAddr, request: Request) -> Self {
        let (head, body) = request.into_parts();
        let query = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
        let fields = query.into_owned().collect();
        let version = *site.version.borrow();
        let language = Arc::default();
        let body = body.into();
        let mut cx = Self { site, language, user: None, head, version, from, fields, body };
        let accepted =
            [cx.field("lang"), cx.cookie("lang"), cx.header("accept-language")].join(",");
        cx.language = cx.site.languages.choose(&accepted);
        cx
    }

    /// Looks up the session, and reads the form and the path parameters.
    pub(crate) async fn load(&mut self) -> Result<(), Status> {
        let holder = self.site.sessions.holder(Kind::Session, self.cookie("session"), clock::now());
        if let Some(key) = holder.await? {
            self.user = self.find_user(key).await?;
        }
        if self.header("content-type").starts_with("application/x-www-form-urlencoded") {
            let form = timeout(FORM_TIMEOUT, to_bytes(self.take_body(), FORM_BYTES_MAX)).await;
            let Ok(Ok(form)) = form else {
                let message = self.t("The form is too large, or its upload timed out.");
                return Err(Status::invalid_argument(message));
            };
            self.fields.extend(form_urlencoded::parse(&form).into_owned());
        }
        let path = RawPathParams::from_request_parts(&mut self.head, &()).await;
        self.fields.extend(path.iter().flatten().map(|(name, value)| (name.into(), value.into())));
        Ok(())
    }

    /// Returns `None` if the key is unknown, revoked or erased.
    pub(crate) async fn find_user(&self, key: PublicKey) -> Result<Option<User>, Status> {
        let id = Key(*key.as_bytes());
        let rows = self.site.read_store(move |db| Ok((db.account(&id)?, db.host_by_key(&id)?)));
        let (account, host) = rows.await?;
        let account = match account {
            Some(account) if key == self.site.info.identity.public_key() => {
                Some(Account { rank: Some(AdminRole::OWNER), ..account })
            }
            other => other.filter(|account| !account.is_revoked()),
        };
        let host = host.filter(|host| !host.is_forgotten() && host.revoked.is_none());
        let is_tab = host.as_ref().is_some_and(|host| host.capabilities.is_browser());
        let host = host.map(|host| (host.owner(), host.nickname));
        Ok((account.is_some() || host.is_some()).then_some(User { key, account, host, is_tab }))
    }

    /// Translates a string into the visitor's language.
    pub(crate) fn t<'a>(&'a self, english: &'a str) -> &'a str {
        self.language.t(english)
    }

    /// Translates a string, and replaces each `{}` with a value.
    pub(crate) fn format(&self, english: &str, values: &[&str]) -> String {
        let values = values.iter().copied().chain(std::iter::repeat(""));
        self.t(english).split("{}").zip(values).flat_map(<[&str; 2]>::from).collect()
    }

    /// The visitor's IP address, also behind a local reverse proxy.
    pub(crate) fn address(&self) -> IpAddr {
        guard::client_address(self.from.ip(), &self.head.headers)
    }

    pub(crate) fn header(&self, name: &str) -> &str {
        self.head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    pub(crate) fn cookie(&self, name: &str) -> &str {
        let name = self.cookie_name(name);
        let headers = self.head.headers.get_all("cookie");
        // Cookies of other applications on this host need not be UTF-8.
        let pairs = headers.into_iter().flat_map(|header| header.as_bytes().split(|b| *b == b';'));
        let mut cookies = pairs.filter_map(|pair| Cookie::parse(str::from_utf8(pair).ok()?).ok());
        let cookie = cookies.find(|cookie| cookie.name() == name);
        cookie.and_then(|cookie| cookie.value_raw()).unwrap_or_default()
    }

    /// The header for a cookie that lasts until the browser is closed.
    pub(crate) fn set_cookie(&self, name: &str, value: &str) -> [(&'static str, String); 1] {
        let cookie = Cookie::build((self.cookie_name(name), value)).path("/").http_only(true);
        [("set-cookie", cookie.same_site(SameSite::Lax).secure(self.is_https()).to_string())]
    }

    /// The `__Host-` prefix stops other sites of the same domain from setting the cookie.
    fn cookie_name(&self, name: &str) -> String {
        format!("{}manyhands-{name}", if self.is_https() { "__Host-" } else { "" })
    }

    fn is_https(&self) -> bool {
        self.site.address.starts_with("https:")
    }

    /// Later calls return an empty body.
    pub(crate) fn take_body(&self) -> Body {
        std::mem::take(&mut self.body.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// A trimmed field, or an empty string if it is missing.
    pub(crate) fn field(&self, name: &str) -> &str {
        self.fields.get(name).map_or("", |value| value.trim())
    }

    /// Parses an identifier. An invalid one gives "not found".
    pub(crate) fn id<T: FromStr>(&self, name: &str) -> Result<T, Status> {
        self.field(name).parse().map_err(|_invalid| self.not_found())
    }

    /// Parses an optional number.
    pub(crate) fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>, Status> {
        let text = self.field(name);
        let invalid = |_| self.format("“{}” is not a whole number in the allowed range.", &[text]);
        let number = (!text.is_empty()).then(|| text.parse().map_err(invalid));
        number.transpose().map_err(Status::invalid_argument)
    }

    /// Reads a name or title as a single line, without control or text-direction characters.
    pub(crate) fn line(&self, name: &str) -> Result<String, Status> {
        let words: Vec<_> = self.field(name).split_whitespace().collect();
        let mut line: String = words.join(" ").nfc().collect();
        line.retain(|c| !is_control(c));
        if line.chars().count() > LINE_CHARS_MAX {
            let max = LINE_CHARS_MAX.to_string();
            let message = self.format("Names and titles can have at most {} characters.", &[&max]);
            return Err(Status::invalid_argument(message));
        }
        Ok(line.trim().to_owned())
    }

    pub(crate) fn not_found(&self) -> Status {
        Status::not_found(self.t("There is no such page."))
    }

    /// The error for a visitor who is not signed in or lacks a permission.
    pub(crate) fn forbidden(&self) -> Status {
        match self.user {
            None => Status::unauthenticated(self.t("Please sign in first.")),
            Some(_) => Status::permission_denied(self.t("You do not have permission to do this.")),
        }
    }

    pub(crate) fn account(&self) -> Option<&Account> {
        self.user.as_ref()?.account.as_ref()
    }

    pub(crate) fn volunteer(&self) -> Option<VolunteerId> {
        Some(self.user.as_ref()?.host.as_ref()?.0)
    }

    /// Whether the user is signed in with a key that was admitted to the grid.
    pub(crate) fn is_member(&self) -> bool {
        self.user.as_ref().is_some_and(|user| !user.is_tab)
    }

    pub(crate) fn require_volunteer(&self) -> Result<VolunteerId, Status> {
        self.volunteer().ok_or_else(|| self.forbidden())
    }

    /// Whether the user has this administrative role or a higher one.
    pub(crate) fn has_rank(&self, rank: AdminRole) -> bool {
        self.account().and_then(|account| account.role()) >= Some(rank)
    }

    pub(crate) fn require(&self, is_allowed: bool) -> Result<(), Status> {
        if is_allowed { Ok(()) } else { Err(self.forbidden()) }
    }

    pub(crate) fn key(&self) -> Result<PublicKey, Status> {
        self.user.as_ref().map(|user| user.key).ok_or_else(|| self.forbidden())
    }

    pub(crate) fn engine_key(&self) -> Result<Key, Status> {
        Ok(Key(*self.key()?.as_bytes()))
    }

    /// Builds a gRPC request that is authenticated with the session's key.
    pub(crate) fn request<T>(&self, message: T) -> Result<tonic::Request<T>, Status> {
        let mut request = tonic::Request::new(message);
        request.extensions_mut().insert(Proof::Tls { key: self.key()?, addr: self.from });
        Ok(request)
    }

    /// The explanation that `manyhands why` would give this user.
    pub(crate) async fn explain(&self, subject: About) -> Result<String, Status> {
        let request = self.request(WhyRequest { about: Some(subject) })?;
        Ok(self.site.grid.jobs().why(request).await?.into_inner().sentence)
    }
}
