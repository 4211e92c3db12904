//! The readers of confidential blobs, and the hosts that received confidential units. The engine
//! only writes these rows.

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, UnitId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::{BlobAccess, ReaderChange};
use manyhands_core::store::StoreError;

use crate::SqlStore;
use crate::codec::{signed, stamp, unit_key};
use crate::sql::{Sql, params};

impl<C: Sql> SqlStore<C> {
    pub(super) fn set_blob_access(
        &self,
        access: &BlobAccess,
        at: Timestamp,
    ) -> Result<(), StoreError> {
        access.blobs.iter().try_for_each(|Digest(blob)| match access.change {
            ReaderChange::Add(key) => self.execute(
                "insert into blob_reader (digest, key, at) values (?1, ?2, ?3)
                 on conflict (digest, key) do update set at = ?3",
                params![*blob, key.0, stamp(at)],
            ),
            ReaderChange::DropBefore(before) => self.execute(
                "delete from blob_reader where digest = ?1 and at < ?2",
                params![*blob, stamp(before)],
            ),
        })
    }

    pub(super) fn add_recipient(
        &self,
        unit: UnitId,
        host: HostId,
        at: Timestamp,
    ) -> Result<(), StoreError> {
        let sql =
            "insert into recipient (unit, host, at) values (?1, ?2, ?3) on conflict do nothing";
        self.execute(sql, params![unit_key(unit), signed(host.0), stamp(at)])
    }
}
