//! Measures how well hostile hosts could have predicted their audits in a run of the real engine.

use manyhands_core::base::id::HostId;
use manyhands_core::base::time::Timestamp;
use manyhands_core::internal::CheckKind;
use manyhands_core::unit::WorkUnit;

use crate::guesser::{FirstResult, Guesses, score_guesses};

/// The results that hostile hosts reported first for a unit, each with the time of its lease.
#[derive(Debug, Default)]
pub(super) struct FirstResults(Vec<(Timestamp, FirstResult)>);

impl FirstResults {
    /// Records a unit if a hostile host reported its first valid result and no vote decided it.
    pub(super) fn record(&mut self, unit: &WorkUnit, is_hostile: impl Fn(HostId) -> bool) {
        if unit.check() == CheckKind::Vote {
            return;
        }
        let is_audited = unit.check().is_by_chance();
        let Some(first) = unit.first_valid().filter(|first| is_hostile(first.host)) else { return };
        let mut others = unit.replicas.iter().filter(|replica| replica.number > first.number);
        let is_observed = others.any(|other| is_hostile(other.host));
        let result = FirstResult { identity: first.host.0, is_audited, is_observed };
        self.0.push((first.leased_at, result));
    }

    /// Runs the guesser on the results, in the order in which they were leased.
    pub(super) fn score_guesses(mut self) -> Guesses {
        self.0.sort_by_key(|(leased_at, _)| *leased_at);
        score_guesses(self.0.into_iter().map(|(_, result)| result))
    }
}
