//! A blocking connection to PostgreSQL, which reconnects between transactions.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::error::Error;
use std::fmt;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use manyhands_core::store::StoreError;
use tokio::task::AbortHandle;
use tokio_postgres::{Client, Statement};

use super::runtime::{RUNTIME, block_on};
use super::url::DatabaseUrl;
use super::value::{Param, translate};
use crate::sql::{Result, Sql, ToSql, Visit};

/// How long a statement may take by default.
const TIMEOUT: Duration = Duration::from_secs(30);

/// Commits must be durable, whatever the server's default is. Every query has an index, and a plan
/// that was cached while a table was small must not scan it later.
const SETTINGS: &str = "
    select set_config('synchronous_commit', 'on', false)
    where current_setting('synchronous_commit') = 'off';
    set enable_seqscan = off; set jit = off; set client_min_messages = warning";

/// A connection to PostgreSQL.
#[derive(Debug)]
pub struct Postgres {
    url: DatabaseUrl,
    timeout: Duration,
    session: RefCell<Option<Arc<Session>>>,
    /// A new session would commit the rest of an open transaction by itself.
    is_in_transaction: Cell<bool>,
}

/// One server process, and its prepared statements.
pub(super) struct Session {
    pub(super) client: Client,
    statements: Mutex<BTreeMap<String, Statement>>,
    task: AbortHandle,
}

impl Postgres {
    /// Connects with the first statement.
    #[must_use]
    pub fn new(url: &DatabaseUrl) -> Self {
        let (session, is_in_transaction) = Default::default();
        Self { url: url.clone(), timeout: TIMEOUT, session, is_in_transaction }
    }

    /// Gives up on each statement after this time.
    #[must_use]
    pub fn with_timeout(self, timeout: Duration) -> Self {
        Self { timeout, ..self }
    }

    /// Runs several statements without parameters.
    pub fn execute_batch(&self, sql: &str) -> Result<()> {
        self.call(async |session| session.client.batch_execute(sql).await.map_err(failed))
    }

    fn call<T>(&self, call: impl AsyncFnOnce(&Session) -> Result<T>) -> Result<T> {
        let open = self.session.take().filter(|session| !session.client.is_closed());
        block_on(within(self.timeout, async {
            let session = match open {
                Some(session) => session,
                None if self.is_in_transaction.get() => {
                    return Err(message("the connection broke"));
                }
                None => Arc::new(Session::open(&self.url, "manyhands").await?),
            };
            let result = call(&session).await;
            // After a timeout this is not reached, and dropping the session closes it.
            self.session.replace(Some(session));
            result
        }))
    }
}

impl Sql for Postgres {
    fn query(&self, sql: &str, params: &[&dyn ToSql], visit: Visit<'_>) -> Result<()> {
        let rows = self.call(async |session| session.query(sql, &Param::all(params)?).await)?;
        rows.iter().try_for_each(|row| visit(row))
    }

    fn run(&self, sql: &str, params: &[&dyn ToSql]) -> Result<u64> {
        let changed = self.call(async |session| {
            let statement = session.prepare(sql).await?;
            session.client.execute_raw(&statement, Param::all(params)?).await.map_err(failed)
        });
        match sql.split(' ').next() {
            Some("begin") => self.is_in_transaction.set(changed.is_ok()),
            Some("commit" | "rollback") => self.is_in_transaction.set(false),
            _ => {}
        }
        changed
    }
}

impl Session {
    pub(super) async fn open(url: &DatabaseUrl, application: &str) -> Result<Self> {
        let unreachable = |cause| message(format!("cannot connect to {url}: {cause}"));
        let tls = url.tls().map_err(unreachable)?;
        let connected = url.config(application).connect(tls).await;
        let (client, connection) = connected.map_err(|error| unreachable(describe(&error)))?;
        let task = RUNTIME.spawn(connection).abort_handle();
        let session = Self { client, statements: Mutex::default(), task };
        session.client.batch_execute(SETTINGS).await.map_err(failed)?;
        Ok(session)
    }

    pub(super) async fn prepare(&self, sql: &str) -> Result<Statement> {
        let statements = || self.statements.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(statement) = statements().get(sql) {
            return Ok(statement.clone());
        }
        let statement = self.client.prepare(&translate(sql)).await.map_err(failed)?;
        statements().insert(sql.to_owned(), statement.clone());
        Ok(statement)
    }

    pub(super) async fn query(
        &self,
        sql: &str,
        params: &[Param],
    ) -> Result<Vec<tokio_postgres::Row>> {
        let statement = self.prepare(sql).await?;
        let rows = self.client.query_raw(&statement, params).await.map_err(failed)?;
        futures_util::TryStreamExt::try_collect(rows).await.map_err(failed)
    }

    /// Closes the socket, which rolls an open transaction back.
    pub(super) fn close(&self) {
        self.task.abort();
    }
}

impl Drop for Session {
    fn drop(&mut self) {
        self.close();
    }
}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session").finish_non_exhaustive()
    }
}

pub(super) async fn within<T>(time: Duration, call: impl Future<Output = Result<T>>) -> Result<T> {
    let late = || message(format!("PostgreSQL did not answer within {} s", time.as_secs()));
    tokio::time::timeout(time, call).await.unwrap_or_else(|_elapsed| Err(late()))
}

#[expect(clippy::needless_pass_by_value, reason = "given to map_err")]
pub(super) fn failed(error: tokio_postgres::Error) -> StoreError {
    message(format!("PostgreSQL: {}", describe(&error)))
}

pub(super) fn message(text: impl Into<String>) -> StoreError {
    StoreError::Backend(text.into().into())
}

/// The server's detail is left out, because it quotes rows.
fn describe(error: &tokio_postgres::Error) -> String {
    match (error.as_db_error(), error.source()) {
        (Some(error), _) => error.message().to_owned(),
        (None, Some(cause)) if cause.to_string() == "password missing" => {
            "it needs a password: set PGPASSWORD, or put it in the URL".to_owned()
        }
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    }
}
