//! Creates and migrates the tables.

use super::connection::Postgres;
use super::error::message;
use crate::recount;
use crate::sql::{Queries as _, Result, Sql};

/// Append only: a database's format is how many of these it has run.
const MIGRATIONS: [fn(&Postgres) -> Result<()>; 3] = [
    |database| database.execute_batch(include_str!("../../migrations/postgres/0001_start.sql")),
    recount::repair_jobs,
    |database| database.execute_batch(include_str!("../../migrations/postgres/0003_keys.sql")),
];

/// The advisory lock under which coordinators that start together migrate one at a time: "MHND".
const LOCK: &str = "select pg_advisory_xact_lock(1296584260)";

impl Postgres {
    /// Brings the tables up to date, in one transaction.
    ///
    /// # Errors
    /// If the database is of a later release, or has other tables of the same names.
    pub fn migrate(&self) -> Result<()> {
        let encoding: Option<String> = self.one("show server_encoding", (), |(name,)| Ok(name))?;
        if !matches!(encoding.as_deref(), Some("UTF8" | "SQL_ASCII")) {
            return Err(message("the database must be created with the encoding UTF8"));
        }
        self.atomically(|| {
            self.execute_batch(LOCK)?;
            self.execute_batch("create table if not exists manyhands_format (step bigint)")?;
            let found = self.format()?;
            for (step, run) in (1_u32..).zip(MIGRATIONS).filter(|it| u64::from(it.0) > found) {
                run(self)?;
                self.execute("insert into manyhands_format values (?1)", [step])?;
            }
            Ok(())
        })
    }

    /// How many migrations the database has run; zero if it has no tables.
    ///
    /// # Errors
    /// If it is of a later release.
    pub fn format(&self) -> Result<u64> {
        if self.number("select count(to_regclass('manyhands_format'))", ())? == Some(0) {
            return Ok(0);
        }
        let found = self.number("select count(*) from manyhands_format", ())?.unwrap_or(0);
        let known = MIGRATIONS.len() as u64;
        if found > known {
            return Err(message(format!(
                "the database has format {found}, and this version knows up to {known}: start the \
                 newer version that migrated it"
            )));
        }
        Ok(found)
    }

    /// Applies to a copy of this database's rows the migrations that it has not run itself.
    pub fn migrate_copy(&self, copy: &impl Sql) -> Result<()> {
        if self.format()? < 2 { recount::repair_jobs(copy) } else { Ok(()) }
    }
}
