//! A simulated run in a slot. Nothing is computed: its duration and ending are decided at the
//! start.

use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::time::Span;
use manyhands_core::job::requirement::Kind;
use manyhands_core::unit::replica::CheckpointRef;

use super::context::Context;
use crate::random::{SimRng, scaled};
use crate::workload::{STEPS, Variant, Workload, checkpoint_result};

/// The duration of a run that does no work.
pub(super) const MIN_RUN_TIME: Span = Span::seconds(1);

#[derive(Clone, Copy, Debug)]
pub(super) struct Run {
    pub(super) replica: ReplicaId,
    /// The total duration on this host.
    pub(super) cost: Span,
    /// The time computed so far.
    pub(super) spent: Span,
    /// The time computed up to the last checkpoint.
    pub(super) saved: Span,
    /// The step at which the run stops, if it is a replay for a dispute.
    pub(super) replays_until: Option<u64>,
    /// The step that the run resumed from.
    from_step: u64,
    /// The result that the starting state leads to, which is a lie if the checkpoint was false.
    pub(super) start_variant: Variant,
    pub(super) state: RunState,
    pub(super) end: RunEnd,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RunState {
    /// The run occupies a slot.
    Computing,
    /// The run is waiting for an accomplice's result.
    Copying,
    /// The run has ended, but the attacker never reports it.
    Withheld,
}

/// How a run will end, unless it is stopped first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RunEnd {
    Completed,
    HostError,
    CpuLimit,
    /// The machine's owner aborts the run.
    Aborted,
}

impl Run {
    pub(super) fn start(
        lease: &LeaseGrant,
        resume: Option<CheckpointRef>,
        rng: &mut SimRng,
        cx: &Context<'_>,
    ) -> Self {
        let (unit, faults) = (lease.replica.unit, cx.population.faults);
        let replays_until = lease.replay.map(|replay| replay.until_step.min(STEPS));
        let last_step = replays_until.unwrap_or(STEPS);
        let from_step = resume.map_or(0, |checkpoint| checkpoint.step.min(last_step));
        let full_cost = scaled(cx.workload.cost(unit), 1.0 / cx.population.speed);
        let cost = Span(full_cost.0 * (last_step - from_step) / STEPS);
        let limit = cx.workload.plan(unit.job).policy().cpu_ms_max;
        let (end, cost) = if faults.broken {
            (RunEnd::HostError, MIN_RUN_TIME)
        } else if cx.faults_enabled() && rng.happens(faults.host_error.get()) {
            (RunEnd::HostError, rng.up_to(cost.min(limit)))
        } else if cx.faults_enabled() && rng.happens(faults.given_up.get()) {
            (RunEnd::Aborted, rng.up_to(cost.min(limit)))
        } else if cost > limit {
            (RunEnd::CpuLimit, limit)
        } else {
            (RunEnd::Completed, cost)
        };
        Self {
            replica: lease.replica,
            cost: cost.max(Span(1)),
            spent: Span::ZERO,
            saved: Span::ZERO,
            replays_until,
            from_step,
            start_variant: resume.as_ref().map_or(Variant::TRUTH, checkpoint_result),
            state: RunState::Computing,
            end,
        }
    }

    pub(super) fn is_computing(&self) -> bool {
        self.state == RunState::Computing
    }

    pub(super) fn can_checkpoint(&self, workload: &Workload) -> bool {
        let has_steps = workload.plan(self.replica.unit.job).kind() == Kind::Step;
        has_steps && self.replays_until.is_none() && self.is_computing()
    }

    /// The step that the run reaches after computing for `spent`.
    pub(super) fn step_after(&self, spent: Span) -> u64 {
        self.from_step + spent.0 * (STEPS - self.from_step) / self.cost.0
    }
}
