//! A run in a slot. Nothing is computed: a run is a span of time and a fate.

use manyhands_core::api::reply::LeaseGrant;
use manyhands_core::base::id::ReplicaId;
use manyhands_core::base::time::Span;
use manyhands_core::job::requirement::Kind;
use manyhands_core::unit::replica::CheckpointRef;

use super::context::Context;
use crate::chance::{Chance, scaled};
use crate::workload::{STEPS, Variant, Workload, resumed};

/// How long a run takes that does no work.
pub(super) const AT_ONCE: Span = Span::seconds(1);

#[derive(Clone, Copy, Debug)]
pub(super) struct Run {
    pub(super) replica: ReplicaId,
    /// The time that it takes on this host.
    pub(super) cost: Span,
    /// Of that, the time that has passed,
    pub(super) spent: Span,
    /// and the time that its last checkpoint covers.
    pub(super) saved: Span,
    /// The step at which it stops, if it is a replay.
    pub(super) replays_until: Option<u64>,
    /// The step that it resumed from.
    from_step: u64,
    /// The answer that the checkpoint which it resumed from leads to.
    pub(super) from: Variant,
    pub(super) state: RunState,
    pub(super) fate: Fate,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RunState {
    /// It takes a slot.
    Computing,
    /// It waits for an accomplice's answer.
    Copying,
    /// It has ended, and the attacker never reports it.
    Withheld,
}

/// How a run ends, unless it is stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Answer,
    HostError,
    CpuLimit,
    /// The machine's owner aborts it.
    GivenUp,
}

impl Run {
    pub(super) fn start(
        lease: &LeaseGrant,
        resume: Option<CheckpointRef>,
        chance: &mut Chance,
        cx: &Context<'_>,
    ) -> Self {
        let (unit, faults) = (lease.replica.unit, cx.population.faults);
        let replays_until = lease.replay.map(|replay| replay.until_step.min(STEPS));
        let last = replays_until.unwrap_or(STEPS);
        let from_step = resume.map_or(0, |checkpoint| checkpoint.step.min(last));
        let whole = scaled(cx.workload.cost(unit), 1.0 / cx.population.speed);
        let cost = Span(whole.0 * (last - from_step) / STEPS);
        let limit = cx.workload.plan(unit.job).policy().cpu_ms_max;
        let (fate, cost) = if faults.broken {
            (Fate::HostError, AT_ONCE)
        } else if !cx.is_calm && chance.happens(faults.host_error.get()) {
            (Fate::HostError, chance.up_to(cost.min(limit)))
        } else if !cx.is_calm && chance.happens(faults.given_up.get()) {
            (Fate::GivenUp, chance.up_to(cost.min(limit)))
        } else if cost > limit {
            (Fate::CpuLimit, limit)
        } else {
            (Fate::Answer, cost)
        };
        Self {
            replica: lease.replica,
            cost: cost.max(Span(1)),
            spent: Span::ZERO,
            saved: Span::ZERO,
            replays_until,
            from_step,
            from: resume.as_ref().map_or(Variant::TRUTH, resumed),
            state: RunState::Computing,
            fate,
        }
    }

    pub(super) fn is_computing(&self) -> bool {
        self.state == RunState::Computing
    }

    pub(super) fn can_checkpoint(&self, workload: &Workload) -> bool {
        let has_steps = workload.plan(self.replica.unit.job).kind() == Kind::Step;
        has_steps && self.replays_until.is_none() && self.is_computing()
    }

    /// The step that it reaches after so much time.
    pub(super) fn step_after(&self, spent: Span) -> u64 {
        self.from_step + spent.0 * (STEPS - self.from_step) / self.cost.0
    }
}
