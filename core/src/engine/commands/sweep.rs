//! Goes through all units of a job that is cancelled, to take them back, or computed again, to open those that have no
//! outputs, or deleted, to forget what they wrote. Each time a bounded number; the job's state says where to go on.

use super::retry;
use crate::base::id::{JobId, UnitId};
use crate::base::limits::{EXPIRE_BATCH, JOBS_OPEN_MAX};
use crate::engine::ground::context::Context;
use crate::engine::ground::rows::Rows;
use crate::engine::unit::advance::{cancel, end_job_if_last};
use crate::job::raised_limits::RaisedLimits;
use crate::job::{Job, JobState};
use crate::store::{Store, StoreError};
use crate::unit::{UnitState, WorkUnit};

/// The next units of one job.
pub(in crate::engine) struct Sweep {
    job: JobId,
    aim: Aim,
    /// Those that it is about.
    units: Vec<UnitId>,
    /// Where to go on.
    next: u32,
}

/// What is to become of the units.
#[derive(Clone, Copy)]
enum Aim {
    /// Those without an answer are cancelled.
    TakeBack,
    /// Those that ended without outputs are computed again, and so are answers that do not stand any more.
    OpenAgain(RaisedLimits),
    /// What they wrote is forgotten.
    Empty,
}

impl Sweep {
    /// Reads the next units of the first job that has any to be looked at.
    pub(in crate::engine) fn load(
        store: &dyn Store,
        rows: &mut Rows,
    ) -> Result<Option<Self>, StoreError> {
        for job in store.jobs_swept(JOBS_OPEN_MAX)? {
            let (Some(from), Some(aim)) = (job.sweep_next(), Aim::of(&job)) else { continue };
            let (id, units_total) = (job.id, job.units_total);
            let page = store.units(id, from, EXPIRE_BATCH)?;
            let after = page.last().filter(|_| page.len() == EXPIRE_BATCH);
            let next = after.map_or(units_total, |unit| unit.id.index.saturating_add(1));
            rows.add_job(job);
            let mut units = Vec::new();
            for unit in page.into_iter().filter(|unit| aim.is_for(unit)) {
                units.push(unit.id);
                rows.add_unit_and_hosts(store, unit)?;
            }
            return Ok(Some(Self { job: id, aim, units, next }));
        }
        Ok(None)
    }

    /// Does it to these units.
    pub(in crate::engine) fn go_on(self, rows: &mut Rows, cx: &mut Context<'_>) {
        for unit in self.units {
            // Something else in this batch may have ended it.
            if !rows.unit(unit).is_some_and(|unit| self.aim.is_for(unit)) {
                continue;
            }
            match self.aim {
                Aim::TakeBack => cancel(rows, unit, cx),
                Aim::OpenAgain(raised) => retry::compute_again(rows, unit, raised, cx),
                Aim::Empty => rows.unit_mut(unit).forget_inline_outputs(),
            }
        }
        let job = rows.job_mut(self.job);
        match self.aim {
            Aim::TakeBack => job.state = JobState::Cancelling { next: self.next },
            Aim::OpenAgain(raised) if self.next < job.units_total => {
                job.state = JobState::Retrying { next: self.next, raised };
            }
            Aim::OpenAgain(_) => retry::hand_out(job, cx),
            Aim::Empty if self.next < job.units_total => {
                job.state = JobState::Cancelling { next: self.next };
                return;
            }
            Aim::Empty => {
                job.state = JobState::Cancelled;
                return;
            }
        }
        end_job_if_last(rows, self.job, cx);
    }
}

impl Aim {
    fn of(job: &Job) -> Option<Self> {
        match job.state {
            JobState::Cancelling { .. } if job.deleted_at.is_some() => Some(Self::Empty),
            JobState::Cancelling { .. } => Some(Self::TakeBack),
            JobState::Retrying { raised, .. } => Some(Self::OpenAgain(raised)),
            JobState::Open | JobState::Settling(_) | JobState::Cancelled | JobState::Finished => {
                None
            }
        }
    }

    fn is_for(self, unit: &WorkUnit) -> bool {
        match (self, &unit.state) {
            (Self::TakeBack, UnitState::Open)
            | (
                Self::OpenAgain(_),
                UnitState::Failed { .. }
                | UnitState::Cancelled
                | UnitState::Validated { .. }
                | UnitState::Done { .. },
            ) => true,
            (Self::TakeBack | Self::OpenAgain(_), _) => false,
            (Self::Empty, _) => unit.has_inline_outputs(),
        }
    }
}
