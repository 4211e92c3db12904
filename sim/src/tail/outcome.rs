//! One run, and how long the last result of its last job took.

use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::time::{Span, Timestamp};

use super::bound::{Shift, bound};
use crate::attendance::Stay;
use crate::scenario::Scenario;
use crate::world::{Computed, Failure, World};

/// Whoever was told to stop has stopped by then.
const STOPPED_AFTER: Span = Span::minutes(1);

/// What came of the last job of a run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Outcome {
    /// The least time that it could take.
    pub bound: Span,
    /// From its submission to its last result.
    pub took: Span,
    /// Work that was computed again, in parts of all.
    pub again: f64,
    /// Work that was lost because machines were switched off, in parts of all.
    pub cut_off: f64,
}

impl Outcome {
    /// How many times longer than the least time it took.
    #[must_use]
    pub fn over_bound(&self) -> f64 {
        self.took.0 as f64 / self.bound.0.max(1) as f64
    }
}

/// Runs a scenario, and looks at its last job. When that is handed in, all before it must have ended.
///
/// # Errors
/// What went wrong in the run.
pub fn run(scenario: &Scenario, seed: u64) -> Result<Outcome, Failure> {
    let id = JobId(scenario.jobs.len() as u64);
    let mut world = World::new(scenario, seed)?;
    world.keep_attendance();
    let submit_at = world.workload().plan(id).submit_at.span();
    world.run_until(submit_at.minus(Span(1)))?;
    let before = world.computed();
    world.run_to_end()?;
    let job = world.job(id).ok().flatten();
    let ended_at = job.as_ref().and_then(|job| job.ended_at).unwrap_or(Timestamp(u64::MAX));
    let submitted_at = job.map_or(Timestamp(0), |job| job.submitted_at);
    world.run_until(ended_at.plus(STOPPED_AFTER).since(Timestamp(0)))?;
    let needed = Needed::of(&world, id);
    let shifts = shifts(&world);
    let computed = since(world.computed(), before);
    let share = |part: Span| part.0 as f64 / computed.all.0.max(1) as f64;
    Ok(Outcome {
        bound: bound(&shifts, submitted_at, needed.all, needed.longest),
        took: ended_at.since(submitted_at),
        again: share(computed.all.minus(computed.cut_off).minus(needed.all)),
        cut_off: share(computed.cut_off),
    })
}

/// When each host could compute, and how fast.
pub(super) fn shifts(world: &World<'_>) -> Vec<Shift> {
    let shift = |stay: Stay| {
        let (speed, slots) = world.speed(stay.place);
        Shift { stay, speed, slots }
    };
    world.attendance().stays().map(shift).collect()
}

fn since(now: Computed, before: Computed) -> Computed {
    Computed { all: now.all.minus(before.all), cut_off: now.cut_off.minus(before.cut_off) }
}

/// What a job needs, in time of a host of speed 1.
#[derive(Clone, Copy, Debug)]
struct Needed {
    all: Span,
    longest: Span,
}

impl Needed {
    fn of(world: &World<'_>, job: JobId) -> Self {
        let workload = world.workload();
        let plan = workload.plan(job);
        let costs = (0..plan.units).map(|index| workload.cost(UnitId { job, index }).0);
        let longest = Span(costs.clone().max().unwrap_or(0));
        Self { all: Span(costs.sum::<u64>() * u64::from(plan.quorum)), longest }
    }
}
