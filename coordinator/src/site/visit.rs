//! One request: who makes it, in which language, and what they have filled in.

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
use manyhands_core::account::rank::Rank;
use manyhands_core::base::id::VolunteerId;
use manyhands_core::base::text::is_control;
use manyhands_core::store::{Store as _, StoreError};
use manyhands_net::link::Proof;
use manyhands_proto::identity::PublicKey;
use manyhands_proto::v1::jobs_server::Jobs as _;
use manyhands_proto::v1::{WhyRequest, why_request::About};
use manyhands_store::sql::{self, Sql};
use tokio::time::timeout;
use tonic::Status;

use super::ground::Ground;
use super::guard;
use super::language::Words;
use crate::clock;
use crate::rpc::{Admin, Jobs, engine_key, status};
use crate::sessions::Kind;
use crate::store::sqlite::SqlStore;

/// Longest form without files, and longest wait for it.
const FORM_BYTES_MAX: usize = 32 << 10;
const FORM_WAIT: Duration = Duration::from_secs(10);

/// Longest name or title, in letters.
pub(super) const LINE_CHARS_MAX: usize = 200;

/// A page, or why there is none.
pub(super) type Shown = Result<Response, Status>;

/// See the module.
pub(super) struct Visit {
    pub(super) ground: Arc<Ground>,
    pub(super) words: Arc<Words>,
    pub(super) who: Option<Who>,
    pub(super) head: Parts,
    /// [`Ground::version`] before anything was read.
    pub(super) version: u64,
    from: SocketAddr,
    /// Of the query, the form and the path; the later one counts.
    fields: BTreeMap<String, String>,
    body: Mutex<Body>,
}

/// Somebody who is signed in, as things are now.
pub(super) struct Who {
    pub(super) key: PublicKey,
    pub(super) account: Option<Account>,
    /// Whose machine the key is, and what that is called.
    pub(super) machine: Option<(VolunteerId, String)>,
}

impl Visit {
    pub(super) fn new(ground: Arc<Ground>, from: SocketAddr, request: Request) -> Self {
        let (head, body) = request.into_parts();
        let fields = form_urlencoded::parse(head.uri.query().unwrap_or_default().as_bytes())
            .into_owned()
            .collect();
        let version = *ground.version.borrow();
        let mut v = Self {
            ground,
            words: Arc::default(),
            who: None,
            head,
            version,
            from,
            fields,
            body: body.into(),
        };
        let wanted = [v.field("lang"), v.cookie("lang"), v.header("accept-language")].join(",");
        v.words = v.ground.setup.languages.choose(&wanted);
        v
    }

    /// Finds out what takes waiting for.
    pub(super) async fn arrive(&mut self) -> Result<(), Status> {
        let holder =
            self.ground.shared.sessions.holder(Kind::Session, self.cookie("session"), clock::now());
        if let Some(key) = holder.await.map_err(status::engine)? {
            self.who = self.identify(key).await?;
        }
        if self.header("content-type").starts_with("application/x-www-form-urlencoded") {
            let Ok(Ok(form)) = timeout(FORM_WAIT, to_bytes(self.body(), FORM_BYTES_MAX)).await
            else {
                return Err(Status::invalid_argument(
                    self.t("The form is too long, or it came too slowly."),
                ));
            };
            self.fields.extend(form_urlencoded::parse(&form).into_owned());
        }
        let path = RawPathParams::from_request_parts(&mut self.head, &()).await;
        self.fields
            .extend(path.iter().flatten().map(|(name, value)| (name.to_owned(), value.to_owned())));
        Ok(())
    }

    /// Whose a key is; nobody's once it was revoked or forgotten.
    pub(super) async fn identify(&self, key: PublicKey) -> Result<Option<Who>, Status> {
        let found = self.grid(move |store| {
            Ok((store.account(&engine_key(key))?, store.host_by_key(&engine_key(key))?))
        });
        let (account, host) = found.await?;
        let account = match account {
            Some(account) if key == self.ground.shared.identity.public_key() => {
                Some(Account { rank: Some(Rank::Own), ..account })
            }
            other => other.filter(|account| !account.is_revoked()),
        };
        let host = host.filter(|host| !host.is_forgotten() && host.revoked.is_none());
        let host = host.filter(|host| !host.capabilities.is_browser());
        let machine = host.map(|host| (host.volunteer, host.nickname));
        Ok((account.is_some() || machine.is_some()).then_some(Who { key, account, machine }))
    }

    /// A text of ours in the visitor's language.
    pub(super) fn t<'a>(&'a self, english: &'a str) -> &'a str {
        self.words.t(english)
    }

    /// The same, with values in the places of `{}`.
    pub(super) fn fill(&self, english: &str, values: &[&str]) -> String {
        let values = values.iter().copied().chain(std::iter::repeat(""));
        self.t(english).split("{}").zip(values).flat_map(<[&str; 2]>::from).collect()
    }

    /// The visitor's address, also behind a web server on this machine.
    pub(super) fn address(&self) -> IpAddr {
        guard::asker(self.from.ip(), &self.head.headers)
    }

    pub(super) fn header(&self, name: &str) -> &str {
        self.head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
    }

    pub(super) fn cookie(&self, name: &str) -> &str {
        let name = format!("{}{name}", self.cookie_marks().0);
        // Those of other programs on this host need not be text.
        let all = self
            .head
            .headers
            .get_all("cookie")
            .into_iter()
            .flat_map(|it| it.as_bytes().split(|byte| *byte == b';'));
        let mut all = all.filter_map(|it| Cookie::parse(str::from_utf8(it).ok()?).ok());
        all.find(|it| it.name() == name).and_then(|it| it.value_raw()).unwrap_or_default()
    }

    /// What has the browser keep a cookie until it is closed.
    pub(super) fn set_cookie(&self, name: &str, value: &str) -> [(&'static str, String); 1] {
        let (prefix, secure) = self.cookie_marks();
        let cookie = Cookie::build((format!("{prefix}{name}"), value));
        let cookie = cookie.path("/").http_only(true).same_site(SameSite::Lax).secure(secure);
        [("set-cookie", cookie.to_string())]
    }

    /// With `__Host-`, no other site of the same domain can set it.
    fn cookie_marks(&self) -> (&'static str, bool) {
        if self.ground.setup.address.starts_with("https:") {
            ("__Host-manyhands-", true)
        } else {
            ("manyhands-", false)
        }
    }

    /// What was sent after the head; there once.
    pub(super) fn body(&self) -> Body {
        std::mem::take(&mut self.body.lock().unwrap_or_else(PoisonError::into_inner))
    }

    /// Empty if it is not there.
    pub(super) fn field(&self, name: &str) -> &str {
        self.fields.get(name).map_or("", |value| value.trim())
    }

    /// A field that says which thing is meant.
    pub(super) fn id<T: FromStr>(&self, name: &str) -> Result<T, Status> {
        self.field(name).parse().map_err(|_no_id| self.missing())
    }

    /// A number that may be left out.
    pub(super) fn number<T: FromStr>(&self, name: &str) -> Result<Option<T>, Status> {
        let text = self.field(name);
        let wrong = |_| {
            Status::invalid_argument(
                self.fill("“{}” is not a whole number that fits here.", &[text]),
            )
        };
        (!text.is_empty()).then(|| text.parse().map_err(wrong)).transpose()
    }

    /// A name or a title: one line, without the marks that would turn the text around it.
    pub(super) fn line(&self, name: &str) -> Result<String, Status> {
        let mut line = self.field(name).split_whitespace().collect::<Vec<_>>().join(" ");
        line.retain(|it| !is_control(it));
        if line.chars().count() > LINE_CHARS_MAX {
            return Err(Status::invalid_argument(self.fill(
                "Names and titles have at most {} letters.",
                &[&LINE_CHARS_MAX.to_string()],
            )));
        }
        Ok(line.trim().to_owned())
    }

    pub(super) fn missing(&self) -> Status {
        Status::not_found(self.t("There is no such page."))
    }

    /// For who is not signed in, or not as somebody who may do this.
    pub(super) fn refused(&self) -> Status {
        match self.who {
            None => Status::unauthenticated(self.t("Please sign in first.")),
            Some(_) => Status::permission_denied(
                self.t("The key that you signed in with may not do this."),
            ),
        }
    }

    pub(super) fn account(&self) -> Option<&Account> {
        self.who.as_ref()?.account.as_ref()
    }

    pub(super) fn volunteer(&self) -> Option<VolunteerId> {
        Some(self.who.as_ref()?.machine.as_ref()?.0)
    }

    pub(super) fn may(&self, rank: Rank) -> bool {
        self.account().and_then(|account| account.rank) >= Some(rank)
    }

    pub(super) fn require(&self, is_allowed: bool) -> Result<(), Status> {
        if is_allowed { Ok(()) } else { Err(self.refused()) }
    }

    pub(super) fn key(&self) -> Result<PublicKey, Status> {
        self.who.as_ref().map(|who| who.key).ok_or_else(|| self.refused())
    }

    /// A call of a service, with the key that was proved for this session.
    pub(super) fn call<T>(&self, message: T) -> Result<tonic::Request<T>, Status> {
        let mut request = tonic::Request::new(message);
        request.extensions_mut().insert(Proof::Tls { key: self.key()?, addr: self.from });
        Ok(request)
    }

    pub(super) fn jobs(&self) -> Jobs {
        Jobs(Arc::clone(&self.ground.shared))
    }

    /// What `manyhands why` would tell the visitor.
    pub(super) async fn why(&self, about: About) -> Result<String, Status> {
        let request = self.call(WhyRequest { about: Some(about) })?;
        Ok(self.jobs().why(request).await?.into_inner().sentence)
    }

    pub(super) fn admin(&self) -> Admin {
        Admin(Arc::clone(&self.ground.shared))
    }

    /// Reads the grid's rows.
    pub(super) async fn grid<T: Send + 'static>(
        &self,
        rows: impl FnOnce(&SqlStore) -> Result<T, StoreError> + Send + 'static,
    ) -> Result<T, Status> {
        self.ground.setup.reader.read(rows).await.map_err(status::engine)
    }

    /// Reads the site's own.
    pub(super) async fn community<T: Send + 'static>(
        &self,
        rows: impl FnOnce(&dyn Sql) -> sql::Result<T> + Send + 'static,
    ) -> Result<T, Status> {
        self.ground.community.read(rows).await.map_err(status::engine)
    }

    /// Changes them.
    pub(super) async fn change(
        &self,
        rows: impl FnOnce(&dyn Sql) -> sql::Result<()> + Send + 'static,
    ) -> Result<(), Status> {
        self.ground.community.write(rows).await.map_err(status::engine)
    }
}
