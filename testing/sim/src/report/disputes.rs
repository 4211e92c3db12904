//! Counts the outcomes of disputes, in which bisection finds the step where two replicas differ.

use std::fmt;

use manyhands_core::base::id::HostId;
use manyhands_core::base::limits::PAGE_MAX;
use manyhands_core::store::memory::MemoryStore;
use manyhands_core::store::{Store as _, StoreError};
use manyhands_core::trust::bisect::Finding;
use manyhands_core::unit::dispute::Ended;

use crate::workload::{Variant, result_variant};

/// Counts of dispute outcomes. A dispute's *parties* are the two hosts that disagree, and its
/// *judges* are the hosts that recompute the disputed step.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Disputes {
    /// Disputes that ended.
    pub ended: u64,
    /// Parties that judges refuted.
    pub refuted: u64,
    /// Parties that contradicted themselves.
    pub contradicted: u64,
    /// Parties that did not respond.
    pub silent: u64,
    /// Refuted, self-contradicting or silent parties whose result was in fact correct.
    pub wronged: u64,
    /// Inconclusive disputes. Usually a party was caught on another unit in the meantime.
    pub idle: u64,
    /// The largest number of bisection rounds in one dispute.
    pub rounds_max: u16,
    /// The total number of judges.
    pub judges: u64,
    /// Slot time spent on replays for disputes, in milliseconds.
    pub replayed_ms: u64,
}

impl Disputes {
    /// Counts the ended disputes in a store. `replayed_ms` is left for the caller to fill in.
    pub(super) fn read(store: &MemoryStore) -> Result<Self, StoreError> {
        let mut disputes = Self::default();
        let mut after = None;
        loop {
            let page = store.disputes(after, PAGE_MAX)?;
            let Some(last) = page.last() else { return Ok(disputes) };
            after = Some(last.unit);
            for dispute in &page {
                let Some(unit) = store.unit(dispute.unit)? else { continue };
                let was_correct = |host: HostId| {
                    let replica = unit.replicas.iter().find(|replica| replica.host == host);
                    replica.and_then(result_variant) == Some(Variant::TRUTH)
                };
                dispute.ended.iter().for_each(|ended| disputes.count(ended, was_correct));
            }
        }
    }

    fn count(&mut self, ended: &Ended, was_correct: impl Fn(HostId) -> bool) {
        self.ended += 1;
        self.idle += u64::from(ended.found_nothing());
        self.rounds_max = self.rounds_max.max(ended.rounds);
        self.judges += ended.judges.len() as u64;
        for (host, finding) in ended.hosts.iter().zip(ended.findings) {
            let count = match finding {
                Finding::NOT_REFUTED => continue,
                Finding::TIMED_OUT => &mut self.silent,
                Finding::Contradicted => &mut self.contradicted,
                Finding::Refuted => &mut self.refuted,
            };
            *count += 1;
            self.wronged += u64::from(was_correct(*host));
        }
    }
}

impl fmt::Display for Disputes {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { ended, refuted, contradicted, silent, rounds_max, judges, .. } = self;
        let hours = self.replayed_ms as f64 / 3_600_000.0;
        write!(
            f,
            "ended {ended}; parties: refuted {refuted}, self-contradicting {contradicted}, \
             silent {silent}, wrongly blamed {}; inconclusive {}; most rounds {rounds_max}, \
             judges {judges}, {hours:.1} h of replays",
            self.wronged, self.idle
        )
    }
}
