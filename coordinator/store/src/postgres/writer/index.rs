//! In-memory indexes of the rows that the engine searches for. They hold only keys.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound;

use manyhands_core::base::id::{HostId, JobId, UnitId};
use manyhands_core::base::time::Timestamp;
use manyhands_core::unit::WorkUnit;
use manyhands_core::unit::dispute::Dispute;

use crate::body::{JOB_OPEN, unit_state_column};
use crate::codec::{unit_id, unsigned};
use crate::sql::{Queries as _, Result, Sql};

const FIRST_UNIT: UnitId = UnitId { job: JobId(0), index: 0 };
const LAST_UNIT: UnitId = UnitId { job: JobId(u64::MAX), index: u32::MAX };

/// The values of `unit.state` that are indexed.
const VALIDATED: i64 = 1;
const RELEASED: i64 = 6;

const LIVE_UNITS: &str = "
    select id, state, ready_at, turn_host, draw_at from unit
    where (state in (1, 6) or ready_at is not null or turn_host is not null or draw_at is not null)
    and id > ?1 order by id limit 100000";

#[derive(Debug, Default)]
pub(super) struct Index {
    pub(super) open_jobs: BTreeSet<JobId>,
    pub(super) validated: BTreeSet<UnitId>,
    pub(super) released: BTreeSet<UnitId>,
    pub(super) ready_at: Column<Timestamp>,
    /// The host that is assigned to audit each unit (the `turn_host` column).
    pub(super) auditor: Column<HostId>,
    pub(super) draw_at: Column<Timestamp>,
    /// Every unit that has had a dispute, with the hosts whose responses are pending.
    pub(super) disputes: BTreeMap<UnitId, Vec<HostId>>,
    pending_questions: BTreeSet<(HostId, UnitId)>,
}

/// A nullable column of the units, searchable by unit and by value.
#[derive(Debug)]
pub(super) struct Column<T> {
    pub(super) by_unit: BTreeMap<UnitId, T>,
    pub(super) by_value: BTreeSet<(T, UnitId)>,
}

impl<T> Default for Column<T> {
    fn default() -> Self {
        Self { by_unit: BTreeMap::new(), by_value: BTreeSet::new() }
    }
}

impl<T: Copy + Ord> Column<T> {
    fn set(&mut self, unit: UnitId, value: Option<T>) {
        let old = match value {
            Some(value) => self.by_unit.insert(unit, value),
            None => self.by_unit.remove(&unit),
        };
        if let Some(old) = old {
            self.by_value.remove(&(old, unit));
        }
        self.by_value.extend(value.map(|value| (value, unit)));
    }

    /// The entries with a greater value, in ascending order.
    pub(super) fn after(&self, value: T) -> impl Iterator<Item = (T, UnitId)> {
        self.by_value.range((Bound::Excluded((value, LAST_UNIT)), Bound::Unbounded)).copied()
    }

    pub(super) fn equal_to(&self, value: T) -> impl Iterator<Item = UnitId> {
        units_with(&self.by_value, value)
    }
}

fn units_with<T: Copy + Ord>(
    pairs: &BTreeSet<(T, UnitId)>,
    value: T,
) -> impl Iterator<Item = UnitId> {
    pairs.range((value, FIRST_UNIT)..=(value, LAST_UNIT)).map(|(_, unit)| *unit)
}

impl Index {
    pub(super) fn load(db: &impl Sql) -> Result<Self> {
        let mut index = Self::default();
        let sql = "select id from job where state = ?1";
        index.open_jobs.extend(db.list(sql, [JOB_OPEN], |(id,)| unsigned("job", id).map(JobId))?);
        let mut next = Some(-1);
        while let Some(after) = next {
            type Columns = (i64, i64, Option<i64>, Option<i64>, Option<i64>);
            let page: Vec<Columns> = db.list(LIVE_UNITS, [after], Ok)?;
            next = page.last().map(|row| row.0);
            for (id, state, ready_at, turn_host, draw_at) in page {
                let time = |at: Option<i64>| at.map(|at| Timestamp(at.cast_unsigned()));
                let host = turn_host.map(|host| HostId(host.cast_unsigned()));
                let id = unit_id(id)?;
                index.set_state(id, state, time(ready_at));
                index.auditor.set(id, host);
                index.draw_at.set(id, time(draw_at));
            }
        }
        let sql = "select unit, host from dispute left join called using (unit)";
        for (unit, host) in db.list(sql, (), Ok::<(i64, Option<i64>), _>)? {
            let unit = unit_id(unit)?;
            let host = host.map(|host| HostId(host.cast_unsigned()));
            index.disputes.entry(unit).or_default().extend(host);
            index.pending_questions.extend(host.map(|host| (host, unit)));
        }
        Ok(index)
    }

    pub(super) fn put_unit(&mut self, unit: &WorkUnit) {
        self.set_state(unit.id, unit_state_column(&unit.state), unit.ready_at);
        self.auditor.set(unit.id, unit.audit().and_then(|audit| audit.host));
        self.draw_at.set(unit.id, unit.audit().map(|audit| audit.draw_at));
    }

    fn set_state(&mut self, id: UnitId, state: i64, ready_at: Option<Timestamp>) {
        set_member(&mut self.validated, id, state == VALIDATED);
        set_member(&mut self.released, id, state == RELEASED);
        self.ready_at.set(id, ready_at);
    }

    pub(super) fn put_dispute(&mut self, dispute: &Dispute) {
        let hosts: Vec<HostId> = dispute.notified_hosts().collect();
        for host in self.disputes.insert(dispute.unit, hosts.clone()).unwrap_or_default() {
            self.pending_questions.remove(&(host, dispute.unit));
        }
        self.pending_questions.extend(hosts.into_iter().map(|host| (host, dispute.unit)));
    }

    /// The units whose disputes await a response from `host`.
    pub(super) fn disputes_awaiting(&self, host: HostId) -> impl Iterator<Item = UnitId> {
        units_with(&self.pending_questions, host)
    }
}

pub(super) fn set_member<K: Ord>(set: &mut BTreeSet<K>, key: K, is_member: bool) {
    if is_member {
        set.insert(key);
    } else {
        set.remove(&key);
    }
}
