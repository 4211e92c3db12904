//! Which of the units that nobody ever had a request gets.
//!
//! First those whose file the host has, as far as it was leased it here, then those of a file that is next in turn,
//! then those that come next in the order of the job. `LOCALITY.md` says why, and for whom not.

use std::collections::BTreeSet;

use super::lease_budget::LeaseBudget;
use super::role::Role;
use crate::base::id::{HostId, JobId, UnitId};
use crate::engine::ground::rows::Rows;
use crate::job::Job;
use crate::job::file_axis::FileAxis;
use crate::job::order::Order;
use crate::job::shape::Band;
use crate::schedule::estimate::Estimates;
use crate::schedule::locality::Locality;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;

/// Units begun ahead of the order that one request passes over, at most, when it needs those behind them.
const AHEAD_LOOKED_AT_MAX: u32 = 1_024;

/// The same, for each unit that it took for its file, that one included, so that they are not all passed over at the end.
const PASSED_PER_UNIT: u32 = 2;

/// Units that were begun already which one request looks at in vain for those of a file.
const BEGUN_LOOKED_AT_MAX: u32 = 64;

/// In a job with fewer units they are given in its order.
const SWEEP_MIN: u32 = 64;

/// Files that one request looks at in turn. Of most of them is known how far they were begun.
const FILES_LOOKED_AT_MAX: u32 = 256;

/// Units that nobody ever had, for one request.
#[derive(Debug, Default)]
pub(in crate::engine) struct Fresh {
    /// Their indices: those that were chosen for their file, then those that come next in the order.
    units: Vec<u32>,
    /// How many were chosen for their file.
    chosen: u32,
    /// How many units begun ahead of the order, those just chosen included, the order passes over.
    passed: u32,
    /// Whether it ended before it had looked at all.
    pub(in crate::engine) has_unseen: bool,
}

/// What one lease request may still be given.
pub(in crate::engine) struct AllocationBudget<'a> {
    pub(in crate::engine) room: &'a mut LeaseBudget,
    /// How many units of the job may be begun.
    pub(in crate::engine) may_begin: usize,
    pub(in crate::engine) estimates: &'a Estimates,
    pub(in crate::engine) host: HostId,
}

impl AllocationBudget<'_> {
    /// Takes room for a unit of the job, if there is some. One like which none was answered yet may take a thousand times longer than
    /// expected, so that it does not wait behind others.
    fn take(&mut self, job: &Job, index: u32) -> bool {
        let run = self.estimates.of(job.id, index, self.host);
        let is_guess = job.units_total >= SWEEP_MIN && !self.estimates.knows(job.id, index);
        let has_room = self.room.has_room_for(run) && (!is_guess || self.room.has_slot());
        if has_room {
            self.room.take(run);
        }
        has_room
    }
}

impl Fresh {
    /// How many units there are.
    pub(in crate::engine) fn count(&self) -> usize {
        self.units.len()
    }
}

/// Finds as many units of the job as the host may have, of those that wait.
pub(in crate::engine) fn find(
    store: &dyn Store,
    job: &Job,
    role: Role,
    mut purse: AllocationBudget<'_>,
    locality: &mut Locality,
) -> Result<Fresh, StoreError> {
    let mut fresh = Fresh::default();
    let (left, found) = (BEGUN_LOOKED_AT_MAX, &mut fresh.units);
    let choosing = Choosing { store, job, purse: &mut purse, left, found };
    match axis(job, role) {
        Some(axis) => choosing.choose_by_file(axis, locality)?,
        None if role == Role::Voter => choosing.choose_by_length(locality)?,
        // Its order is secret.
        None => {}
    }
    fresh.chosen = u32::try_from(fresh.units.len()).unwrap_or(u32::MAX);
    follow(store, job, &mut purse, &mut fresh)?;
    Ok(fresh)
}

/// The axis of the job's files, where a host may be preferred that has one of them.
pub(in crate::engine) fn axis(job: &Job, role: Role) -> Option<FileAxis> {
    match role {
        Role::Voter => job.file_axis,
        // Whoever mostly got fresh units of files that it has would know the others for audits.
        Role::Founder | Role::Believed | Role::Newcomer | Role::Repairer => None,
    }
}

/// Makes rows for the units.
pub(in crate::engine) fn begin(rows: &mut Rows, id: JobId, fresh: &Fresh) -> Vec<UnitId> {
    let job = rows.job_mut(id);
    let count = u32::try_from(fresh.units.len()).unwrap_or(u32::MAX);
    job.counts.waiting -= count;
    job.counts.open += count;
    job.begun_ahead += fresh.chosen;
    job.begun_ahead -= fresh.passed;
    let begun: Vec<UnitId> = fresh.units.iter().map(|index| id.unit(*index)).collect();
    begun.iter().for_each(|unit| rows.new_unit(WorkUnit::new(*unit)));
    begun
}

/// Goes on in the order of the job, to the units that are still wanted, and passes over what was begun ahead of it.
fn follow(
    store: &dyn Store,
    job: &Job,
    purse: &mut AllocationBudget<'_>,
    fresh: &mut Fresh,
) -> Result<(), StoreError> {
    let ahead = job.begun_ahead.saturating_add(fresh.chosen);
    let mut begun = Begun { store, job, next: None };
    let chosen: BTreeSet<u32> = fresh.units.iter().copied().collect();
    for nth in job.order_at()..job.units_total {
        let is_full = purse.room.is_full() || fresh.units.len() >= purse.may_begin;
        let tidied = fresh.chosen.saturating_mul(PASSED_PER_UNIT);
        if fresh.passed >= if is_full { tidied } else { AHEAD_LOOKED_AT_MAX } {
            fresh.has_unseen = !is_full;
            break;
        }
        let index = job.order.index(nth, job.units_total);
        let may_be_begun = fresh.passed < ahead;
        if may_be_begun && (chosen.contains(&index) || begun.has(index)?) {
            fresh.passed += 1;
        } else if is_full || !purse.take(job, index) {
            break;
        } else {
            fresh.units.push(index);
        }
    }
    Ok(())
}

/// Which units of a job were begun, for whoever goes through them in its order.
struct Begun<'a> {
    store: &'a dyn Store,
    job: &'a Job,
    /// The first begun one from where was looked last; none if there is none.
    next: Option<Option<u32>>,
}

impl Begun<'_> {
    /// Most jobs go in the order of their numbers, and few units are begun ahead of it: then one look tells of many.
    fn has(&mut self, index: u32) -> Result<bool, StoreError> {
        if self.job.order != Order(None) {
            return Ok(self.store.unit(self.job.id.unit(index))?.is_some());
        }
        if self.next.is_none_or(|next| next.is_some_and(|next| next < index)) {
            let found = self.store.units(self.job.id, index, 1)?;
            self.next = Some(found.first().map(|unit| unit.id.index));
        }
        Ok(self.next == Some(Some(index)))
    }
}

/// The choice of units that are given ahead of the order.
struct Choosing<'a, 'b> {
    store: &'a dyn Store,
    job: &'a Job,
    purse: &'a mut AllocationBudget<'b>,
    /// So many units may still be looked at in vain.
    left: u32,
    found: &'a mut Vec<u32>,
}

impl Choosing<'_, '_> {
    /// Units of files that the host has, then of the one that is next in turn.
    fn choose_by_file(mut self, axis: FileAxis, locality: &mut Locality) -> Result<(), StoreError> {
        for file in locality.files(self.purse.host, self.job.id) {
            self.take_of(file, axis.band(file), locality)?;
        }
        for _ in 0..axis.files.min(FILES_LOOKED_AT_MAX) {
            if self.is_over() {
                break;
            }
            let file = locality.next_file(self.job.id, axis.files);
            self.take_of(file, axis.band(file), locality)?;
        }
        Ok(())
    }

    /// The longest units, so that a job does not end with them (Graham, *Bounds on multiprocessing timing anomalies*, 1969); before
    /// them those of which nothing is known yet, which may be longer.
    fn choose_by_length(mut self, locality: &mut Locality) -> Result<(), StoreError> {
        if !self.purse.room.is_metered() || self.job.units_total < SWEEP_MIN {
            return Ok(());
        }
        let (unknown, known) = self.purse.estimates.by_length(self.job);
        let turn = match u32::try_from(unknown.len()) {
            Ok(count) if count > 0 => locality.next_file(self.job.id, count) as usize,
            Ok(_) | Err(_) => 0,
        };
        for (number, band) in unknown.iter().cycle().skip(turn).take(unknown.len()) {
            if self.is_over() || !self.purse.room.has_slot() {
                break;
            }
            self.take_of(*number, *band, locality)?;
        }
        for (number, band) in &known {
            if self.is_over() {
                break;
            }
            self.take_of(*number, *band, locality)?;
        }
        Ok(())
    }

    /// Takes units of one band, from where it is known that some may be left.
    fn take_of(
        &mut self,
        number: u32,
        band: Band,
        locality: &mut Locality,
    ) -> Result<(), StoreError> {
        let units = band.units(self.job.units_total);
        let mut nth = locality.next_unit(self.job.id, number);
        while nth < units && !self.is_over() {
            if self.is_begun(band, nth)? {
                nth = self.behind(band, nth, units)?;
            } else {
                let index = band.unit(nth);
                if index.is_some_and(|index| !self.purse.take(self.job, index)) {
                    // Shorter ones may wait behind what runs.
                    break;
                }
                self.found.extend(index);
                nth += 1;
            }
        }
        locality.note_next(self.job.id, number, nth);
        Ok(())
    }

    /// Where the begun units of a band end that follow the `begun` one: by steps that double, then by halves, since its
    /// units are begun one after the other. Where they were not, some that nobody had are behind it; those
    /// are given in the order of the job.
    fn behind(&mut self, band: Band, mut begun: u32, units: u32) -> Result<u32, StoreError> {
        let mut step = 1;
        while begun.saturating_add(step) < units && self.is_begun(band, begun + step)? {
            begun += step;
            step *= 2;
        }
        let mut end = begun.saturating_add(step).min(units);
        while end - begun > 1 && self.left > 0 {
            let middle = begun + (end - begun) / 2;
            if self.is_begun(band, middle)? {
                begun = middle;
            } else {
                end = middle;
            }
        }
        Ok(begun + 1)
    }

    fn is_over(&self) -> bool {
        self.left == 0 || self.purse.room.is_full() || self.found.len() >= self.purse.may_begin
    }

    /// Whether a unit of the band has a row or is just being taken. Counts what it looks at in vain.
    fn is_begun(&mut self, band: Band, nth: u32) -> Result<bool, StoreError> {
        let Some(index) = band.unit(nth) else { return Ok(true) };
        let is_found = self.found.contains(&index);
        let is_begun = is_found || self.store.unit(self.job.id.unit(index))?.is_some();
        self.left = self.left.saturating_sub(u32::from(is_begun));
        Ok(is_begun)
    }
}
