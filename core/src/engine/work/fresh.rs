//! Chooses the *fresh* units for a request: those that were never leased.
//!
//! Units whose input file the host already has come first, then those of the next file in
//! round-robin order, then the next ones in job order. Without input files, the longest units come
//! first. Units that start out of job order are skipped when the order reaches them. See
//! `LOCALITY.md` for the reasons and the exceptions.
//!
//! A *band* is the set of units in one range of one axis, such as all units that read one file.

use std::collections::BTreeSet;

use super::lease_budget::LeaseBudget;
use super::role::Role;
use crate::base::id::{HostId, JobId, UnitId};
use crate::base::time::Span;
use crate::engine::state::rows::Rows;
use crate::job::Job;
use crate::job::file_axis::FileAxis;
use crate::job::order::Order;
use crate::job::shape::Band;
use crate::schedule::estimate::Estimates;
use crate::schedule::locality::Locality;
use crate::store::{Store, StoreError};
use crate::unit::WorkUnit;

/// Maximum number of already started units that one request skips to reach the fresh ones.
const SKIPS_MAX: u32 = 1_024;

/// For each unit taken out of order, a request skips this many started units (including that one),
/// so that they do not pile up for the end of the job.
const SKIPS_PER_UNIT: u32 = 2;

/// Maximum number of already started units that one request examines while searching bands.
const MISSES_MAX: u32 = 64;

/// Jobs with fewer units are not reordered by length.
const REORDER_UNITS_MIN: u32 = 64;

/// With shorter units, a round trip for each costs a noticeable part of the time.
const SHORT_RUN: Span = Span::seconds(1);

/// Maximum number of files that one request tries. Most of them have a cursor, and need no reads.
const FILES_MAX: u32 = 256;

/// The fresh units chosen for one request.
#[derive(Debug, Default)]
pub(crate) struct Fresh {
    /// The unit indexes: first those chosen out of order, then those that follow in job order.
    units: Vec<u32>,
    /// The number of units chosen out of order.
    out_of_order: u32,
    /// The number of out-of-order units, including those just chosen, that the job order skipped.
    skipped: u32,
    /// Whether the search stopped at its skip limit.
    pub(crate) is_truncated: bool,
}

/// The limits on the fresh units that one request can get from one job.
pub(crate) struct AllocationBudget<'a> {
    pub(crate) leases: &'a mut LeaseBudget,
    /// The maximum number of units that may start.
    pub(crate) units_max: usize,
    pub(crate) estimates: &'a Estimates,
    pub(crate) host: HostId,
}

impl AllocationBudget<'_> {
    /// Reserves budget for a unit, and returns whether it fits. If no similar unit was reported
    /// yet, it may take a thousand times longer than estimated, so it needs a free slot.
    fn try_reserve(&mut self, job: &Job, index: u32) -> bool {
        let run = self.estimates.run_time(job.id, index, self.host);
        let is_uncertain =
            job.units_total >= REORDER_UNITS_MIN && !self.estimates.has_samples_near(job.id, index);
        let fits = self.leases.fits(run) && (!is_uncertain || self.leases.has_free_slot());
        if fits {
            self.leases.consume(run);
        }
        fits
    }

    fn is_full(&self, chosen: usize) -> bool {
        self.leases.is_full() || chosen >= self.units_max
    }
}

impl Fresh {
    pub(crate) fn count(&self) -> usize {
        self.units.len()
    }
}

/// Chooses as many of the job's waiting units as the budget allows.
pub(crate) fn find(
    store: &dyn Store,
    job: &Job,
    role: Role,
    mut budget: AllocationBudget<'_>,
    locality: &mut Locality,
) -> Result<Fresh, StoreError> {
    let mut fresh = Fresh::default();
    let is_blocked = is_queue_blocked(job, &budget);
    let units = &mut fresh.units;
    let search = BandSearch { store, job, budget: &mut budget, misses_left: MISSES_MAX, units };
    match axis(job, role) {
        Some(axis) => search.choose_by_file(axis, locality)?,
        None if role == Role::Voter && !is_blocked => search.choose_by_length(locality)?,
        // A job with a confidence must always follow its secret order.
        None => {}
    }
    fresh.out_of_order = u32::try_from(fresh.units.len()).unwrap_or(u32::MAX);
    fill_in_order(store, job, &mut budget, &mut fresh)?;
    Ok(fresh)
}

/// Whether the job order has just reached a band without reports, after short units. No unit can be
/// queued until that band has one, so it gets the next free slot before any other band.
fn is_queue_blocked(
    job: &Job,
    AllocationBudget { estimates, host, .. }: &AllocationBudget<'_>,
) -> bool {
    let Some(at) = Some(job.order_at()).filter(|at| (1..job.units_total).contains(at)) else {
        return false;
    };
    let [last, next] = [at - 1, at].map(|nth| job.order.index(nth, job.units_total));
    !estimates.has_samples_near(job.id, next)
        && estimates.has_samples_near(job.id, last)
        && estimates.run_time(job.id, last, *host).is_some_and(|run| run < SHORT_RUN)
}

/// The job's file axis, if locality scheduling applies to a host in this role.
pub(crate) fn axis(job: &Job, role: Role) -> Option<FileAxis> {
    match role {
        Role::Voter => job.file_axis,
        // If its fresh units mostly used its own files, a host could identify the rest as audits.
        Role::Founder | Role::Trusted | Role::Newcomer | Role::Repairer => None,
    }
}

/// Creates rows for the chosen units, and updates the job's counters.
pub(crate) fn start(rows: &mut Rows, id: JobId, fresh: &Fresh) -> Vec<UnitId> {
    let job = rows.job_mut(id);
    let count = u32::try_from(fresh.units.len()).unwrap_or(u32::MAX);
    job.counts.waiting -= count;
    job.counts.open += count;
    *job.started_ahead_mut() += fresh.out_of_order;
    *job.started_ahead_mut() -= fresh.skipped;
    let started: Vec<UnitId> = fresh.units.iter().map(|index| id.unit(*index)).collect();
    started.iter().for_each(|unit| rows.create_unit(WorkUnit::new(*unit)));
    started
}

/// Fills the remaining budget in job order, skipping the units that started out of order.
fn fill_in_order(
    store: &dyn Store,
    job: &Job,
    budget: &mut AllocationBudget<'_>,
    fresh: &mut Fresh,
) -> Result<(), StoreError> {
    let started_early = job.started_ahead().saturating_add(fresh.out_of_order);
    let mut started = StartedUnits { store, job, next: None };
    let chosen: BTreeSet<u32> = fresh.units.iter().copied().collect();
    for nth in job.order_at()..job.units_total {
        let is_full = budget.is_full(fresh.units.len());
        let extra_skips = fresh.out_of_order.saturating_mul(SKIPS_PER_UNIT);
        if fresh.skipped >= if is_full { extra_skips } else { SKIPS_MAX } {
            fresh.is_truncated = !is_full;
            break;
        }
        let index = job.order.index(nth, job.units_total);
        let may_have_started = fresh.skipped < started_early;
        if may_have_started && (chosen.contains(&index) || started.contains(index)?) {
            fresh.skipped += 1;
        } else if is_full || !budget.try_reserve(job, index) {
            break;
        } else {
            fresh.units.push(index);
        }
    }
    Ok(())
}

/// Tests whether units have started, for a caller that iterates in job order.
struct StartedUnits<'a> {
    store: &'a dyn Store,
    job: &'a Job,
    /// The cached index of the next started unit, or `Some(None)` if there are no more.
    next: Option<Option<u32>>,
}

impl StartedUnits<'_> {
    /// Most jobs run in index order with few units started early, so one read answers many calls.
    fn contains(&mut self, index: u32) -> Result<bool, StoreError> {
        if self.job.order != Order(None) {
            return Ok(self.store.unit(self.job.id.unit(index))?.is_some());
        }
        if self.next.is_none_or(|next| next.is_some_and(|next| next < index)) {
            let page = self.store.units(self.job.id, index, 1)?;
            self.next = Some(page.first().map(|unit| unit.id.index));
        }
        Ok(self.next == Some(Some(index)))
    }
}

/// A search for fresh units to start out of job order.
struct BandSearch<'a, 'b> {
    store: &'a dyn Store,
    job: &'a Job,
    budget: &'a mut AllocationBudget<'b>,
    /// The number of already started units that may still be examined.
    misses_left: u32,
    units: &'a mut Vec<u32>,
}

impl BandSearch<'_, '_> {
    /// Chooses units of the files that the host has, then of further files in round-robin order.
    fn choose_by_file(mut self, axis: FileAxis, locality: &mut Locality) -> Result<(), StoreError> {
        for file in locality.files(self.budget.host, self.job.id) {
            self.take_from_band(file, axis.band(file), locality)?;
        }
        for _ in 0..axis.files.min(FILES_MAX) {
            if self.is_done() {
                break;
            }
            let file = locality.next_file(self.job.id, axis.files);
            self.take_from_band(file, axis.band(file), locality)?;
        }
        Ok(())
    }

    /// Chooses the longest units, so that the job does not end with them (Graham, *Bounds on
    /// multiprocessing timing anomalies*, 1969). Bands without reports go first, since they may be
    /// longer still.
    fn choose_by_length(mut self, locality: &mut Locality) -> Result<(), StoreError> {
        if !self.budget.leases.is_metered() || self.job.units_total < REORDER_UNITS_MIN {
            return Ok(());
        }
        let (unsampled, sampled) = self.budget.estimates.by_length(self.job);
        let offset = match u32::try_from(unsampled.len()) {
            Ok(count) if count > 0 => locality.next_file(self.job.id, count) as usize,
            Ok(_) | Err(_) => 0,
        };
        for (number, band) in unsampled.iter().cycle().skip(offset).take(unsampled.len()) {
            if self.is_done() || !self.budget.leases.has_free_slot() {
                break;
            }
            self.take_from_band(*number, *band, locality)?;
        }
        for (number, band) in &sampled {
            if self.is_done() {
                break;
            }
            self.take_from_band(*number, *band, locality)?;
        }
        Ok(())
    }

    /// Takes fresh units from one band, starting at its cursor.
    fn take_from_band(
        &mut self,
        number: u32,
        band: Band,
        locality: &mut Locality,
    ) -> Result<(), StoreError> {
        let units = band.units(self.job.units_total);
        let mut nth = locality.next_unit(self.job.id, number);
        while nth < units && !self.is_done() {
            if self.is_started(band, nth)? {
                nth = self.skip_run(band, nth, units)?;
            } else {
                let index = band.unit(nth);
                if index.is_some_and(|index| !self.budget.try_reserve(self.job, index)) {
                    // A shorter unit from another band may still fit into the host's queue.
                    break;
                }
                self.units.extend(index);
                nth += 1;
            }
        }
        locality.advance_cursor(self.job.id, number, nth);
        Ok(())
    }

    /// Finds the end of the run of started units that includes position `started`, by exponential
    /// and then binary search. A band's units normally start in sequence. If they did not, this may
    /// skip fresh units, which are later leased in job order.
    fn skip_run(&mut self, band: Band, mut started: u32, units: u32) -> Result<u32, StoreError> {
        let mut step = 1;
        while started.saturating_add(step) < units && self.is_started(band, started + step)? {
            started += step;
            step *= 2;
        }
        let mut end = started.saturating_add(step).min(units);
        while end - started > 1 && self.misses_left > 0 {
            let middle = started + (end - started) / 2;
            if self.is_started(band, middle)? {
                started = middle;
            } else {
                end = middle;
            }
        }
        Ok(started + 1)
    }

    fn is_done(&self) -> bool {
        self.misses_left == 0 || self.budget.is_full(self.units.len())
    }

    /// Whether a unit of the band has a row or was just chosen. Each such unit counts as a miss.
    fn is_started(&mut self, band: Band, nth: u32) -> Result<bool, StoreError> {
        let Some(index) = band.unit(nth) else { return Ok(true) };
        let is_chosen = self.units.contains(&index);
        let is_started = is_chosen || self.store.unit(self.job.id.unit(index))?.is_some();
        self.misses_left = self.misses_left.saturating_sub(u32::from(is_started));
        Ok(is_started)
    }
}
