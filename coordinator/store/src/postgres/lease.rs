//! Leader election: one row that names the leader until a time on the database's clock.
//!
//! The lease only decides when another coordinator may take over. Safety comes from the fence,
//! which [`Writer`](super::Writer) raises and checks.

use std::time::Duration;

use super::error::message;
use crate::sql::{Queries as _, Result, Sql, params};

/// The latest leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leader {
    /// Grows with each election.
    pub epoch: u64,
    /// Where other coordinators reach it.
    pub address: String,
    /// Whether its lease has not expired.
    pub is_alive: bool,
}

/// The latest leader.
pub fn leader(db: &dyn Sql) -> Result<Leader> {
    let sql = "select epoch, address, cast(expires_at > clock_timestamp() as integer) from leader";
    let found = db.one(sql, (), |(epoch, address, is_alive): (i64, _, _)| {
        Ok(Leader { epoch: epoch.cast_unsigned(), address, is_alive })
    });
    found?.ok_or_else(|| message("the table `leader` is empty"))
}

/// A text that changes whenever the lease is taken or renewed.
pub fn version(db: &dyn Sql) -> Result<String> {
    let found = db.one("select cast(expires_at as text) from leader", (), |(text,)| Ok(text));
    Ok(found?.unwrap_or_default())
}

/// Takes the lease if it has expired, and returns the new epoch.
pub fn acquire(db: &dyn Sql, address: &str, time: Duration) -> Result<Option<u64>> {
    let sql = "update leader
               set epoch = epoch + 1, address = ?1,
                   expires_at = clock_timestamp() + make_interval(secs => ?2)
               where expires_at <= clock_timestamp() returning epoch";
    db.number(sql, params![address, time.as_secs_f64()])
}

/// Extends the lease, and says whether this epoch is still the latest. No time releases it.
pub fn renew(db: &dyn Sql, epoch: u64, time: Duration) -> Result<bool> {
    let sql = "update leader set expires_at = clock_timestamp() + make_interval(secs => ?2)
               where epoch = ?1";
    Ok(db.execute(sql, params![epoch.cast_signed(), time.as_secs_f64()])? > 0)
}
