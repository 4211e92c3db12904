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

/// See the module.
#[derive(Debug, Default)]
pub(super) struct Index {
    pub(super) open_jobs: BTreeSet<JobId>,
    pub(super) validated: BTreeSet<UnitId>,
    pub(super) released: BTreeSet<UnitId>,
    pub(super) ready_at: Column<Timestamp>,
    pub(super) turn_host: Column<HostId>,
    pub(super) draw_at: Column<Timestamp>,
    /// Units that ever had a dispute, and the hosts that it waits for.
    pub(super) disputes: BTreeMap<UnitId, Vec<HostId>>,
    called: BTreeSet<(HostId, UnitId)>,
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

    /// The units with this value.
    pub(super) fn equal_to(&self, value: T) -> impl Iterator<Item = UnitId> {
        units_of(&self.by_value, value)
    }
}

fn units_of<T: Copy + Ord>(pairs: &BTreeSet<(T, UnitId)>, of: T) -> impl Iterator<Item = UnitId> {
    pairs.range((of, FIRST_UNIT)..=(of, LAST_UNIT)).map(|(_, unit)| *unit)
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
                index.set_unit(unit_id(id)?, state, time(ready_at), (host, time(draw_at)));
            }
        }
        let sql = "select unit, host from dispute left join called using (unit)";
        for (unit, host) in db.list(sql, (), Ok::<(i64, Option<i64>), _>)? {
            let (unit, host) = (unit_id(unit)?, host.map(|host| HostId(host.cast_unsigned())));
            index.disputes.entry(unit).or_default().extend(host);
            index.called.extend(host.map(|host| (host, unit)));
        }
        Ok(index)
    }

    pub(super) fn put_unit(&mut self, unit: &WorkUnit) {
        let turn = (unit.turn.and_then(|turn| turn.host), unit.turn.map(|turn| turn.draw_at));
        self.set_unit(unit.id, unit_state_column(&unit.state), unit.ready_at, turn);
    }

    fn set_unit(
        &mut self,
        id: UnitId,
        state: i64,
        ready_at: Option<Timestamp>,
        (turn_host, draw_at): (Option<HostId>, Option<Timestamp>),
    ) {
        set_member(&mut self.validated, id, state == VALIDATED);
        set_member(&mut self.released, id, state == RELEASED);
        self.ready_at.set(id, ready_at);
        self.turn_host.set(id, turn_host);
        self.draw_at.set(id, draw_at);
    }

    pub(super) fn put_dispute(&mut self, dispute: &Dispute) {
        let hosts: Vec<HostId> = dispute.called().collect();
        for host in self.disputes.insert(dispute.unit, hosts.clone()).unwrap_or_default() {
            self.called.remove(&(host, dispute.unit));
        }
        self.called.extend(hosts.into_iter().map(|host| (host, dispute.unit)));
    }

    /// The units about which a host is called.
    pub(super) fn calling(&self, host: HostId) -> impl Iterator<Item = UnitId> {
        units_of(&self.called, host)
    }
}

pub(super) fn set_member<K: Ord>(set: &mut BTreeSet<K>, key: K, is_member: bool) {
    if is_member {
        set.insert(key);
    } else {
        set.remove(&key);
    }
}
