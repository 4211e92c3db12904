//! Makes sure that no coordinator runs while a grid is moved.

use manyhands_store::postgres::{Postgres, lease};

use super::{Location, StorageError};
use crate::folder::Folder;

/// A grid without a running coordinator. Only that of its own folder is kept from starting.
#[derive(Debug)]
pub(crate) struct Stopped {
    /// With PostgreSQL: the last leader's epoch.
    cluster: Option<(Postgres, u64)>,
    _folder: Folder,
}

impl Stopped {
    pub(crate) fn new(grid: &Location, folder: Folder) -> Result<Self, StorageError> {
        let db = grid.database.url().map(Postgres::new);
        let cluster = db.map(|db| lease::leader(&db).map(|leader| (db, leader.epoch)));
        let stopped = Self { cluster: cluster.transpose()?, _folder: folder };
        stopped.check().map(|()| stopped)
    }

    /// Fails if a coordinator has run meanwhile.
    pub(crate) fn check(&self) -> Result<(), StorageError> {
        let Some((db, epoch)) = &self.cluster else { return Ok(()) };
        match lease::leader(db)? {
            it if it.is_alive || it.epoch != *epoch => Err(StorageError::Running(it.address)),
            _ => Ok(()),
        }
    }
}
