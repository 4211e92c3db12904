//! A PostgreSQL session: one backend with its settings and prepared statements.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio_postgres::Statement;

use super::connect::Link;
use super::error::{Outage, failed};
use super::url::DatabaseUrl;
use super::value::{Param, translate};
use crate::sql::Result;

/// Session settings, for these reasons:
/// - Commits must be durable, including on a synchronous standby, whatever the server's default is.
/// - Every query has an index, and a plan that was cached while a table was small must not scan it.
/// - The server drops the locks and the backends of a coordinator that is frozen or cut off.
const SETTINGS: &str = "
    select set_config('synchronous_commit', 'on', false)
    where current_setting('synchronous_commit') in ('off', 'local');
    set enable_seqscan = off; set jit = off; set client_min_messages = warning;
    set idle_in_transaction_session_timeout = '1min';
    set tcp_keepalives_idle = 30; set tcp_keepalives_interval = 10;
    select set_config('idle_session_timeout', '0', false)
    where current_setting('idle_session_timeout', true) is not null";

pub(super) struct Session {
    pub(super) link: Link,
    statements: Mutex<BTreeMap<String, Statement>>,
}

impl Session {
    /// Connects. The server cancels a statement soon after the caller's `timeout`.
    pub(super) async fn open(
        url: &DatabaseUrl,
        application: &str,
        timeout: Duration,
    ) -> Result<Self> {
        let link = Link::open(url, application).await?;
        let settings = format!("{SETTINGS}; set statement_timeout = '{}s'", timeout.as_secs() + 1);
        within(url.connect_timeout(), link.text(&settings)).await?;
        Ok(Self { link, statements: Mutex::default() })
    }

    pub(super) async fn prepare(&self, sql: &str) -> Result<Statement> {
        let statements = || self.statements.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(statement) = statements().get(sql) {
            return Ok(statement.clone());
        }
        let statement = self.link.client.prepare(&translate(sql)).await.map_err(failed)?;
        statements().insert(sql.to_owned(), statement.clone());
        Ok(statement)
    }

    pub(super) async fn query(
        &self,
        sql: &str,
        params: &[Param],
    ) -> Result<Vec<tokio_postgres::Row>> {
        let statement = self.prepare(sql).await?;
        let rows = self.link.client.query_raw(&statement, params).await.map_err(failed)?;
        futures_util::TryStreamExt::try_collect(rows).await.map_err(failed)
    }
}

impl fmt::Debug for Session {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Session").finish_non_exhaustive()
    }
}

pub(super) async fn within<T>(time: Duration, call: impl Future<Output = Result<T>>) -> Result<T> {
    let timeout_message = || format!("PostgreSQL did not answer within {} s", time.as_secs());
    let result = tokio::time::timeout(time, call).await;
    result.unwrap_or_else(|_elapsed| Err(Outage::TIMEOUT.error(timeout_message())))
}
