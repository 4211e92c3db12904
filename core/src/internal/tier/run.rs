//! Decides a run's engine, when it switches to newer code, and whether its outcome may be used.

use super::TierPlanner;
use crate::base::time::Span;

/// A run that has used this much CPU time moves to new code. Younger ones may be about to end.
const SWITCH_AFTER: Span = Span::seconds(10);

/// About what a crash loses: the time since the last checkpoint.
const CRASH_COST_MAX: Span = Span::seconds(30);

/// How a run has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// It has succeeded, or has stopped on request.
    Normal,
    /// The program has failed, or has reached a limit.
    ProgramError,
    /// The engine has failed. That includes a trap in optimised code.
    EngineError,
    /// The slot's process has died, or has not started.
    ProcessError,
    /// Any other fault of this machine.
    HostError,
}

/// What to do with a run that has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disposition {
    /// Use its outcome.
    Accept,
    /// Resume it from its last checkpoint.
    Resume,
    /// Repeat the unit from its start, in wasmtime.
    Repeat,
}

/// One run of a step program.
#[derive(Clone, Copy, Debug)]
pub struct TierRun {
    /// Whether its lease allows the tier.
    pub is_allowed: bool,
    /// The generation of its optimised code, if it runs in a sealed process.
    pub generation: Option<u64>,
    /// Whether its process has loaded the program.
    pub has_started: bool,
    is_switching: bool,
    cpu: Span,
}

impl TierRun {
    /// Starts a run, with the module's optimised code if that should be used.
    #[must_use]
    pub fn new(planner: &TierPlanner, is_allowed: bool) -> Self {
        let generation = planner.usable_code().filter(|_| is_allowed);
        Self { is_allowed, generation, has_started: false, is_switching: false, cpu: Span::ZERO }
    }

    /// Records the run's CPU time so far. Returns whether it should stop at a checkpoint, to
    /// continue with newer code.
    pub fn on_progress(&mut self, planner: &mut TierPlanner, cpu: Span) -> bool {
        planner.on_used(Span(cpu.0.saturating_sub(self.cpu.0)));
        self.cpu = self.cpu.max(cpu);
        planner.usable_code().is_some_and(|code| self.generation != Some(code))
            && self.is_allowed
            && self.cpu >= SWITCH_AFTER
            && !std::mem::replace(&mut self.is_switching, true)
    }

    /// Whether the run's checkpoint, if it `is_resumed`, may be the work of optimised code. A
    /// checkpoint does not record its engine.
    #[must_use]
    pub const fn may_inherit_tier(&self, is_resumed: bool) -> bool {
        is_resumed && self.is_allowed
    }

    /// Whether this ending shows that the optimised code cannot be loaded.
    #[must_use]
    pub fn has_lost_code(&self, ending: Ending) -> bool {
        self.generation.is_some() && !self.has_started && ending == Ending::ProcessError
    }

    /// Records the end of the run. Only wasmtime's run can fail a unit.
    pub fn on_ended(
        &self,
        planner: &mut TierPlanner,
        ending: Ending,
        is_resumed: bool,
    ) -> Disposition {
        planner.ended_runs += 1;
        let is_sealed = self.generation.is_some();
        let has_inherited = self.may_inherit_tier(is_resumed) && planner.compiled.is_some();
        let disposition = match ending {
            Ending::ProgramError if is_sealed || has_inherited => Disposition::Repeat,
            Ending::EngineError if is_sealed => Disposition::Repeat,
            Ending::ProcessError | Ending::HostError if is_sealed => Disposition::Resume,
            Ending::Normal
            | Ending::ProgramError
            | Ending::EngineError
            | Ending::ProcessError
            | Ending::HostError => Disposition::Accept,
        };
        if self.has_lost_code(ending) {
            planner.on_code_lost();
        }
        match disposition {
            Disposition::Accept => {}
            Disposition::Resume => planner.on_crashed(self.cpu.min(CRASH_COST_MAX)),
            Disposition::Repeat => planner.on_spent(self.cpu),
        }
        disposition
    }
}
