//! Internal to Manyhands: only our own crates may use this module, and any release may change it.
//!
//! It gives the usual terms to released names that cannot be changed.

use manyhands_core::base::id::{HostId, UnitId};
use manyhands_core::job::Job;
use manyhands_core::store::{Store, StoreError};

use crate::postgres::Outage;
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
}

impl Outage {
    /// A statement timed out.
    pub const TIMEOUT: Self = Self::Silent;
}
