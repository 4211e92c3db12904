//! Names for the queries of [`Store`], which documents them. Only its implementations use the
//! trait's own names.

use crate::api::audit_log::AuditLogEntry;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::time::Timestamp;
use crate::internal::Contributor;
use crate::job::Job;
#[cfg(feature = "model")]
use crate::store::memory::MemoryStore;
use crate::store::{Store, StoreError};
use crate::trust::job_stats::HostJobStats;
use crate::unit::WorkUnit;

/// Defines each name as a call of the trait's method. Inherent methods need no import.
macro_rules! queries {
    (@on $on:ty, $($name:ident($($argument:ident: $ty:ty),*) -> $out:ty = $method:ident;)*) => {
        impl $on {$(
            #[doc = concat!("Calls [`Store::", stringify!($method), "`].")]
            pub fn $name(&self, $($argument: $ty),*) -> Result<$out, StoreError> {
                self.$method($($argument),*)
            }
        )*}
    };
    ($($queries:tt)*) => {
        queries!(@on dyn Store + '_, $($queries)*);
        #[cfg(feature = "model")]
        queries!(@on MemoryStore, $($queries)*);
    };
}

queries! {
    audit_count(host: HostId, limit: usize) -> usize = turns_of;
    audit_log(before: Option<u64>, limit: usize) -> Vec<AuditLogEntry> = acts;
    contributors(job: JobId, limit: usize) -> Vec<Contributor> = vouchers;
    disputes_asking(host: HostId, limit: usize) -> Vec<UnitId> = disputes_calling;
    host_job_stats(job: JobId, host: HostId) -> Option<HostJobStats> = part;
    job_stats(job: JobId, after: HostId, limit: usize) -> Vec<HostJobStats> = parts;
    jobs_being_swept(limit: usize) -> Vec<Job> = jobs_swept;
    trusted_party_count(compared_min: u32, seen_since: Timestamp, limit: usize) -> usize
        = parties_of_standing;
    units_becoming_ready(after: Timestamp, until: Timestamp) -> Vec<(JobId, u32)> = units_waking;
    units_to_audit(host: HostId, limit: usize) -> Vec<WorkUnit> = units_of_turn;
    units_voted_on(host: HostId, from: UnitId, limit: usize) -> Vec<UnitId> = units_vouched;
}
