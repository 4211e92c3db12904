//! Queries of the site and the services, which the engine does not need.

use manyhands_core::base::id::{HostId, JobId, VolunteerId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::store::StoreError;
use manyhands_core::unit::dispute::Dispute;

use super::codec::{signed, unsigned};
use super::sql::{Queries as _, Sql};
use super::{SqlStore, disputes};

/// A row of the ledger, as far as sums need it.
#[derive(Clone, Copy, Debug)]
pub struct Payment {
    /// For what.
    pub job: JobId,
    /// To whom.
    pub volunteer: VolunteerId,
    /// When.
    pub at: Timestamp,
    /// Negative for what is taken back.
    pub micro_credits: i64,
    /// 1, or -1 for what is taken back.
    pub results: i64,
}

impl<C: Sql> SqlStore<C> {
    /// Rows of the ledger after the first `skip`.
    pub fn payments(&self, skip: u64, limit: usize) -> Result<Vec<Payment>, StoreError> {
        self.connection.list(
            "select unit, volunteer, at, amount, kind from ledger where seq > ?1 order by seq limit ?2",
            [signed(skip), signed(limit as u64)],
            |(unit, volunteer, at, amount, kind): (i64, i64, i64, i64, i64)| {
                let results = if kind == 0 { 1 } else { -1 };
                Ok(Payment {
                    job: JobId(unsigned("job id", unit >> 32)?),
                    volunteer: VolunteerId(unsigned("volunteer id", volunteer)?),
                    at: Timestamp(unsigned("time of a ledger row", at)?),
                    // As in the sums of a job.
                    micro_credits: results * amount.min(1 << 40),
                    results,
                })
            },
        )
    }

    /// Whether a host has credit for a job.
    pub fn has_helped(&self, job: JobId, host: HostId) -> Result<bool, StoreError> {
        let sql = "select replicas from voucher where job = ?1 and host = ?2";
        Ok(self.connection.number(sql, [signed(job.0), signed(host.0)])? > Some(0))
    }

    /// The hosts that have been asked a question in a dispute.
    pub fn called_hosts(&self) -> Result<Vec<HostId>, StoreError> {
        let sql = "select distinct host from called";
        self.connection.list(sql, (), |(host,)| unsigned("host id", host).map(HostId))
    }

    /// Disputes, those of the newest job first.
    pub fn latest_disputes(&self, skip: u64, limit: usize) -> Result<Vec<Dispute>, StoreError> {
        let sql = "select unit, body from dispute order by unit desc limit ?2 offset ?1";
        self.connection.list(sql, [signed(skip), signed(limit as u64)], disputes::decoded)
    }
}
