//! Queries for listing and summarising units. Rows are visited one at a time, since each may have
//! a megabyte.

use std::ops::Range;

use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::internal::inspect::UnitStatus;
use manyhands_core::store::{Store as _, StoreError};
use manyhands_core::unit::WorkUnit;

use crate::body;
use crate::codec::{signed, unit_id, unit_key};
use crate::sql::{Columns as _, Queries as _, Sql as _, ToSql};
use crate::store::SqlStore;

/// The number of units in one query. Shorter lists are padded, so that there is one statement.
const BATCH: usize = 64;

const SELECT: &str = "select id, state, ready_at, turn_host, draw_at, body from unit where";

type Visit<'a> = &'a mut dyn FnMut(&WorkUnit);

impl SqlStore {
    /// Visits up to `limit` rows of a job's units, in order, starting at index `from`.
    pub fn visit_units(
        &self,
        job: JobId,
        (from, limit): (u32, usize),
        visit: Visit<'_>,
    ) -> Result<(), StoreError> {
        let sql = format!("{SELECT} id between ?1 and ?2 order by id limit ?3");
        let (first, last) = (unit_key(job.unit(from)), unit_key(job.unit(u32::MAX)));
        self.visit(&sql, &[first, last, signed(limit as u64)], visit)
    }

    /// Visits the rows of these units, in no particular order.
    pub fn visit_units_at(
        &self,
        job: JobId,
        indices: &[u32],
        visit: Visit<'_>,
    ) -> Result<(), StoreError> {
        let places: Vec<String> = (1..=BATCH).map(|number| format!("?{number}")).collect();
        let sql = format!("{SELECT} id in ({})", places.join(", "));
        indices.chunks(BATCH).try_for_each(|batch| {
            let padded = batch.iter().cycle().take(BATCH);
            self.visit(&sql, &Vec::from_iter(padded.map(|it| unit_key(job.unit(*it)))), visit)
        })
    }

    fn visit(&self, sql: &str, params: &[i64], visit: Visit<'_>) -> Result<(), StoreError> {
        let params: Vec<&dyn ToSql> = params.iter().map(|it| -> &dyn ToSql { it }).collect();
        self.connection.query(sql, &params, &mut |row| {
            visit(&body::unit(<(_, _, _, _, _, _)>::read(row)?)?);
            Ok(())
        })
    }

    /// The name under which a host is shown; empty if there is no such host.
    pub fn nickname(&self, host: u64) -> Result<String, StoreError> {
        Ok(self.host(HostId(host))?.map(|it| it.shown_name().to_owned()).unwrap_or_default())
    }

    /// The indices of the failed units in a range, in order. Indexed.
    pub fn units_failed(&self, job: JobId, range: &Range<u32>) -> Result<Vec<u32>, StoreError> {
        let sql = "select id from unit indexed by unit_failed
                   where state = 3 and id >= ?1 and id < ?2 order by id";
        self.connection.list(sql, keys(job, range), |(key,)| Ok(unit_id(key)?.index))
    }

    /// The status of each unit in a range. It is `None` if the unit has not started.
    pub fn unit_statuses(
        &self,
        job: JobId,
        range: &Range<u32>,
    ) -> Result<Vec<Option<UnitStatus>>, StoreError> {
        let sql = "select id, state from unit where id >= ?1 and id < ?2";
        let mut statuses = vec![None; range.len()];
        let decode = |(key, state)| Ok((unit_id(key)?.index, body::unit_status(state)));
        for (index, status) in self.connection.list(sql, keys(job, range), decode)? {
            statuses[(index - range.start) as usize] = status;
        }
        Ok(statuses)
    }
}

fn keys(job: JobId, range: &Range<u32>) -> [i64; 2] {
    [range.start, range.end].map(|index| unit_key(job.unit(index)))
}
