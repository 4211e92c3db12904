//! The leader's connection: queues writes, and sends each transaction in one round trip.

use std::borrow::Cow;
use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::Duration;

use futures_util::FutureExt as _;
use futures_util::future::{BoxFuture, Shared, poll_immediate, ready};

use crate::postgres::error::{failed, message};
use crate::postgres::runtime::{RUNTIME, block_on};
use crate::postgres::session::{Session, within};
use crate::postgres::url::DatabaseUrl;
use crate::postgres::value::Param;
use crate::sql::{Result, Sql, ToSql, Value, Visit};

/// How long a transaction or a query may take.
const TIMEOUT: Duration = Duration::from_secs(30);

/// The prefix of a writer's `application_name`; the epoch follows.
const NAME: &str = "manyhands leader ";

/// Ends the sessions of earlier leaders. A frozen one may hold locks in an open transaction.
const EVICT: &str = "
    select pg_terminate_backend(pid) from pg_stat_activity
    where datname = current_database() and usename = current_user
    and cast(substring(application_name from '^manyhands leader ([0-9]+)$') as bigint) < ?1";

type Statement = (Cow<'static, str>, Vec<Param>);

/// A pending commit. It fails if any earlier commit has failed.
#[derive(Clone, Debug)]
pub struct Commit(Shared<BoxFuture<'static, std::result::Result<(), String>>>);

impl Commit {
    /// Blocks until the transaction is durable.
    ///
    /// # Errors
    ///
    /// If the outcome is unknown. Only a new [`Writer`](super::Writer) can tell if it committed.
    pub fn wait(&self) -> Result<()> {
        block_on(self.0.clone()).map_err(message)
    }
}

/// A pipelined connection, fenced by the leader's epoch. It never reconnects.
#[derive(Debug)]
pub(super) struct Pipeline {
    session: Arc<Session>,
    epoch: i64,
    queue: RefCell<Vec<Statement>>,
    /// Whether `begin` was already sent, because a query ran before the commit.
    is_open: Cell<bool>,
    last: Commit,
}

impl Pipeline {
    /// Connects and raises the fencing token to `epoch`, after which earlier leaders cannot commit.
    pub(super) fn open(url: &DatabaseUrl, epoch: u64) -> Result<Self> {
        let epoch = epoch.cast_signed();
        let session = block_on(within(TIMEOUT, async {
            let session = Session::open(url, &format!("{NAME}{epoch}"), TIMEOUT).await?;
            let epoch = [Param::One(epoch.into())];
            session.query(EVICT, &epoch).await?;
            let raise = "update fence set epoch = ?1 where epoch < ?1 returning epoch";
            match session.query(raise, &epoch).await?.is_empty() {
                true => Err(message("another coordinator has become the leader")),
                false => Ok(Arc::new(session)),
            }
        }))?;
        let (queue, is_open) = Default::default();
        Ok(Self { session, epoch, queue, is_open, last: Commit(ready(Ok(())).boxed().shared()) })
    }

    /// Queues a statement that has one array for each column of these rows.
    pub(super) fn push_rows<const N: usize>(
        &self,
        sql: &'static str,
        rows: impl Iterator<Item = [Value; N]>,
    ) {
        let mut columns: [Vec<Param>; N] = std::array::from_fn(|_| Vec::new());
        for row in rows {
            columns.iter_mut().zip(row).for_each(|(column, value)| column.push(Param::One(value)));
        }
        if !columns[0].is_empty() {
            self.queue.borrow_mut().push((sql.into(), columns.map(Param::Array).into()));
        }
    }

    /// Starts committing the queued writes after the previous transaction, without blocking.
    pub(super) fn commit(&mut self) -> Commit {
        let mut statements = self.take_queue();
        // Check the fence even without writes: a former leader must not reply from its cache.
        let last = if self.is_open.take() { ("commit".into(), Vec::new()) } else { self.fence() };
        statements.push(last);
        let (session, previous) = (Arc::clone(&self.session), self.last.0.clone());
        let task = RUNTIME.spawn(async move {
            previous.await?;
            let sent = within(TIMEOUT, send(&session, statements)).await;
            sent.inspect_err(|_| session.link.close()).map_err(|error| error.to_string())
        });
        let outcome = task.map(|joined| joined.unwrap_or_else(|error| Err(error.to_string())));
        self.last = Commit(outcome.boxed().shared());
        self.last.clone()
    }

    fn fence(&self) -> Statement {
        ("select check_epoch(?1)".into(), vec![Param::One(self.epoch.into())])
    }

    pub(super) fn rollback(&self) -> Result<()> {
        self.queue.take();
        self.last.wait()?;
        if self.is_open.take() {
            block_on(within(TIMEOUT, send(&self.session, vec![("rollback".into(), Vec::new())])))?;
        }
        Ok(())
    }

    /// Fails if the connection has broken. A failed commit closes it too.
    pub(super) fn check(&self) -> Result<()> {
        match self.session.link.client.is_closed() {
            true => Err(message("the connection to PostgreSQL is lost")),
            false => Ok(()),
        }
    }

    /// Drains the queue, prepending `begin` and the fence check if no transaction is open.
    fn take_queue(&self) -> Vec<Statement> {
        let mut statements = self.queue.take();
        if !statements.is_empty() && !self.is_open.replace(true) {
            statements.splice(..0, [("begin".into(), Vec::new()), self.fence()]);
        }
        statements
    }
}

impl Sql for Pipeline {
    /// Sends the queued writes first, so that the query sees them.
    fn query(&self, sql: &str, params: &[&dyn ToSql], visit: Visit<'_>) -> Result<()> {
        self.last.wait()?;
        let rows = block_on(within(TIMEOUT, async {
            send(&self.session, self.take_queue()).await?;
            self.session.query(sql, &Param::all(params)?).await
        }));
        rows?.iter().try_for_each(|row| visit(row))
    }

    /// Only queues the statement, so the number of rows is not known.
    fn run(&self, sql: &str, params: &[&dyn ToSql]) -> Result<u64> {
        self.queue.borrow_mut().push((sql.to_owned().into(), Param::all(params)?));
        Ok(0)
    }
}

/// Sends all statements without waiting for responses in between.
async fn send(session: &Session, statements: Vec<Statement>) -> Result<()> {
    let mut prepared = Vec::with_capacity(statements.len());
    for (sql, params) in statements {
        prepared.push((session.prepare(&sql).await?, params));
    }
    let mut responses = Vec::with_capacity(prepared.len());
    for (statement, params) in &prepared {
        // The first poll sends the statement. If encoding fails, the commit must not be sent.
        let mut response = Box::pin(session.link.client.execute_raw(statement, params));
        match poll_immediate(&mut response).await {
            Some(result) => drop(result.map_err(failed)?),
            None => responses.push(response),
        }
    }
    // `commit` reports success even if it rolls back, so check every response.
    for response in responses {
        response.await.map_err(failed)?;
    }
    Ok(())
}
