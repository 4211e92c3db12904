//! Describes the optimising tier for the status snapshot.

use std::collections::BTreeMap;

use super::{Run, Tier};
use crate::control::snapshot::{TierProgram, TierState, TierSummary};
use crate::slots::tier::requirements::require_clang;

impl Tier {
    /// `None` unless the tier is turned on. It lists the programs of the `busy` slots.
    pub(in crate::agent) fn summary(
        &self,
        busy: impl Iterator<Item = usize>,
    ) -> Option<TierSummary> {
        let problem = self.setting?.and_then(|()| require_clang()).err();
        let mut runs: Vec<Run> = busy.filter_map(|slot| self.runs[slot]).collect();
        // Of a program's runs, the one that got furthest describes it.
        runs.sort_by_key(|run| (run.state.is_allowed, run.state.generation));
        let runs: BTreeMap<[u8; 32], Run> = runs.into_iter().map(|it| (it.module, it)).collect();
        let programs = runs.values().filter_map(|run| self.program(run)).collect();
        Some(TierSummary { problem: problem.map(str::to_owned), programs })
    }

    fn program(&self, run: &Run) -> Option<TierProgram> {
        let module = self.modules.get(&run.module)?;
        let state = match run.state.generation {
            Some(_) => TierState::Optimised,
            None if !run.has_checkpoints => TierState::NoCheckpoints,
            None if !run.state.is_allowed => TierState::NotAllowed,
            None if self.compilation.module() == Some(run.module) => TierState::Compiling,
            None if !module.planner.has_long_runs() => TierState::ShortUnits,
            None => TierState::Waiting,
        };
        let (job, error) = (module.job.clone(), module.error.clone());
        Some(TierProgram { job, state, speed_percent: module.planner.speed_percent(), error })
    }
}
