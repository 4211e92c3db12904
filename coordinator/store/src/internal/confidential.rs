//! Queries about the blobs and units of confidential jobs.

use std::collections::BTreeMap;

use manyhands_core::base::digest::Digest;
use manyhands_core::base::id::{HostId, JobId, UnitId};
use manyhands_core::base::key::Key;
use manyhands_core::base::time::Timestamp;
use manyhands_core::store::StoreError;

use crate::codec::{digest, key, signed, unit_id, unit_key, unsigned};
use crate::sql::{Queries as _, Sql as _, ToSql, params};
use crate::store::SqlStore;

/// The number of digests in one query. Shorter lists are padded, so that there is one statement.
const BATCH: usize = 32;

/// A host that was given a unit of a confidential job.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Recipient {
    /// The unit.
    pub unit: UnitId,
    /// The host.
    pub host: HostId,
    /// The time of its first lease on the unit.
    pub at: Timestamp,
}

impl SqlStore {
    /// The readers of those blobs that are not open to all members.
    pub fn blob_readers(&self, blobs: &[Digest]) -> Result<BTreeMap<Digest, Vec<Key>>, StoreError> {
        let mut readers = BTreeMap::<Digest, Vec<Key>>::new();
        let places: Vec<String> = (1..=BATCH).map(|number| format!("?{number}")).collect();
        let sql =
            format!("select digest, key from blob_reader where digest in ({})", places.join(", "));
        for batch in blobs.chunks(BATCH) {
            let padded = batch.iter().cycle().take(BATCH);
            let params: Vec<&dyn ToSql> = padded.map(|blob| -> &dyn ToSql { &blob.0 }).collect();
            self.connection.query(&sql, &params, &mut |row| {
                let (blob, reader): (Vec<u8>, Vec<u8>) = (row.get(0)?, row.get(1)?);
                readers.entry(digest(&blob)?).or_default().push(key(&reader)?);
                Ok(())
            })?;
        }
        Ok(readers)
    }

    /// Lists the blobs that are not open to all members, by digest.
    pub fn restricted_blobs(
        &self,
        after: Option<Digest>,
        limit: usize,
    ) -> Result<Vec<Digest>, StoreError> {
        let sql =
            "select distinct digest from blob_reader where digest > ?1 order by digest limit ?2";
        let after = after.map_or_else(Vec::new, |after| after.0.to_vec());
        self.connection
            .list(sql, params![after, signed(limit as u64)], |(blob,): (Vec<u8>,)| digest(&blob))
    }

    /// Lists a job's recipients by unit and host.
    pub fn recipients(
        &self,
        job: JobId,
        after: Option<Recipient>,
        limit: usize,
    ) -> Result<Vec<Recipient>, StoreError> {
        let sql =
            "select unit, host, at from recipient where (unit, host) > (?1, ?2) and unit <= ?3
                   order by unit, host limit ?4";
        let (unit, host) = after.map_or_else(|| (job.unit(0), HostId(0)), |it| (it.unit, it.host));
        let params =
            [unit_key(unit), signed(host.0), unit_key(job.unit(u32::MAX)), signed(limit as u64)];
        self.connection.list(sql, params, |(unit, host, at)| {
            Ok(Recipient {
                unit: unit_id(unit)?,
                host: HostId(unsigned("host id", host)?),
                at: Timestamp(unsigned("time of a lease", at)?),
            })
        })
    }
}
