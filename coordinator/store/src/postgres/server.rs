//! Checks a PostgreSQL server's configuration, and identifies its database.

use std::time::Duration;

use super::connect::Link;
use super::connection::Postgres;
use super::error::{Outage, message};
use super::runtime::block_on;
use super::session::within;
use crate::sql::{Queries as _, Result};

const BACKEND: &str = "select pg_backend_pid()";

/// A pooler may queue the second connection until the first one ends.
const POOLER_TIMEOUT: Duration = Duration::from_secs(30);

impl Postgres {
    /// Fails behind a pooler that shares backends between connections. Prepared statements, session
    /// settings and the eviction of a former leader all need a dedicated backend.
    pub fn check_pooler(&self) -> Result<()> {
        let has_own_backend = async {
            let first = Link::open(&self.url, "manyhands").await?;
            let second = Link::open(&self.url, "manyhands").await?;
            let pid = first.text(BACKEND).await?;
            // A pooler would lend the backend to the second connection, or rotate its backends.
            Ok(second.text(&format!("begin; {BACKEND}")).await? != pid
                && first.text(BACKEND).await? == pid
                && second.text("commit").await.is_ok()
                && first.text(BACKEND).await? == pid)
        };
        match block_on(within(POOLER_TIMEOUT, has_own_backend))? {
            true => Ok(()),
            false => Err(message(format!(
                "{} is a connection pooler in transaction mode, such as PgBouncer: use its \
                 session mode, or connect to PostgreSQL directly",
                self.url
            ))),
        }
    }

    /// Whether the server has replicas, and acknowledges commits without waiting for one.
    pub fn replicates_asynchronously(&self) -> Result<bool> {
        let sql = "select count(*) from pg_stat_replication
                   where current_setting('synchronous_standby_names') = ''";
        Ok(self.number(sql, ())? > Some(0))
    }

    /// Identifies this database. Standbys and other physical copies share the identifier; a
    /// restored dump gets a new one.
    pub fn lineage(&self) -> Result<String> {
        let system = match self.text("select system_identifier::text from pg_control_system()") {
            // Some providers do not allow this function.
            Err(error) if Outage::of(&error).is_none() => String::new(),
            system => system?,
        };
        let oid = "select oid::text from pg_database where datname = current_database()";
        Ok(format!("{system}/{}", self.text(oid)?))
    }

    /// Identifies the server process. The value changes when the server restarts.
    pub fn instance(&self) -> Result<String> {
        self.text("select extract(epoch from pg_postmaster_start_time())::text")
    }

    fn text(&self, sql: &str) -> Result<String> {
        Ok(self.one(sql, (), |(text,)| Ok(text))?.unwrap_or_default())
    }
}
