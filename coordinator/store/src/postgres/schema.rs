//! Creates and migrates the tables.

use super::connection::Postgres;
use super::error::message;
use crate::recount;
use crate::sql::{Queries as _, Result, Sql};
use crate::transfer::{self, Table};

/// Append only: a database's format is the number of migrations that it has run.
pub(crate) const MIGRATIONS: [fn(&Postgres) -> Result<()>; 8] = [
    |database| database.execute_batch(include_str!("../../migrations/postgres/0001_start.sql")),
    recount::repair_jobs,
    |database| database.execute_batch(include_str!("../../migrations/postgres/0003_keys.sql")),
    |database| database.execute_batch(include_str!("../../migrations/postgres/0004_reuse.sql")),
    |database| database.execute_batch(include_str!("../../migrations/postgres/0005_accounts.sql")),
    |database| database.execute_batch(include_str!("../../migrations/postgres/0006_deletions.sql")),
    |database| database.execute_batch(include_str!("../../migrations/postgres/0007_access.sql")),
    |db| db.execute_batch(include_str!("../../migrations/postgres/0008_inspection.sql")),
];

/// Takes the advisory lock that serialises concurrent migrations. Its key is "MHND" in ASCII.
const LOCK: &str = "select pg_advisory_xact_lock(1296584260)";

impl Postgres {
    /// Runs pending migrations in one transaction.
    ///
    /// # Errors
    ///
    /// If the database has a newer format, or unrelated tables with the same names.
    pub fn migrate(&self) -> Result<()> {
        let encoding: Option<String> = self.one("show server_encoding", (), |(name,)| Ok(name))?;
        if !matches!(encoding.as_deref(), Some("UTF8" | "SQL_ASCII")) {
            return Err(message("the database must be created with the encoding UTF8"));
        }
        self.atomically(|| {
            self.execute_batch(LOCK)?;
            self.execute_batch("create table if not exists manyhands_format (step bigint)")?;
            let format = self.format()?;
            for (step, run) in (1_u32..).zip(MIGRATIONS).filter(|it| u64::from(it.0) > format) {
                run(self)?;
                self.execute("insert into manyhands_format values (?1)", [step])?;
            }
            Ok(())
        })
    }

    /// The number of migrations that the database has run; zero if it has no tables.
    ///
    /// # Errors
    ///
    /// If the database has a newer format.
    pub fn format(&self) -> Result<u64> {
        if self.number("select count(to_regclass('manyhands_format'))", ())? == Some(0) {
            return Ok(0);
        }
        let format = self.number("select count(*) from manyhands_format", ())?.unwrap_or(0);
        let supported = MIGRATIONS.len() as u64;
        if format > supported {
            return Err(message(format!(
                "the database has format {format}, but this version supports only up to \
                 {supported}; start the newer version that migrated it"
            )));
        }
        Ok(format)
    }

    /// The engine's tables in the format that this database has.
    pub fn engine_tables(&self) -> Result<Vec<Table>> {
        Ok(match self.format()? {
            ..4 => transfer::ENGINE.to_vec(),
            4 => transfer::engine_without_accounts(),
            5 | 6 => transfer::engine_without_access(),
            7.. => transfer::engine(),
        })
    }

    /// The site's tables in the format that this database has.
    pub fn site_tables(&self) -> Result<Vec<Table>> {
        Ok(match self.format()? {
            ..5 => transfer::SITE.to_vec(),
            5 => transfer::site_without_deletions(),
            6 | 7 => transfer::site_without_subscriptions(),
            8.. => transfer::site(),
        })
    }

    /// Applies this database's pending data migrations to a copy of its rows.
    pub fn migrate_copy(&self, copy: &impl Sql) -> Result<()> {
        if self.format()? < 2 { recount::repair_jobs(copy) } else { Ok(()) }
    }
}
