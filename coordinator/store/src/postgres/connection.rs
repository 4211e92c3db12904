//! A blocking connection to PostgreSQL, which reconnects between transactions.

use std::cell::{Cell, RefCell};
use std::hash::{BuildHasher as _, RandomState};
use std::time::{Duration, Instant};

use super::error::{Outage, failed};
use super::runtime::block_on;
use super::session::{Session, within};
use super::url::DatabaseUrl;
use super::value::Param;
use crate::sql::{Result, Sql, ToSql, Visit};

/// How long a statement may take by default.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Terminates this connection's earlier backends, and counts the backends that are waiting for a
/// standby. A waiting backend notices neither a timeout nor a closed socket, so each retry would
/// leak one.
const END_EARLIER_BACKENDS: &str = "
    select count(*) filter (where wait_event = 'SyncRep'),
           count(case when application_name = current_setting('application_name')
                      and pid <> pg_backend_pid() then pg_terminate_backend(pid) end)
    from pg_stat_activity where usename = current_user";

/// A connection to PostgreSQL.
#[derive(Debug)]
pub struct Postgres {
    pub(super) url: DatabaseUrl,
    /// A unique `application_name` that identifies this connection's backends.
    name: String,
    timeout: Duration,
    session: RefCell<Option<Session>>,
    has_connected: Cell<bool>,
    /// When a backend was last seen to wait for a synchronous standby.
    standby_awaited_at: Cell<Option<Instant>>,
    /// Prevents reconnecting, which would autocommit the rest of the transaction.
    is_in_transaction: Cell<bool>,
}

impl Postgres {
    /// Creates a lazy connection, which connects on the first statement.
    #[must_use]
    pub fn new(url: &DatabaseUrl) -> Self {
        Self {
            url: url.clone(),
            name: format!("manyhands {:016x}", RandomState::new().hash_one(())),
            timeout: TIMEOUT,
            session: RefCell::default(),
            has_connected: Cell::default(),
            standby_awaited_at: Cell::default(),
            is_in_transaction: Cell::default(),
        }
    }

    /// Sets the statement timeout. Connecting has a separate timeout.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Runs several statements without parameters.
    pub fn execute_batch(&self, sql: &str) -> Result<()> {
        self.call(async |session| session.link.text(sql).await.map(drop))
    }

    fn call<T>(&self, call: impl AsyncFnOnce(&Session) -> Result<T>) -> Result<T> {
        let session = match self.session.take().filter(|session| self.is_usable(session)) {
            Some(session) => session,
            None if self.is_in_transaction.get() => {
                return Err(Outage::Unreachable.error("the connection to PostgreSQL is lost"));
            }
            None => block_on(self.connect())?,
        };
        let awaits_standby = self.standby_awaited_at.get().is_some_and(|at| at.elapsed() < TIMEOUT);
        let result = block_on(within(self.timeout, call(&session)));
        match result.as_ref().err().and_then(Outage::of) {
            None => drop(self.session.replace(Some(session))),
            Some(Outage::TIMEOUT) if awaits_standby => {
                return Err(Outage::NoStandby.error(
                    "PostgreSQL's commits are waiting for a synchronous standby: start it, or \
                     change `synchronous_standby_names`",
                ));
            }
            Some(_) => {}
        }
        result
    }

    /// After a failover, the former primary may still answer, with outdated rows.
    fn is_usable(&self, session: &Session) -> bool {
        !session.link.client.is_closed()
            && (self.is_in_transaction.get() || self.url.is_preferred(&session.link.server))
    }

    async fn connect(&self) -> Result<Session> {
        let session = Session::open(&self.url, &self.name, self.timeout).await?;
        if self.has_connected.replace(true) {
            let waiting = within(self.timeout, session.link.text(END_EARLIER_BACKENDS)).await?;
            if waiting != "0" {
                self.standby_awaited_at.set(Some(Instant::now()));
            }
        }
        Ok(session)
    }
}

impl Sql for Postgres {
    fn query(&self, sql: &str, params: &[&dyn ToSql], visit: Visit<'_>) -> Result<()> {
        let query = || self.call(async |session| session.query(sql, &Param::all(params)?).await);
        // The server may have closed an idle connection just now. A read can be repeated.
        let may_repeat = self.session.borrow().is_some() && sql.trim_start().starts_with("select");
        let rows = match query() {
            Err(error) if may_repeat && Outage::of(&error) == Some(Outage::Unreachable) => query(),
            rows => rows,
        };
        rows?.iter().try_for_each(|row| visit(row))
    }

    fn run(&self, sql: &str, params: &[&dyn ToSql]) -> Result<u64> {
        let changed = self.call(async |session| {
            let statement = session.prepare(sql).await?;
            session.link.client.execute_raw(&statement, Param::all(params)?).await.map_err(failed)
        });
        match sql.split(' ').next() {
            Some("begin") => self.is_in_transaction.set(changed.is_ok()),
            Some("commit" | "rollback") => self.is_in_transaction.set(false),
            _ => {}
        }
        changed
    }
}
