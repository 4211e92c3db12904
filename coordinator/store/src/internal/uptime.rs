//! The record of the coordinator's uptime. The engine only writes it.

use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::Uptime;
use manyhands_core::store::StoreError;

use crate::SqlStore;
use crate::sql::{Queries as _, Sql, params};

impl<C: Sql> SqlStore<C> {
    /// The stored uptime; `None` for a new database, or one of a release before 0.4.0.
    pub fn uptime(&self) -> Result<Option<Uptime>, StoreError> {
        self.connection.one("select intervals from uptime", (), |(bytes,): (Vec<u8>,)| {
            let time = |bytes| Timestamp(u64::from_le_bytes(bytes));
            let pairs = bytes.as_chunks().0.as_chunks().0.iter();
            Ok(Uptime(pairs.map(|[start, end]| (time(*start), time(*end))).collect()))
        })
    }

    pub(crate) fn set_uptime(&self, uptime: &Uptime) -> Result<(), StoreError> {
        let times = uptime.0.iter().flat_map(|(start, end)| [start, end]);
        let bytes: Vec<u8> = times.flat_map(|time| time.0.to_le_bytes()).collect();
        let sql = "insert into uptime (singleton, intervals) values (1, ?1)
                   on conflict (singleton) do update set intervals = ?1";
        self.execute(sql, params![bytes])
    }
}
