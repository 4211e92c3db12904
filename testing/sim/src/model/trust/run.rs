//! Runs a trial of the model: computes all units, then performs the audits at the end of the job.

use manyhands_core::base::id::{HostId, JobId};
use manyhands_core::internal::CheckKind;
use manyhands_core::trust::Plan;
use manyhands_core::trust::job_stats::HostJobStats;

use super::grid::Grid;
use super::{Outcome, Trial};
use crate::random::SimRng;

/// An identity's first results, from which its audits are drawn.
#[derive(Clone, Debug)]
struct AuditAccount {
    stats: HostJobStats,
    unaudited: Vec<usize>,
}

impl Trial {
    /// Computes all units with the given seed.
    #[must_use]
    pub fn run(&self, seed: u64) -> Outcome {
        let mut grid = Grid::new(self, Plan::new(&self.confidence), SimRng::new(seed));
        for unit in 0..self.units as usize {
            grid.compute(unit);
        }
        grid.run_final_audits();
        grid.outcome()
    }
}

impl Grid<'_> {
    /// Audits all identities in rounds, until the plan requires no more audits.
    fn run_final_audits(&mut self) {
        loop {
            let mut is_settled = true;
            for (identity, account) in self.accounts().into_iter().enumerate() {
                is_settled &= self.audit_identity(identity, account);
            }
            if is_settled {
                return;
            }
        }
    }

    /// Performs the audits that the plan requires of one identity. Returns `true` if there were
    /// none.
    fn audit_identity(&mut self, identity: usize, mut account: AuditAccount) -> bool {
        let required = self.plan.audits_owed(&account.stats);
        for _ in 0..required {
            if self.identities[identity].is_caught {
                return false;
            }
            let drawn = self.rng.index(account.unaudited.len());
            let unit = account.unaudited.swap_remove(drawn);
            let entry = &mut self.units[unit];
            let voted_first = entry.votes.first().is_some_and(|first| first.identity == identity);
            // The account is stale if a liar was caught meanwhile. The next round corrects it.
            if !voted_first || !entry.check.may_be_audited() {
                continue;
            }
            entry.check = CheckKind::Audit;
            let has_auditor = entry.votes.len() > 1;
            self.identities[identity].audited += 1;
            if !has_auditor {
                self.audit(unit);
                self.recheck_caught_identities();
            }
        }
        required == 0
    }

    fn accounts(&self) -> Vec<AuditAccount> {
        let stats = HostJobStats::new(JobId(0), HostId(0));
        let mut accounts =
            vec![AuditAccount { stats, unaudited: Vec::new() }; self.identities.len()];
        for (index, unit) in self.units.iter().enumerate() {
            let Some(first) = unit.votes.first() else { continue };
            let account = &mut accounts[first.identity];
            account.stats = account.stats.with(unit.check);
            if unit.check.may_be_audited() {
                account.unaudited.push(index);
            }
        }
        accounts
    }
}
