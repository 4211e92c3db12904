//! Login tickets and browser sessions for the site.
//!
//! A caller that proves its key gets a link with a ticket, which a browser exchanges for a session.
//! Both only identify the key, or a recovery code: permissions are looked up on each request. A
//! cluster keeps them in its database, and a single coordinator in memory.
//! Only digests of the secrets are stored.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_proto::identity::PublicKey;
use manyhands_store::postgres::{DatabaseUrl, Postgres};
use manyhands_store::sql::{Queries as _, params};
use tonic::Status;

use crate::async_sql::AsyncSql;

/// The maximum number of tickets and sessions per key. A new one evicts the oldest.
const SECRETS_PER_KEY_MAX: u32 = 16;

/// Once this many keys are signed in, hosts are refused. Scientists are exempt, since they need an
/// invite.
const KEYS_MAX: u64 = 20_000;

const SCHEMA: &str = "
    create table session (
        digest blob primary key, key blob not null, kind integer not null,
        serial integer not null, until integer not null
    ) strict;
    create index session_by_key on session (key, serial);
    create index session_by_end on session (until);
    create table remote (
        host integer primary key, state text not null, detail text not null,
        can_resume integer not null, command integer not null, until integer not null
    ) strict";

/// Login tickets and browser sessions. Clones share them.
#[derive(Clone, Debug)]
pub struct SessionStore {
    /// The site's origin, if the site is enabled.
    pub(crate) address: Option<String>,
    pub(crate) db: AsyncSql,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Ticket,
    Session,
}

/// Whom a ticket or session stands for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Holder {
    Key(PublicKey),
    /// Whoever entered the recovery code with this digest.
    Code(Digest),
}

const CODE_PREFIX: &str = "code-";

impl Holder {
    /// The start of its secrets, and the value of the column `key`.
    fn encode(self) -> (String, [u8; 32]) {
        match self {
            Self::Key(key) => (key.to_string(), *key.as_bytes()),
            Self::Code(code) => (format!("{CODE_PREFIX}{code}"), code.0),
        }
    }

    fn of_secret(secret: &str) -> Option<Self> {
        let (name, _) = secret.split_once('.')?;
        match name.strip_prefix(CODE_PREFIX) {
            Some(code) => code.parse().ok().map(Self::Code),
            None => name.parse().ok().map(Self::Key),
        }
    }
}

impl Kind {
    fn lifetime(self) -> Span {
        match self {
            Self::Ticket => Span::minutes(5),
            Self::Session => Span::hours(12),
        }
    }
}

impl SessionStore {
    /// Stores sessions in `database`, or in memory if it is `None`.
    pub fn new(address: Option<String>, database: Option<&DatabaseUrl>) -> Self {
        let in_memory = || {
            let db = rusqlite::Connection::open_in_memory();
            let db = db.and_then(|db| db.execute_batch(SCHEMA).map(|()| db));
            AsyncSql::new(db.expect("an in-memory database can be created"))
        };
        Self {
            address,
            db: database.map_or_else(in_memory, |url| AsyncSql::new(Postgres::new(url))),
        }
    }

    /// Creates a sign-in link with a new ticket.
    pub async fn link(
        &self,
        key: PublicKey,
        is_scientist: bool,
        now: Timestamp,
    ) -> Result<String, Status> {
        self.link_for(Holder::Key(key), is_scientist, now).await
    }

    pub(crate) async fn link_for(
        &self,
        holder: Holder,
        is_scientist: bool,
        now: Timestamp,
    ) -> Result<String, Status> {
        let no_site = "this project has no site; its operator can start one with `manyhands \
            coordinator --site`";
        let address = self.address.as_ref().ok_or_else(|| Status::failed_precondition(no_site))?;
        if !is_scientist && self.count_keys().await? >= KEYS_MAX {
            return Err(Status::unavailable("too many users are signed in: try again later"));
        }
        Ok(format!("{address}/login/{}", self.issue(Kind::Ticket, holder, now).await?))
    }

    /// Creates a ticket or session, and returns its secret.
    pub(crate) async fn issue(
        &self,
        kind: Kind,
        holder: Holder,
        now: Timestamp,
    ) -> Result<String, Status> {
        let mut random = [0; 16];
        getrandom::fill(&mut random).map_err(|error| Status::unavailable(error.to_string()))?;
        let (name, key) = holder.encode();
        let secret = format!("{name}.{:032x}", u128::from_be_bytes(random));
        let digest = Digest::of(secret.as_bytes());
        let until = now.plus(kind.lifetime()).0.cast_signed();
        let insert = self.db.run(move |db| {
            let sql = "insert into session values (?1, ?2, ?3,
                       (select coalesce(max(serial), 0) + 1 from session where key = ?2), ?4)";
            db.execute(sql, params![digest.0, key, kind as u8, until])?;
            let sql = "delete from session where key = ?1
                       and serial + ?2 <= (select max(serial) from session where key = ?1)";
            db.execute(sql, params![key, SECRETS_PER_KEY_MAX])
        });
        insert.await?;
        Ok(secret)
    }

    /// Whom an unexpired secret was issued to.
    pub(crate) async fn holder(
        &self,
        kind: Kind,
        secret: &str,
        now: Timestamp,
    ) -> Result<Option<Holder>, Status> {
        let sql = "select 1 from session where digest = ?1 and kind = ?2 and until > ?3";
        self.find(sql, kind, secret, now).await
    }

    /// Like [`Self::holder`], and invalidates the secret.
    pub(crate) async fn take(
        &self,
        kind: Kind,
        secret: &str,
        now: Timestamp,
    ) -> Result<Option<Holder>, Status> {
        let sql = "delete from session where digest = ?1 and kind = ?2 and until > ?3 returning 1";
        self.find(sql, kind, secret, now).await
    }

    /// Deletes expired secrets.
    pub(crate) async fn sweep(&self, now: Timestamp) -> Result<(), Status> {
        let sql = "delete from session where until <= ?1";
        self.db.run(move |db| db.execute(sql, [now.0.cast_signed()]).map(drop)).await
    }

    async fn count_keys(&self) -> Result<u64, Status> {
        let count_keys = self.db.run(|db| db.number("select count(distinct key) from session", ()));
        Ok(count_keys.await?.unwrap_or(0))
    }

    /// The holder is part of the secret, so the stored digest authenticates it.
    async fn find(
        &self,
        sql: &'static str,
        kind: Kind,
        secret: &str,
        now: Timestamp,
    ) -> Result<Option<Holder>, Status> {
        let Some(holder) = Holder::of_secret(secret) else { return Ok(None) };
        let (digest, now) = (Digest::of(secret.as_bytes()), now.0.cast_signed());
        let row = self.db.run(move |db| db.number(sql, params![digest.0, kind as u8, now]));
        Ok(row.await?.map(|_| holder))
    }
}

#[cfg(test)]
mod tests {
    use manyhands_proto::identity::Identity;

    use super::*;

    #[tokio::test]
    async fn secret_is_bound_to_its_kind_key_and_lifetime() {
        let [ada, eve] = [1, 2].map(|seed| Identity::from_seed(&[seed; 32]).public_key());
        let (store, now) = (SessionStore::new(None, None), Timestamp(7));
        let holder = async |kind, secret: &str, at| store.holder(kind, secret, at).await.unwrap();
        let no_site = store.link(ada, true, now).await.unwrap_err();
        assert_eq!(no_site.code(), tonic::Code::FailedPrecondition);
        let names = [eve, ada].map(|key| key.to_string());
        let [ada, eve] = [ada, eve].map(Holder::Key);
        let ticket = store.issue(Kind::Ticket, ada, now).await.unwrap();
        let eve_ticket = store.issue(Kind::Ticket, eve, now).await.unwrap();
        let forged = eve_ticket.replace(&names[0], &names[1]);
        assert_eq!(holder(Kind::Ticket, &forged, now).await, None);
        assert_eq!(holder(Kind::Session, &ticket, now).await, None);
        assert_eq!(holder(Kind::Ticket, &ticket, now.plus(Span::minutes(5))).await, None);
        assert_eq!(store.take(Kind::Ticket, &ticket, now).await.unwrap(), Some(ada));
        assert_eq!(store.take(Kind::Ticket, &ticket, now).await.unwrap(), None);

        let mut sessions = Vec::new();
        for _ in 0..=SECRETS_PER_KEY_MAX {
            sessions.push(store.issue(Kind::Session, ada, now).await.unwrap());
        }
        assert_eq!(holder(Kind::Session, &sessions[0], now).await, None);
        assert_eq!(holder(Kind::Session, &sessions[1], now).await, Some(ada));
        assert_eq!(store.count_keys().await.unwrap(), 2);
        store.sweep(now.plus(Span::hours(1))).await.unwrap();
        assert_eq!(store.count_keys().await.unwrap(), 1);
        assert_eq!(holder(Kind::Session, &sessions[1], now).await, Some(ada));
    }
}
