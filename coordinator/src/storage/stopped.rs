//! Makes sure that no coordinator runs while a grid is moved.

use manyhands_store::postgres::{Postgres, lease};

use super::error::StorageError;
use super::folder::DataFolder;
use super::location::Location;

/// A guard for a stopped grid. It prevents a start only in its own data folder, so a cluster must
/// be checked again.
#[derive(Debug)]
pub(crate) struct Stopped {
    /// With PostgreSQL: the last leader's epoch.
    cluster: Option<(Postgres, u64)>,
    _folder: DataFolder,
}

impl Stopped {
    pub(crate) fn new(grid: &Location, folder: DataFolder) -> Result<Self, StorageError> {
        let db = grid.database.url().map(Postgres::new);
        let cluster = db.map(|db| lease::leader(&db).map(|leader| (db, leader.epoch)));
        let stopped = Self { cluster: cluster.transpose()?, _folder: folder };
        stopped.check().map(|()| stopped)
    }

    /// Fails if a coordinator has run meanwhile.
    pub(crate) fn check(&self) -> Result<(), StorageError> {
        let Some((db, epoch)) = &self.cluster else { return Ok(()) };
        let leader = lease::leader(db)?;
        let has_run = leader.is_alive || leader.epoch != *epoch;
        if has_run { Err(StorageError::Running(leader.address)) } else { Ok(()) }
    }
}
