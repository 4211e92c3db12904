//! Login tickets and browser sessions for the site.
//!
//! A caller that proves its key gets a link with a ticket, which a browser exchanges for a session.
//! Both only identify the key: its permissions are looked up on each request. A cluster keeps them
//! in its database, and a single coordinator in memory. Only digests of the secrets are stored.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::time::{Span, Timestamp};
use manyhands_proto::identity::PublicKey;
use manyhands_store::postgres::{DatabaseUrl, Postgres};
use manyhands_store::sql::{Queries as _, params};

use crate::async_sql::AsyncSql;
use crate::clock;
use crate::engine::EngineError;

/// Tickets and sessions of one key; the oldest one makes room.
const PASSES_MAX: u32 = 16;

/// With so many keys signed in, no more hosts are. Scientists are: nobody becomes one without an invite.
const KEYS_MAX: u64 = 20_000;

const SCHEMA: &str = "
    create table session (
        digest blob primary key, key blob not null, kind integer not null,
        serial integer not null, until integer not null
    ) strict;
    create index session_by_key on session (key, serial);
    create index session_by_end on session (until)";

/// Login tickets and browser sessions.
#[derive(Debug)]
pub(crate) struct SessionStore {
    /// Of the site, if there is one.
    address: Option<String>,
    db: AsyncSql,
}

/// What a secret is good for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Ticket,
    Session,
}

/// Why no ticket or session can be issued.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum SessionError {
    #[error(
        "this project has no site; its operator can start one with `manyhands coordinator --site`"
    )]
    NoSite,
    #[error("too many people are signed in: try again later")]
    Full,
    #[error("the system gives no random bytes: {0}")]
    Entropy(#[from] getrandom::Error),
    #[error(transparent)]
    Database(#[from] EngineError),
}

impl Kind {
    fn life(self) -> Span {
        match self {
            Self::Ticket => Span::minutes(5),
            Self::Session => Span::hours(12),
        }
    }
}

impl SessionStore {
    pub(crate) fn new(address: Option<String>, database: Option<&DatabaseUrl>) -> Self {
        let in_memory = || {
            let db = rusqlite::Connection::open_in_memory();
            let db = db.and_then(|db| db.execute_batch(SCHEMA).map(|()| db));
            AsyncSql::new(db.expect("there is memory for an empty table"))
        };
        Self { address, db: database.map_or_else(in_memory, |it| AsyncSql::new(Postgres::new(it))) }
    }

    /// A link with a new ticket.
    pub(crate) async fn link(
        &self,
        key: PublicKey,
        is_invited: bool,
        now: Timestamp,
    ) -> Result<String, SessionError> {
        let address = self.address.as_ref().ok_or(SessionError::NoSite)?;
        if !is_invited && self.keys().await? >= KEYS_MAX {
            return Err(SessionError::Full);
        }
        Ok(format!("{address}/login/{}", self.issue(Kind::Ticket, key, now).await?))
    }

    /// A new secret.
    pub(crate) async fn issue(
        &self,
        kind: Kind,
        key: PublicKey,
        now: Timestamp,
    ) -> Result<String, SessionError> {
        let text = format!("{key}.{}", clock::fresh_token()?);
        let (digest, key) = (Digest::of(text.as_bytes()), *key.as_bytes());
        let until = now.plus(kind.life()).0.cast_signed();
        let stored = self.db.run(move |db| {
            let sql = "insert into session values (?1, ?2, ?3,
                       (select coalesce(max(serial), 0) + 1 from session where key = ?2), ?4)";
            db.execute(sql, params![digest.0, key, kind as u8, until])?;
            let sql = "delete from session where key = ?1
                       and serial + ?2 <= (select max(serial) from session where key = ?1)";
            db.execute(sql, params![key, PASSES_MAX])
        });
        stored.await?;
        Ok(text)
    }

    /// Whose a secret is, while it is good.
    pub(crate) async fn holder(
        &self,
        kind: Kind,
        text: &str,
        now: Timestamp,
    ) -> Result<Option<PublicKey>, EngineError> {
        let sql = "select 1 from session where digest = ?1 and kind = ?2 and until > ?3";
        self.find(sql, kind, text, now).await
    }

    /// The same, and it is good no longer.
    pub(crate) async fn take(
        &self,
        kind: Kind,
        text: &str,
        now: Timestamp,
    ) -> Result<Option<PublicKey>, EngineError> {
        let sql = "delete from session where digest = ?1 and kind = ?2 and until > ?3 returning 1";
        self.find(sql, kind, text, now).await
    }

    /// Makes room where time is up.
    pub(crate) async fn sweep(&self, now: Timestamp) -> Result<(), EngineError> {
        let sql = "delete from session where until <= ?1";
        self.db.run(move |db| db.execute(sql, [now.0.cast_signed()]).map(drop)).await
    }

    async fn keys(&self) -> Result<u64, EngineError> {
        let keys = self.db.run(|db| db.number("select count(distinct key) from session", ()));
        Ok(keys.await?.unwrap_or(0))
    }

    /// The key is a part of the secret, so its digest covers it.
    async fn find(
        &self,
        sql: &'static str,
        kind: Kind,
        text: &str,
        now: Timestamp,
    ) -> Result<Option<PublicKey>, EngineError> {
        let Some(key) = text.split_once('.').and_then(|(key, _)| key.parse().ok()) else {
            return Ok(None);
        };
        let (digest, now) = (Digest::of(text.as_bytes()), now.0.cast_signed());
        let found = self.db.run(move |db| db.number(sql, params![digest.0, kind as u8, now]));
        Ok(found.await?.map(|_| key))
    }
}

#[cfg(test)]
mod tests {
    use manyhands_proto::identity::Identity;

    use super::*;

    #[tokio::test]
    async fn a_secret_is_good_for_one_thing_one_key_and_a_while() {
        let [ada, eve] = [1, 2].map(|seed| Identity::from_seed(&[seed; 32]).public_key());
        let (store, now) = (SessionStore::new(None, None), Timestamp(7));
        assert_eq!(store.link(ada, true, now).await, Err(SessionError::NoSite));
        let ticket = store.issue(Kind::Ticket, ada, now).await.unwrap();
        let of_eve = store.issue(Kind::Ticket, eve, now).await.unwrap();
        let forged = of_eve.replace(&eve.to_string(), &ada.to_string());
        assert_eq!(store.holder(Kind::Ticket, &forged, now).await, Ok(None));
        assert_eq!(store.holder(Kind::Session, &ticket, now).await, Ok(None));
        assert_eq!(store.holder(Kind::Ticket, &ticket, now.plus(Span::minutes(5))).await, Ok(None));
        assert_eq!(store.take(Kind::Ticket, &ticket, now).await, Ok(Some(ada)));
        assert_eq!(store.take(Kind::Ticket, &ticket, now).await, Ok(None));

        let mut sessions = Vec::new();
        for _ in 0..=PASSES_MAX {
            sessions.push(store.issue(Kind::Session, ada, now).await.unwrap());
        }
        assert_eq!(store.holder(Kind::Session, &sessions[0], now).await, Ok(None));
        assert_eq!(store.holder(Kind::Session, &sessions[1], now).await, Ok(Some(ada)));
        assert_eq!(store.keys().await, Ok(2));
        store.sweep(now.plus(Span::hours(1))).await.unwrap();
        assert_eq!(store.keys().await, Ok(1));
        assert_eq!(store.holder(Kind::Session, &sessions[1], now).await, Ok(Some(ada)));
    }
}
