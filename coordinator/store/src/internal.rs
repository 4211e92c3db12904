//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It has queries for the website, and the usual terms for released names that cannot be changed.

mod confidential;
mod units;
mod uptime;

use manyhands_core::base::id::{HostId, UnitId, VolunteerId};
use manyhands_core::job::Job;
use manyhands_core::store::{Store, StoreError};

pub use self::confidential::Recipient;
use crate::codec::unsigned;
use crate::postgres::schema::MIGRATIONS;
use crate::postgres::{Outage, Postgres};
use crate::sql::Queries as _;
use crate::store::SqlStore;

impl SqlStore {
    /// Calls [`Store::disputes_calling`].
    pub fn disputes_asking(&self, host: HostId, limit: usize) -> Result<Vec<UnitId>, StoreError> {
        self.disputes_calling(host, limit)
    }

    /// Calls [`Store::jobs_swept`].
    pub fn jobs_being_swept(&self, limit: usize) -> Result<Vec<Job>, StoreError> {
        self.jobs_swept(limit)
    }

    /// Each host that is not erased, with its current owner.
    pub fn host_owners(&self) -> Result<Vec<(HostId, VolunteerId)>, StoreError> {
        let sql = "select id, volunteer from host where forgotten = 0";
        self.connection.list(sql, (), |(host, owner)| {
            Ok((HostId(unsigned("host id", host)?), VolunteerId(unsigned("volunteer id", owner)?)))
        })
    }
}

impl Outage {
    /// A statement timed out.
    pub const TIMEOUT: Self = Self::Silent;
}

impl Postgres {
    /// Whether the database has run all migrations.
    ///
    /// # Errors
    ///
    /// As [`format`](Self::format).
    pub fn is_current(&self) -> Result<bool, StoreError> {
        Ok(self.format()? == MIGRATIONS.len() as u64)
    }
}
