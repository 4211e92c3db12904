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
use manyhands_core::base::id::{JobId, VolunteerId};
use manyhands_core::base::key::Key;
use manyhands_core::base::text::is_control;
use manyhands_core::internal::access::{Caller, Grant, Object, Rule, rules};
use manyhands_core::job::Job;
use manyhands_core::store::Store as _;
use manyhands_net::link::Proof;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::WhyRequest;
use manyhands_proto::v1::why_request::About;
use tokio::time::timeout;
use tonic::Status;
use unicode_normalization::UnicodeNormalization as _;

use crate::language::Language;
use crate::sessions::{Holder, Kind};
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
    /// The permissions of the user, or of an anonymous visitor.
    caller: Caller,
    /// The route's rule, once the request is authorised.
    rule: Option<&'static Rule>,
    pub(crate) head: Parts,
    /// The value of [`SiteState::version`] before the request read any data.
    pub(crate) version: u64,
    from: SocketAddr,
    /// Query, form and path parameters. Each source overrides those before it.
    fields: BTreeMap<String, String>,
    body: Mutex<Body>,
}

/// A signed-in user.
pub(crate) struct User {
    pub(crate) holder: Holder,
    pub(crate) account: Option<Account>,
    /// The scientist's name, or else the host's nickname.
    pub(crate) name: String,
    caller: Caller,
}

impl User {
    /// The page to show after signing in.
    pub(crate) fn landing_page(&self) -> &'static str {
        let pages = [(rules::VIEW_GRID, "/operate"), (rules::SUBMIT, "/jobs?of=me")];
        pages.into_iter().find(|(rule, _)| self.caller.may(rule)).map_or("/me", |(_, page)| page)
    }
}

impl Context {
    pub(crate) fn new(site: Arc<SiteState>, from: SocketAddr, request: Request) -> Self {
        let (head, body) = request.into_parts();
        let query = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes());
        let fields = query.into_owned().collect();
        let version = *site.version.borrow();
        let language = Arc::default();
        let body = body.into();
        let caller = Caller::anonymous(!site.config.sign_in);
        let mut cx = Self {
            site,
            language,
            user: None,
            caller,
            rule: None,
            head,
            version,
            from,
            fields,
            body,
        };
        let accepted =
            [cx.field("lang"), cx.cookie("lang"), cx.header("accept-language")].join(",");
        cx.language = cx.site.languages.choose(&accepted);
        cx
    }

    /// Looks up the session, authorises the route, and reads the form and the path parameters.
    pub(crate) async fn load(&mut self, route: &str) -> Result<Grant, Status> {
        let holder = self.site.sessions.holder(Kind::Session, self.cookie("session"), clock::now());
        if let Some(holder) = holder.await? {
            self.user = self.find_user(holder).await?;
        }
        if let Some(user) = &self.user {
            self.caller = user.caller.clone();
        }
        let grant = self.authorise(route)?;
        self.rule = Some(grant.rule());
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
        Ok(grant)
    }

    /// Returns `None` if the key or the recovery code is no longer valid.
    pub(crate) async fn find_user(&self, holder: Holder) -> Result<Option<User>, Status> {
        let anonymous = Caller::anonymous(!self.site.config.sign_in);
        let key = match holder {
            Holder::Key(key) => key,
            Holder::Code(code) => {
                let owner = self.site.read_store(move |db| db.volunteer_by_code(&code)).await?;
                return Ok(owner.filter(|owner| owner.recovery == Some(code)).map(|owner| User {
                    holder,
                    account: None,
                    name: self.format("volunteer {}", &[&owner.id.to_string()]),
                    caller: anonymous.with_recovery_code(owner.id),
                }));
            }
        };
        let id = Key(*key.as_bytes());
        let coordinator = Key(*self.site.info.identity.public_key().as_bytes());
        let now = self.site.grid.engine_time();
        let rows = self.site.read_store(move |db| {
            Ok((anonymous.load(db, id, coordinator, now)?, db.account(&id)?, db.host_by_key(&id)?))
        });
        let (caller, account, host) = rows.await?;
        let account = account.filter(|_| caller.may(rules::SUBMIT));
        let nickname = host.filter(|_| caller.may(rules::MANAGE_ACCOUNT)).map(|host| host.nickname);
        let name = account.as_ref().map(|account| account.name.clone()).or(nickname);
        Ok(name.map(|name| User { holder, account, name, caller }))
    }

    /// Translates a string into the visitor's language.
    pub(crate) fn t<'a>(&'a self, english: &'a str) -> &'a str {
        self.language.t(english)
    }

    /// Translates a string, and replaces each `{}` with a value.
    pub(crate) fn format(&self, english: &str, values: &[&str]) -> String {
        self.language.format(english, values)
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
        self.caller.account()
    }

    pub(crate) fn require_volunteer(&self) -> Result<VolunteerId, Status> {
        self.volunteer().ok_or_else(|| self.forbidden())
    }

    /// Whether a rule allows the user anything. Pages use this to decide what to show.
    pub(crate) fn may(&self, rule: &Rule) -> bool {
        self.caller.may(rule)
    }

    /// Whether a rule allows the user this object.
    pub(crate) fn may_use(&self, rule: &Rule, object: Object<'_>) -> bool {
        self.caller.check(rule, object).is_ok()
    }

    /// Checks an object that the request names, by the route's rule.
    pub(crate) fn check(&self, object: Object<'_>) -> Result<(), Status> {
        self.require(self.rule.is_some_and(|rule| self.may_use(rule, object)))
    }

    pub(crate) fn require(&self, is_allowed: bool) -> Result<(), Status> {
        if is_allowed { Ok(()) } else { Err(self.forbidden()) }
    }

    fn authorise(&self, request: &str) -> Result<Grant, Status> {
        self.caller.clone().request(request).map_err(|_denial| self.forbidden())
    }

    pub(crate) fn holder(&self) -> Result<Holder, Status> {
        self.user.as_ref().map(|user| user.holder).ok_or_else(|| self.forbidden())
    }

    pub(crate) fn key(&self) -> Result<PublicKey, Status> {
        match self.holder()? {
            Holder::Key(key) => Ok(key),
            Holder::Code(_) => Err(self.forbidden()),
        }
    }

    /// The newest jobs that the user may see, optionally of one submitter and before an id.
    pub(crate) async fn list_jobs(
        &self,
        filter: (Option<Key>, Option<JobId>),
        limit: usize,
    ) -> Result<Vec<Job>, Status> {
        let caller = self.caller.clone();
        self.site.read_store(move |db| caller.list_jobs(db, rules::SEE_JOB, filter, limit)).await
    }

    pub(crate) fn may_see(&self, job: &Job) -> bool {
        self.may_use(rules::SEE_JOB, Object::Job(job))
    }

    /// Authorises a call of a gRPC `method`, such as `Jobs/Why`, with the session's key.
    pub(crate) fn request<T>(&self, method: &str, message: T) -> Result<tonic::Request<T>, Status> {
        let mut request = tonic::Request::new(message);
        request.extensions_mut().insert(self.authorise(method)?);
        request.extensions_mut().insert(Proof::Tls { key: self.key()?, addr: self.from });
        Ok(request)
    }

    /// The explanation that `manyhands why` would give this user.
    pub(crate) async fn explain(&self, subject: About) -> Result<String, Status> {
        let request = self.request("Jobs/Why", WhyRequest { about: Some(subject) })?;
        Ok(self.site.grid.jobs().why(request).await?.into_inner().sentence)
    }
}
