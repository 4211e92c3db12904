//! Leader election: one row stores the leader and its lease's expiry, by the database's clock.
//!
//! The lease only decides when another coordinator may take over. Safety comes from a fencing token
//! (the epoch), which [`Writer`](super::Writer) raises and checks.

use std::time::Duration;

use super::error::message;
use crate::sql::{Queries as _, Result, Sql, params};

/// The latest leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Leader {
    /// Increases with each election.
    pub epoch: u64,
    /// The address at which other coordinators reach the leader.
    pub address: String,
    /// Whether the leader's lease is still valid.
    pub is_alive: bool,
}

/// Reads the most recently elected leader.
pub fn leader(db: &dyn Sql) -> Result<Leader> {
    let sql = "select epoch, address, cast(expires_at > clock_timestamp() as integer) from leader";
    let result = db.one(sql, (), |(epoch, address, is_alive): (i64, _, _)| {
        Ok(Leader { epoch: epoch.cast_unsigned(), address, is_alive })
    });
    result?.ok_or_else(|| message("the database is damaged: its table `leader` is empty"))
}

/// An opaque value that changes whenever the lease is acquired or renewed.
pub fn version(db: &dyn Sql) -> Result<String> {
    let result = db.one("select cast(expires_at as text) from leader", (), |(text,)| Ok(text));
    Ok(result?.unwrap_or_default())
}

/// Takes the lease if it has expired, and returns the new epoch.
pub fn acquire(db: &dyn Sql, address: &str, time: Duration) -> Result<Option<u64>> {
    let sql = "update leader
               set epoch = epoch + 1, address = ?1,
                   expires_at = clock_timestamp() + make_interval(secs => ?2)
               where expires_at <= clock_timestamp() returning epoch";
    db.number(sql, params![address, time.as_secs_f64()])
}

/// Extends the lease, and returns whether `epoch` is still current. A zero `time` releases it.
pub fn renew(db: &dyn Sql, epoch: u64, time: Duration) -> Result<bool> {
    let sql = "update leader set expires_at = clock_timestamp() + make_interval(secs => ?2)
               where epoch = ?1";
    Ok(db.execute(sql, params![epoch.cast_signed(), time.as_secs_f64()])? > 0)
}
