//! Queries for the website and the RPC services, which the engine does not need.

use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::store::StoreError;
use manyhands_core::unit::dispute::Dispute;

use super::codec::{signed, unsigned};
use super::sql::{Queries as _, Sql};
use super::{SqlStore, disputes};

/// The fields of a ledger row that credit statistics need.
#[derive(Clone, Copy, Debug)]
pub struct Payment {
    /// The job that earned the credit.
    pub job: JobId,
    /// The volunteer who earned the credit.
    pub volunteer: VolunteerId,
    /// The time of the ledger entry.
    pub at: Timestamp,
    /// The amount; negative if credit was revoked.
    pub micro_credits: i64,
    /// The change in the number of results: 1, or -1 if credit was revoked.
    pub results: i64,
}

impl<C: Sql> SqlStore<C> {
    /// Reads up to `limit` ledger rows, skipping the first `skip`.
    pub fn payments(&self, skip: u64, limit: usize) -> Result<Vec<Payment>, StoreError> {
        self.connection.list(
            "select unit, volunteer, at, amount, kind from ledger
             where seq > ?1 order by seq limit ?2",
            [signed(skip), signed(limit as u64)],
            |(unit, volunteer, at, amount, kind): (i64, i64, i64, i64, i64)| {
                let results = if kind == 0 { 1 } else { -1 };
                Ok(Payment {
                    job: JobId(unsigned("job id", unit >> 32)?),
                    volunteer: VolunteerId(unsigned("volunteer id", volunteer)?),
                    at: Timestamp(unsigned("time of a ledger row", at)?),
                    // The same cap as in `columns::capped_amount`.
                    micro_credits: results * amount.min(1 << 40),
                    results,
                })
            },
        )
    }

    /// Each volunteer who was merged into another, with that one.
    pub fn merged_volunteers(&self) -> Result<Vec<(VolunteerId, VolunteerId)>, StoreError> {
        let sql = "select id, merged_into from volunteer where merged_into is not null order by id";
        let id = |id| unsigned("volunteer id", id).map(VolunteerId);
        self.connection.list(sql, (), |(from, into)| Ok((id(from)?, id(into)?)))
    }

    /// Whether a host has credit for a job. The `voucher` table has the totals per job and host.
    pub fn has_helped(&self, job: JobId, host: HostId) -> Result<bool, StoreError> {
        let sql = "select replicas from voucher where job = ?1 and host = ?2";
        Ok(self.connection.number(sql, [signed(job.0), signed(host.0)])? > Some(0))
    }

    /// The hosts whose response a dispute is waiting for.
    pub fn called_hosts(&self) -> Result<Vec<HostId>, StoreError> {
        let sql = "select distinct host from called";
        self.connection.list(sql, (), |(host,)| unsigned("host id", host).map(HostId))
    }

    /// A page of disputes, newest job first.
    pub fn latest_disputes(&self, skip: u64, limit: usize) -> Result<Vec<Dispute>, StoreError> {
        let sql = "select unit, body from dispute order by unit desc limit ?2 offset ?1";
        self.connection.list(sql, [signed(skip), signed(limit as u64)], disputes::decode)
    }
}
