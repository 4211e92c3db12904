//! Sweeps over all units of a job that is being cancelled, retried or deleted. Each `Expire`
//! handles one batch, and the job's state stores the cursor.

use super::retry;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::{EXPIRE_BATCH, JOBS_OPEN_MAX};
use crate::engine::state::context::Context;
use crate::engine::state::rows::Rows;
use crate::engine::unit::advance::{cancel, end_job_if_last};
use crate::job::raised_limits::RaisedLimits;
use crate::job::{Job, JobState};
use crate::store::{Store, StoreError};
use crate::unit::{UnitState, WorkUnit};

/// One batch of a sweep.
pub(crate) struct Sweep {
    job: JobId,
    action: Action,
    /// The units in the batch that the action applies to.
    units: Vec<UnitId>,
    /// The index at which the next batch starts.
    next: u32,
}

#[derive(Clone, Copy)]
enum Action {
    /// Cancels the open units.
    Cancel,
    /// Restarts the units that ended without outputs, and those whose result has lost its quorum.
    Retry(RaisedLimits),
    /// Deletes the units' inline outputs.
    ClearOutputs,
}

impl Sweep {
    /// Loads the next batch of the first job that has a sweep in progress.
    pub(crate) fn load(store: &dyn Store, rows: &mut Rows) -> Result<Option<Self>, StoreError> {
        for job in store.jobs_being_swept(JOBS_OPEN_MAX)? {
            let (Some(from), Some(action)) = (job.sweep_next(), Action::new(&job)) else {
                continue;
            };
            let id = job.id;
            let units_total = job.units_total;
            let page = store.units(id, from, EXPIRE_BATCH)?;
            let last = page.last().filter(|_| page.len() == EXPIRE_BATCH);
            let next = last.map_or(units_total, |unit| unit.id.index.saturating_add(1));
            rows.add_job(job);
            let mut units = Vec::new();
            for unit in page.into_iter().filter(|unit| action.applies_to(unit)) {
                units.push(unit.id);
                rows.add_unit_and_hosts(store, unit)?;
            }
            return Ok(Some(Self { job: id, action, units, next }));
        }
        Ok(None)
    }

    /// Applies the action to the batch, and advances the job's cursor.
    pub(crate) fn run(self, rows: &mut Rows, cx: &mut Context<'_>) {
        for unit in self.units {
            // An earlier step of this `Expire` may have ended the unit.
            if !rows.unit(unit).is_some_and(|unit| self.action.applies_to(unit)) {
                continue;
            }
            match self.action {
                Action::Cancel => cancel(rows, unit, cx),
                Action::Retry(raised) => retry::restart_unit(rows, unit, raised, cx),
                Action::ClearOutputs => rows.unit_mut(unit).forget_content(),
            }
        }
        let job = rows.job_mut(self.job);
        match self.action {
            Action::Cancel => job.state = JobState::Cancelling { next: self.next },
            Action::Retry(raised) if self.next < job.units_total => {
                job.state = JobState::Retrying { next: self.next, raised };
            }
            Action::Retry(_) => retry::finish_sweep(job, cx),
            Action::ClearOutputs if self.next < job.units_total => {
                job.state = JobState::Cancelling { next: self.next };
                return;
            }
            Action::ClearOutputs => {
                job.state = JobState::Cancelled;
                return;
            }
        }
        end_job_if_last(rows, self.job, cx);
    }
}

impl Action {
    fn new(job: &Job) -> Option<Self> {
        match job.state {
            JobState::Cancelling { .. } if job.deleted_at.is_some() => Some(Self::ClearOutputs),
            JobState::Cancelling { .. } => Some(Self::Cancel),
            JobState::Retrying { raised, .. } => Some(Self::Retry(raised)),
            JobState::Open | JobState::Settling(_) | JobState::Cancelled | JobState::Finished => {
                None
            }
        }
    }

    fn applies_to(self, unit: &WorkUnit) -> bool {
        match (self, &unit.state) {
            (Self::Cancel, UnitState::Open)
            | (
                Self::Retry(_),
                UnitState::Failed { .. }
                | UnitState::Cancelled
                | UnitState::Validated { .. }
                | UnitState::Done { .. },
            ) => true,
            (Self::Cancel | Self::Retry(_), _) => false,
            (Self::ClearOutputs, _) => unit.has_content(),
        }
    }
}
