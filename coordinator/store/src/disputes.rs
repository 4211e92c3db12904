//! Stores disputes, and the hosts that each is waiting for (the `called` table).

use manyhands_core::store::StoreError;
use manyhands_core::unit::dispute::Dispute;
use prost::Message as _;

use super::codec::{signed, stamp, unit_id, unit_key};
use super::sql::{Sql, params};
use super::{SqlStore, body};

/// Id and body.
type Columns = (i64, Vec<u8>);

impl<C: Sql> SqlStore<C> {
    pub(super) fn put_dispute(&self, dispute: &Dispute) -> Result<(), StoreError> {
        let unit = unit_key(dispute.unit);
        let body = body::DisputeBody::from(dispute).encode_to_vec();
        self.execute(
            "insert into dispute (unit, due_at, body) values (?1, ?2, ?3)
             on conflict (unit) do update set due_at = ?2, body = ?3",
            params![unit, dispute.due_at().map(stamp), body],
        )?;
        self.execute("delete from called where unit = ?1", [unit])?;
        for host in dispute.notified_hosts() {
            let sql = "insert into called (unit, host) values (?1, ?2) on conflict do nothing";
            self.execute(sql, [unit, signed(host.0)])?;
        }
        Ok(())
    }
}

pub(super) fn decode((unit, body): Columns) -> Result<Dispute, StoreError> {
    body::dispute(unit_id(unit)?, &body)
}
