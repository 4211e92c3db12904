//! Runs a scenario and measures the completion time and wasted work of its last job.

use manyhands_core::base::id::{JobId, UnitId};
use manyhands_core::base::time::{Span, Timestamp};

use super::bound::{Capacity, bound};
use crate::scenario::Scenario;
use crate::uptime::UptimeInterval;
use crate::world::{Computed, Failure, World};

/// The time after the job's end by which all aborted replicas have stopped.
const ABORT_GRACE: Span = Span::minutes(1);

/// The measurements for the last job of a run.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Outcome {
    /// The lower bound on the completion time.
    pub bound: Span,
    /// The time from submission to the last result.
    pub took: Span,
    /// The share of all work that was computed redundantly.
    pub again: f64,
    /// The share of all work that was lost because machines were switched off.
    pub cut_off: f64,
}

impl Outcome {
    /// The completion time, relative to the lower bound.
    #[must_use]
    pub fn over_bound(&self) -> f64 {
        self.took.0 as f64 / self.bound.0.max(1) as f64
    }
}

/// Runs a scenario and measures its last job. Earlier jobs must end before that job is submitted.
///
/// # Errors
/// If the run fails.
pub fn run(scenario: &Scenario, seed: u64) -> Result<Outcome, Failure> {
    let id = JobId(scenario.jobs.len() as u64);
    let mut world = World::new(scenario, seed)?;
    world.record_uptime();
    let submit_at = world.workload().plan(id).submit_at.span();
    world.run_until(submit_at.minus(Span(1)))?;
    let before = world.computed();
    world.run_to_end()?;
    let job = world.job(id).ok().flatten();
    let ended_at = job.as_ref().and_then(|job| job.ended_at).unwrap_or(Timestamp(u64::MAX));
    let submitted_at = job.map_or(Timestamp(0), |job| job.submitted_at);
    world.run_until(ended_at.plus(ABORT_GRACE).since(Timestamp(0)))?;
    let cost = JobCost::new(&world, id);
    let capacities = capacities(&world);
    let computed = difference(world.computed(), before);
    let share = |part: Span| part.0 as f64 / computed.all.0.max(1) as f64;
    Ok(Outcome {
        bound: bound(&capacities, submitted_at, cost.total, cost.longest),
        took: ended_at.since(submitted_at),
        again: share(computed.all.minus(computed.cut_off).minus(cost.total)),
        cut_off: share(computed.cut_off),
    })
}

/// The intervals in which each host could compute, with its speed and slots.
pub(super) fn capacities(world: &World<'_>) -> Vec<Capacity> {
    let capacity = |uptime: UptimeInterval| {
        let (speed, slots) = world.speed(uptime.place);
        Capacity { uptime, speed, slots }
    };
    world.uptime().intervals().map(capacity).collect()
}

fn difference(now: Computed, before: Computed) -> Computed {
    Computed { all: now.all.minus(before.all), cut_off: now.cut_off.minus(before.cut_off) }
}

/// A job's total cost and its longest unit, as run times on a host of speed 1.
#[derive(Clone, Copy, Debug)]
struct JobCost {
    total: Span,
    longest: Span,
}

impl JobCost {
    fn new(world: &World<'_>, job: JobId) -> Self {
        let workload = world.workload();
        let plan = workload.plan(job);
        let costs = (0..plan.units).map(|index| workload.cost(UnitId { job, index }).0);
        let longest = Span(costs.clone().max().unwrap_or(0));
        Self { total: Span(costs.sum::<u64>() * u64::from(plan.quorum)), longest }
    }
}
